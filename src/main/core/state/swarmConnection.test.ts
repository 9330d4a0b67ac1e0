// Failover and failback, with fake timers and fake connections.
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { endpoint, type Endpoint, type LinkState } from '#shared/model/connection.ts'
import type { Engine } from '../docker/engine.ts'
import { NoFallbackManagerError, type FallbackManager } from '../nodeConnections/nodeConnections.ts'
import { SwarmConnection, type ManagerConnection } from './swarmConnection.ts'

const at = (host: string): Endpoint => endpoint.parse({ kind: 'ssh', host, user: 'root' })
const noSecrets = { hops: [null] }
const node2: FallbackManager = { nodeId: 'n2', name: 'node2', endpoint: at('10.0.0.12'), secrets: noSecrets }
const silence = new AppError('link.lost', 'The engine has not responded for 5 s.').toData()

/** A connection whose state the test sets. */
class FakeLink implements ManagerConnection {
  readonly host: string
  readonly listeners = new Set<(state: LinkState) => void>()
  readonly fakeEngine: Engine
  state: LinkState = { state: 'idle' }
  closed = false
  /** Whether `connect` succeeds. */
  isReachable: boolean

  constructor(host: string, isReachable: boolean) {
    this.host = host
    this.isReachable = isReachable
    // A stub is enough, because the tests only compare engines by identity.
    this.fakeEngine = Object.create({ engineVersion: host })
  }
  setState(state: LinkState): void {
    this.state = state
    for (const listener of this.listeners) listener(state)
  }
  up(): void {
    this.setState({
      state: 'connected',
      since: now(),
      via: 'ssh-stream',
      latencyMs: null,
      engineVersion: '28.5.0',
      apiVersion: '1.51',
    })
  }
  lost(lastLiveAt = now()): void {
    this.setState({
      state: 'reconnecting',
      since: now(),
      lastLiveAt,
      attempt: 1,
      nextTryAt: now(),
      error: silence,
    })
  }
  onState(listener: (state: LinkState) => void): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }
  connect(): void {
    if (this.isReachable) this.up()
    else this.setState({ state: 'failed', since: now(), lastLiveAt: null, nextTryAt: now(), error: silence })
  }
  retryNow = (): void => this.connect()
  disconnect = async (): Promise<void> => this.setState({ state: 'idle' })
  engine = (): Engine => this.fakeEngine
  answer = (): void => {}
  close = async (): Promise<void> => void (this.closed = true)
}
const now = (): string => new Date().toISOString()

const links: FakeLink[] = []
const down = new Set<string>()
let find: () => Promise<FallbackManager | null>
let savedError: AppError | null
let couldLead: boolean
let otherError: AppError | null
let link: SwarmConnection

beforeEach(() => {
  vi.useFakeTimers()
  links.length = 0
  down.clear()
  find = async () => node2
  savedError = null
  couldLead = true
  otherError = null
  link = new SwarmConnection(at('10.0.0.11'), noSecrets, {
    open: (to) => {
      const host = to.kind === 'ssh' ? to.host : to.kind
      const opened = new FakeLink(host, !down.has(host))
      links.push(opened)
      return opened
    },
    others: { savedName: () => 'node1', couldLead: () => couldLead, find: () => find(), prepare: () => {} },
    check: async (engine) => {
      const found = engine === links[0]?.fakeEngine ? savedError : otherError
      if (found !== null) throw found
    },
  })
})
afterEach(async () => {
  await link.close()
  vi.useRealTimers()
})

const saved = (): FakeLink => links[0] ?? expect.fail('no connection was opened')
const inUse = (): string | undefined =>
  link.state.state === 'connected' ? (link.state.failover?.to ?? 'saved') : link.state.state
const advance = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000)

test('fails over immediately if the manager has already been unresponsive for a few seconds', async () => {
  link.connect()
  expect(inUse()).toBe('saved')
  saved().lost(new Date(Date.now() - 5_000).toISOString())
  await advance(0)
  expect(link.state).toMatchObject({
    state: 'connected',
    failover: { from: 'node1', to: 'node2', address: 'root@10.0.0.12', error: silence, answers: false },
  })
  expect(link.engine()).toBe(links[1]?.fakeEngine)
})

test('fails over if the connection that it takes over has already failed', async () => {
  const started = new FakeLink('10.0.0.11', false)
  started.connect()
  link = new SwarmConnection(at('10.0.0.11'), noSecrets, {
    started,
    open: () => new FakeLink('10.0.0.12', true),
    others: { savedName: () => 'node1', couldLead: () => true, find, prepare: () => {} },
    check: async () => {},
  })
  await advance(0)
  expect(inUse()).toBe('node2')
})

test('does not fail over after a brief outage', async () => {
  link.connect()
  saved().lost()
  await advance(3)
  saved().up()
  await advance(60)
  expect(links).toHaveLength(1)
  expect(inUse()).toBe('saved')
})

