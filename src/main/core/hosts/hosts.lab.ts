// Shell and Docker access to real hosts, including lost connections and crashed hosts.
import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { eventually } from '../../../testing/lab/eventually.ts'
import type { Host } from './host.ts'
import { hasLab, labDeps, labScript, sshTo, tryOn } from '../../../testing/lab/labMachines.ts'
import { openHost } from './openHost.ts'
import { SshHost } from './sshHost.ts'
import { WrongPasswords } from './sudoPassword.ts'

const never = new AbortController().signal
const password = { kind: 'password' } as const
const guest = (part: object = {}): Endpoint => sshTo(3, { user: 'guest', auth: password, ...part })
/** The highest API version that the lab's daemons support, according to the Docker CLI. */
const apiVersion = (): string =>
  labScript('exec', 'node2', 'docker', 'version', '--format', '{{.Server.APIVersion}}').trim()
const processes = (node: number): string => labScript('exec', `node${node}`, 'ps', '-eww', '-o', 'args')

describe.skipIf(!hasLab)('a lab host', () => {
  let deps: LinkDeps
  const open: Host[] = []
  beforeEach(async () => {
    deps = await labDeps()
  })
  afterEach(async () => {
    for (const host of open.splice(0)) await host.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
  })
  const host = (to: Endpoint, ...hops: Array<string | null>): Host => {
    const made = openHost(deps)(to, { hops })
    open.push(made)
    return made
  }

  it('runs scripts as root and reaches Docker over the same connection', async () => {
    const machine = host(sshTo(2))
    const shell = await machine.shell(never)
    expect(await shell.must('id -un; hostname', { signal: never, asRoot: true })).toBe('root\nnode2\n')
    const connections = async () =>
      Number(await shell.must('ss -Htn state established "( sport = :22 )" | wc -l', { signal: never }))
    const before = await connections()
    expect((await machine.engine(never)).apiVersion).toBe(apiVersion())
    // The count drops if a connection from an earlier test was still closing.
    expect(await connections()).toBeLessThanOrEqual(before)
  })
  it('refuses to run as root without sudo, and explains why', async () => {
    const shell = await host(sshTo(3, { user: 'ops', auth: password }), 'swarm').shell(never)
    expect(await shell.must('id -un', { signal: never })).toBe('ops\n')
    await expect(shell.must('id -un', { signal: never, asRoot: true })).rejects.toMatchObject({
      code: 'host.rootNeeded',
      message: expect.stringContaining('sudo'),
    })
  })
  it('provides a shell to a user without Docker access', async () => {
    const machine = host(guest(), 'guest')
    expect(await (await machine.shell(never)).must('id -un', { signal: never })).toBe('guest\n')
    await expect(machine.engine(never)).rejects.toMatchObject({ code: 'docker.permission' })
  })
  it('uploads and downloads binary data intact', async () => {
    const shell = await host(sshTo(2)).shell(never)
    const sent = createHash('sha256')
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (let n = 0; n < 300; n += 1) {
        const piece = new Uint8Array(100_000).fill(n % 251)
        sent.update(piece)
        yield piece
      }
    }
    await shell.must('cat >/tmp/moved', { signal: never, input: pieces() })
    const received = createHash('sha256')
    for await (const piece of shell.bytes('cat /tmp/moved; rm /tmp/moved', { signal: never }))
      received.update(piece)
    expect(received.digest('hex')).toBe(sent.digest('hex'))
  })
  it('shares one strict sshd between many scripts and many requests', async () => {
    const machine = host(sshTo(2, { port: 2222 }))
    const [shell, engine] = await Promise.all([machine.shell(never), machine.engine(never)])
    let end = (): void => {}
    const input = async function* (): AsyncGenerator<Uint8Array> {
      await new Promise<void>((resolve) => {
        end = resolve
      })
      yield Buffer.from('the end\n')
    }
    const lasting = shell.must('cat', { signal: never, lasting: true, input: input() })
    const scripts = Array.from({ length: 25 }, (_, n) =>
      shell.must(`sleep 0.1; echo ${n}`, { signal: never }),
    )
    const requests = Array.from({ length: 25 }, () => engine.docker.listContainers())
    expect(await Promise.all(scripts)).toEqual(Array.from({ length: 25 }, (_, n) => `${n}\n`))
    expect(await Promise.all(requests)).toHaveLength(25)
    end()
    expect(await lasting).toBe('the end\n')
  })

  describe('with sudo', () => {
    // The lab hosts have no sudo, so fake it with a setuid copy of Python.
    const becomesRoot = `#!/usr/bin/rootpy -I
import os, sys
words = sys.argv[2:] if sys.argv[1] == "-n" else sys.argv[1:]
os.setgid(0); os.setuid(0); os.execvp(words[0], words)
`
    const asks = '#!/bin/sh\necho "sudo: a password is required" >&2\nexit 1\n'
    const install = (sudo: string): string =>
      labScript(
        'exec',
        'node3',
        'sh',
        '-c',
        `cp -L /usr/bin/python3 /usr/bin/rootpy && chmod 4755 /usr/bin/rootpy
printf '%s' '${sudo}' >/usr/local/bin/sudo && chmod 755 /usr/local/bin/sudo`,
      )
    afterEach(() => void tryOn(3, 'rm', '-f', '/usr/local/bin/sudo', '/usr/bin/rootpy'))

    it('runs scripts as root and kills them on abort', async () => {
      install(becomesRoot)
      const shell = await host(guest(), 'guest').shell(never)
      expect(await shell.must('id -un', { signal: never, asRoot: true })).toBe('root\n')
      const stop = new AbortController()
      const given = shell.run('sleep 6543 | cat', { signal: stop.signal, asRoot: true })
      await eventually(() => expect(processes(3)).toContain('sleep 6543'))
      stop.abort(new Error('enough'))
      await expect(given).rejects.toThrow('enough')
      await eventually(() => expect(processes(3)).not.toContain('sleep 6543'))
    })
    it('includes the output of sudo if it requires a password', async () => {
      install(asks)
      const shell = await host(guest(), 'guest').shell(never)
      await expect(shell.must(':', { signal: never, asRoot: true })).rejects.toMatchObject({
        code: 'host.rootNeeded',
        message: expect.stringContaining('sudo: a password is required'),
      })
    })
  })

  describe('with a custom login shell', () => {
    const change = (shell: string): string =>
      labScript('exec', 'node3', 'sed', '-i', `s|^\\(guest:.*:\\)[^:]*$|\\1${shell}|`, '/etc/passwd')
    afterEach(() => {
      change('/bin/bash')
      tryOn(3, 'rm', '-f', '/usr/local/bin/chatty')
    })
    it("keeps the shell's greeting out of the script output", async () => {
      const talk = '#!/bin/sh\necho Welcome\necho "no tty" >&2\nexec /bin/sh "$@"\n'
      labScript(
        'exec',
        'node3',
        'sh',
        '-c',
        `printf '%s' '${talk}' >/usr/local/bin/chatty; chmod 755 /usr/local/bin/chatty`,
      )
      change('/usr/local/bin/chatty')
      const shell = await host(guest(), 'guest').shell(never)
      expect(await shell.run('echo out; echo err >&2', { signal: never })).toEqual({
        code: 0,
        stdout: 'out\n',
        stderr: 'err\n',
      })
    })
    it('reports a shell that runs no commands', async () => {
      change('/usr/sbin/nologin')
      const shell = await host(guest(), 'guest').shell(never)
      await expect(shell.run('echo out', { signal: never })).rejects.toMatchObject({ code: 'host.noShell' })
    })
  })

  it('keeps the shell while Docker is stopped, and reconnects once Docker starts', async () => {
    const machine = host(sshTo(3))
    await machine.engine(never)
    const shell = await machine.shell(never)
    await shell.must('service docker stop', { signal: never })
    try {
      await expect(machine.engine(never)).rejects.toMatchObject({ code: 'docker.notRunning' })
      expect(await shell.must('hostname', { signal: never })).toBe('node3\n')
    } finally {
      await shell.must('service docker start', { signal: never })
    }
    await eventually(async () =>
      expect(await (await machine.engine(never)).docker.info()).toMatchObject({ Name: 'node3' }),
    )
  })
  it('fails running scripts during a network outage, and reconnects afterward', async () => {
    const machine = host(sshTo(3))
    const shell = await machine.shell(never)
    const running = shell.run('sleep 300', { signal: never })
    labScript('cut', 'node3')
    try {
      await expect(running).rejects.toMatchObject({ code: 'link.lost' })
      await expect(machine.shell(never)).rejects.toMatchObject({ code: 'ssh.unreachable' })
    } finally {
      labScript('heal', 'node3')
    }
    await eventually(async () =>
      expect(await (await machine.shell(never)).must('hostname', { signal: never })).toBe('node3\n'),
    )
  })
  it('fails running scripts when it crashes, and reconnects once it is up', async () => {
    const machine = host(sshTo(3))
    const shell = await machine.shell(never)
    const streaming = (async () => {
      for await (const piece of shell.bytes('while :; do head -c 1000 /dev/zero; sleep 0.1; done', {
        signal: never,
      }))
        if (piece.length === 0) return
    })()
    labScript('kill', 'node3')
    try {
      await expect(streaming).rejects.toMatchObject({ code: 'link.lost' })
    } finally {
      labScript('start', 'node3')
    }
    await eventually(async () =>
      expect(await (await machine.shell(never)).must('hostname', { signal: never })).toBe('node3\n'),
    )
    await eventually(async () => expect((await machine.engine(never)).apiVersion).toBe(apiVersion()))
  })
  it('closes the connection only when idle, and reopens it on demand', async () => {
    const machine = new SshHost(sshTo(2), { hops: [] }, deps, { wrong: new WrongPasswords(), idleMs: 300 })
    open.push(machine)
    const shell = await machine.shell(never)
    expect(await shell.must('sleep 1; echo done', { signal: never })).toBe('done\n')
    const engine = await machine.engine(never)
    const watching = new AbortController()
    const events = await engine.docker.getEvents({ abortSignal: watching.signal })
    events.on('error', () => {})
    await new Promise((resolve) => setTimeout(resolve, 1000))
    expect(String(await engine.docker.ping())).toBe('OK')
    watching.abort()
    await eventually(async () => await expect(engine.docker.ping()).rejects.toThrow())
    expect(await shell.must('hostname', { signal: never })).toBe('node2\n')
  })
  it('cannot be used after it is closed', async () => {
    const machine = host(sshTo(2))
    const shell = await machine.shell(never)
    const running = shell.run('sleep 300', { signal: never })
    running.catch(() => {})
    await eventually(() => expect(processes(2)).toContain('sleep 300'))
    await machine.close()
    await expect(running).rejects.toMatchObject({ code: 'link.lost' })
    await expect(machine.shell(never)).rejects.toMatchObject({ code: 'cancelled' })
    await eventually(() => expect(processes(2)).not.toContain('sleep 300'))
  })
})
