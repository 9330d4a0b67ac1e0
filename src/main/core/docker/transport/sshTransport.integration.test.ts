// Unusual SSH servers: interactive prompts, second factors, multiple host keys and non-SSH services.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuthContext } from 'ssh2'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Endpoint, LinkState } from '#shared/model/connection.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { EngineConnection } from '../connection/connection.ts'
import { trustHostKey } from '../../ssh/hostKeys.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import {
  endpointAt,
  getKeyFingerprint,
  startSshServer,
  type SshServer,
} from '#testing/docker/sshServerFixture.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { testConnection } from '../connection/testConnection.ts'
import { startFastClock } from '#testing/fastClock.ts'

let home = ''
let deps: TransportDeps
const logged: string[] = []
const cleanUp: Array<() => unknown> = []
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'swarmdeck-ssh-'))
  deps = {
    homeDir: home,
    dataDir: home,
    env: {},
    platform: process.platform,
    log: (...line) => logged.push(JSON.stringify(line)),
    startDemo: () => Promise.reject(new Error('no demo')),
  }
})
afterEach(async () => {
  for (const undo of cleanUp.splice(0).reverse()) await undo()
  rmSync(home, { recursive: true })
  logged.length = 0
})

const pair = keyPair()
const pin = getKeyFingerprint
async function serve(options: Parameters<typeof startSshServer>[0]): Promise<SshServer> {
  const server = await startSshServer(options)
  cleanUp.push(() => server.close())
  return server
}
const to = endpointAt
const getConnectError = async (target: Endpoint, ...hops: Array<string | null>): Promise<AppError> => {
  const error: unknown = await testConnection(target, { hops }, deps, new AbortController().signal).catch(
    (caught: unknown) => caught,
  )
  if (error instanceof AppError) return error
  throw new Error(`expected an AppError: ${JSON.stringify(error)}`)
}
function connect(target: Endpoint, ...hops: Array<string | null>): EngineConnection {
  const created = new EngineConnection({ endpoint: target, secrets: { hops }, deps })
  cleanUp.push(() => created.close())
  return created
}
const waitForPrompt = (connection: EngineConnection): Promise<Extract<LinkState, { state: 'asking' }>> =>
  new Promise((resolve) => {
    const stop = connection.onState((state) => {
      if (state.state !== 'asking') return
      stop()
      resolve(state)
    })
    connection.connect()
  })
const only =
  (method: 'password' | 'publickey' | 'keyboard-interactive', act: (context: AuthContext) => void) =>
  (context: AuthContext) => {
    if (context.method === method) act(context)
    else context.reject([method])
  }
const promptFor = (prompts: Array<{ prompt: string; echo: boolean }>, expected: string[]) =>
  only('keyboard-interactive', (context) => {
    if (context.method === 'keyboard-interactive')
      context.prompt(prompts, 'Second factor', (answers) =>
        JSON.stringify(answers) === JSON.stringify(expected) ? context.accept() : context.reject(),
      )
  })
const interactive = { auth: { kind: 'interactive' } } as const

