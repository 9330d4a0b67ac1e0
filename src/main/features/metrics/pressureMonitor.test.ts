import { expect, it } from 'vitest'
import type { NodeMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import type { ResourcePressure } from '#core/state/health/resourcePressure.ts'
import { PressureMonitor } from './pressureMonitor.ts'

const minutes = (after: number) => new Date(Date.UTC(2026, 0, 31, 10, after)).toISOString()
const task = (overrides: Partial<TaskMetrics>) => ({
  taskId: 't1',
  serviceId: 'web',
  nodeId: 'node1',
  cpuPercent: 1,
  throttledPercent: 0,
  memoryUsed: 10,
  memoryLimit: 100,
  diskRead: 0,
  diskWrite: 0,
  networkIn: 0,
  networkOut: 0,
  oomKills: 0,
  ...overrides,
})
const GIB = 1024 ** 3
const node: NodeMetrics = {
  nodeId: 'node1',
  at: minutes(0),
  cpuPercent: 1,
  perCore: [1],
  cores: 1,
  load: null,
  memoryUsed: 1,
  memoryTotal: 100,
  swapUsed: null,
  swapTotal: null,
  diskUsed: 95 * GIB,
  diskTotal: 100 * GIB,
  networkIn: null,
  networkOut: null,
  pressure: null,
  uptimeSeconds: null,
}
const kinds = (pressures: readonly ResourcePressure[]) => pressures.map(({ kind }) => kind)

it('ignores short peaks and does not flap around the threshold', () => {
  const monitor = new PressureMonitor()
  const at = (minute: number, memoryUsed: number) =>
    kinds(monitor.update({ at: minutes(minute), nodes: [], tasks: [task({ memoryUsed })] }))
  expect(at(0, 97)).toEqual([])
  expect(at(1, 40)).toEqual([])
  expect(at(2, 97)).toEqual([])
  expect(at(4, 92)).toEqual(['memoryNearLimit'])
  expect(at(5, 89)).toEqual([])
  expect(at(6, 92)).toEqual([])
})

it('reports new OOM kills for a while, but not kills from before the first reading', () => {
  const monitor = new PressureMonitor()
  const at = (minute: number, oomKills: number) =>
    monitor.update({ at: minutes(minute), nodes: [], tasks: [task({ oomKills })] })
  expect(at(0, 3)).toEqual([])
  expect(at(1, 5)).toMatchObject([{ kind: 'outOfMemory', id: 'web', amount: 2 }])
  expect(at(10, 5)).toHaveLength(1)
  expect(at(17, 5)).toEqual([])
})

it('reports the first OOM kill of a whole container, unless it was long ago', () => {
  const monitor = new PressureMonitor()
  monitor.recordOomKill('old', Date.parse(minutes(0)))
  monitor.recordOomKill('leak', Date.parse(minutes(20)))
  const found = monitor.update({ at: minutes(20), nodes: [], tasks: [] })
  expect(found).toMatchObject([{ kind: 'outOfMemory', id: 'leak', amount: 1 }])
})

it('shows resource pressure in the cluster health while the node exists', () => {
  const nodes = [node]
  const pressures = new PressureMonitor().update({ at: minutes(0), nodes, tasks: [] })
  const state = { ...sampleState({ nodes: [sampleNode()], services: [sampleService()] }), pressures }
  expect(clusterHealth(state)).toMatchObject({
    overall: 'degraded',
    reasons: [
      { kind: 'diskFull', text: 'node1 has 5 GiB of disk space left', link: { kind: 'node', id: 'node1' } },
    ],
  })
  const gone = { ...sampleState({ nodes: [sampleNode({ id: 'other' })] }), pressures }
  expect(clusterHealth(gone).overall).toBe('healthy')
})

it.each([
  ['a full data disk', 10, 'Delete files in /mnt/block on node1'],
  ['Docker’s own disk, measured again a moment later', 99.9, undefined],
])('names the folder of %s', (_, dockerGib, remedy) => {
  const dataDisk = { diskUsed: 100 * GIB, diskTotal: 100 * GIB, diskPath: '/mnt/block' }
  const nodes = [{ ...node, diskUsed: dockerGib * GIB, dataDisk }]
  const pressures = new PressureMonitor().update({ at: minutes(0), nodes, tasks: [] })
  const { reasons } = clusterHealth({ ...sampleState({ nodes: [sampleNode({ id: 'node1' })] }), pressures })
  const found = reasons.filter(({ kind }) => kind === 'diskFull')
  expect(found.map((each) => each.remedy?.match(/Delete files in .* on node1/)?.[0])).toEqual([remedy])
})
