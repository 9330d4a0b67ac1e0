import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { sampleNode } from '../../../testing/state/samples.ts'
import { connectNodes } from './connectNodes.ts'
import {
  id,
  never,
  pictureOf,
  ssh,
  threeNodes,
  type ThreeNodes,
} from '../../../testing/docker/threeNodesFixture.ts'

let ground: ThreeNodes
beforeEach(async () => {
  ground = await threeNodes()
})
afterEach(async () => {
  vi.useRealTimers()
  await ground.close()
})

describe('a host', () => {
  it('is opened once and shared by all callers', async () => {
    const [first, second] = await Promise.all([
      ground.links.host(id, 'n2', never),
      ground.links.host(id, 'n2', never),
    ])
    expect(first).toBe(second)
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('is not retried in the background after its credentials were rejected', async () => {
    ground.machines.set('ops@10.0.0.12', new AppError('ssh.authFailed', 'Refused.'))
    const refused = expect.objectContaining({ code: 'ssh.authFailed' })
    await expect(ground.links.hostUnlessRefused(id, 'n2', never)).rejects.toEqual(refused)
    const tried = ground.addresses().length
    await expect(ground.links.hostUnlessRefused(id, 'n2', never)).rejects.toEqual(refused)
    expect(ground.addresses()).toHaveLength(tried)
    ground.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    await ground.links.test(id, 'n2', never)
    expect((await ground.links.hostUnlessRefused(id, 'n2', never)).address).toBe('ops@10.0.0.12')
  })
  it('is retried a minute after an inconclusive login failure, such as during boot', async () => {
    vi.useFakeTimers({ toFake: ['Date'] })
    const hungUp = new AppError('ssh.authFailed', 'It hung up.', { details: { undecided: true } })
    ground.machines.set('ops@10.0.0.12', hungUp)
    const refused = expect.objectContaining({ code: 'ssh.authFailed' })
    await expect(ground.links.hostUnlessRefused(id, 'n2', never)).rejects.toEqual(refused)
    ground.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    await expect(ground.links.hostUnlessRefused(id, 'n2', never)).rejects.toEqual(refused)
    vi.setSystemTime(Date.now() + 60_000)
    expect((await ground.links.hostUnlessRefused(id, 'n2', never)).address).toBe('ops@10.0.0.12')
  })
  it('is shared with the cluster connection for the connected node', async () => {
    expect(await ground.links.host(id, 'n1', never)).toBe(await ground.links.connectedHost(id, never))
  })
  it('provides a shell while Docker is down if the route has worked before', async () => {
    await ground.links.host(id, 'n2', never)
    ground.machines.set('ops@10.0.0.12', new AppError('docker.notRunning', 'The engine is not running.'))
    await ground.restart()
    const host = await ground.links.host(id, 'n2', never)
    expect((await (await host.shell(never)).run('true', { signal: never })).code).toBe(1)
    expect((await ground.links.test(id, 'n2', never))[0]?.state).toMatchObject({
      state: 'failed',
      error: { code: 'docker.notRunning' },
    })
  })
  it('is unavailable while Docker is down if the route has never worked', async () => {
    ground.machines.set('ops@10.0.0.12', new AppError('docker.notRunning', 'The engine is not running.'))
    await expect(ground.links.host(id, 'n2', never)).rejects.toMatchObject({ code: 'docker.notRunning' })
  })
  it('is closed and unavailable after the user disconnects', async () => {
    await ground.links.host(id, 'n2', never)
    ground.way = { ...ground.way, parked: true }
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    await expect(ground.links.host(id, 'n2', never)).rejects.toMatchObject({
      code: 'connection.notConnected',
    })
  })
  it('is reopened when the connection’s endpoint changes', async () => {
    await ground.links.host(id, 'n2', never)
    ground.way = { ...ground.way, endpoint: ssh({ host: '10.0.0.11', user: 'root' }) }
    ground.machines.set('root@10.0.0.12', { nodeId: 'n2' })
    await ground.links.watch(id, never).next() // A watcher must not consume the endpoint change.
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    expect((await ground.links.host(id, 'n2', never)).address).toBe('root@10.0.0.12')
  })
})

it('emits all node connections initially and after each change', async () => {
  const stop = new AbortController()
  const shown: string[][] = []
  const watching = (async () => {
    for await (const all of ground.links.watch(id, stop.signal))
      shown.push(all.map(({ state }) => state.state))
  })()
  while (shown.length === 0) await ground.tellChange()
  await ground.links.test(id, 'n2', never)
  while (shown.at(-1)?.[1] !== 'ready') await new Promise((resolve) => setTimeout(resolve, 10))
  stop.abort()
  await watching
  expect(shown[0]).toEqual(['untested', 'untested', 'untested'])
  expect(shown.at(-1)).toEqual(['untested', 'ready', 'untested'])
})

it('restores the previous state when a test is aborted', async () => {
  ground.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
  ground.engines.get('n2')!.stub('/info', { body: { Name: 'x', Swarm: { NodeID: 'n2' } } })
  const stop = new AbortController()
  const testing = ground.links.test(id, 'n2', stop.signal)
  stop.abort(new Error('enough'))
  await expect(testing).rejects.toThrow('enough')
  for await (const [, second] of ground.links.watch(id, never)) {
    expect(second?.state.state).toBe('untested')
    break
  }
})

it('retries a node when the swarm reports it as ready again', async () => {
  const back = ground.machines.get('ops@10.0.0.12')!
  ground.machines.set('ops@10.0.0.12', new AppError('ssh.unreachable', 'It does not answer.'))
  expect((await ground.one('n2')).state.state).toBe('failed')
  const picture = pictureOf('n1', 'n2', 'n3')
  const down = sampleNode({ ...picture.nodes.get('n2'), state: 'down' })
  ground.picture = { ...picture, nodes: new Map([...picture.nodes, ['n2', down]]) }
  await ground.tellChange()
  ground.machines.set('ops@10.0.0.12', back)
  ground.picture = picture
  await ground.tellChange()
  for await (const [, second] of ground.links.watch(id, never)) if (second?.state.state === 'ready') break
})

describe('a node that prompts for a one-time code', () => {
  const stateOf = async (wanted: string): Promise<NodeLink['state']> => {
    for await (const [, second] of ground.links.watch(id, never))
      if (second?.state.state === wanted) return second.state
    throw new Error('the watch ended early')
  }
  beforeEach(() => ground.machines.set('ops@10.0.0.12', { nodeId: 'n2', code: '42' }))

  it('prompts the user during a connection test', async () => {
    const testing = ground.links.test(id, 'n2', never, true)
    const state = await stateOf('asking')
    if (state.state !== 'asking') throw new Error('expected a prompt')
    expect(state.prompts).toEqual([{ text: 'Code:', echo: false }])
    ground.links.answer(id, 'n2', 'another question', ['7'])
    ground.links.answer(id, 'n2', state.askId, ['42'])
    expect((await testing)[0]?.state.state).toBe('ready')
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('returns to its previous state if the user aborts', async () => {
    const stop = new AbortController()
    const testing = ground.links.test(id, 'n2', stop.signal, true)
    await stateOf('asking')
    stop.abort(new Error('enough'))
    await expect(testing).rejects.toThrow('enough')
    await stateOf('untested')
  })
  it('is connected automatically only once per connection, without prompting', async () => {
    ground.machines.set('ops@10.0.0.13', new AppError('ssh.authFailed', 'Refused.'))
    const clusters = {
      all: () => [{ id }],
      picture: () => ground.picture,
      onChange: (listener: () => void) => {
        for (const _ of [1, 2]) listener()
        return () => {}
      },
    }
    connectNodes(clusters, ground.links)
    expect(await stateOf('failed')).toMatchObject({ error: { code: 'ssh.secretNeeded' } })
    for await (const all of ground.links.watch(id, never))
      if (all.map(({ state }) => state.state).join(' ') === 'ready failed failed') break
    await expect(ground.links.hostUnlessRefused(id, 'n2', never)).rejects.toMatchObject({
      code: 'ssh.secretNeeded',
    })
  })
})