describe('keyboard-interactive authentication', () => {
  const login = promptFor(
    [
      { prompt: 'Name? ', echo: true },
      { prompt: 'Code: ', echo: false },
    ],
    ['me', '123456'],
  )
  it('shows the prompts and sends the answers', async () => {
    const server = await serve({ login, engine: new FakeEngine(handshake) })
    const link = connect(to(server, interactive))
    const question = await waitForPrompt(link)
    expect(question).toMatchObject({
      host: '127.0.0.1',
      title: 'Second factor',
      prompts: [
        { text: 'Name?', echo: true },
        { text: 'Code:', echo: false },
      ],
    })
    link.answer('another question', ['x', 'y'])
    link.answer(question.askId, ['me', '123456'])
    expect((await link.ready(new AbortController().signal)).apiVersion).toBe('1.51')
    expect(logged.join()).not.toContain('123456')
  })
  it('fails with wrong answers', async () => {
    const link = connect(to(await serve({ login }), interactive))
    link.answer((await waitForPrompt(link)).askId, ['me', '0'])
    await expect(link.ready(new AbortController().signal)).rejects.toMatchObject({ code: 'ssh.authFailed' })
  })
  it('does not retry after the user cancels', async () => {
    const link = connect(to(await serve({ login }), interactive))
    link.answer((await waitForPrompt(link)).askId, null)
    await expect(link.ready(new AbortController().signal)).rejects.toMatchObject({ code: 'cancelled' })
    expect(link.state).toMatchObject({ state: 'failed', nextTryAt: null })
  })
  it('does not retry after a prompt goes unanswered', async () => {
    const server = await startSshServer({ login })
    const link = new EngineConnection({
      endpoint: to(server, interactive),
      secrets: { hops: [] },
      deps,
      connectedBefore: true,
    })
    cleanUp.push(() => link.close())
    await waitForPrompt(link)
    const outcome = link.ready(new AbortController().signal).catch((error: unknown) => error)
    await server.close()
    expect(await outcome).toMatchObject({ code: 'ssh.authFailed' })
    expect(link.state).toMatchObject({ state: 'failed', nextTryAt: null })
  })
  it('reports ssh.secretNeeded in a connection test', async () => {
    expect(await getConnectError(to(await serve({ login }), interactive))).toMatchObject({
      code: 'ssh.secretNeeded',
    })
  })
  it('answers a single hidden prompt with the password', async () => {
    const server = await serve({
      login: promptFor([{ prompt: 'Password: ', echo: false }], ['swarm']),
      engine: new FakeEngine(handshake),
    })
    const target = to(server, { auth: { kind: 'password' } })
    expect((await connect(target, 'swarm').ready(new AbortController().signal)).engineVersion).toBe('28.5.1')
    expect(await getConnectError(target, 'wrong')).toMatchObject({
      code: 'ssh.authFailed',
      message: expect.stringContaining('the password'),
    })
  })
  it('supports a second factor after the key', async () => {
    writeFileSync(join(home, 'key'), pair.private)
    let keyVerified = false
    const server = await serve({
      engine: new FakeEngine(handshake),
      login: (context) => {
        if (context.method === 'publickey') {
          if (!context.signature) return context.accept()
          keyVerified = true
          return context.reject(['keyboard-interactive'], true)
        }
        if (context.method === 'keyboard-interactive' && keyVerified)
          return context.prompt([{ prompt: 'Code', echo: false }], (answers) =>
            answers[0] === '42' ? context.accept() : context.reject(),
          )
        return context.reject(['publickey'])
      },
    })
    const link = connect(to(server, { auth: { kind: 'key', path: '~/key' } }))
    link.answer((await waitForPrompt(link)).askId, ['42'])
    expect((await link.ready(new AbortController().signal)).apiVersion).toBe('1.51')
  })
})

describe('a server with several host keys', () => {
  const login = (context: AuthContext): void => context.accept()
  it('is verified with the key in known_hosts', async () => {
    const server = await serve({ keys: ['ed25519', 'ecdsa'], login, engine: new FakeEngine(handshake) })
    await trustHostKey(
      { host: '127.0.0.1', port: server.port, key: server.hostKeys[1]!, remember: 'app' },
      deps,
    )
    const found = await testConnection(
      to({ port: server.port }, interactive),
      { hops: [] },
      deps,
      new AbortController().signal,
    )
    expect(found).toMatchObject({ via: 'ssh-stream', swarm: 'locked', nodeName: 'fake' })
  })
  it('is accepted if any key matches the pinned fingerprint', async () => {
    const server = await serve({ keys: ['ed25519', 'ecdsa'], login, engine: new FakeEngine(handshake) })
    for (const line of server.hostKeys) {
      const target = to(server, { ...interactive, hostKey: pin(line) })
      expect((await testConnection(target, { hops: [] }, deps, new AbortController().signal)).swarm).toBe(
        'locked',
      )
    }
  })
  it('is accepted if another saved connection has pinned the fingerprint of any of its keys', async () => {
    const server = await serve({ keys: ['ed25519', 'ecdsa'], login, engine: new FakeEngine(handshake) })
    for (const line of server.hostKeys) {
      const savedFingerprints = (host: string, port: number): string[] =>
        host === '127.0.0.1' && port === server.port ? [pin(line)] : []
      const target = to({ port: server.port }, interactive)
      const { signal } = new AbortController()
      const found = await testConnection(target, { hops: [] }, { ...deps, savedFingerprints }, signal)
      expect(found.swarm).toBe('locked')
    }
  })
  it('is unknown if other connections pin a different key, and known_hosts takes precedence', async () => {
    const server = await serve({ keys: ['ed25519', 'ecdsa'], login, engine: new FakeEngine(handshake) })
    const { signal } = new AbortController()
    const testWithPin = (pinned: string): Promise<unknown> =>
      testConnection(
        to({ port: server.port }, interactive),
        { hops: [] },
        { ...deps, savedFingerprints: () => [pinned] },
        signal,
      ).catch((error: unknown) => error)
    expect(await testWithPin(`SHA256:${'A'.repeat(43)}`)).toMatchObject({
      code: 'ssh.hostKeyUnknown',
      details: { keyType: 'ssh-ed25519' },
    })
    const other = await serve({ keys: ['ed25519'], login })
    const known = { host: '127.0.0.1', port: server.port, key: other.hostKeys[0]!, remember: 'app' } as const
    await trustHostKey(known, deps)
    expect(await testWithPin(pin(server.hostKeys[0]))).toMatchObject({ code: 'ssh.hostKeyChanged' })
  })
  it('is rejected if no key matches the pinned fingerprint', async () => {
    const server = await serve({ keys: ['ed25519', 'ecdsa'], login })
    expect(
      await getConnectError(to(server, { ...interactive, hostKey: `SHA256:${'A'.repeat(43)}` })),
    ).toMatchObject({
      code: 'ssh.hostKeyChanged',
      details: { keyType: 'ssh-ed25519' },
    })
  })
})

