import { describe, expect, it } from 'vitest'
import type { MetricsHistory } from '#shared/model/metrics.ts'
import { sampleHistory } from '#testing/shared/metricsSamples.ts'
import { task } from '#testing/renderer/apiFixtures.ts'
import { chartViews, historyBetween, markLabel, restartsView, type ChartsInput } from './metricsCharts.ts'

const line = (name: string, ...values: (number | null)[]) => ({ name, values })
const chart = (id: string, history: Partial<MetricsHistory>, overrides: Partial<ChartsInput> = {}) => {
  const views = chartViews({
    history: sampleHistory(history),
    kind: 'service',
    isSum: false,
    memoryTotal: null,
    diskTotal: null,
    ...overrides,
  })
  const found = views.find((view) => view.id === id)
  if (found === undefined) throw new Error(`There is no chart ${id}.`)
  return found
}

describe('a service', () => {
  const bounds = { cpuLimit: 100, cpuReserved: 25, memoryLimit: null, memoryReserved: null }
  it('has a line per task in the color of its slot, and shows the per-task limit', () => {
    const cpu = [line('', 90, 100), line('api.2', 60, 70), line('api.1', 30, 30)]
    const view = chart('cpu', { cpu, bounds })
    expect(view.lines.map(({ name, short, color }) => [name, short, color])).toEqual([
      ['api.1', '.1', 'chart-1'],
      ['api.2', '.2', 'chart-2'],
    ])
    expect(view.bounds.map((each) => each.text)).toEqual(['Limit 1.00 cores', 'Reserved 0.25 cores'])
    expect(view.scale.map((each) => each.text)).toEqual(['1', '0.5'])
    expect(view.top).toBeGreaterThan(100)
  })
  it('has one line and no per-task limits when summed', () => {
    const view = chart('cpu', { cpu: [line('', 90), line('api.1', 90)], bounds }, { isSum: true })
    expect(view.lines.map((each) => [...each.values])).toEqual([[90]])
    expect(view.bounds).toEqual([])
  })
  it('has a line per node and no per-task limits when grouped by node', () => {
    const byNode = { cpu: [line('eu-node1', 60), line('eu-node2', 30)], memory: [] }
    const view = chart('cpu', { cpu: [line('', 90), line('api.1', 90)], byNode, bounds }, { isByNode: true })
    expect(view.lines.map(({ name, short }) => [name, short])).toEqual([
      ['eu-node1', 'node1'],
      ['eu-node2', 'node2'],
    ])
    expect([view.total, view.bounds, view.note]).toEqual([[90], [], 'cores per node'])
  })
  it('shows the five largest of many tasks, and a band for the others', () => {
    const breakdown = [9, 8, 7, 6, 5, 4, 3].map((value, index) => line(`api.${index + 1}`, value, null))
    const view = chart('memory', { memory: [line('', 42, null), ...breakdown] })
    expect(view.lines).toHaveLength(5)
    expect(view.band).toEqual({ lowest: [3, null], highest: [4, null] })
  })
})

it('names the service of each task on a node', () => {
  const cpu = [line('', 9), line('shop_busy.1', 5), line('idle.1', 4)]
  expect(chart('cpu', { cpu }, { kind: 'node' }).lines.map(({ short, color }) => [short, color])).toEqual([
    ['idle.1', 'chart-1'],
    ['busy.1', 'chart-2'],
  ])
})

it("scales a node's charts to its capacity", () => {
  const gib = 2 ** 30
  const history = { memory: [line('', 4 * gib)], disk: [line('', 50 * gib)] }
  const overrides = { kind: 'node', isSum: true, memoryTotal: 16 * gib, diskTotal: 96 * gib } as const
  expect([chart('memory', history, overrides).top, chart('disk', history, overrides).top]).toEqual([
    16 * gib,
    96 * gib,
  ])
})

it('shows failed and replaced tasks within the time range', () => {
  const at = (minute: number): string => new Date(minute * 60_000).toISOString()
  const recorded = {
    at: 6 * 60_000,
    taskId: '5',
    name: 'api.1',
    why: 'Exits with code 137 (killed)',
    number: 42,
  }
  const view = restartsView(
    { before: 3, list: [recorded, { ...recorded, at: 9 * 60_000, taskId: '2', number: 43 }] },
    [
      task({ id: '1', name: 'api.1', phase: 'running' }),
      task({ id: '2', name: 'api.1', phase: 'failed', exitCode: 137, since: at(9) }),
      task({ id: '3', name: 'api.2', phase: 'ended', since: at(8) }),
      task({ id: '4', name: 'api.2', phase: 'failed', since: at(1) }),
      task({ id: '6', name: 'api.2', phase: 'failed', since: at(10) }),
    ],
    5 * 60_000,
  )
  expect(view.dots.map((dot) => [dot.at / 60_000, dot.isBad])).toEqual([
    [6, true],
    [9, true],
    [8, false],
    [10, true],
  ])
  expect(view.failed, 'includes exits that are not listed individually').toBe(41)
  expect(view.scale.map((each) => each.text)).toEqual(['.1', '.2'])
})

it('trims the history to the zoomed range', () => {
  const history = sampleHistory({ times: [0, 10, 20, 30], cpu: [line('', 1, 2, 3, 4)] })
  expect(historyBetween(history, 9, 21)).toMatchObject({ times: [10, 20], cpu: [{ values: [2, 3] }] })
})

it('labels a deployment marker with the image tag', () => {
  expect(['Update to shop/web:4.12', 'Update to web:5@sha256:ab', 'Scale to 4'].map(markLabel)).toEqual([
    '4.12',
    '5',
    'Scale to 4',
  ])
})
