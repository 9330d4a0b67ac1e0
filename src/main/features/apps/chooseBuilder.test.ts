import { expect, it } from 'vitest'
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import { nodeOf } from '../../../testing/services/sceneFixture.ts'
import { chooseBuilder, type Choice } from './chooseBuilder.ts'

const nodes = [
  nodeOf('node1'),
  nodeOf('node2'),
  nodeOf('node3', { availability: 'drain' }),
  nodeOf('node4', { state: 'down' }),
]
const figure = (hostname: string, cpuPercent: number, memoryUsed: number): NodeFigures => ({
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
const unasked: Choice = { buildOn: '', builtOn: '', connected: idOf('node1'), figures: [] }

it('prefers the chosen node, then the cached one, then the least loaded one, then the connected one', () => {
  const figures = [figure('node1', 90, 1e9), figure('node2', 10, 4e9)]
  const chosen = (choice: Partial<Choice>): string =>
    chooseBuilder(nodes, { ...unasked, ...choice }).node.hostname
  expect(chosen({ buildOn: 'node3', builtOn: idOf('node2') })).toBe('node3')
  expect(chosen({ builtOn: idOf('node1'), figures })).toBe('node1')
  expect(chosen({ builtOn: idOf('node4'), figures })).toBe('node2')
  expect(chosen({})).toBe('node1')
  expect(() => chosen({ buildOn: 'node4' })).toThrow('The build node node4 is down.')
})
