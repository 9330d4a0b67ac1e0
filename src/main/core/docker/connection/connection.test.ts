import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { toSocketPath } from '#shared/text/localPath.ts'
import { endpoint, type LinkState } from '#shared/model/connection.ts'
import { EngineConnection } from './connection.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let folder = ''
let engine: FakeEngine
let socket = ''
const open: EngineConnection[] = []
const never = new AbortController().signal

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-conn-'))
  socket = toSocketPath(join(folder, 'engine.sock'), process.platform)
  engine = new FakeEngine(handshake)
})
afterEach(async () => {
  for (const connection of open.splice(0)) await connection.close()
  await stop()
  rmSync(folder, { recursive: true })
})
const start = () => new Promise<void>((resolve) => engine.server.listen(socket, resolve))
const stop = () =>
  new Promise<void>((resolve) => {
    engine.server.close(() => resolve())
    engine.server.closeAllConnections()
  })
function connection(
  overrides: Partial<TransportDeps> = {},
  target: unknown = { kind: 'local', socket },
  connectedBefore = false,
): EngineConnection {
  const created = new EngineConnection({
    endpoint: endpoint.parse(target),
    secrets: { hops: [] },
    connectedBefore,
    deps: {
      homeDir: folder,
      dataDir: folder,
      env: { PATH: '' },
      platform: process.platform,
      log: () => {},
      startDemo: () => Promise.reject(new Error('no demo')),
      ...overrides,
    },
  })
  open.push(created)
  return created
}
const waitForState = (from: EngineConnection, predicate: (state: LinkState) => boolean): Promise<LinkState> =>
  new Promise((resolve) => {
    if (predicate(from.state)) return resolve(from.state)
    const stopListening = from.onState((state) => {
      if (!predicate(state)) return
      stopListening()
      resolve(state)
    })
  })

it('is idle until first used, then connects with the negotiated API version', async () => {
  await start()
  const link = connection()
  expect(link.state).toEqual({ state: 'idle' })
  expect(() => link.engine()).toThrow(expect.objectContaining({ code: 'connection.notConnected' }))
  const found = await link.ready(never)
  expect(found).toMatchObject({ apiVersion: '1.51', engineVersion: '28.5.1' })
  expect(link.engine()).toBe(found)
  expect(link.state).toMatchObject({ state: 'connected', via: 'socket' })
  const state = await waitForState(link, (each) => each.state === 'connected' && each.latencyMs !== null)
  expect(state).toMatchObject({ latencyMs: expect.any(Number) })
})

it('retries immediately when the computer wakes up, unless the failure requires user input', async () => {
  const listeners: Array<() => void> = []
  const onResume = (listener: () => void) => {
    listeners.push(listener)
    return () => {}
  }
  const startDemo = () => Promise.reject(new AppError('timeout', 'No answer.'))
  const waiting = connection({ onResume, startDemo }, { kind: 'demo' })
  await start()
  engine.stub('/version', { body: { Version: '19.03', ApiVersion: '1.40' } })
  const refused = connection({ onResume })
  await expect(refused.ready(never)).rejects.toMatchObject({ code: 'docker.tooOld' })
  await expect(waiting.ready(never)).rejects.toMatchObject({ code: 'timeout' })
  const states: string[] = []
  waiting.onState(({ state }) => states.push(state))
  for (const listener of listeners) listener()
  await new Promise(setImmediate)
  expect([states.at(0), refused.state.state]).toEqual(['connecting', 'failed'])
})

it('reports the error and retries automatically only if it is transient', async () => {
  await start()
  engine.stub('/version', { body: { Version: '19.03', ApiVersion: '1.40' } })
  const old = connection()
  await expect(old.ready(never)).rejects.toMatchObject({ code: 'docker.tooOld' })
  expect(old.state).toMatchObject({ state: 'failed', nextTryAt: null, lastLiveAt: null })
  expect(() => old.engine()).toThrow(expect.objectContaining({ message: expect.stringContaining('19.03') }))

  await stop()
  const gone = connection({ env: { PATH: process.execPath.replace(/[^/]+$/, '') } })
  await expect(gone.ready(never)).rejects.toMatchObject({
    code: expect.stringMatching(/docker\.not(Found|Running)/),
  })
})

