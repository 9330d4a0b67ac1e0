import { expect, it } from 'vitest'
import type { TaskMetrics } from '#shared/model/metrics.ts'
import { sampleNode, sampleService } from '#testing/shared/samples.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { measureLoad } from './measureLoad.ts'

interface Options {
  readonly service?: Partial<Service>
  readonly isSynced?: boolean
  readonly isPartial?: boolean
  readonly ageMinutes?: number
  /** The CPU usage of each task, as a percentage of one core. */
  readonly cpu?: ReadonlyArray<number | null>
}

const UNMEASURED_TASK: TaskMetrics = {
  taskId: 't1',
  serviceId: 's1',
  nodeId: 'n1',
  cpuPercent: null,
  throttledPercent: null,
  memoryUsed: null,
  memoryLimit: null,
  diskRead: null,
  diskWrite: null,
  networkIn: null,
  networkOut: null,
  oomKills: null,
}

function measure({ service, isSynced = true, isPartial, ageMinutes = 0, cpu = [20, 40] }: Options) {
  const state: ClusterState = {
    ...emptyClusterState({
      state: 'connected',
      since: '2026-01-01T00:00:00Z',
      via: 'socket',
      latencyMs: 1,
      engineVersion: '28.5.2',
      apiVersion: '1.51',
    }),
    synced: isSynced,
    nodes: new Map([['n1', sampleNode()]]),
    services: new Map([['s1', sampleService({ cpuLimit: 0.5e9, ...service })]]),
  }
  const tasks = cpu.map((cpuPercent) => ({ ...UNMEASURED_TASK, cpuPercent }))
  const at = new Date(Date.now() - ageMinutes * 60_000).toISOString()
  const sources = {
    clusters: { snapshot: () => state, fullSnapshot: () => (isPartial === true ? null : state) },
    metrics: { latest: () => ({ at, tasksOf: () => tasks }) },
  }
  return measureLoad(sources, 'c1', 'web', 'cpu')
}

it("averages the measured tasks, in percent of the service's limit", () => {
  expect(measure({ cpu: [20, 40, null] })).toMatchObject({ percent: 60, replicas: 2 })
})

it('ignores a service that is scaled to 0', () => {
  expect(measure({ service: { mode: { kind: 'replicated', replicas: 0 } } })).toBeNull()
})

it.each<[Options, string]>([
  [{ isSynced: false }, 'clusterUnreachable'],
  [{ isPartial: true }, 'staleData'],
  [{ ageMinutes: 4 }, 'staleData'],
  [{ cpu: [null] }, 'staleData'],
  [{ service: { name: 'other' } }, 'serviceMissing'],
  [{ service: { mode: { kind: 'global' } } }, 'serviceMissing'],
  [{ service: { health: 'degraded' } }, 'serviceUnsettled'],
])('reports no load for %j', (options, code) => {
  expect(measure(options)).toMatchObject({ code })
})
