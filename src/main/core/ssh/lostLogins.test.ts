import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { describe, expect, it, onTestFinished } from 'vitest'
import { CommandSlots } from './commandSlots.ts'
import { LostLogins } from './lostLogins.ts'
import { PipeChannel } from './pipeChannel.ts'

/** Runs each command under a shell named `server`, which then waits for its stdin to close. */
async function logIn(logins: LostLogins, server = 'sshd', rewrite = (command: string) => command) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-login-'))
  symlinkSync('/bin/sh', join(folder, server))
  const children: ChildProcessWithoutNullStreams[] = []
  const exits: Array<Promise<unknown[]>> = []
  const close = (): void => children.forEach(({ stdin }) => stdin.destroy())
  onTestFinished(() => {
    close()
    rmSync(folder, { recursive: true })
  })
  const exec = async (command: string) => {
    const child = spawn(join(folder, server), ['-c', 'sh -c "$0"; exec >&-; read -r _', rewrite(command)])
    children.push(child)
    exits.push(once(child, 'exit'))
    const ended = once(child.stdout, 'close').then(() => 0)
    return new PipeChannel({ readable: child.stdout, writable: new PassThrough(), ended, end: () => {} })
  }
  let lose = (): void => {}
  const onEnd = (listener: () => void) => {
    lose = listener
    return () => {}
  }
  await logins.track({ client: { exec }, slots: new CommandSlots(10), isClosed: false, onEnd })
  const wasKilled = async (): Promise<boolean> => {
    close()
    return (await exits[0])?.[1] === 'SIGTERM'
  }
  return { lose, wasKilled, pid: children[0]?.pid, exit: exits[0] }
}

describe('a new login', { tags: 'linux' }, () => {
  it.each([
    ['sshd', true],
    ['sshd-session', true],
    ['tailscaled', false],
  ])('ends a lost login of %s: %s', async (server, isKilled) => {
    const logins = new LostLogins()
    const lost = await logIn(logins, server)
    lost.lose()
    await logIn(logins, server)
    expect(await lost.wasKilled()).toBe(isKilled)
  })

  it('ends a login that is lost later, but no open login', async () => {
    const logins = new LostLogins()
    const [open, lost] = [await logIn(logins), await logIn(logins), await logIn(logins)]
    lost.lose()
    expect(await lost.exit).toEqual([null, 'SIGTERM'])
    expect(await open.wasKilled()).toBe(false)
  })

  it.each([
    ['has another start time', (command: string) => command.replace(/:\d+:/, ':1:')],
    ['belongs to another boot', (command: string) => `${command}0`],
    [
      'also carries the new login',
      (command: string, pid?: number) => command.replaceAll('$PPID', String(pid)),
    ],
  ])('keeps a process that %s', async (_, rewrite) => {
    const logins = new LostLogins()
    const lost = await logIn(logins)
    lost.lose()
    await logIn(logins, 'sshd', (command) => rewrite(command, lost.pid))
    expect(await lost.wasKilled()).toBe(false)
  })
})