test('fails back once the saved manager is stable, and waits longer the next time', async () => {
  link.connect()
  saved().lost()
  await advance(5)
  expect(inUse()).toBe('node2')
  saved().up()
  await advance(10)
  expect(inUse(), 'it has only just come back').toBe('node2')
  saved().lost()
  await advance(1)
  saved().up()
  await advance(10)
  expect(inUse(), 'it disconnected in between').toBe('node2')
  await advance(8)
  expect(inUse()).toBe('saved')
  expect(links[1]?.closed, 'requests in progress can finish').toBe(false)
  await advance(31)
  expect(links[1]?.closed).toBe(true)

  saved().lost()
  await advance(5)
  saved().up()
  await advance(20)
  expect(inUse(), 'the required stable time has doubled').toBe('node2')
  await advance(15)
  expect(inUse()).toBe('saved')
})

test('reports a locked saved manager, and uses it only if the user requests it', async () => {
  link.connect()
  saved().lost()
  await advance(5)
  savedError = new AppError('swarm.locked', 'The swarm on node1 has been locked since its engine started.')
  saved().up()
  await advance(60)
  expect(link.state).toMatchObject({ failover: { answers: true, error: { code: 'swarm.locked' } } })
  link.retryNow()
  expect(inUse()).toBe('saved')
})

test('if no other manager is usable, reports each error and keeps searching', async () => {
  const error = new AppError('ssh.hostKeyUnknown', 'The key of 10.0.0.12 is not known.').toData()
  find = () => Promise.reject(new NoFallbackManagerError([{ nodeId: 'n2', name: 'node2', error }]))
  link.connect()
  saved().lost()
  await advance(5)
  expect(link.state).toMatchObject({ state: 'reconnecting', others: [{ name: 'node2', error }] })
  find = async () => node2
  await advance(6)
  expect(inUse()).toBe('node2')
})

test('fails over if the saved manager is down from the start, and again if the fallback is lost', async () => {
  saved().isReachable = false
  link.connect()
  await advance(0)
  expect(inUse()).toBe('node2')
  find = async () => ({ ...node2, nodeId: 'n3', name: 'node3', endpoint: at('10.0.0.13') })
  links[1]?.lost()
  await advance(0)
  expect(inUse()).toBe('node3')
  expect(links[1]?.closed).toBe(true)
})

test('does not fail over after an authentication failure or a manual disconnect', async () => {
  const error = new AppError('ssh.authFailed', 'Wrong password.').toData()
  saved().setState({ state: 'failed', since: now(), lastLiveAt: null, nextTryAt: null, error })
  await advance(60)
  expect(links).toHaveLength(1)
  saved().lost()
  await link.disconnect()
  await advance(60)
  expect(links).toHaveLength(1)
  expect(inUse()).toBe('idle')
})

test('immediately leaves a manager that cannot read the swarm, but lets the user switch back', async () => {
  const locked = new AppError('swarm.locked', 'The swarm on node1 has been locked since its engine started.')
  savedError = locked
  link.connect()
  couldLead = false
  link.requestFailover(locked)
  await advance(0)
  expect(inUse(), 'one of two managers is not a quorum').toBe('saved')
  couldLead = true
  link.requestFailover(locked)
  await advance(0)
  expect(link.state).toMatchObject({
    failover: { to: 'node2', answers: true, error: { code: 'swarm.locked' } },
  })
  link.retryNow()
  link.requestFailover(locked)
  await advance(10)
  expect(inUse()).toBe('saved')
})

test('returns to the saved manager if the fallback cannot read the swarm either', async () => {
  const locked = new AppError('swarm.locked', 'The swarm on node1 has been locked since its engine started.')
  link.connect()
  saved().lost()
  await advance(5)
  expect(inUse()).toBe('node2')
  savedError = locked
  otherError = new AppError('swarm.noQuorum', 'The swarm has no leader.')
  saved().up()
  await advance(3)
  expect(inUse()).toBe('saved')
  link.requestFailover(locked)
  await advance(60)
  expect(inUse()).toBe('saved')
})

test('replaces a fallback that has left the swarm, but keeps a locked one', async () => {
  const left = new AppError('swarm.none', 'This node is not part of a swarm.')
  link.connect()
  saved().lost()
  await advance(5)
  find = async () => ({ ...node2, name: 'node3' })
  link.requestFailover(new AppError('swarm.locked', 'The swarm is locked.'))
  await advance(1)
  expect(inUse()).toBe('node2')
  link.requestFailover(left)
  await advance(1)
  expect(inUse()).toBe('node3')
  saved().up()
  link.requestFailover(left)
  expect(inUse()).toBe('saved')
})

test('reports "not part of a swarm" as a restart, unless the error persists', async () => {
  const left = new AppError('swarm.none', 'node1 is not part of a swarm.')
  savedError = left
  link.connect()
  link.requestFailover(left)
  await advance(10)
  expect(link.state).toMatchObject({ failover: { to: 'node2', error: { code: 'docker.notRunning' } } })
  await advance(10)
  expect(link.state).toMatchObject({ failover: { to: 'node2', error: { code: 'swarm.none' } } })
})
