// Shell and Docker access to real hosts, including lost connections and crashed hosts.
import { createHash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Endpoint } from '#shared/model/connection.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { eventually } from '#testing/lab/eventually.ts'
import type { Host } from '#core/hosts/host.ts'
import { hasLab, labDeps, labScript, sshTo, tryOn } from '#testing/lab/labMachines.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { SshHost } from '#core/hosts/sshHost.ts'
import { RejectedPasswords } from '#core/hosts/sudoPassword.ts'

const neverAborted = new AbortController().signal
const password = { kind: 'password' } as const
const guest = (overrides: object = {}): Endpoint => sshTo(3, { user: 'guest', auth: password, ...overrides })
/** The highest API version that the test swarm's Docker daemons support, according to the Docker CLI. */
const apiVersion = (): string =>
  labScript('exec', 'node2', 'docker', 'version', '--format', '{{.Server.APIVersion}}').trim()
const processes = (node: number): string => labScript('exec', `node${node}`, 'ps', '-eww', '-o', 'args')

describe.skipIf(!hasLab)('a lab host', () => {
  let deps: TransportDeps
  const open: Host[] = []
  beforeEach(async () => {
    deps = await labDeps()
  })
  afterEach(async () => {
    for (const host of open.splice(0)) await host.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
  })
  const host = (to: Endpoint, ...hops: Array<string | null>): Host => {
    const created = openHost(deps)(to, { hops })
    open.push(created)
    return created
  }

  it('runs scripts as root and reaches Docker over the same connection', async () => {
    const machine = host(sshTo(2))
    const shell = await machine.shell(neverAborted)
    expect(await shell.runOrThrow('id -un; hostname', { signal: neverAborted, asRoot: true })).toBe(
      'root\nnode2\n',
    )
    const connections = async () =>
      Number(
        await shell.runOrThrow('ss -Htn state established "( sport = :22 )" | wc -l', {
          signal: neverAborted,
        }),
      )
    const before = await connections()
    expect((await machine.engine(neverAborted)).apiVersion).toBe(apiVersion())
    // The count can be lower than before if a connection from an earlier test was still closing.
    expect(await connections()).toBeLessThanOrEqual(before)
  })
  it('refuses to run as root without sudo, and explains why', async () => {
    const shell = await host(sshTo(3, { user: 'ops', auth: password }), 'swarm').shell(neverAborted)
    expect(await shell.runOrThrow('id -un', { signal: neverAborted })).toBe('ops\n')
    await expect(shell.runOrThrow('id -un', { signal: neverAborted, asRoot: true })).rejects.toMatchObject({
      code: 'host.rootNeeded',
      message: expect.stringContaining('sudo'),
    })
  })
  it('provides a shell to a user without Docker access', async () => {
    const machine = host(guest(), 'guest')
    expect(await (await machine.shell(neverAborted)).runOrThrow('id -un', { signal: neverAborted })).toBe(
      'guest\n',
    )
    await expect(machine.engine(neverAborted)).rejects.toMatchObject({ code: 'docker.permission' })
  })
  it('uploads and downloads binary data intact', async () => {
    const shell = await host(sshTo(2)).shell(neverAborted)
    const sent = createHash('sha256')
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (let n = 0; n < 300; n += 1) {
        const chunk = new Uint8Array(100_000).fill(n % 251)
        sent.update(chunk)
        yield chunk
      }
    }
    await shell.runOrThrow('cat >/tmp/moved', { signal: neverAborted, input: chunks() })
    const received = createHash('sha256')
    for await (const chunk of shell.bytes('cat /tmp/moved; rm /tmp/moved', { signal: neverAborted }))
      received.update(chunk)
    expect(received.digest('hex')).toBe(sent.digest('hex'))
  })
  it('runs many scripts and Docker requests at once against a restrictive sshd', async () => {
    const machine = host(sshTo(2, { port: 2222 }))
    const [shell, engine] = await Promise.all([machine.shell(neverAborted), machine.engine(neverAborted)])
    let end = (): void => {}
    const input = async function* (): AsyncGenerator<Uint8Array> {
      await new Promise<void>((resolve) => {
        end = resolve
      })
      yield Buffer.from('the end\n')
    }
    const longRunning = shell.runOrThrow('cat', { signal: neverAborted, longRunning: true, input: input() })
    const scripts = Array.from({ length: 25 }, (_, n) =>
      shell.runOrThrow(`sleep 0.1; echo ${n}`, { signal: neverAborted }),
    )
    const requests = Array.from({ length: 25 }, () => engine.docker.listContainers())
    expect(await Promise.all(scripts)).toEqual(Array.from({ length: 25 }, (_, n) => `${n}\n`))
    expect(await Promise.all(requests)).toHaveLength(25)
    end()
    expect(await longRunning).toBe('the end\n')
  })

  describe('with sudo', () => {
    // The test hosts do not have sudo installed, so fake it with a setuid copy of Python.
    const passwordlessSudo = `#!/usr/bin/rootpy -I
import os, sys
words = sys.argv[2:] if sys.argv[1] == "-n" else sys.argv[1:]
os.setgid(0); os.setuid(0); os.execvp(words[0], words)
`
    const sudoWithPassword = '#!/bin/sh\necho "sudo: a password is required" >&2\nexit 1\n'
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
      install(passwordlessSudo)
      const shell = await host(guest(), 'guest').shell(neverAborted)
      expect(await shell.runOrThrow('id -un', { signal: neverAborted, asRoot: true })).toBe('root\n')
      const stop = new AbortController()
      const running = shell.run('sleep 6543 | cat', { signal: stop.signal, asRoot: true })
      await eventually(() => expect(processes(3)).toContain('sleep 6543'))
      stop.abort(new Error('enough'))
      await expect(running).rejects.toThrow('enough')
      await eventually(() => expect(processes(3)).not.toContain('sleep 6543'))
    })
    it('includes the output of sudo if it requires a password', async () => {
      install(sudoWithPassword)
      const shell = await host(guest(), 'guest').shell(neverAborted)
      await expect(shell.runOrThrow(':', { signal: neverAborted, asRoot: true })).rejects.toMatchObject({
        code: 'host.rootNeeded',
        message: expect.stringContaining('sudo: a password is required'),
      })
    })
  })

  describe('with a custom login shell', () => {
    const setLoginShell = (shell: string): string =>
      labScript('exec', 'node3', 'sed', '-i', `s|^\\(guest:.*:\\)[^:]*$|\\1${shell}|`, '/etc/passwd')
    afterEach(() => {
      setLoginShell('/bin/bash')
      tryOn(3, 'rm', '-f', '/usr/local/bin/chatty')
    })
    it("keeps the shell's greeting out of the script output", async () => {
      const noisyShell = '#!/bin/sh\necho Welcome\necho "no tty" >&2\nexec /bin/sh "$@"\n'
      labScript(
        'exec',
        'node3',
        'sh',
        '-c',
        `printf '%s' '${noisyShell}' >/usr/local/bin/chatty; chmod 755 /usr/local/bin/chatty`,
      )
      setLoginShell('/usr/local/bin/chatty')
      const shell = await host(guest(), 'guest').shell(neverAborted)
      expect(await shell.run('echo out; echo err >&2', { signal: neverAborted })).toEqual({
        code: 0,
        stdout: 'out\n',
        stderr: 'err\n',
      })
    })
    it('reports a shell that runs no commands', async () => {
      setLoginShell('/usr/sbin/nologin')
      const shell = await host(guest(), 'guest').shell(neverAborted)
      await expect(shell.run('echo out', { signal: neverAborted })).rejects.toMatchObject({
        code: 'host.noShell',
      })
    })
  })

  it('keeps the shell while Docker is stopped, and reconnects once Docker starts', async () => {
    const machine = host(sshTo(3))
    await machine.engine(neverAborted)
    const shell = await machine.shell(neverAborted)
    await shell.runOrThrow('service docker stop', { signal: neverAborted })
    try {
      await expect(machine.engine(neverAborted)).rejects.toMatchObject({ code: 'docker.notRunning' })
      expect(await shell.runOrThrow('hostname', { signal: neverAborted })).toBe('node3\n')
    } finally {
      await shell.runOrThrow('service docker start', { signal: neverAborted })
    }
    await eventually(async () =>
      expect(await (await machine.engine(neverAborted)).docker.info()).toMatchObject({ Name: 'node3' }),
    )
  })
  it('fails running scripts during a network outage, and reconnects afterward', async () => {
    const machine = host(sshTo(3))
    const shell = await machine.shell(neverAborted)
    const running = shell.run('sleep 300', { signal: neverAborted })
    labScript('cut', 'node3')
    try {
      await expect(running).rejects.toMatchObject({ code: 'link.lost' })
      await expect(machine.shell(neverAborted)).rejects.toMatchObject({ code: 'ssh.unreachable' })
    } finally {
      labScript('heal', 'node3')
    }
    await eventually(async () =>
      expect(await (await machine.shell(neverAborted)).runOrThrow('hostname', { signal: neverAborted })).toBe(
        'node3\n',
      ),
    )
  })
  it('fails running scripts when the host crashes, and reconnects when the host is back', async () => {
    const machine = host(sshTo(3))
    const shell = await machine.shell(neverAborted)
    const streaming = (async () => {
      for await (const chunk of shell.bytes('while :; do head -c 1000 /dev/zero; sleep 0.1; done', {
        signal: neverAborted,
      }))
        if (chunk.length === 0) return
    })()
    labScript('kill', 'node3')
    try {
      await expect(streaming).rejects.toMatchObject({ code: 'link.lost' })
    } finally {
      labScript('start', 'node3')
    }
    await eventually(async () =>
      expect(await (await machine.shell(neverAborted)).runOrThrow('hostname', { signal: neverAborted })).toBe(
        'node3\n',
      ),
    )
    await eventually(async () => expect((await machine.engine(neverAborted)).apiVersion).toBe(apiVersion()))
  })
  it('closes the connection only when idle, and reopens it on demand', async () => {
    const machine = new SshHost(sshTo(2), { hops: [] }, deps, {
      rejectedPasswords: new RejectedPasswords(),
      idleMs: 300,
    })
    open.push(machine)
    const shell = await machine.shell(neverAborted)
    expect(await shell.runOrThrow('sleep 1; echo done', { signal: neverAborted })).toBe('done\n')
    const engine = await machine.engine(neverAborted)
    const watching = new AbortController()
    const events = await engine.docker.getEvents({ abortSignal: watching.signal })
    events.on('error', () => {})
    await new Promise((resolve) => setTimeout(resolve, 1000))
    expect(String(await engine.docker.ping())).toBe('OK')
    watching.abort()
    await eventually(async () => await expect(engine.docker.ping()).rejects.toThrow())
    expect(await shell.runOrThrow('hostname', { signal: neverAborted })).toBe('node2\n')
  })
  it('cannot be used after it is closed', async () => {
    const machine = host(sshTo(2))
    const shell = await machine.shell(neverAborted)
    const running = shell.run('sleep 300', { signal: neverAborted })
    running.catch(() => {})
    await eventually(() => expect(processes(2)).toContain('sleep 300'))
    await machine.close()
    await expect(running).rejects.toMatchObject({ code: 'link.lost' })
    await expect(machine.shell(neverAborted)).rejects.toMatchObject({ code: 'cancelled' })
    await eventually(() => expect(processes(2)).not.toContain('sleep 300'))
  })
})
