// Tests connections to real sshd and Docker daemons. Requires the test swarm (SWARMDECK_LAB,
// SWARMDECK_LAB_NET).
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { type Endpoint, type LinkState } from '#shared/model/connection.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { EngineConnection } from '#core/docker/connection/connection.ts'
import { defaultHeartbeatTiming } from '#core/docker/connection/heartbeat.ts'
import { parseHostKey, trustHostKey } from '#core/ssh/hostKeys.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import { testConnection } from '#core/docker/connection/testConnection.ts'
import {
  addressOfNode,
  hasLab,
  hostKeyOfNode,
  lab,
  labNet,
  labScript,
  sshTo,
} from '#testing/lab/labMachines.ts'

const fingerprintOf = (node: number): string =>
  parseHostKey(Buffer.from(hostKeyOfNode(node).split(' ')[1] ?? '', 'base64')).fingerprint

describe.skipIf(!hasLab)('connections to the lab', () => {
  let home = ''
  let logged: string[] = []
  let deps: TransportDeps
  const open: EngineConnection[] = []

  beforeEach(async () => {
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-link-'))
    logged = []
    deps = {
      homeDir: home,
      env: { PATH: process.env['PATH'] },
      platform: process.platform,
      dataDir: join(home, 'data'),
      log: (level, message, fields) => logged.push(JSON.stringify({ level, message, facts: fields })),
      startDemo: () => Promise.reject(new Error('no demo here')),
    }
    for (const node of [1, 2, 3])
      for (const port of [22, 2222])
        await trustHostKey(
          { host: addressOfNode(node), port, key: hostKeyOfNode(node), remember: 'app' },
          deps,
        )
  })
  afterEach(async () => {
    for (const connection of open.splice(0)) await connection.close()
    rmSync(home, { recursive: true, force: true })
  })

  const ssh = (overrides?: Parameters<typeof sshTo>[1]): Endpoint => sshTo(1, overrides)
  const test = (target: Endpoint, ...hops: Array<string | null>) =>
    testConnection(target, { hops }, deps, new AbortController().signal)
  const failure = async (target: Endpoint, ...hops: Array<string | null>): Promise<AppError> => {
    const error: unknown = await test(target, ...hops).then(
      (found) => new Error(`it connected: ${JSON.stringify(found)}`),
      (caught: unknown) => caught,
    )
    if (error instanceof AppError) return error
    throw error
  }
  const connection = (target: Endpoint, ...hops: Array<string | null>): EngineConnection => {
    const created = new EngineConnection({ endpoint: target, secrets: { hops }, deps })
    open.push(created)
    return created
  }

  describe('logs in', { tags: 'core' }, () => {
    it('with a key, and finds a manager over the forwarded socket', async () => {
      const found = await test(ssh())
      expect(found).toMatchObject({ via: 'ssh-stream', nodeName: 'node1', swarm: 'manager' })
      expect(found.swarmId).toMatch(/^\w{25}$/)
      expect(found.latencyMs).toBeGreaterThan(0)
    })
    it('with an encrypted key and its passphrase', async () => {
      const target = ssh({ auth: { kind: 'key', path: join(lab, 'id_locked') } })
      expect(await test(target, 'open sesame')).toMatchObject({ swarm: 'manager' })
    })
    it('with a password', async () => {
      const found = await test(ssh({ user: 'ops', auth: { kind: 'password' } }), 'swarm')
      expect(found).toMatchObject({ via: 'ssh-stream', swarm: 'manager' })
    })
    it('with the default key in ~/.ssh, like the ssh command', async () => {
      mkdirSync(join(home, '.ssh'), { mode: 0o700 })
      copyFileSync(join(lab, 'id_ed25519'), join(home, '.ssh', 'id_ed25519'))
      expect(await test(ssh({ auth: { kind: 'auto' } }))).toMatchObject({ swarm: 'manager' })
    })
    it('with the key that ~/.ssh/config sets for an alias', async () => {
      mkdirSync(join(home, '.ssh'), { mode: 0o700 })
      writeFileSync(
        join(home, '.ssh', 'config'),
        `Host lab\n  HostName ${addressOfNode(1)}\n  IdentityFile ${join(lab, 'id_ed25519')}\n`,
      )
      expect(await test(ssh({ host: 'lab', auth: { kind: 'auto' } }))).toMatchObject({ nodeName: 'node1' })
      expect(await test(ssh({ auth: { kind: 'auto' } }))).toMatchObject({ nodeName: 'node1' })
    })
    it('to a worker, and reports its role', async () => {
      expect(await test(ssh({ host: addressOfNode(2) }))).toMatchObject({
        nodeName: 'node2',
        swarm: 'worker',
        swarmId: null,
      })
    })
    it('through a jump host', async () => {
      const jump = [
        {
          host: addressOfNode(2),
          user: 'root',
          auth: { kind: 'key', path: join(lab, 'id_ed25519') } as const,
        },
      ]
      expect(await test(ssh({ jump }))).toMatchObject({ nodeName: 'node1', via: 'ssh-stream' })
    })
    it('through a jump host that requires a password', async () => {
      const jump = [{ host: addressOfNode(2), user: 'ops', auth: { kind: 'password' } as const }]
      expect(await test(ssh({ jump }), null, 'swarm')).toMatchObject({ nodeName: 'node1' })
    })
    it('with docker system dial-stdio if forwarding is denied', async () => {
      expect(await test(ssh({ port: 2222 }))).toMatchObject({ via: 'ssh-dial-stdio', swarm: 'manager' })
    })
  })

  it('uses sudo if the user is not in the docker group but can become root', async () => {
    // sudo is not installed on the test nodes, so fake it with a setuid shell.
    const fakeSudo = '#!/usr/local/bin/rootshell -p\n[ "$1" = -n ] && shift\nexec "$@"\n'
    const installScript = `cp /bin/bash /usr/local/bin/rootshell && chmod 4755 /usr/local/bin/rootshell &&
      printf '%s' '${fakeSudo}' >/usr/local/bin/sudo && chmod 755 /usr/local/bin/sudo`
    labScript('exec', 'node3', 'sh', '-c', installScript)
    try {
      const found = await test(
        ssh({ host: addressOfNode(3), user: 'guest', auth: { kind: 'password' } }),
        'guest',
      )
      expect(found).toMatchObject({ via: 'ssh-sudo-dial-stdio', nodeName: 'node3' })
    } finally {
      labScript('exec', 'node3', 'rm', '-f', '/usr/local/bin/sudo', '/usr/local/bin/rootshell')
    }
  })

  describe('with an SSH agent', () => {
    let agent: ChildProcess
    let socket = ''
    beforeAll(async () => {
      socket = join(mkdtempSync(join(tmpdir(), 'swarmdeck-agent-')), 'agent.sock')
      agent = spawn('ssh-agent', ['-D', '-a', socket], { stdio: ['ignore', 'pipe', 'ignore'] })
      await new Promise((resolve) => agent.stdout?.once('data', resolve))
    })
    afterAll(() => agent.kill())

    it('reports an agent without keys', async () => {
      deps = { ...deps, env: { SSH_AUTH_SOCK: socket } }
      expect(await failure(ssh({ auth: { kind: 'agent' } }))).toMatchObject({ code: 'ssh.agentMissing' })
    })
    it('logs in with a key from the agent', async () => {
      execFileSync('ssh-add', [join(lab, 'id_ed25519')], {
        env: { SSH_AUTH_SOCK: socket, PATH: process.env['PATH'] },
        stdio: 'ignore',
      })
      deps = { ...deps, env: { SSH_AUTH_SOCK: socket } }
      expect(await test(ssh({ auth: { kind: 'agent' } }))).toMatchObject({ swarm: 'manager' })
      expect(await test(ssh({ auth: { kind: 'auto' } }))).toMatchObject({ swarm: 'manager' })
    })
    it('reports a missing agent', async () => {
      expect(await failure(ssh({ auth: { kind: 'agent' } }))).toMatchObject({ code: 'ssh.agentMissing' })
    })
  })

  describe('fails with a specific error code for', { tags: 'core' }, () => {
    it('a wrong password, without logging it', async () => {
      const error = await failure(ssh({ user: 'ops', auth: { kind: 'password' } }), 'not-the-password')
      expect(error).toMatchObject({ code: 'ssh.authFailed', details: { hop: 0 } })
      expect(JSON.stringify([logged, error.toData()])).not.toContain('not-the-password')
    })
    it('a wrong password at a jump host, naming the hop', async () => {
      const jump = [{ host: addressOfNode(2), user: 'ops', auth: { kind: 'password' } as const }]
      expect(await failure(ssh({ jump }), null, 'nope')).toMatchObject({
        code: 'ssh.authFailed',
        details: { hop: 1 },
      })
    })
    it('an encrypted key with a missing or wrong passphrase', async () => {
      const target = ssh({ auth: { kind: 'key', path: join(lab, 'id_locked') } })
      expect(await failure(target)).toMatchObject({ code: 'ssh.passphraseNeeded', details: { wrong: false } })
      expect(await failure(target, 'guess')).toMatchObject({
        code: 'ssh.passphraseNeeded',
        details: { wrong: true },
      })
    })
    it('a user outside the docker group, with and without forwarding', async () => {
      for (const port of [22, 2222]) {
        const error = await failure(ssh({ user: 'guest', port, auth: { kind: 'password' } }), 'guest')
        expect(error.code).toBe('docker.permission')
      }
    })
    it('an unknown host key, with its fingerprint', async () => {
      rmSync(join(home, 'data'), { recursive: true })
      const error = await failure(ssh())
      expect(error).toMatchObject({
        code: 'ssh.hostKeyUnknown',
        details: {
          fingerprint: fingerprintOf(1),
          key: hostKeyOfNode(1),
          keyType: 'ssh-ed25519',
          host: addressOfNode(1),
          port: 22,
          hop: 0,
        },
      })
    })
    it('the unknown host key of a jump host', async () => {
      rmSync(join(home, 'data'), { recursive: true })
      await trustHostKey({ host: addressOfNode(1), port: 22, key: hostKeyOfNode(1), remember: 'user' }, deps)
      const jump = [{ host: addressOfNode(2), user: 'root', auth: { kind: 'auto' } as const }]
      mkdirSync(join(home, '.ssh'), { recursive: true })
      copyFileSync(join(lab, 'id_ed25519'), join(home, '.ssh', 'id_ed25519'))
      expect(await failure(ssh({ jump }))).toMatchObject({
        code: 'ssh.hostKeyUnknown',
        details: { host: addressOfNode(2), hop: 1 },
      })
    })
    it('a changed host key, even if the new key is pinned', async () => {
      writeFileSync(join(home, 'data', 'known_hosts'), `${addressOfNode(1)} ${hostKeyOfNode(2)}\n`)
      const places = [`${join(home, 'data', 'known_hosts')}:1`]
      expect(await failure(ssh())).toMatchObject({ code: 'ssh.hostKeyChanged', details: { places } })
      expect(await failure(ssh({ hostKey: fingerprintOf(1) }))).toMatchObject({ code: 'ssh.hostKeyChanged' })
    })
    it('a host key that differs from the pinned key', async () => {
      expect(await failure(ssh({ hostKey: fingerprintOf(2) }))).toMatchObject({ code: 'ssh.hostKeyChanged' })
    })
    it('an unreachable address, within 10 s', async () => {
      const start = performance.now()
      expect(await failure(ssh({ host: `${labNet}.99` }))).toMatchObject({ code: 'ssh.unreachable' })
      expect(performance.now() - start).toBeLessThan(10_000)
    })
    it('a closed port', async () => {
      const error = await failure(ssh({ port: 23 }))
      expect(error).toMatchObject({ code: 'ssh.unreachable', details: { reason: 'refused' } })
    })
    it('a target that the jump host cannot reach', async () => {
      const jump = [
        {
          host: addressOfNode(2),
          user: 'root',
          auth: { kind: 'key', path: join(lab, 'id_ed25519') } as const,
        },
      ]
      expect(await failure(ssh({ jump, port: 23 }))).toMatchObject({ code: 'ssh.jumpFailed' })
    })
    it('a missing Docker socket', async () => {
      expect(await failure(ssh({ socket: '/run/nobody.sock' }))).toMatchObject({ code: 'docker.notRunning' })
    })
  })

  it('accepts a pinned key that is not in known_hosts', async () => {
    rmSync(join(home, 'data'), { recursive: true })
    expect(await test(ssh({ hostKey: fingerprintOf(1) }))).toMatchObject({ swarm: 'manager' })
  })

  it('handles many concurrent requests over dial-stdio', async () => {
    const { docker } = await connection(ssh({ port: 2222 })).ready(new AbortController().signal)
    const responses = await Promise.all(Array.from({ length: 25 }, () => docker.listNodes()))
    expect(responses.every((nodes) => nodes.length === 3)).toBe(true)
  })

  it('ignores DOCKER_HOST', async () => {
    process.env['DOCKER_HOST'] = 'tcp://127.0.0.1:1'
    try {
      const { docker } = await connection(ssh()).ready(new AbortController().signal)
      expect(await docker.listNodes()).toHaveLength(3)
    } finally {
      delete process.env['DOCKER_HOST']
    }
  })

  it('closes the channel of every aborted stream', async () => {
    const { docker } = await connection(ssh({ port: 2222 })).ready(new AbortController().signal)
    const countDialProcesses = (): number =>
      labScript('exec', 'node1', 'sh', '-c', 'pgrep -f "^docker .* dial-stdio$" | wc -l')
        .split('\n')
        .map(Number)[0] ?? 0
    const before = countDialProcesses()
    const controller = new AbortController()
    const streams = await Promise.all(
      Array.from({ length: 4 }, () => docker.getEvents({ abortSignal: controller.signal })),
    )
    for (const stream of streams) stream.on('error', () => {})
    expect(countDialProcesses()).toBeGreaterThanOrEqual(before + 3)
    controller.abort()
    await eventually(() => expect(countDialProcesses()).toBeLessThanOrEqual(before))
    expect(await docker.listNodes()).toHaveLength(3)
  })

  it('cancels a queued request while all channels are busy', async () => {
    const { docker } = await connection(ssh({ port: 2222 })).ready(new AbortController().signal)
    const streaming = new AbortController()
    const streams = await Promise.all(
      Array.from({ length: 8 }, () => docker.getEvents({ abortSignal: streaming.signal })),
    )
    for (const stream of streams) stream.on('error', () => {})
    const controller = new AbortController()
    const waiting = docker.listServices({ abortSignal: controller.signal })
    setTimeout(() => controller.abort(), 100)
    await expect(waiting).rejects.toMatchObject({ name: 'AbortError' })
    streaming.abort()
    expect(await docker.listNodes()).toHaveLength(3)
  })

  it('detects a network outage within 9 s and reconnects automatically afterward', async () => {
    const link = connection(ssh({ host: addressOfNode(3) }))
    const states: LinkState[] = []
    link.onState((state) => states.push(state))
    const { docker } = await link.ready(new AbortController().signal)
    const events = await docker.getEvents()
    const broken = new Promise((resolve) => events.once('error', resolve))
    labScript('cut', 'node3')
    try {
      // Assert on the configured intervals instead of the elapsed time, which depends on the load of the test host.
      expect(defaultHeartbeatTiming.intervalMs + defaultHeartbeatTiming.silenceMs).toBeLessThan(9000)
      await eventually(() => expect(link.state.state).toBe('reconnecting'))
      await broken
      expect(() => link.engine()).toThrow(expect.objectContaining({ code: 'link.lost' }))
      await expect(link.ready(new AbortController().signal)).rejects.toMatchObject({ code: 'link.lost' })
    } finally {
      labScript('heal', 'node3')
    }
    await eventually(() => expect(link.state.state).toBe('connected'))
    expect(states.some((state) => state.state === 'reconnecting' && state.nextTryAt !== null)).toBe(true)
    expect((await link.engine().docker.info()) as unknown).toMatchObject({ Name: 'node3' })
  })

  it('reports that Docker is stopped, and reconnects once it starts', async () => {
    const link = connection(ssh({ host: addressOfNode(3) }))
    await link.ready(new AbortController().signal)
    labScript('exec', 'node3', 'service', 'docker', 'stop')
    try {
      await eventually(() =>
        expect(link.state).toMatchObject({ state: 'reconnecting', error: { code: 'docker.notRunning' } }),
      )
    } finally {
      labScript('exec', 'node3', 'service', 'docker', 'start')
    }
    await eventually(() => expect(link.state.state).toBe('connected'))
  })
})
