// Runs a real sshd on loopback to test certificates, FIDO keys, second factors and hardened settings.
import { execFileSync, spawn } from 'node:child_process'
import { createHash, generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { endpoint, type Endpoint } from '#shared/model/connection.ts'
import { EngineConnection } from '../docker/connection/connection.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from '../hosts/openHost.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { getOsUsername } from './sshConfig.ts'
import { resolveSshSettings } from './sshSettings.ts'
import { logInWithSystemSsh } from './systemSsh.ts'
import * as processes from '../platform/processes.ts'
import { endpointAt, getKeyFingerprint } from '#testing/docker/sshServerFixture.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { testConnection } from '../docker/connection/testConnection.ts'
import { getSshPool } from './sshPool.ts'
import { needs } from '#testing/platform/needs.ts'

const sshd = '/usr/sbin/sshd'
const never = new AbortController().signal
const user = getOsUsername({ env: {} })

describe('sshd', { tags: 'linux', ...needs('sshd', existsSync(sshd)) }, () => {
  let home = ''
  /** Connections with the same dependencies share a pool, which each test closes. */
  const depsByAgent = new Map<string | undefined, TransportDeps>()
  function getDeps(agent?: string): TransportDeps {
    const deps = depsByAgent.get(agent) ?? {
      ...localDeps(home),
      env: { PATH: process.env['PATH'], SSH_AUTH_SOCK: agent },
    }
    depsByAgent.set(agent, deps)
    return deps
  }
  afterEach(() => {
    for (const deps of depsByAgent.values()) getSshPool(deps).close()
    depsByAgent.clear()
  })
  const ports = new Map<string, number>()
  const cleanUp: Array<() => unknown> = []
  const keygen = (...args: string[]): void => void execFileSync('ssh-keygen', ['-q', ...args], { cwd: home })

  /** Starts an sshd and adds a Host entry for it to the SSH config. */
  async function start(
    name: string,
    options: readonly string[],
    hostOptions: readonly string[],
    program = sshd,
  ) {
    const port = await freePort()
    ports.set(name, port)
    const file = join(home, `sshd-${name}`)
    const defaults = [
      `ListenAddress 127.0.0.1:${port}`,
      `HostKey ${home}/host`,
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin prohibit-password',
      'StrictModes no',
      'UsePAM no',
      'PidFile none',
    ]
    writeFileSync(file, `${[...options, ...defaults].join('\n')}\n`)
    const server = spawn(program, ['-D', '-e', '-f', file], { stdio: ['ignore', 'ignore', 'pipe'] })
    cleanUp.push(() => server.kill())
    await once(server.stderr, 'data')
    server.stderr.resume()
    const lines = [`Host ${name}`, 'HostName 127.0.0.1', `Port ${port}`, ...hostOptions]
    writeFileSync(join(home, '.ssh', 'config'), `${lines.join('\n')}\n`, { flag: 'a' })
    const [type, key] = readFileSync(join(home, 'host.pub'), 'utf8').split(' ')
    writeFileSync(join(home, '.ssh', 'known_hosts'), `[127.0.0.1]:${port} ${type} ${key}\n`, { flag: 'a' })
  }

  /** Starts a real ssh-agent that holds these keys. */
  async function startAgent(
    name: string,
    keys: readonly string[],
    ...flags: string[]
  ): Promise<TransportDeps> {
    const socket = join(home, name)
    const agent = spawn('ssh-agent', ['-D', '-a', socket], {
      env: { ...process.env, SSH_ASKPASS: join(home, 'approve'), SSH_ASKPASS_REQUIRE: 'force' },
      stdio: ['ignore', 'pipe', 'ignore'],
    })
    cleanUp.push(() => agent.kill())
    await once(agent.stdout, 'data')
    for (const key of keys) if (!existsSync(join(home, key))) keygen('-t', 'ed25519', '-N', '', '-f', key)
    const { env } = getDeps(socket)
    execFileSync('ssh-add', ['-q', ...flags, ...keys], { cwd: home, env })
    return getDeps(socket)
  }

  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-sshd-'))
    mkdirSync(join(home, '.ssh'))
    // sshd needs this folder when it runs as root.
    if (process.getuid?.() === 0) mkdirSync('/run/sshd', { recursive: true, mode: 0o755 })
    for (const name of ['ca', 'host', 'corp', 'plain']) keygen('-t', 'ed25519', '-N', '', '-f', name)
    keygen('-s', 'ca', '-I', 'dev', '-n', user, 'corp.pub')
    const plain = [`AuthorizedKeysFile ${home}/plain.pub`]
    const plainKey = [`IdentityFile ${home}/plain`]
    await start(
      'corp',
      [`TrustedUserCAKeys ${home}/ca.pub`, 'AuthorizedKeysFile none'],
      [`IdentityFile ${home}/corp`],
    )
    await start('bastion', plain, plainKey)
    await start('inner', plain, [...plainKey, 'ProxyJump bastion'])
    const engine = new FakeEngine(handshake)
    await new Promise<void>((resolve) => engine.server.listen(join(home, 'docker.sock'), resolve))
    cleanUp.push(() => engine.server.close())
  })
  afterAll(() => {
    for (const undo of cleanUp) undo()
    rmSync(home, { recursive: true })
  })

  const to = (host: string, overrides: Record<string, unknown> = {}) =>
    endpoint.parse({ kind: 'ssh', host, user, socket: join(home, 'docker.sock'), ...overrides })
  const test = (...args: Parameters<typeof to>) => testConnection(to(...args), { hops: [] }, getDeps(), never)

  it('reaches Docker with a certificate, directly and through a jump host', async () => {
    for (const jump of [[], [{ host: 'corp', user }]])
      expect(await test('corp', { jump })).toMatchObject({ via: 'ssh-stream', nodeName: 'fake' })
  })

  it('runs scripts with input, output and an exit code over a certificate login', async () => {
    const host = openHost(getDeps())(to('corp'), { hops: [] })
    const shell = await host.shell(never)
    const input = 'x'.repeat(400_000)
    const result = await shell.run('wc -c; echo wrong >&2; exit 3', { signal: never, input })
    expect(result).toEqual({ code: 3, stdout: '400000\n', stderr: 'wrong\n' })
    await host.close()
  })

  // Without root, sshd cannot always set the terminal's group, and then closes the connection.
  it(
    'opens a terminal over a certificate login and stops its process on close',
    { tags: 'root' },
    async () => {
      const host = openHost(getDeps())(to('corp'), { hops: [] })
      const terminal = await host.terminal?.(
        ['-c', 'stty sane; tty; echo $$; cat'],
        { cols: 80, rows: 24 },
        never,
      )
      let text = ''
      terminal?.stream.on('data', (chunk: Buffer) => (text += chunk.toString()))
      await vi.waitFor(() => expect(text).toMatch(/^\/dev\/\S+\r\n\d+\r\n$/), 10_000)
      const pid = Number(text.split('\n')[1])
      terminal?.stream.write('typed\r')
      await vi.waitFor(() => expect(text).toMatch(/typed\r\ntyped\r\n$/), 10_000)
      terminal?.close()
      await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow(), 10_000)
      await host.close()
    },
  )

  it('retries a failed forward without reusing the socket of another forward', async () => {
    const deps = getDeps()
    const settings = await resolveSshSettings({ host: 'corp', port: 22, user }, deps)
    const [type = '', base64 = ''] = readFileSync(join(home, 'host.pub'), 'utf8').split(' ')
    const hostKey = { type, base64, fingerprint: '' }
    const client = await logInWithSystemSsh(
      {
        name: 'corp',
        host: 'corp',
        user,
        index: 0,
        settings,
        hostKey,
        credentialLabels: [],
        ask: null,
        allowsPrompts: false,
      },
      net.connect(ports.get('corp') ?? 0, '127.0.0.1'),
      deps,
      never,
    )
    onTestFinished(() => client.end())
    for (const name of ['first', 'second']) {
      const server = net.createServer((socket) => socket.end(name)).listen(join(home, name))
      cleanUp.push(() => server.close())
    }
    const read = async (name: string): Promise<string> =>
      String(await once(await client.streamLocal(join(home, name), never), 'data'))
    const spy = vi.spyOn(processes, 'startProcess').mockImplementationOnce(() => spawn('false'))
    onTestFinished(() => spy.mockRestore())
    await Promise.all([
      expect(read('first')).rejects.toThrow('could not set up forwarding'),
      expect(read('second')).resolves.toBe('second'),
    ])
    expect(await read('first')).toBe('first')
  })

  it('reports the error from ssh if the certificate is rejected', async () => {
    await expect(test('corp', { user: 'nobody' })).rejects.toMatchObject({
      code: 'ssh.authFailed',
      hint: expect.stringContaining('the certificate corp-cert.pub: Permission denied'),
    })
  })

  it('authenticates with a FIDO key from the agent', async () => {
    const key = securityKey()
    writeFileSync(join(home, 'finger.pub'), `${skType} ${key.blob.toString('base64')}\n`)
    const agent = net.createServer(key.answer).listen(join(home, 'agent'))
    cleanUp.push(() => agent.close())
    await start('finger', [`AuthorizedKeysFile ${home}/finger.pub`], [`IdentityAgent ${home}/agent`])
    expect(await test('finger')).toMatchObject({ nodeName: 'fake' })
  })

  describe('with a one-time code as the second factor', { tags: 'root' }, () => {
    const codes = join('/etc/pam.d', 'swarmdeck-code')
    const agentDeps = (): TransportDeps => getDeps(`${home}/keys`)
    const opened: Array<{ close(): Promise<void> }> = []
    beforeAll(async () => {
      // sshd uses its executable name as the PAM service name.
      const program = join(home, 'swarmdeck-code')
      symlinkSync(sshd, program)
      writeFileSync(
        join(home, 'check'),
        `#!/bin/sh\necho >> ${home}/asked\n[ "$(tr -d '\\0')" = 123456 ]\n`,
        { mode: 0o755 },
      )
      writeFileSync(
        codes,
        `auth required pam_exec.so expose_authtok quiet ${home}/check\nauth required pam_permit.so\naccount required pam_permit.so\nsession required pam_permit.so\n`,
      )
      const strict = [
        'UsePAM yes',
        'KbdInteractiveAuthentication yes',
        'PermitRootLogin yes',
        'AuthenticationMethods publickey,keyboard-interactive',
      ]
      await start(
        'coded',
        [...strict, `AuthorizedKeysFile ${home}/plain.pub`],
        ['IdentityFile none'],
        program,
      )
      await start(
        'codedCorp',
        [...strict, `TrustedUserCAKeys ${home}/ca.pub`, 'AuthorizedKeysFile none'],
        [`IdentityFile ${home}/corp`],
        program,
      )
      await startAgent('keys', ['other', 'plain'])
    })
    afterEach(async () => {
      for (const each of opened.splice(0)) await each.close()
      rmSync(join(home, 'asked'), { force: true })
    })
    afterAll(() => rmSync(codes, { force: true }))

    /** Connects to the target and replies to the login prompts with `answers`, in order. */
    async function connect(target: Endpoint, ...answers: string[]): Promise<EngineConnection> {
      const link = new EngineConnection({ endpoint: target, secrets: { hops: [] }, deps: agentDeps() })
      opened.push(link)
      link.onState((state) => {
        if (state.state === 'asking') link.answer(state.askId, [answers.shift() ?? ''])
      })
      await link.ready(never)
      return link
    }
    const countPrompts = (): number => readFileSync(join(home, 'asked'), 'utf8').length

    it.each([
      ['the agent', { host: 'coded', auth: { kind: 'agent' } }],
      ['a key file', { host: 'coded', auth: { kind: 'key', path: '~/plain' } }],
      ['a certificate', { host: 'codedCorp' }],
      ['the agent, as a jump host', { host: 'inner', jump: [{ host: 'coded', user }] }],
    ])('prompts only once for all connections, with %s', async (_, { host: name, ...overrides }) => {
      const target = to(name, overrides)
      await connect(target, '123456')
      const host = openHost(agentDeps())(target, { hops: [] })
      opened.push(host)
      const shell = await host.shell(never)
      expect(await shell.runOrThrow('echo in', { signal: never })).toBe('in\n')
      expect((await host.engine(never)).engineVersion).toBe('28.5.1')
      expect(countPrompts()).toBe(1)
    })

    it('closing a host stops its scripts but keeps the shared session open', async () => {
      const target = to('coded')
      const link = await connect(target, '123456')
      const host = openHost(agentDeps())(target, { hops: [] })
      const running = (await host.shell(never)).run(`echo $$ > ${home}/pid; exec sleep 60`, { signal: never })
      running.catch(() => {})
      await vi.waitFor(() => expect(readFileSync(join(home, 'pid'), 'utf8')).toMatch(/\d\n$/), 10_000)
      const pid = Number(readFileSync(join(home, 'pid'), 'utf8'))
      await host.close()
      await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow(), 10_000)
      expect(await link.engine().docker.info()).toMatchObject({ Name: 'fake' })
      expect(countPrompts()).toBe(1)
    })

    it('does not prompt again if the session survives a network outage', async () => {
      const proxy = await startProxy(ports.get('coded') ?? 0)
      cleanUp.push(() => proxy.close())
      const at = { port: proxy.port, hostKeys: [readFileSync(join(home, 'host.pub'), 'utf8')] }
      const link = await connect(endpointAt(at, { user, socket: join(home, 'docker.sock') }), '123456')
      proxy.cut()
      await vi.waitFor(() => expect(link.state.state).toBe('reconnecting'), 15_000)
      proxy.heal()
      await vi.waitFor(() => expect(link.state.state).toBe('connected'), 15_000)
      expect(countPrompts()).toBe(1)
    }, 40_000)

    it('prompts again after the session closes, once for two concurrent connections', async () => {
      const target = to('coded')
      const first = await connect(target, '123456')
      await first.close()
      await Promise.all([connect(target, '123456'), connect(target, '123456')])
      expect(countPrompts()).toBe(2)
    })
  })

  it('reports a disconnect after 6 agent keys, and succeeds if the key is specified', async () => {
    const keys = Array.from({ length: 7 }, (_, at) => `spare${at}`)
    const deps = await startAgent('many', [...keys, 'plain'])
    const withAuth = (auth: unknown) => testConnection(to('bastion', { auth }), { hops: [] }, deps, never)
    writeFileSync(join(home, '.ssh', 'only.pub'), readFileSync(join(home, 'plain.pub')))
    expect(await withAuth({ kind: 'key', path: '~/.ssh/only.pub' })).toMatchObject({ nodeName: 'fake' })
    expect(await withAuth({ kind: 'agent' })).toMatchObject({ nodeName: 'fake' }) // The SSH config's IdentityFile selects the agent's key.
    await expect(
      testConnection(
        to('127.0.0.1', { port: ports.get('bastion'), user: 'nobody', auth: { kind: 'agent' } }),
        { hops: [] },
        deps,
        never,
      ),
    ).rejects.toMatchObject({
      code: 'ssh.authFailed',
      message: '127.0.0.1 closed the connection after Swarmdeck tried 6 SSH keys.',
      hint: expect.stringContaining('IdentityFile'),
      details: { hop: 0, keys: 6 },
    })
  })

  const acceptPlainKey = (): string => `AuthorizedKeysFile ${home}/plain.pub`
  async function run(target: Endpoint, script: string, deps = getDeps(), signal = never): Promise<string> {
    const host = openHost(deps)(target, { hops: [] })
    try {
      return await (await host.shell(signal)).runOrThrow(script, { signal })
    } finally {
      await host.close()
    }
  }

  it('retries if a jump host drops the connection, as MaxStartups does', async () => {
    const proxy = await startProxy(ports.get('bastion') ?? 0)
    cleanUp.push(() => proxy.close())
    proxy.dropNext()
    const hostKey = getKeyFingerprint(readFileSync(join(home, 'host.pub'), 'utf8'))
    const jump = [
      { host: '127.0.0.1', port: proxy.port, user, hostKey, auth: { kind: 'key', path: '~/plain' } },
    ]
    expect(await test('inner', { jump })).toMatchObject({ nodeName: 'fake' })
  })

  it('opens a second connection if more commands run at once than MaxSessions allows', async () => {
    await start('narrow', [acceptPlainKey(), 'MaxSessions 2'], [`IdentityFile ${home}/plain`])
    const script = `echo >>${home}/started; until [ $(wc -l <${home}/started) -eq 3 ]; do sleep 0.1; done; echo $SSH_CLIENT`
    const clients = await Promise.all([1, 2, 3].map(() => run(to('narrow'), script)))
    expect(new Set(clients).size).toBe(2)
  })

  describe('with only a post-quantum key exchange', () => {
    beforeAll(async () => {
      keygen('-t', 'ed25519', '-a', '1', '-N', 'open sesame', '-f', 'locked')
      const options = [
        `${acceptPlainKey()} ${home}/locked.pub`,
        'KexAlgorithms sntrup761x25519-sha512@openssh.com',
      ]
      await start('quantum', options, [`IdentityFile ${home}/plain`])
    })
    it('logs in with the system’s ssh and the saved passphrase', async () => {
      const auth = { kind: 'key', path: '~/locked', passphrase: 'open sesame' }
      expect(await test('quantum', { auth })).toMatchObject({ nodeName: 'fake' })
    })
    it('rejects a host key that differs from the pinned key, even if it has seen the key before', async () => {
      for (const _ of [1, 2])
        await expect(test('quantum', { hostKey: `SHA256:${'A'.repeat(43)}` })).rejects.toMatchObject({
          code: 'ssh.hostKeyChanged',
        })
    })
  })

  it('shows the wait for an agent’s approval, and asks again only on request', async () => {
    const script = `cd ${home}; echo >>requests; until [ -s decision ]; do sleep 0.05 && [ -e approve ] || exit 1; done; exit $(cat decision; rm decision)`
    writeFileSync(join(home, 'approve'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    const countRequests = (): number => readFileSync(join(home, 'requests')).length
    const deps = await startAgent('confirming', ['plain'], '-c')
    const target = to('bastion', { auth: { kind: 'agent' } })
    writeFileSync(join(home, 'decision'), '1')
    for (const _ of [1, 2]) await expect(run(target, ':', deps)).rejects.toThrow('agent did not approve')
    expect(countRequests()).toBe(1)

    const link = new EngineConnection({ endpoint: target, secrets: { hops: [] }, deps })
    onTestFinished(() => link.close())
    link.retryNow()
    await vi.waitFor(() => {
      expect(countRequests()).toBe(2)
      expect(link.state).toMatchObject({ waiting: expect.stringContaining('your SSH agent') })
    }, 10_000)
    // The approval also counts if the caller that asked for it has given up.
    await link.disconnect()
    const others = Promise.all([link.ready(never), run(target, ':', deps)])
    writeFileSync(join(home, 'decision'), '0')
    await others
    expect(countRequests()).toBe(2)
  })
})

