import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { sampleNode } from '../../../testing/state/samples.ts'
import {
  id,
  never,
  own,
  pictureOf,
  threeNodes,
  type ThreeNodes,
} from '../../../testing/docker/threeNodesFixture.ts'

let ground: ThreeNodes
beforeEach(async () => {
  ground = await threeNodes()
})
afterEach(() => ground.close())

describe('known nodes', () => {
  it('are kept without a leader and across restarts', async () => {
    await ground.links.test(id, undefined, never)
    ground.picture = null
    await ground.restart()
    expect(ground.links.known(id)).toEqual([
      { nodeId: 'n1', hostname: 'node1', address: '10.0.0.11', manager: false, connected: true },
      { nodeId: 'n2', hostname: 'node2', address: '10.0.0.12', manager: false },
      { nodeId: 'n3', hostname: 'node3', address: '10.0.0.13', manager: false },
    ])
    expect((await ground.one('n1')).way).toBe('connection')
  })
  it('track address changes and are deleted with their connections when removed', async () => {
    await ground.links.set(id, 'n3', own, never)
    const moved = pictureOf('n1', 'n2')
    ground.picture = {
      ...moved,
      nodes: new Map([...moved.nodes, ['n2', { ...moved.nodes.get('n2')!, address: '10.9.9.9' }]]),
    }
    await ground.tellChange()
    expect(ground.links.known(id).map(({ nodeId, address }) => [nodeId, address])).toEqual([
      ['n1', '10.0.0.11'],
      ['n2', '10.9.9.9'],
    ])
    expect(ground.store.secrets.one(`node:${id}:n3`)).toBeNull()
    expect(ground.opened[0]?.host.closed).toBe(true)
  })
  it('are kept if the snapshot is stale or reports an error', async () => {
    await ground.links.test(id, undefined, never)
    ground.picture = { ...pictureOf('n1'), problem: new AppError('swarm.noQuorum', 'No leader.').toData() }
    await ground.tellChange()
    ground.picture = { ...pictureOf('n1'), link: { state: 'idle' } }
    await ground.tellChange()
    expect(ground.links.known(id)).toHaveLength(3)
  })
  it('fall back to the manager address if the node address is 0.0.0.0', async () => {
    const base = pictureOf('n1')
    const node = sampleNode({
      id: 'n1',
      address: '0.0.0.0',
      manager: { leader: true, reachability: 'reachable', address: '[fd00::5]:2377' },
    })
    ground.picture = { ...base, nodes: new Map([['n1', node]]) }
    await ground.tellChange()
    expect(ground.links.known(id)).toMatchObject([{ address: 'fd00::5' }])
  })
  it('are deleted with their cluster connection', async () => {
    await ground.links.set(id, 'n3', own, never)
    ground.ids.length = 0
    ground.store.connections.remove(id)
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    expect(ground.store.secrets.one(`node:${id}:n3`)).toBeNull()
    expect(ground.store.database.prepare('SELECT count(*) AS n FROM node_links').get()).toEqual({ n: 0 })
  })
})
