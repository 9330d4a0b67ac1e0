import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sampleNode } from '#testing/state/samples.ts'
import {
  id,
  never,
  customEndpoint,
  createClusterState,
  createThreeNodes,
  type ThreeNodes,
} from '#testing/docker/threeNodesFixture.ts'

let fixture: ThreeNodes
beforeEach(async () => {
  fixture = await createThreeNodes()
})
afterEach(() => fixture.close())

describe('known nodes', () => {
  it('are kept while the swarm has no leader, and across restarts', async () => {
    await fixture.links.test(id, undefined, never)
    fixture.snapshot = null
    await fixture.restart()
    expect(fixture.links.known(id)).toEqual([
      { nodeId: 'n1', hostname: 'node1', address: '10.0.0.11', manager: false, connected: true },
      { nodeId: 'n2', hostname: 'node2', address: '10.0.0.12', manager: false },
      { nodeId: 'n3', hostname: 'node3', address: '10.0.0.13', manager: false },
    ])
    expect((await fixture.testNode('n1')).way).toBe('connection')
  })
  it('track address changes and are deleted with their connections when removed', async () => {
    await fixture.links.set(id, 'n3', customEndpoint, never)
    const moved = createClusterState('n1', 'n2')
    fixture.snapshot = {
      ...moved,
      nodes: new Map([...moved.nodes, ['n2', { ...moved.nodes.get('n2')!, address: '10.9.9.9' }]]),
    }
    await fixture.notifyChange()
    expect(fixture.links.known(id).map(({ nodeId, address }) => [nodeId, address])).toEqual([
      ['n1', '10.0.0.11'],
      ['n2', '10.9.9.9'],
    ])
    expect(fixture.store.secrets.get(`node:${id}:n3`)).toBeNull()
    expect(fixture.opened[0]?.host.closed).toBe(true)
  })
  it('are kept if the snapshot is stale or reports an error', async () => {
    await fixture.links.test(id, undefined, never)
    fixture.snapshot = {
      ...createClusterState('n1'),
      problem: new AppError('swarm.noQuorum', 'No leader.').toData(),
    }
    await fixture.notifyChange()
    fixture.snapshot = { ...createClusterState('n1'), link: { state: 'idle' } }
    await fixture.notifyChange()
    expect(fixture.links.known(id)).toHaveLength(3)
  })
  it('fall back to the manager address if the node address is 0.0.0.0', async () => {
    const base = createClusterState('n1')
    const node = sampleNode({
      id: 'n1',
      address: '0.0.0.0',
      manager: { leader: true, reachability: 'reachable', address: '[fd00::5]:2377' },
    })
    fixture.snapshot = { ...base, nodes: new Map([['n1', node]]) }
    await fixture.notifyChange()
    expect(fixture.links.known(id)).toMatchObject([{ address: 'fd00::5' }])
  })
  it('are deleted with their cluster connection', async () => {
    await fixture.links.set(id, 'n3', customEndpoint, never)
    fixture.ids.length = 0
    fixture.store.connections.remove(id)
    await fixture.notifyChange()
    expect(fixture.opened[0]?.host.closed).toBe(true)
    expect(fixture.store.secrets.get(`node:${id}:n3`)).toBeNull()
    expect(fixture.store.database.prepare('SELECT count(*) AS n FROM node_links').get()).toEqual({ n: 0 })
  })
})
