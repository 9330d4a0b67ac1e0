// The links of a connection as they are used and watched: opened once for all, closed and opened anew with their connection.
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
  it('is opened once for all who want it', async () => {
    const [first, second] = await Promise.all([
      ground.links.host(id, 'n2', never),
      ground.links.host(id, 'n2', never),
    ])
    expect(first).toBe(second)
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('is not asked for its login again by what the program does unasked, once that was refused', async () => {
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
  it('is asked for its login again a minute after it hung up without a decision, as a machine does that boots', async () => {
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
  it('is the connection’s own for the node it leads to', async () => {
    expect(await ground.links.host(id, 'n1', never)).toBe(await ground.links.connectedHost(id, never))
  })
  it('is had for its shell where the engine is down, once the way has proven itself', async () => {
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
  it('is not had by a way that never led there while its engine is down', async () => {
    ground.machines.set('ops@10.0.0.12', new AppError('docker.notRunning', 'The engine is not running.'))
    await expect(ground.links.host(id, 'n2', never)).rejects.toMatchObject({ code: 'docker.notRunning' })
  })
  it('is not handed out of a connection that the user disconnected, and is closed then', async () => {
    await ground.links.host(id, 'n2', never)
    ground.way = { ...ground.way, parked: true }
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    await expect(ground.links.host(id, 'n2', never)).rejects.toMatchObject({
      code: 'connection.notConnected',
    })
  })
  it('is opened anew once the connection leads elsewhere', async () => {
    await ground.links.host(id, 'n2', never)
    ground.way = { ...ground.way, endpoint: ssh({ host: '10.0.0.11', user: 'root' }) }
    ground.machines.set('root@10.0.0.12', { nodeId: 'n2' })
    await ground.links.watch(id, never).next() // who looks meanwhile must not hide the move
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    expect((await ground.links.host(id, 'n2', never)).address).toBe('root@10.0.0.12')
  })
})

it('shows all links, and again with each change', async () => {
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

it('lets a test be given up, and the link is then as it was', async () => {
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

it('tries a node again once the swarm says that it is back', async () => {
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

describe('a machine that asks for a code', () => {
  const stateOf = async (wanted: string): Promise<NodeLink['state']> => {
    for await (const [, second] of ground.links.watch(id, never))
      if (second?.state.state === wanted) return second.state
    throw new Error('the links are closed')
  }
  beforeEach(() => ground.machines.set('ops@10.0.0.12', { nodeId: 'n2', code: '42' }))

  it('gets it from the user who tests its link', async () => {
    const testing = ground.links.test(id, 'n2', never, true)
    const state = await stateOf('asking')
    if (state.state !== 'asking') throw new Error('it asks nothing')
    expect(state.prompts).toEqual([{ text: 'Code:', echo: false }])
    ground.links.answer(id, 'n2', 'another question', ['7'])
    ground.links.answer(id, 'n2', state.askId, ['42'])
    expect((await testing)[0]?.state.state).toBe('ready')
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('is as before where the user stops waiting', async () => {
    const stop = new AbortController()
    const testing = ground.links.test(id, 'n2', stop.signal, true)
    await stateOf('asking')
    stop.abort(new Error('enough'))
    await expect(testing).rejects.toThrow('enough')
    await stateOf('untested')
  })
  it('asks nobody when the program connects it by itself, and only once for each connection', async () => {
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
