import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { whyInstall } from './setUp.mjs'

let folder = ''
const write = (file: string, packages: object) =>
  writeFileSync(join(folder, file), JSON.stringify({ packages }))

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-setUp-'))
  mkdirSync(join(folder, 'node_modules'))
  write('package-lock.json', {
    '': { version: '1.0.0' },
    'node_modules/zod': { version: '4.0.0' },
    'node_modules/only-on-windows': { version: '1.0.0', optional: true },
  })
})
afterEach(() => rmSync(folder, { recursive: true }))

it('requires an install in a fresh clone and after the lock file changes', () => {
  expect(whyInstall(folder)).toContain('not installed')
  write('node_modules/.package-lock.json', { 'node_modules/zod': { version: '3.0.0' } })
  expect(whyInstall(folder)).toContain('changed')
  write('node_modules/.package-lock.json', { 'node_modules/zod': { version: '4.0.0' } })
  expect(whyInstall(folder)).toBeNull()
})
