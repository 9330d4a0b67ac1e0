// Uses a fake sudo script. The lab tests cover the real sudo.
// @module-tag linux
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { Host, Shell } from './host.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { sshTo } from '#testing/lab/labMachines.ts'
import { openHost } from './openHost.ts'
import { classifySudoError } from '../ssh/sudoOutput.ts'
import { SudoPassword, sudoPasswordOf, RejectedPasswords } from './sudoPassword.ts'

const never = new AbortController().signal
const asRoot = { signal: never, asRoot: true }
let folder = ''
let host: Host
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-sudo-'))
  writeExecutable('id', 'echo 1000')
  writeExecutable(
    'sudo',
    `{ printf '%s\\n' "$*"; env; } >>${folder}/seen
echo 'sudo: unable to resolve host node1: Try again' >&2
lecture='We trust you have received the usual lecture.'
while :; do case $1 in -n) n=1; shift;; -k|-S) shift;; -p) shift 2;; *) break;; esac; done
[ -e ${folder}/free ] && exec "$@"
[ -z "$n" ] || { echo "sudo: a password is required" >&2; exit 1; }
printf '\\n%s\\n\\n' "$lecture" >&2
for try in 1 2 3; do
  IFS= read -r given || { echo "sudo: no password was provided" >&2; break; }
  printf '%s\\n' "$given" >>${folder}/tried
  [ "$given" = "$(cat ${folder}/password)" ] && exec "$@"
  echo "Sorry, try again." >&2
done
echo "sudo: 1 incorrect password attempt" >&2
exit 1`,
  )
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const writeExecutable = (name: string, script: string): void => {
  writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`)
  chmodSync(join(folder, name), 0o755)
}
const readAttempts = (): string[] =>
  existsSync(join(folder, 'tried'))
    ? readFileSync(join(folder, 'tried'), 'utf8').split('\n').slice(0, -1)
    : []

/**
 * @param password the password that sudo accepts
 * @param sudo the password that Swarmdeck sends
 */
function shellWith(password: string, sudo: string | null): Promise<Shell> {
  writeFileSync(join(folder, 'password'), password)
  const deps = {
    ...localDeps(folder),
    env: { PATH: `${folder}:${process.env['PATH'] ?? ''}`, p: 'exported' },
  }
  host = openHost(deps)({ kind: 'local', socket: join(folder, 'no.sock') }, { hops: [], sudo })
  return host.shell(never)
}

describe('a script that needs root', () => {
  it.each(['hunter2', ` it's "$HOME" \\n %s \`id\` !x * `, 'ā é 漢字 🔑', '-n'])(
    'authenticates with the password %j and receives all of its input',
    async (password) => {
      const shell = await shellWith(password, password)
      expect(await shell.runOrThrow('cat; echo done', { ...asRoot, input: 'fed\n' })).toBe('fed\ndone\n')
      async function* chunks(): AsyncGenerator<Uint8Array> {
        for (let n = 0; n < 30; n += 1) yield new Uint8Array(100_000)
      }
      expect(await shell.runOrThrow('wc -c', { ...asRoot, input: chunks() })).toMatch(/^\s*3000000\n/)
      expect(new Set(readAttempts())).toEqual(new Set([password]))
    },
  )
  it('does not receive the password if sudo does not prompt', async () => {
    writeFileSync(join(folder, 'free'), '')
    const shell = await shellWith('hunter2', 'hunter2')
    expect(await shell.run('cat; echo done', asRoot)).toEqual({ code: 0, stdout: 'done\n', stderr: '' })
    expect(readAttempts()).toEqual([])
  })
  it('runs sudo -n only once, and still works if sudo stops prompting', async () => {
    const shell = await shellWith('hunter2', 'hunter2')
    await shell.runOrThrow(':', asRoot)
    writeFileSync(join(folder, 'free'), '')
    expect(await shell.run('cat; echo done', asRoot)).toEqual({ code: 0, stdout: 'done\n', stderr: '' })
    expect(readFileSync(join(folder, 'seen'), 'utf8').match(/^-n /gm)).toHaveLength(1)
  })
  it('tries a wrong password only once, even with concurrent scripts', async () => {
    const shell = await shellWith('hunter2', 'hunter3')
    const all = await Promise.allSettled(['a', 'b', 'c'].map((word) => shell.run(`echo ${word}`, asRoot)))
    for (const each of all)
      expect(each).toMatchObject({
        status: 'rejected',
        reason: {
          code: 'host.rootNeeded',
          message: expect.stringMatching(/sudo rejected the password\.$/),
          details: { sudo: 'refused' },
        },
      })
    expect(readAttempts()).toEqual(['hunter3'])
    await expect(shell.run(':', asRoot)).rejects.toMatchObject({ details: { sudo: 'refused' } })
    host.forgetSudoRefusal?.()
    // Enable passwordless sudo.
    writeFileSync(join(folder, 'free'), '')
    expect(await shell.run('echo done', asRoot)).toMatchObject({ stdout: 'done\n' })
    expect(readAttempts()).toEqual(['hunter3'])
  })
  it('reports that a password is required if none is known', async () => {
    const shell = await shellWith('hunter2', null)
    await expect(shell.run(':', asRoot)).rejects.toMatchObject({
      message: expect.stringContaining('sudo: a password is required'),
      details: { sudo: 'missing' },
    })
  })
  it.each([
    { hasWorked: false, minutes: 24 * 60 },
    { hasWorked: true, minutes: 15 },
  ])('does not repeat a refused sudo for $minutes minutes', async ({ hasWorked, minutes }) => {
    const clock = vi.spyOn(Date, 'now').mockReturnValue(0)
    onTestFinished(() => clock.mockRestore())
    const shell = await shellWith('hunter2', null)
    const free = join(folder, 'free')
    writeFileSync(free, '')
    if (hasWorked) await shell.run(':', asRoot)
    rmSync(free)
    await expect(shell.run(':', asRoot)).rejects.toThrow('password is required')
    writeFileSync(free, '')
    clock.mockReturnValue(minutes * 60_000 - 1)
    await expect(shell.run(':', asRoot)).rejects.toThrow('password is required')
    await shell.runOrThrow(':', { signal: never })
    clock.mockReturnValue(minutes * 60_000)
    await shell.runOrThrow(':', asRoot)
  })
  it('does not expose the password in arguments, the environment or output', async () => {
    const shell = await shellWith('hunter2', 'hunter2')
    const result = await shell.run('env; set', asRoot)
    const seen = `${readFileSync(join(folder, 'seen'), 'utf8')}${JSON.stringify(result)}`
    expect(seen).toContain('-k -S -p  /bin/sh -c')
    expect(seen).not.toContain('hunter2')
  })
})

