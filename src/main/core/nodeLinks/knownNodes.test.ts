// Which nodes are known of a connection, and when they are forgotten with their links.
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

describe('the nodes', () => {
  it('stay known while nobody leads the swarm, and over a restart', async () => {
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
  it('follow a change of address, and are forgotten with their links once removed', async () => {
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
  it('are not forgotten for a picture that is old or lacks a swarm', async () => {
    await ground.links.test(id, undefined, never)
    ground.picture = { ...pictureOf('n1'), problem: new AppError('swarm.noQuorum', 'No leader.').toData() }
    await ground.tellChange()
    ground.picture = { ...pictureOf('n1'), link: { state: 'idle' } }
    await ground.tellChange()
    expect(ground.links.known(id)).toHaveLength(3)
  })
  it('tell the address that a manager has among managers where theirs means nothing', async () => {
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
  it('go with their connection', async () => {
    await ground.links.set(id, 'n3', own, never)
    ground.ids.length = 0
    ground.store.connections.remove(id)
    await ground.tellChange()
    expect(ground.opened[0]?.host.closed).toBe(true)
    expect(ground.store.secrets.one(`node:${id}:n3`)).toBeNull()
    expect(ground.store.database.prepare('SELECT count(*) AS n FROM node_links').get()).toEqual({ n: 0 })
  })
})
