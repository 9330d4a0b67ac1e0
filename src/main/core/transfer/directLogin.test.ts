// Runs the script that authorizes a transfer's key in a real shell. `transfer.lab.ts` tests it with sshd.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { authorizeScript } from './directLogin.ts'
import { createId, readerCommand } from './nodePipe.ts'

const OTHER = 'ssh-ed25519 AAAAother Jos\u00E9\r\n# note\n'

describe('the key of a transfer', { tags: 'linux' }, () => {
  let home: string
  let file: string
  const read = (): string => fs.readFileSync(file, 'latin1')
  const write = (text: string): void => fs.writeFileSync(file, text, 'latin1')
  async function authorize(preamble = '', lifetimeSeconds?: number) {
    const id = createId()
    const child = spawn('sh', ['-c', preamble + authorizeScript(id, lifetimeSeconds)], {
      env: { ...process.env, HOME: home, LC_ALL: 'C' },
      detached: true,
    })
    const closed = once(child, 'close')
    child.stdin.on('error', () => {}).write(`AAAA${id}\n`)
    const isAuthorized = await Promise.race([
      once(child.stdout, 'data').then(() => true),
      closed.then(() => false),
    ])
    const finish = async (signal?: NodeJS.Signals): Promise<void> => {
      if (signal === undefined) child.stdin.end()
      else process.kill(-Number(child.pid), signal)
      await closed
    }
    return { id, isAuthorized, finish, closed }
  }

  beforeEach(() => {
    home = fs.mkdtempSync(join(tmpdir(), 'swarmdeck-login-'))
    file = join(home, '.ssh', 'authorized_keys')
    fs.mkdirSync(join(home, '.ssh'))
    write(OTHER)
  })
  afterEach(() => fs.rmSync(home, { recursive: true }))

  it.each([undefined, 'SIGTERM', 'SIGHUP'] as const)(
    'is removed when the script ends (%s)',
    async (signal) => {
      fs.chmodSync(file, 0o640)
      const { id, finish } = await authorize()
      expect(read().slice(OTHER.length)).toMatch(
        new RegExp(`^restrict,expiry-time="\\d{14}",command="[^"]+" ssh-ed25519 AAAA${id} \\S+\n$`),
      )
      await finish(signal)
      expect(read()).toBe(OTHER)
      expect(fs.statSync(file).mode & 0o777).toBe(0o640)
      expect(fs.readdirSync(join(home, '.ssh'))).toEqual(['authorized_keys'])
    },
  )

  it('can only run the reader, and expires within minutes', async () => {
    const { id, finish } = await authorize('date() { command date -u "$@"; }\n')
    const [, expiry = '', command] = /expiry-time="(\d+)",command="(.*)" ssh/.exec(read()) ?? []
    await finish()
    expect(command).toBe(readerCommand(id))
    expect(expiry < new Date(Date.now() + 5 * 60_000).toISOString().replaceAll(/\D/g, '')).toBe(true)
  })

  it('is removed at its expiry if Swarmdeck hangs', async () => {
    const { closed } = await authorize('timeout() { [ "$1" = 7 ] || cat; }\n', 7)
    await closed
    expect(read()).toBe(OTHER)
  })

  it('keeps a new file to which someone else has added a key', async () => {
    fs.rmSync(file)
    const { finish } = await authorize()
    fs.appendFileSync(file, 'other\n')
    await finish()
    expect(read()).toBe('other\n')
  })

  it('keeps a symlink, an unterminated line and a key that was added meanwhile', async () => {
    fs.rmSync(file)
    fs.symlinkSync(join(home, 'keys'), file)
    write('first')
    const { finish } = await authorize()
    fs.appendFileSync(file, 'last')
    await finish()
    expect(read()).toBe('first\nlast')
    expect(fs.lstatSync(file).isSymbolicLink()).toBe(true)
  })

  it('does not disturb concurrent transfers', async () => {
    const logins = await Promise.all(Array.from({ length: 6 }, () => authorize()))
    for (const { id } of logins) expect(read()).toContain(`AAAA${id}`)
    await Promise.all(logins.map(({ finish }) => finish()))
    expect(read()).toBe(OTHER)
  })

  it('removes the file and the folder if it created them', async () => {
    fs.rmSync(join(home, '.ssh'), { recursive: true })
    const { finish } = await authorize()
    expect(fs.statSync(file).mode & 0o777).toBe(0o600)
    await finish()
    expect(fs.readdirSync(home)).toEqual([])
  })

  it('removes the expired key of a transfer that was killed', async () => {
    await (await authorize()).finish('SIGKILL')
    expect(read()).not.toBe(OTHER)
    write(read().replace(/-\d+\n$/, '-1700000000\n'))
    await (await authorize()).finish()
    expect(read()).toBe(OTHER)
  })

  it('keeps the file if its copy cannot be written', async () => {
    const { finish } = await authorize('sed() { echo partial; return 1; }\n')
    const before = read()
    await finish()
    expect(read()).toBe(before)
    expect(fs.readdirSync(join(home, '.ssh'))).toEqual(['authorized_keys'])
  })

  it('is not added to a file of another user', { tags: 'root' }, async () => {
    fs.chownSync(file, 70, 70)
    const { isAuthorized, finish } = await authorize()
    await finish()
    expect(isAuthorized).toBe(false)
  })

  it('is not added to a file with hard links', async () => {
    fs.linkSync(file, join(home, 'keys'))
    expect((await authorize()).isAuthorized).toBe(false)
    expect(read()).toBe(OTHER)
  })
})