it('uses one connection for everything', async () => {
  const engine = new FakeEngine(handshake)
  const server = await serve({ login: (context) => context.accept(), engine })
  const { docker } = await connect(to(server, interactive)).ready(new AbortController().signal)
  await Promise.all(Array.from({ length: 20 }, () => docker.info()))
  expect(server.clients()).toBe(1)
  expect(engine.urls()).toContain('/v1.51/info')
})

it('finds rootless Docker through the SSH user’s Docker context', async () => {
  const socket = '/run/user/7/docker.sock'
  const server = await serve({
    login: (context) => context.accept(),
    engine: new FakeEngine(handshake),
    socket,
    command: (line) => ({
      stdout: line.includes('docker context inspect') ? `unix://${socket}\n` : '',
      stderr: '',
      status: 0,
    }),
  })
  const found = (overrides: object) =>
    testConnection(
      to(server, { ...interactive, ...overrides }),
      { hops: [] },
      deps,
      new AbortController().signal,
    )
  expect(await found({})).toMatchObject({ via: 'ssh-stream', nodeName: 'fake' })
  await expect(found({ socket: '/run/other.sock' })).rejects.toBeInstanceOf(AppError)
})

it('finds docker in directories that are only on a login shell’s PATH', { tags: 'linux' }, async () => {
  const lines: string[] = []
  const server = await serve({
    login: (context) => context.accept(),
    command: (line) => {
      lines.push(line)
      return { stdout: '', stderr: '', status: 1 }
    },
  })
  await getConnectError(to(server, interactive))
  const dial = lines.find((line) => line.includes('dial-stdio')) ?? ''
  writeFileSync(join(home, 'docker'), '#!/bin/sh\necho "$PATH" "$@"\n', { mode: 0o755 })
  const output = execFileSync('/bin/sh', ['-c', dial], {
    env: { PATH: `${home}:/usr/bin:/bin` },
    encoding: 'utf8',
  })
  expect(output).toMatch(/:\/snap\/bin -H unix:\/\/\/var\/run\/docker.sock system dial-stdio\n$/)
})

describe('a ProxyCommand in the SSH config', () => {
  const endpointWithProxy = async (command: string): Promise<Endpoint> => {
    const server = await serve({ login: (context) => context.accept(), engine: new FakeEngine(handshake) })
    mkdirSync(join(home, '.ssh'))
    writeFileSync(
      join(home, '.ssh', 'config'),
      `Host far\n HostName inner.invalid\n Port ${server.port}\n ProxyCommand ${command}\n`,
    )
    return to({ port: 22, hostKeys: server.hostKeys }, { host: 'far', ...interactive })
  }
  it('connects to the server', async () => {
    const program = `s=require('net').connect(%p,'127.0.0.1');process.stdin.pipe(s).pipe(process.stdout)`
    const link = connect(await endpointWithProxy(`${process.execPath} -e "${program}"`))
    const { docker } = await link.ready(new AbortController().signal)
    await Promise.all(Array.from({ length: 20 }, () => docker.info()))
  })
  it('reports its stderr when it exits', { tags: 'posix' }, async () => {
    const target = await endpointWithProxy(`sh -c 'echo "no token for %h." >&2; exit 1'`)
    expect(await getConnectError(target)).toMatchObject({
      code: 'ssh.jumpFailed',
      message: expect.stringContaining('no token for inner.invalid'),
      hint: expect.stringContaining('ssh far'),
    })
  })
})

it('names relevant unsupported SSH config options in the hint', async () => {
  const server = await serve({ login: (context) => context.reject(['publickey']) })
  mkdirSync(join(home, '.ssh'))
  writeFileSync(
    join(home, '.ssh', 'config'),
    `Host card\n HostName 127.0.0.1\n Port ${server.port}\n PKCS11Provider /usr/lib/card.so\n GSSAPIAuthentication yes\n`,
  )
  const refused = await getConnectError(to({ port: 22, hostKeys: server.hostKeys }, { host: 'card' }))
  expect(refused).toMatchObject({ code: 'ssh.authFailed', details: { hop: 0 } })
  expect(refused.hint).toMatch(/uses PKCS11Provider, which/)
})

