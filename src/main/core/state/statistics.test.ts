import { describe, expect, it } from 'vitest'
import { sampleNetwork } from '#testing/shared/samples.ts'
import { emptyClusterState } from './clusterState.ts'
import { summarizeCluster } from './health/clusterSummary.ts'
import {
  connected,
  sampleManager,
  sampleNode,
  sampleService,
  sampleState,
  sampleTask,
} from '#testing/state/samples.ts'
import { clusterStatistics } from './statistics.ts'

const state = sampleState({
  nodes: [
    sampleManager('m1'),
    sampleNode({ id: 'w1', state: 'down' }),
    sampleNode({ id: 'w2', availability: 'drain' }),
    sampleNode({ id: 'w3', availability: 'pause' }),
  ],
  services: [
    sampleService({ stack: 'shop', running: 2, desired: 3 }),
    sampleService({ name: 'agent', mode: { kind: 'global' }, running: 4, desired: 4 }),
    sampleService({
      name: 'job',
      mode: { kind: 'replicated-job', total: 5, concurrent: 2 },
      running: 2,
      desired: 2,
    }),
  ],
  tasks: [
    sampleTask({ id: 'a' }),
    sampleTask({ id: 'b', slot: 2 }),
    sampleTask({ id: 'c', slot: 2, state: 'failed', desiredState: 'shutdown' }),
    sampleTask({ id: 'd', slot: 3, state: 'failed', desiredState: 'shutdown' }),
    sampleTask({ id: 'e', slot: 3, state: 'shutdown', desiredState: 'shutdown' }),
  ],
  networks: [sampleNetwork({ stack: 'old' }), sampleNetwork({ id: 'n2' })],
})

describe('cluster statistics', () => {
  it('count nodes by role, state and availability', () => {
    expect(clusterStatistics(state).nodes).toEqual({
      total: 4,
      ready: 3,
      down: 1,
      managers: 1,
      workers: 3,
      active: 2,
      paused: 1,
      drained: 1,
    })
  })

  it('exclude jobs from the replica counts', () => {
    const { services, replicas } = clusterStatistics(state)
    expect(services).toEqual({ total: 3, replicated: 1, global: 1, jobs: 1 })
    expect(replicas).toEqual({ desired: 7, running: 6 })
  })

  it('count all tasks by state, including stopped tasks that the cluster state omits', () => {
    expect(clusterStatistics(state).tasks).toEqual({
      total: 5,
      byState: { running: 2, failed: 2, shutdown: 1 },
    })
    expect([...state.tasks.keys()].sort()).toEqual(['a', 'b', 'd'])
  })

  it('count stacks that have only a network left, and sum the node resources', () => {
    expect(clusterStatistics(state)).toMatchObject({
      stacks: 2,
      networks: 2,
      nanoCpus: 16e9,
      memoryBytes: 64 * 2 ** 30,
    })
  })
})

describe('the cluster summary', () => {
  it('is empty for a cluster that has never synced', () => {
    expect(summarizeCluster('c1', emptyClusterState(connected))).toMatchObject({
      connectionId: 'c1',
      overall: null,
      figures: null,
    })
  })

  it('has the overall health and the counts', () => {
    expect(summarizeCluster('c1', state)).toMatchObject({
      overall: 'critical',
      figures: { nodes: 4, services: 3, running: 6, desired: 7, phases: { running: 2, failed: 1 } },
    })
  })
})