it('waits for Docker to start if the connection has worked before', { tags: 'posix' }, async () => {
  writeFileSync(socket, '')
  const link = connection({}, { kind: 'local', socket }, true)
  link.connect()
  const state = await waitForState(link, (each) => each.state === 'failed')
  expect(state).toMatchObject({ error: { code: 'docker.notAnEngine' }, nextTryAt: expect.any(String) })
  rmSync(socket)
  await start()
  await waitForState(link, (each) => each.state === 'connected')
})

it('rejects requests while Docker is stopped, then reconnects', async () => {
  await start()
  const link = connection()
  await link.ready(never)
  await stop()
  await waitForState(link, (state) => state.state === 'reconnecting')
  expect(() => link.engine()).toThrow(expect.objectContaining({ code: 'link.lost' }))
  await expect(link.ready(never)).rejects.toMatchObject({ code: 'link.lost' })
  engine = new FakeEngine(handshake)
  await start()
  link.retryNow()
  await waitForState(link, (state) => state.state === 'connected')
  expect(link.engine().engineVersion).toBe('28.5.1')
})

it('stops retrying after a permanent error and reconnects on request', async () => {
  await start()
  const link = connection()
  await link.ready(never)
  await stop()
  await waitForState(link, (state) => state.state === 'reconnecting')
  engine = new FakeEngine(handshake)
  engine.stub('/version', { body: { Version: '19.03', ApiVersion: '1.40' } })
  await start()
  link.retryNow()
  const failed = await waitForState(link, (state) => state.state === 'failed')
  expect(failed).toMatchObject({
    nextTryAt: null,
    lastLiveAt: expect.any(String),
    error: { code: 'docker.tooOld' },
  })
  engine.stub('/version', { body: { Version: '28.5.1', ApiVersion: '1.51' } })
  expect((await link.ready(never)).engineVersion).toBe('28.5.1')
})

it('keeps working when a listener throws', async () => {
  await start()
  const link = connection()
  link.onState(() => {
    throw new Error('listener')
  })
  expect((await link.ready(never)).apiVersion).toBe('1.51')
})

it('keeps an idle stream open while pinging Docker', async () => {
  await start()
  const link = connection()
  const { docker } = await link.ready(never)
  const events = await docker.getEvents()
  let ended = false
  events.on('close', () => (ended = true)).on('error', () => {})
  await new Promise((resolve) => setTimeout(resolve, 6000))
  expect(engine.urls().filter((path) => path === '/_ping').length).toBeGreaterThan(2)
  expect([ended, link.state.state]).toEqual([false, 'connected'])
})

describe('disconnecting', () => {
  it('returns to idle and allows reconnecting', async () => {
    await start()
    const link = connection()
    await link.ready(never)
    await link.disconnect()
    expect(link.state).toEqual({ state: 'idle' })
    expect((await link.ready(never)).apiVersion).toBe('1.51')
  })
  it('cancels an attempt in progress', async () => {
    const link = connection(
      {},
      { kind: 'ssh', host: '127.0.0.1', port: 9, user: 'a', auth: { kind: 'password', password: 'x' } },
    )
    link.connect()
    await link.disconnect()
    await new Promise((resolve) => setTimeout(resolve, 100))
    expect(link.state).toEqual({ state: 'idle' })
  })
  it('prevents reconnecting after close()', async () => {
    await start()
    const link = connection()
    await link.close()
    link.connect()
    expect(link.state).toEqual({ state: 'idle' })
  })
})

it('stops waiting when the signal aborts', async () => {
  engine.server.removeAllListeners('request') // Accepts connections but never responds.
  await start()
  const link = connection()
  await expect(link.ready(AbortSignal.timeout(50))).rejects.toMatchObject({ code: 'timeout' })
})

it('starts the demo engine and stops it when the connection closes', async () => {
  await start()
  const sizes: unknown[] = []
  let stopped = 0
  const startDemo: TransportDeps['startDemo'] = (size) => {
    sizes.push(size)
    return Promise.resolve({ socketPath: socket, close: () => Promise.resolve(void (stopped += 1)) })
  }
  const link = connection({ startDemo }, { kind: 'demo', nodes: 3, services: 2 })
  await link.ready(never)
  expect(link.state).toMatchObject({ via: 'demo' })
  await link.close()
  expect([sizes, stopped]).toEqual([[{ nodes: 3, services: 2 }], 1])
})
