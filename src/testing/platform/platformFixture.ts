// For tests that also run on Windows, which has no POSIX shell, permission bits or socket files.
import { statSync } from 'node:fs'
import { expect } from 'vitest'

export const isWindows = process.platform === 'win32'

/** On Windows, checks only that the file exists. */
export function expectMode(path: string, mode: number): void {
  const actual = statSync(path).mode & 0o777
  if (!isWindows) expect(actual).toBe(mode)
}
