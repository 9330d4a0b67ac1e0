// @module-tag linux
// Any user can create files in /tmp, so a transfer must use only its own. `transfer.integration.test.ts` tests whole pipes.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { loginCommands } from './directLogin.ts'
import { readerCommand, runNodePipe, TEMP_PREFIX, WAITING_LINE } from './nodePipe.ts'

const { signal } = new AbortController()

/** Runs the script in a temporary folder, which replaces /tmp. */
function run(script: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-owner-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const local = script.replaceAll(TEMP_PREFIX, './')
  return spawnSync('sh', ['-c', local], { cwd, encoding: 'utf8', timeout: 10_000 }).stdout
}

test('does not read a FIFO of another user', { tags: 'root' }, () => {
  const script = `mkdir a-b; mkfifo a-b/pipe; chown 70 a-b/pipe; exec 3<>a-b/pipe
echo b | ( ${readerCommand('a')} ) 3>&- | head -n 2`
  expect(run(script)).toBe(`\n${WAITING_LINE}\n`)
})

test('does not use the SSH socket of another user', { tags: 'root' }, () => {
  const check = `${loginCommands('a').check}; echo $?`
  expect(run(`ssh() { :; }; touch a.sock; ${check}; chown 70 a.sock; ${check}`)).toBe('0\n1\n')
})

test('under sudo, gives the FIFO to the login user, and sends nothing if that fails', async () => {
  const host = fakeHost({ run: () => ({}) })
  const shell = await host.shell(signal)
  const cli = { host, shell, asRoot: true, user: 'ann', hasSshClient: true, hasZstd: false, sshd: null }
  const pipe = { transferId: 'a', source: cli, target: cli, ssh: loginCommands('a') }
  await expect(runNodePipe(pipe, { line: 'echo sent >&5' }, { line: 'cat' }, { signal })).rejects.toThrow(
    'interrupted',
  )
  const fakes = 'exec 5>&1; mkfifo() { :; }; chown() { echo "$@"; return 1; }'
  expect(run(`${fakes}\n${host.ran[0]?.script}`)).toMatch(/^ann (\S+) \1\/pipe\n$/)
})
