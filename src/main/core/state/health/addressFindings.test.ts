import { describe, expect, it } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { CloneDetector } from '../cloneDetector.ts'
import type { ClusterState } from '../clusterState.ts'
import { createManagerAddressCheck } from '../managerAddressCheck.ts'
import { clusterHealth } from './health.ts'

const managerAt = (id: string, address: string) =>
  sampleNode({ id, role: 'manager', manager: { leader: true, reachability: 'reachable', address } })
const worker = sampleNode({ id: 'w1', hostname: 'node2', address: '10.0.0.2' })
const down = { ...worker, state: 'down' } as const
const stateOf = (others: SwarmNode[], nodeAddress = '10.0.0.1'): ClusterState => ({
  ...sampleState({ nodes: [managerAt('m1', '10.0.0.1:2377'), ...others] }),
  info: stub({ nodeId: 'm1', nodeAddress, clockAhead: 0 }),
})

describe('a manager’s lost address', () => {
  it.each([
    ['a single node', [], '10.0.0.1', true, true],
    ['a single node behind NAT', [], '203.0.113.9', true, false],
    ['a single node on this computer', [], '10.0.0.1', false, false],
    ['a manager in another network whose workers are down', [down], '203.0.113.9', false, true],
    ['a manager with a ready worker', [worker], '10.0.0.1', true, false],
  ])('is checked once for %s', async (_, others, old, isRemote, isReported) => {
    const reports: Array<LostAddress | null> = []
    const check = createManagerAddressCheck({
      find: async () => ({ name: 'm1', old, now: '10.0.0.51', commands: [] }),
      report: (each) => reports.push(each),
      checksSingleNode: () => isRemote,
    })
    for (let round = 0; round < 2; round += 1) check(stateOf(others))
    await Promise.resolve()
    expect(reports.filter((each) => each !== null)).toHaveLength(isReported ? 1 : 0)
  })
})

describe('an old address in Raft', () => {
  it('offers the update once a worker is ready', () => {
    expect(clusterHealth(stateOf([], '10.0.0.51')).reasons).toMatchObject([
      { kind: 'addressGone', action: null },
    ])
    expect(clusterHealth(stateOf([worker], '10.0.0.51')).reasons).toMatchObject([
      { action: { action: { kind: 'swarm.renewAddress', node: 'm1' } } },
    ])
  })

  it('is not assumed among several managers, which update each other’s Raft address', () => {
    const managers = [managerAt('m2', '10.0.0.2:2377'), managerAt('m3', '10.0.0.3:2377')]
    expect(clusterHealth(stateOf(managers, '10.0.0.51')).reasons).toEqual([])
  })

  it('is the cause of a down worker that knows only that address', () => {
    const pressures = [{ kind: 'lost', id: 'w1', managers: ['10.0.0.1'] }] as const
    const findRejoin = (nodeAddress: string) =>
      clusterHealth({ ...stateOf([down], nodeAddress), pressures }).reasons[0]?.rejoin
    expect([findRejoin('10.0.0.1'), findRejoin('10.0.0.51')]).toEqual([undefined, { address: null }])
  })
})

describe('a clone', () => {
  const clone = { ...worker, hostname: 'node3', address: '10.0.0.3' }
  const detect = (sightings: SwarmNode[], intervalMs: number, detector = new CloneDetector()) =>
    sightings.map((node, index) => detector.update([node], index * intervalMs)).at(-1) ?? []
  const alternating = [worker, clone, worker, clone, worker]

  it('is detected only while a worker’s address keeps alternating', () => {
    const detector = new CloneDetector()
    expect(detect(alternating, 5000, detector)).toHaveLength(1)
    expect(detector.update([worker], 120_000)).toEqual([])
    expect(detect([worker, clone, worker], 5000)).toEqual([])
    expect(detect(alternating, 3_600_000)).toEqual([])
  })

  it('is named instead of the fixes for its services', () => {
    const db = sampleService({ name: 'db', running: 0, constraints: ['node.hostname==node2'] })
    const { services } = sampleState({ services: [db] })
    const { reasons } = clusterHealth({
      ...stateOf([clone]),
      services,
      clonedNodes: detect(alternating, 5000),
    })
    expect(reasons).toMatchObject([
      { kind: 'nodeCloned', text: 'node2 has a clone' },
      { kind: 'serviceDown', because: 'its node, node2, has a clone', action: null },
    ])
  })
})
