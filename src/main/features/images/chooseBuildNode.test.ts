import { expect, it } from 'vitest'
import type { NodeMetrics } from '../../../shared/model/metrics.ts'
import { nodeOf } from '../../../testing/services/swarmFixtures.ts'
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
