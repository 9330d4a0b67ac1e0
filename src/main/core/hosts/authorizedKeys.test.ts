import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ADD_KEY_SCRIPT, REMOVE_KEY_SCRIPT } from './authorizedKeys.ts'

const KEY = 'ssh-ed25519 AAAAnew'
const ADDED = `${KEY} added-by-swarmdeck\n`
const OTHER = 'ssh-ed25519 AAAAother colleague'

const addKey = (before: string, preamble = '') => editKeys(before, preamble + ADD_KEY_SCRIPT, KEY)

function editKeys(before: string, script: string, key: string) {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-key-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const file = join(home, '.ssh', 'authorized_keys')
  mkdirSync(dirname(file))
  writeFileSync(file, before)
  const options = { input: `${key}\n`, env: { ...process.env, HOME: home } }
  const { status } = spawnSync('sh', ['-c', script], options)
  return { status, after: readFileSync(file, 'utf8') }
}

describe('adding a key', { tags: 'linux' }, () => {
  test.each([
    ['keeps the other keys', `${OTHER}\n`, `${OTHER}\n${ADDED}`],
    ['ends an unterminated last line first', OTHER, `${OTHER}\n${ADDED}`],
    ['does not bypass a restriction on the same key', `command="true" ${KEY}\n`, `command="true" ${KEY}\n`],
    ['ignores a commented-out entry', `# ${KEY}\n`, `# ${KEY}\n${ADDED}`],
  ])('%s', (_, before, after) => {
    expect(addKey(before)).toEqual({ status: 0, after })
  })

  test('leaves no partial line if the disk is full', () => {
    const before = `${OTHER.padEnd(500)}\n`
    expect(addKey(before, "trap '' XFSZ; prlimit --pid $$ --fsize=512")).toEqual({ status: 1, after: before })
  })
})

describe('removing a key', { tags: 'linux' }, () => {
  const key = `ssh-ed25519 ${'AAAA/b+c'.repeat(9)}`
  const before = `${OTHER}\n${key} swarmdeck@server\n`

  test('keeps the other keys', () => {
    expect(editKeys(before, REMOVE_KEY_SCRIPT, key)).toEqual({ status: 0, after: `${OTHER}\n` })
  })

  test.each(['ssh-ed25519', 'ssh-ed25519 AAAA', `ssh-ed25519 ${'.*'.repeat(40)}`])(
    'refuses %s, which would match other keys',
    (pattern) => {
      expect(editKeys(before, REMOVE_KEY_SCRIPT, pattern)).toEqual({ status: 1, after: before })
    },
  )
})
