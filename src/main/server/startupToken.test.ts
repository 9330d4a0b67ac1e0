import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { formatReadyMessage, loadStartupToken } from './startupToken.ts'

function loadFrom(text: string) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-test-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const tokenFile = join(folder, 'token')
  writeFileSync(tokenFile, text, { mode: 0o600 })
  return loadStartupToken({ token: null, tokenFile }, {})
}

it.each(['', '\n', 'two words', 'two\nlines'])('refuses a token file that contains %j', (text) => {
  expect(() => loadFrom(text)).toThrow('does not contain a valid token')
})

it('prints a stored token only to a terminal', () => {
  const stored = loadFrom('s3cret\n')
  expect(formatReadyMessage('/', stored, true)).toMatch(/#token=s3cret$/)
  expect(formatReadyMessage('/', stored, false)).not.toContain('s3cret')
})

it('always prints a generated token, because it is stored nowhere', () => {
  const generated = loadStartupToken({ token: null, tokenFile: null }, {})
  expect(formatReadyMessage('/', generated, false)).toContain(`#token=${generated.token}`)
})
