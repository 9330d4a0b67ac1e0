import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { expectMode } from '#testing/platform/platformFixture.ts'
import { readPrivateFile } from './privateFile.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'private-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

let made = 0
const token = { option: '--token-file', credential: 'swarmdeck.token', generate: () => `T${(made += 1)}` }

it('creates a private file and reuses it', () => {
  const path = join(folder, 'new', 'token')
  const first = readPrivateFile(token, path, {})
  expect(first).toMatchObject({ path, isNew: true })
  expectMode(path, 0o600)
  expect(readPrivateFile(token, path, {})).toEqual({ path, text: first?.text, isNew: false })
})

it('rejects a file that others can read and suggests chmod', { tags: 'posix' }, () => {
  const path = join(folder, 'token')
  writeFileSync(path, 'T')
  for (const mode of [0o640, 0o604]) {
    chmodSync(path, mode)
    expect(() => readPrivateFile(token, path, {})).toThrow(`chmod 600 ${path}`)
  }
})

it('reports why a file cannot be used', () => {
  expect(() => readPrivateFile(token, folder, {})).toThrow(/^--token-file .* cannot be used: EISDIR/)
})

it('falls back to the systemd credential and does not check its mode', () => {
  const credentials = join(folder, 'credentials')
  const env = { CREDENTIALS_DIRECTORY: credentials }
  expect(readPrivateFile(token, null, {})).toBeNull()
  mkdirSync(credentials)
  expect(readPrivateFile(token, null, env)).toBeNull()
  const path = join(credentials, 'swarmdeck.token')
  writeFileSync(path, 'given\n')
  chmodSync(path, 0o440)
  expect(readPrivateFile(token, null, env)?.text).toBe('given')
  expect(readPrivateFile(token, path, env)?.text).toBe('given')
})