describe('a non-SSH server', () => {
  const startTcpServer = async (greeting: string | null): Promise<Endpoint> => {
    const server = net.createServer((socket) => {
      socket.on('error', () => {})
      if (greeting === null) socket.destroy()
      else socket.write(greeting)
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    cleanUp.push(() => server.close())
    const at = server.address()
    return to(
      { port: typeof at === 'object' && at ? at.port : 0 },
      { auth: { kind: 'password', password: 'x' } },
    )
  }
  it('is detected when it closes the connection', async () => {
    expect(await getConnectError(await startTcpServer(null))).toMatchObject({ code: 'ssh.protocol' })
  })
  it('is detected when it uses another protocol', async () => {
    onTestFinished(startFastClock())
    expect(await getConnectError(await startTcpServer('HTTP/1.1 400 Bad Request\r\n\r\n'))).toMatchObject({
      code: 'ssh.protocol',
      message: expect.stringContaining('the server responded with "HTTP/1.1 400 Bad Request"'),
    })
  })
  it('has its message included in the error, and is not retried immediately, if it blocks this address', async () => {
    onTestFinished(startFastClock())
    expect(await getConnectError(await startTcpServer('Not allowed at this time\r\n'))).toMatchObject({
      message: expect.stringContaining('the server responded with "Not allowed at this time"'),
      hint: expect.stringContaining('wait a few minutes'),
      details: { hungUp: false },
    })
  })
  it('times out within 10 s when it sends nothing', async () => {
    onTestFinished(startFastClock())
    const start = performance.now()
    expect(await getConnectError(await startTcpServer(''))).toMatchObject({ code: 'timeout' })
    expect(performance.now() - start).toBeLessThan(10_000)
  })
})

it('fails authentication if there is no agent or key', async () => {
  const server = await serve({ login: (context) => context.reject(['publickey']) })
  expect(await getConnectError(to(server, { auth: { kind: 'auto' } }))).toMatchObject({
    code: 'ssh.authFailed',
  })
})

describe('a server that does not accept keys', () => {
  const auto = { auth: { kind: 'auto' } } as const
  it('prompts the user after all default keys have been tried', async () => {
    mkdirSync(join(home, '.ssh'))
    writeFileSync(join(home, '.ssh', 'id_ed25519'), pair.private)
    const methods: string[] = []
    const server = await serve({
      engine: new FakeEngine(handshake),
      login: (context) => {
        methods.push(context.method)
        if (context.method !== 'keyboard-interactive')
          return context.reject(['publickey', 'keyboard-interactive'])
        return context.prompt([{ prompt: 'Code', echo: false }], (answers) =>
          answers[0] === '42' ? context.accept() : context.reject(),
        )
      },
    })
    const link = connect(to(server, auto))
    link.answer((await waitForPrompt(link)).askId, ['42'])
    expect((await link.ready(new AbortController().signal)).apiVersion).toBe('1.51')
    expect(methods.slice(0, 3)).toEqual(['none', 'publickey', 'keyboard-interactive'])
  })
  const password = only('password', (context) => {
    if (context.method === 'password' && context.password === 'swarm') context.accept()
    else context.reject(['password'])
  })
  it('prompts for the password if that is the only method', async () => {
    const server = await serve({ engine: new FakeEngine(handshake), login: password })
    const link = connect(to(server, auto))
    const question = await waitForPrompt(link)
    expect(question.prompts).toEqual([{ text: `Password for me@127.0.0.1:${server.port}`, echo: false }])
    link.answer(question.askId, ['swarm'])
    expect((await link.ready(new AbortController().signal)).apiVersion).toBe('1.51')
    expect(logged.join()).not.toContain('swarm"')
  })
  it('rejects a wrong password and stops if the user cancels', async () => {
    const server = await serve({ login: password })
    const wrong = connect(to(server, auto))
    wrong.answer((await waitForPrompt(wrong)).askId, ['x'])
    await expect(wrong.ready(new AbortController().signal)).rejects.toMatchObject({
      code: 'ssh.authFailed',
      message: expect.stringContaining('did not accept the password'),
    })
    const canceled = connect(to(server, auto))
    canceled.answer((await waitForPrompt(canceled)).askId, null)
    await expect(canceled.ready(new AbortController().signal)).rejects.toMatchObject({ code: 'cancelled' })
  })
  it('suggests password authentication in a connection test', async () => {
    expect(await getConnectError(to(await serve({ login: password }), auto))).toMatchObject({
      code: 'ssh.authFailed',
      hint: expect.stringContaining('Choose “Password”'),
      details: { accepts: ['password'] },
    })
  })
})
