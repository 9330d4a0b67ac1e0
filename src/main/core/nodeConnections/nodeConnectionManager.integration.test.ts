import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { connectNodes } from './connectNodes.ts'
import {
  id,
  never,
  createClusterState,
  ssh,
  createThreeNodes,
  type ThreeNodes,
} from '#testing/docker/threeNodesFixture.ts'

let fixture: ThreeNodes
beforeEach(async () => {
  fixture = await createThreeNodes()
})
afterEach(async () => {
  vi.useRealTimers()
  await fixture.close()
})

describe('a host', () => {
  it('is opened once and shared by all callers', async () => {
    const [first, second] = await Promise.all([
      fixture.links.host(id, 'n2', never),
      fixture.links.host(id, 'n2', never),
    ])
    expect(first).toBe(second)
    expect(fixture.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it.each(['ssh.authFailed', 'ssh.passphraseNeeded'] as const)(
    'is not retried in the background after %s',
    async (code) => {
      fixture.machines.set('ops@10.0.0.12', new AppError(code, 'Refused.'))
      const refused = expect.objectContaining({ code })
      await expect(fixture.links.host(id, 'n2', never)).rejects.toEqual(refused)
      const tried = fixture.addresses().length
      await expect(fixture.links.host(id, 'n2', never)).rejects.toEqual(refused)
      expect(fixture.addresses()).toHaveLength(tried)
      fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
      await fixture.links.test(id, 'n2', never)
      expect((await fixture.links.host(id, 'n2', never)).address).toBe('ops@10.0.0.12')
    },
  )
  it.each([
    new AppError('ssh.authFailed', 'Refused.'),
    new AppError('ssh.passphraseNeeded', 'Refused.'),
    new AppError('docker.permission', 'Refused.', { details: { isSudoRefused: true } }),
  ])('is retried 15 minutes after $code, and not when the cluster reconnects', async (error) => {
    vi.useFakeTimers({ toFake: ['Date'] })
    const connect = () => fixture.links.host(id, 'n2', never)
    fixture.machines.set('ops@10.0.0.12', error)
    await expect(connect()).rejects.toThrow('Refused.')
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    vi.setSystemTime(Date.now() + 15 * 60_000 - 1)
    fixture.links.connectAll(id)
    await expect(connect()).rejects.toThrow('Refused.')
    vi.setSystemTime(Date.now() + 1)
    await connect()
  })
  it('accepts new credentials right after a rejected login', async () => {
    fixture.machines.set('ops@10.0.0.12', new AppError('ssh.authFailed', 'Refused.'))
    fixture.machines.set('root@10.0.0.12', { nodeId: 'n2' })
    await expect(fixture.links.host(id, 'n2', never)).rejects.toThrow('Refused.')
    await fixture.links.set(id, 'n2', ssh({ host: '10.0.0.12', user: 'root' }), never)
    expect((await fixture.links.host(id, 'n2', never)).address).toBe('root@10.0.0.12')
  })
  it('does not repeat the rejected login of the cluster connection', async () => {
    const error = new AppError('ssh.authFailed', 'Refused.').toData()
    const link = { state: 'failed', error, since: '', lastLiveAt: null, nextTryAt: null } as const
    fixture.snapshot = { ...createClusterState('n1'), link }
    await expect(fixture.links.connectedHost(id, never)).rejects.toThrow('Refused.')
  })
  it.each(['after 15 minutes', 'after a successful test'])(
    'that rejected the login of a failover is tried again only %s',
    async (when) => {
      vi.useFakeTimers({ toFake: ['Date'] })
      const state = createClusterState('n1', 'n2')
      const manager = { leader: false, reachability: 'reachable', address: '10.0.0.12:2377' } as const
      const second = sampleNode({ ...state.nodes.get('n2'), role: 'manager', manager })
      fixture.snapshot = { ...state, nodes: new Map([...state.nodes, ['n2', second]]) }
      await fixture.notifyChange()
      await fixture.links.host(id, 'n2', never)
      fixture.machines.set('ops@10.0.0.12', new AppError('ssh.authFailed', 'Refused.'))
      const search = () =>
        expect(fixture.links.otherManager(id, never)).rejects.toMatchObject({
          others: [{ error: { code: 'ssh.authFailed' } }],
        })
      await search()
      const tried = fixture.addresses().length
      await search()
      expect(fixture.addresses()).toHaveLength(tried)
      fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
      fixture.engines.get('n2')?.stub('/info', {
        body: { Swarm: { NodeID: 'n2', LocalNodeState: 'active', ControlAvailable: true } },
      })
      vi.setSystemTime(Date.now() + (when === 'after 15 minutes' ? 15 * 60_000 : 1000))
      if (when === 'after a successful test') await fixture.testNode('n2')
      expect(await fixture.links.otherManager(id, never)).toMatchObject({ nodeId: 'n2' })
    },
  )
  it('is retried a minute after an inconclusive login failure, such as during boot', async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    const hungUp = new AppError('ssh.authFailed', 'It hung up.', { details: { undecided: true } })
    fixture.machines.set('ops@10.0.0.12', hungUp)
    const refused = expect.objectContaining({ code: 'ssh.authFailed' })
    await expect(fixture.links.host(id, 'n2', never)).rejects.toEqual(refused)
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    await expect(fixture.links.host(id, 'n2', never)).rejects.toEqual(refused)
    vi.setSystemTime(Date.now() + 60_000)
    expect((await fixture.links.host(id, 'n2', never)).address).toBe('ops@10.0.0.12')
  })
  it.each(['after a delay', 'after a key is trusted'])(
    'with an unknown key is retried in the background only %s',
    async (when) => {
      vi.useFakeTimers({ toFake: ['Date'] })
      const connect = () => fixture.links.host(id, 'n2', never)
      fixture.machines.set('ops@10.0.0.12', new AppError('ssh.hostKeyUnknown', 'Not known.'))
      await expect(connect()).rejects.toThrow('Not known.')
      fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
      await expect(connect()).rejects.toThrow('Not known.')
      if (when === 'after a delay') vi.setSystemTime(Date.now() + 20_000)
      else fixture.links.retryUntrusted()
      expect((await connect()).address).toBe('ops@10.0.0.12')
    },
  )
  it('is shared with the cluster connection for the connected node', async () => {
    expect(await fixture.links.host(id, 'n1', never)).toBe(await fixture.links.connectedHost(id, never))
  })
  it('stays pinned to the same server after a failover', async () => {
    const pinned = fixture.links.pinConnectedHost(id)
    const endpoint = ssh({ host: '10.0.0.12', user: 'ops' })
    fixture.route = {
      ...fixture.route,
      other: { nodeId: 'n2', name: 'node2', endpoint, secrets: { hops: [] } },
    }
    expect((await fixture.links.connectedHost(id, never)).address).toBe('ops@10.0.0.12')
    expect((await pinned(never)).address).toBe('ops@10.0.0.11')
  })
  it('provides a shell while Docker is down if the node has been reached before', async () => {
    await fixture.links.host(id, 'n2', never)
    fixture.machines.set('ops@10.0.0.12', new AppError('docker.notRunning', 'The engine is not running.'))
    await fixture.restart()
    const host = await fixture.links.host(id, 'n2', never)
    expect((await (await host.shell(never)).run('true', { signal: never })).code).toBe(1)
    expect((await fixture.links.test(id, 'n2', never))[0]?.state).toMatchObject({
      state: 'failed',
      error: { code: 'docker.notRunning' },
    })
  })
  it('is unavailable while Docker is down if the node has never been reached', async () => {
    fixture.machines.set('ops@10.0.0.12', new AppError('docker.notRunning', 'The engine is not running.'))
    await expect(fixture.links.host(id, 'n2', never)).rejects.toMatchObject({ code: 'docker.notRunning' })
  })
  it('is closed and unavailable after the user disconnects', async () => {
    await fixture.links.host(id, 'n2', never)
    fixture.route = { ...fixture.route, parked: true }
    await fixture.notifyChange()
    expect(fixture.opened[0]?.host.closed).toBe(true)
    await expect(fixture.links.host(id, 'n2', never)).rejects.toMatchObject({
      code: 'connection.notConnected',
    })
  })
  it('is reopened when the connection’s endpoint changes', async () => {
    await fixture.links.host(id, 'n2', never)
    fixture.route = { ...fixture.route, endpoint: ssh({ host: '10.0.0.11', user: 'root' }) }
    fixture.machines.set('root@10.0.0.12', { nodeId: 'n2' })
    await fixture.links.watch(id, never).next() // Even if `watch` runs first, the next `sync` must detect the new endpoint.
    await fixture.notifyChange()
    expect(fixture.opened[0]?.host.closed).toBe(true)
    expect((await fixture.links.host(id, 'n2', never)).address).toBe('root@10.0.0.12')
  })
})

it('emits all node connections initially and after each change', async () => {
  const stop = new AbortController()
  const shown: string[][] = []
  const watching = (async () => {
    for await (const all of fixture.links.watch(id, stop.signal))
      shown.push(all.map(({ state }) => state.state))
  })()
  while (shown.length === 0) await fixture.notifyChange()
  await fixture.links.test(id, 'n2', never)
  while (shown.at(-1)?.[1] !== 'ready') await new Promise((resolve) => setTimeout(resolve, 10))
  stop.abort()
  await watching
  expect(shown[0]).toEqual(['untested', 'untested', 'untested'])
  expect(shown.at(-1)).toEqual(['untested', 'ready', 'untested'])
})

it('restores the previous state when a test is aborted', async () => {
  fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
  fixture.engines.get('n2')!.stub('/info', { body: { Name: 'x', Swarm: { NodeID: 'n2' } } })
  const stop = new AbortController()
  const testing = fixture.links.test(id, 'n2', stop.signal)
  stop.abort(new Error('enough'))
  await expect(testing).rejects.toThrow('enough')
  for await (const [, second] of fixture.links.watch(id, never)) {
    expect(second?.state.state).toBe('untested')
    break
  }
})

it('retries a node when the swarm reports it as ready again', async () => {
  const back = fixture.machines.get('ops@10.0.0.12')!
  fixture.machines.set('ops@10.0.0.12', new AppError('ssh.unreachable', 'The host is not responding.'))
  expect((await fixture.testNode('n2')).state.state).toBe('failed')
  const state = createClusterState('n1', 'n2', 'n3')
  const down = sampleNode({ ...state.nodes.get('n2'), state: 'down' })
  fixture.snapshot = { ...state, nodes: new Map([...state.nodes, ['n2', down]]) }
  await fixture.notifyChange()
  fixture.machines.set('ops@10.0.0.12', back)
  fixture.snapshot = state
  await fixture.notifyChange()
  for await (const [, second] of fixture.links.watch(id, never)) if (second?.state.state === 'ready') break
})

describe('a node that prompts for a one-time code', () => {
  const waitForState = async (expected: string): Promise<NodeConnectionInfo['state']> => {
    for await (const [, second] of fixture.links.watch(id, never))
      if (second?.state.state === expected) return second.state
    throw new Error('the watch ended early')
  }
  beforeEach(() => fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2', code: '42' }))

  it('prompts the user during a connection test', async () => {
    const testing = fixture.links.test(id, 'n2', never, true)
    const state = await waitForState('asking')
    if (state.state !== 'asking') throw new Error('expected a prompt')
    expect(state.prompts).toEqual([{ text: 'Code:', echo: false }])
    fixture.links.answer(id, 'n2', 'another question', ['7'])
    fixture.links.answer(id, 'n2', state.askId, ['42'])
    expect((await testing)[0]?.state.state).toBe('ready')
    expect(fixture.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('returns to its previous state if the user aborts', async () => {
    const stop = new AbortController()
    const testing = fixture.links.test(id, 'n2', stop.signal, true)
    await waitForState('asking')
    stop.abort(new Error('enough'))
    await expect(testing).rejects.toThrow('enough')
    await waitForState('untested')
  })
  it('is connected automatically only once per connection, without prompting', async () => {
    fixture.machines.set('ops@10.0.0.13', new AppError('ssh.authFailed', 'Refused.'))
    const clusters = {
      all: () => [{ id }],
      snapshot: () => fixture.snapshot,
      onChange: (listener: () => void) => {
        for (const _ of [1, 2]) listener()
        return () => {}
      },
    }
    connectNodes(clusters, fixture.links)
    expect(await waitForState('failed')).toMatchObject({ error: { code: 'ssh.secretNeeded' } })
    for await (const all of fixture.links.watch(id, never))
      if (all.map(({ state }) => state.state).join(' ') === 'ready failed failed') break
    await expect(fixture.links.host(id, 'n2', never)).rejects.toMatchObject({
      code: 'ssh.secretNeeded',
    })
  })
})
