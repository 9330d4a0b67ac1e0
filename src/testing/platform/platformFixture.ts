// For tests that also run on Windows, which has no POSIX shell, permission bits or socket files.
import { statSync } from 'node:fs'
import { expect } from 'vitest'
import { isPosix } from './needs.ts'

/** On Windows, checks only that the file exists. */
export function expectMode(path: string, mode: number): void {
  const actual = statSync(path).mode & 0o777
  if (isPosix) expect(actual).toBe(mode)
}
