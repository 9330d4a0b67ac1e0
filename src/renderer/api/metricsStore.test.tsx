import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { sampleMetrics, sampleNodeMetrics } from '#testing/shared/metricsSamples.ts'
import type { ClusterMetrics } from '#shared/model/metrics.ts'
import { createMetricsStore, noMetrics, withSample } from './metricsStore.ts'
import { liveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

beforeEach(() => vi.useFakeTimers({ now: Date.parse('2026-01-01T10:00:00.000Z') }))
afterEach(() => vi.useRealTimers())

const noop = (): void => {}

/** Emits a sample every 5 s. */
function fakeBackend() {
  const signals: AbortSignal[] = []
  async function* watch(signal: AbortSignal): AsyncGenerator<ClusterMetrics> {
    signals.push(signal)
    for (let reading = 0; !signal.aborted; reading++) {
      const at = new Date().toISOString()
      yield sampleMetrics({ at, nodes: [sampleNodeMetrics({ at, cpuPercent: reading })] })
      await new Promise((resolve) => setTimeout(resolve, 5_000))
    }
  }
  return {
    signals,
    store: createMetricsStore({ watch, transportStatus: liveValue<TransportStatus>({ state: 'open' }) }),
  }
}

test('subscribers share one stream, which closes soon after the last one unsubscribes', async () => {
  const { signals, store } = fakeBackend()
  expect(signals).toHaveLength(0)
  const unsubscribes = [store.subscribe(noop), store.subscribe(noop), store.throttled.subscribe(noop)]
  await vi.advanceTimersByTimeAsync(100)
  expect(signals).toHaveLength(1)
  for (const unsubscribe of unsubscribes) unsubscribe()
  // Simulate navigating to another page.
  await vi.advanceTimersByTimeAsync(1_000)
  const unsubscribe = store.subscribe(noop)
  await vi.advanceTimersByTimeAsync(10_000)
  expect(signals.map((signal) => signal.aborted)).toEqual([false])
  unsubscribe()
  await vi.advanceTimersByTimeAsync(6_000)
  expect(signals.map((signal) => signal.aborted)).toEqual([true])
})

test('the throttled copy gets the first sample and then updates at most every 10 s', async () => {
  const { store } = fakeBackend()
  const seen: (number | null | undefined)[] = []
  store.throttled.subscribe(() => seen.push(store.throttled.get().nodes.get('n1')?.cpuPercent))
  await vi.advanceTimersByTimeAsync(21_000)
  expect(store.get().nodes.get('n1')?.cpuPercent).toBe(4)
  expect(seen).toEqual([0, 2, 4])
})

test('a node’s trend covers 15 minutes without duplicate samples', () => {
  const minute = (count: number): string => new Date(Date.now() + count * 60_000).toISOString()
  let metrics = noMetrics
  for (const at of [0, 10, 10, 16].map(minute))
    metrics = withSample(metrics, sampleMetrics({ at, nodes: [sampleNodeMetrics({ at })] }), Date.now())
  expect(metrics.trends.get('n1')?.map((point) => new Date(point.at).toISOString())).toEqual(
    [10, 16].map(minute),
  )
})
