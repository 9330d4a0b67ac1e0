import { expect, it } from 'vitest'
import type { NodeMetrics } from '#shared/model/metrics.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { GIB } from '#shared/util/unitSizes.ts'
import { manager, nodeOf } from '#testing/services/swarmFixtures.ts'
import { chooseBuildNode, type BuilderCriteria } from './chooseBuildNode.ts'

const nodes = [
  nodeOf('node1'),
  nodeOf('node2'),
  nodeOf('node3', { availability: 'drain' }),
  nodeOf('node4', { state: 'down' }),
]
const metricsFor = (hostname: string, cpuPercent: number, memoryUsed: number): NodeMetrics => ({
  nodeId: nodes.find((node) => node.hostname === hostname)?.id ?? '',
  at: '2026-12-01T10:00:00.000Z',
  cpuPercent,
  perCore: [],
  cores: 4,
  load: null,
  memoryUsed,
  memoryTotal: 8e9,
  swapUsed: null,
  swapTotal: null,
  diskUsed: null,
  diskTotal: null,
  networkIn: null,
  networkOut: null,
  pressure: null,
  uptimeSeconds: null,
})
const idOf = (hostname: string): string => nodes.find((node) => node.hostname === hostname)?.id ?? ''
const defaults: BuilderCriteria = { buildOn: '', builtOn: '', connected: idOf('node1'), metrics: [] }

it('prefers the selected node, then the node with the build cache, the least loaded node and the connected node', () => {
  const metrics = [metricsFor('node1', 90, 1e9), metricsFor('node2', 10, 4e9)]
  const chosen = (choice: Partial<BuilderCriteria>): string =>
    chooseBuildNode(nodes, { ...defaults, ...choice }).node.hostname
  expect(chosen({ buildOn: 'node3', builtOn: idOf('node2') })).toBe('node3')
  expect(chosen({ builtOn: idOf('node1'), metrics })).toBe('node1')
  expect(chosen({ builtOn: idOf('node4'), metrics })).toBe('node2')
  expect(chosen({})).toBe('node1')
  expect(() => chosen({ buildOn: 'node4' })).toThrow('The build node node4 is down.')
})

it('without metrics, prefers the largest and then the oldest worker that can send the manager an image', () => {
  const chosen = (older: Partial<SwarmNode>, linked = ['m', 'newer', 'older'], builtOn = ''): string => {
    const swarm = [
      manager('m', { memoryBytes: 16 * GIB }),
      nodeOf('newer', { memoryBytes: 2 * GIB + 4096, createdAt: '2026-02-01T00:00:00Z' }),
      nodeOf('older', { memoryBytes: 2 * GIB, createdAt: '2026-01-01T00:00:00Z', ...older }),
    ]
    const criteria = { ...defaults, builtOn, connected: 'id-m', linked: linked.map((name) => `id-${name}`) }
    return chooseBuildNode(swarm, criteria).node.hostname
  }
  expect(chosen({})).toBe('older')
  expect(chosen({ memoryBytes: GIB })).toBe('newer')
  expect(chosen({ architecture: 'riscv64' })).toBe('newer')
  expect(chosen({ availability: 'drain' })).toBe('newer')
  expect(chosen({}, ['m'])).toBe('m')
  expect(chosen({}, ['newer', 'older'])).toBe('m')
  expect(chosen({}, undefined, 'id-m')).toBe('m')
})