describe('a password that sudo rejected', () => {
  const sudoError = (sudo?: 'refused'): AppError =>
    new AppError('host.rootNeeded', 'No.', { details: sudo === undefined ? {} : { sudo } })
  it('is withheld on later logins, but only for the same password and host', () => {
    const rejectedPasswords = new RejectedPasswords()
    new SudoPassword('hunter3', 'ops@a', rejectedPasswords).recordFailure(sudoError('refused'))
    expect(new SudoPassword('hunter3', 'ops@a', rejectedPasswords).password).toBeNull()
    expect(new SudoPassword('hunter2', 'ops@a', rejectedPasswords).password).toBe('hunter2')
    expect(new SudoPassword('hunter3', 'ops@b', rejectedPasswords).password).toBe('hunter3')
  })
  it('is not remembered if sudo failed for another reason', () => {
    const rejectedPasswords = new RejectedPasswords()
    new SudoPassword('hunter3', 'ops@a', rejectedPasswords).recordFailure(sudoError())
    expect(new SudoPassword('hunter3', 'ops@a', rejectedPasswords).password).toBe('hunter3')
  })
})

describe('the sudo password', () => {
  const byPassword = sshTo(1, { user: 'ops', auth: { kind: 'password' } })
  const byKey = sshTo(1, { user: 'ops', auth: { kind: 'key', path: '~/.ssh/id' } })
  const getPassword = (endpoint: typeof byKey, secrets: EndpointSecrets) => sudoPasswordOf(endpoint, secrets)

  it('defaults to the SSH password, but never to a key passphrase', () => {
    expect(getPassword(byPassword, { hops: ['swarm'] })).toBe('swarm')
    expect(getPassword(byPassword, { hops: ['swarm'], sudo: 'other' })).toBe('other')
    expect(getPassword(byKey, { hops: ['open sesame'] })).toBeNull()
    expect(getPassword(byKey, { hops: ['open sesame'], sudo: 'other' })).toBe('other')
  })
  it('is ignored if it has multiple lines', () => {
    expect(getPassword(byPassword, { hops: ['two\nlines'] })).toBeNull()
  })
  it('is detected as missing from both sudo and sudo-rs messages', () => {
    expect(classifySudoError('sudo: a password is required')).toBe('missing')
    expect(classifySudoError('sudo: interactive authentication is required')).toBe('missing')
    expect(classifySudoError('ops is not in the sudoers file.')).toBeNull()
  })
  it.each([
    ['is tried at most twice in 15 minutes if it is wrong', { sudo: 'refused' }, 10],
    ['is retried after a minute if sudo failed for another reason', {}, 1],
  ])('%s', (_, details, minutes) => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
    try {
      const sudo = new SudoPassword('hunter3', 'ops@a', new RejectedPasswords())
      sudo.recordFailure(new AppError('host.rootNeeded', 'No.', { details }))
      clock.mockReturnValue(minutes * 60_000 - 1)
      expect(sudo.password).toBeNull()
      clock.mockReturnValue(minutes * 60_000)
      expect(sudo.password).toBe('hunter3')
    } finally {
      clock.mockRestore()
    }
  })
})
