import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { APPEND_KEY_SCRIPT } from './installSshKey.ts'

const KEY = 'ssh-ed25519 AAAAnew'
const ADDED = `${KEY} added-by-swarmdeck\n`
const OTHER = 'ssh-ed25519 AAAAother colleague'

test.skipIf(process.platform === 'win32').each([
  ['keeps the other keys', `${OTHER}\n`, `${OTHER}\n${ADDED}`],
  ['ends an unterminated last line first', OTHER, `${OTHER}\n${ADDED}`],
  ['does not bypass a restriction on the same key', `command="true" ${KEY}\n`, `command="true" ${KEY}\n`],
  ['ignores a commented-out entry', `# ${KEY}\n`, `# ${KEY}\n${ADDED}`],
])('installing a key %s', (_, before, after) => {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-key-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const file = join(home, '.ssh', 'authorized_keys')
  mkdirSync(dirname(file))
  writeFileSync(file, before)
  execFileSync('sh', ['-c', APPEND_KEY_SCRIPT], { input: `${KEY}\n`, env: { ...process.env, HOME: home } })
  expect(readFileSync(file, 'utf8')).toBe(after)
})
