import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { sampleFigures, sampleNodeFigures } from '../../testing/shared/metricsSamples.ts'
import type { ClusterFigures } from '../../shared/model/metrics.ts'
import { createFiguresStore, noFigures, withReading } from './figuresStore.ts'
import { liveValue } from './liveValue.ts'
import type { WireStatus } from './wireStatus.ts'

beforeEach(() => vi.useFakeTimers({ now: Date.parse('2026-01-01T10:00:00.000Z') }))
afterEach(() => vi.useRealTimers())

const idle = (): void => {}

/** Emits a sample every 5 s. */
function program() {
  const signals: AbortSignal[] = []
  async function* watch(signal: AbortSignal): AsyncGenerator<ClusterFigures> {
    signals.push(signal)
    for (let reading = 0; !signal.aborted; reading++) {
      const at = new Date().toISOString()
      yield sampleFigures({ at, nodes: [sampleNodeFigures({ at, cpuPercent: reading })] })
      await new Promise((resolve) => setTimeout(resolve, 5_000))
    }
  }
  return { signals, store: createFiguresStore({ watch, wire: liveValue<WireStatus>({ state: 'open' }) }) }
}

test('subscribers share one stream, which closes soon after the last one unsubscribes', async () => {
  const { signals, store } = program()
  expect(signals).toHaveLength(0)
  const leaves = [store.subscribe(idle), store.subscribe(idle), store.settled.subscribe(idle)]
  await vi.advanceTimersByTimeAsync(100)
  expect(signals).toHaveLength(1)
  for (const leave of leaves) leave()
  // Simulate navigating to another page.
  await vi.advanceTimersByTimeAsync(1_000)
  const leave = store.subscribe(idle)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(signals.map((signal) => signal.aborted)).toEqual([false])
  leave()
  await vi.advanceTimersByTimeAsync(6_000)
  expect(signals.map((signal) => signal.aborted)).toEqual([true])
})

test('the throttled copy gets the first sample and then updates at most every 10 s', async () => {
  const { store } = program()
  const seen: (number | null | undefined)[] = []
  store.settled.subscribe(() => seen.push(store.settled.get().nodes.get('n1')?.cpuPercent))
  await vi.advanceTimersByTimeAsync(21_000)
  expect(store.get().nodes.get('n1')?.cpuPercent).toBe(4)
  expect(seen).toEqual([0, 2, 4])
})

test('a node’s trend covers 15 minutes without duplicate samples', () => {
  const minute = (count: number): string => new Date(Date.now() + count * 60_000).toISOString()
  let figures = noFigures
  for (const at of [0, 10, 10, 16].map(minute))
    figures = withReading(figures, sampleFigures({ at, nodes: [sampleNodeFigures({ at })] }), Date.now())
  expect(figures.trends.get('n1')?.map((point) => new Date(point.at).toISOString())).toEqual(
    [10, 16].map(minute),
  )
})