/** Starts a TCP proxy that forwards to a local port. The proxy can simulate an unplugged cable. */
async function startProxy(to: number) {
  const pairs = new Set<readonly [net.Socket, net.Socket]>()
  let isCut = false
  const server = net.createServer((client) => {
    const upstream = net.connect(to, '127.0.0.1')
    const pair = [client, upstream] as const
    pairs.add(pair)
    for (const end of pair) end.on('error', () => {}).once('close', () => pairs.delete(pair))
    if (!isCut) client.pipe(upstream).pipe(client)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const at = server.address()
  return {
    port: typeof at === 'object' && at ? at.port : 0,
    dropNext: () => void server.once('connection', (client) => client.destroy()),
    cut: () => {
      isCut = true
      for (const [client, upstream] of pairs) {
        client.unpipe(upstream)
        upstream.unpipe(client)
      }
    },
    heal: () => {
      isCut = false
      for (const [client, upstream] of pairs) client.pipe(upstream).pipe(client)
    },
    close: () => {
      for (const pair of pairs) for (const end of pair) end.destroy()
      server.close()
    },
  }
}

async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const at = server.address()
  server.close()
  return typeof at === 'object' && at ? at.port : 0
}

const skType = 'sk-ssh-ed25519@openssh.com'
const string = (value: string | Buffer): Buffer => {
  const length = Buffer.alloc(4)
  length.writeUInt32BE(Buffer.byteLength(value))
  return Buffer.concat([length, Buffer.from(value)])
}

/**
 * Simulates an SSH agent that holds a FIDO key. The simulated user touches the key immediately. See
 * PROTOCOL.u2f and draft-ietf-sshm-ssh-agent.
 */
function securityKey() {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const raw = Buffer.from(publicKey.export({ format: 'jwk' }).x ?? '', 'base64url')
  const blob = Buffer.concat([string(skType), string(raw), string('ssh:')])
  const sha256 = (data: string | Buffer): Buffer => createHash('sha256').update(data).digest()
  const signed = (request: Buffer): Buffer => {
    const dataAt = 5 + request.readUInt32BE(1)
    const data = request.subarray(dataAt + 4, dataAt + 4 + request.readUInt32BE(dataAt))
    const touched = Buffer.from([1, 0, 0, 0, 7]) // Flags (user present) and a 4-byte signature counter.
    const signature = sign(null, Buffer.concat([sha256('ssh:'), touched, sha256(data)]), privateKey)
    return string(Buffer.concat([string(skType), string(signature), touched]))
  }
  const reply = (request: Buffer): Buffer => {
    if (request[0] === 11)
      return Buffer.concat([Buffer.from([12, 0, 0, 0, 1]), string(blob), string('finger')])
    return request[0] === 13 ? Buffer.concat([Buffer.from([14]), signed(request)]) : Buffer.from([5])
  }
  return {
    blob,
    answer: (socket: net.Socket): void => {
      let buffered = Buffer.alloc(0)
      socket.on('error', () => {})
      socket.on('data', (chunk: Buffer) => {
        buffered = Buffer.concat([buffered, chunk])
        while (buffered.length >= 4 && buffered.length >= 4 + buffered.readUInt32BE(0)) {
          const end = 4 + buffered.readUInt32BE(0)
          socket.write(string(reply(buffered.subarray(4, end))))
          buffered = buffered.subarray(end)
        }
      })
    },
  }
}
