// The metrics of one cluster. All subscribers share one stream, which is open only while needed.
import type { AppErrorData } from '#shared/errors.ts'
import type { ClusterMetrics, NodeMetrics, ServiceMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import { keepStreamOpenWhileVisible } from './keepStreamOpen.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { TransportStatus } from './transportStatus.ts'

/** One sample for a node's sparkline. */
export interface TrendPoint {
  /** Epoch milliseconds. */
  readonly at: number
  /** 0 to 100. */
  readonly cpu: number | null
  readonly memory: number | null
}

export interface LiveMetrics {
  readonly nodes: ReadonlyMap<string, NodeMetrics>
  readonly services: ReadonlyMap<string, ServiceMetrics>
  readonly tasks: ReadonlyMap<string, TaskMetrics>
  /** The error for each node whose metrics could not be read. */
  readonly missing: ReadonlyMap<string, AppErrorData>
  /** Up to 15 minutes of samples per node, collected while the stream was open. */
  readonly trends: ReadonlyMap<string, readonly TrendPoint[]>
  /** When the latest sample was taken, in epoch milliseconds on the backend's clock. Null if there is none yet. */
  readonly at: number | null
  /** The interval between samples. */
  readonly paceMs: number
  /** When the sample arrived, on the renderer's clock. */
  readonly receivedAt: number
  readonly error: AppErrorData | null
}

export interface MetricsStore extends LiveValue<LiveMetrics> {
  /** The same metrics, updated at most every 10 s. Tables sort by these values so that rows do not jump. */
  readonly throttled: LiveValue<LiveMetrics>
  close(): void
}

export interface MetricsStoreDeps {
  /** Opens `metrics.watch` for this connection. */
  readonly watch: (signal: AbortSignal) => AsyncIterable<ClusterMetrics>
  readonly transportStatus: LiveValue<TransportStatus>
  /** Called when the stream closes because it has no subscribers. */
  readonly onIdle?: () => void
}

export const TREND_WINDOW_MS = 15 * 60_000
const THROTTLE_MS = 10_000
/** Delays closing an unused stream, so that it stays open while the user navigates between pages. */
const IDLE_CLOSE_DELAY_MS = 5_000

export const noMetrics: LiveMetrics = {
  nodes: new Map(),
  services: new Map(),
  tasks: new Map(),
  missing: new Map(),
  trends: new Map(),
  at: null,
  paceMs: 0,
  receivedAt: 0,
  error: null,
}

export function createMetricsStore({ watch, transportStatus, onIdle }: MetricsStoreDeps): MetricsStore {
  const metrics = liveValue(noMetrics)
  const throttled = liveValue(noMetrics)
  let listenerCount = 0
  let stopStream: (() => void) | null = null
  let closeTimer: ReturnType<typeof setTimeout> | undefined

  function addSample(sample: ClusterMetrics): void {
    const next = withSample(metrics.get(), sample, Date.now())
    metrics.set(next)
    if (next.receivedAt - throttled.get().receivedAt >= THROTTLE_MS) throttled.set(next)
  }

  function closeStream(): void {
    stopStream?.()
    stopStream = null
  }

  const withSharedStream =
    (subscribe: LiveValue<LiveMetrics>['subscribe']): LiveValue<LiveMetrics>['subscribe'] =>
    (listener) => {
      const unsubscribe = subscribe(listener)
      listenerCount += 1
      clearTimeout(closeTimer)
      stopStream ??= keepStreamOpenWhileVisible({
        transportStatus,
        open: watch,
        onItem: addSample,
        onError: (error) => metrics.set({ ...metrics.get(), error }),
      })
      return () => {
        unsubscribe()
        listenerCount -= 1
        if (listenerCount > 0) return
        closeTimer = setTimeout(() => {
          closeStream()
          onIdle?.()
        }, IDLE_CLOSE_DELAY_MS)
      }
    }

  return {
    get: metrics.get,
    subscribe: withSharedStream(metrics.subscribe),
    throttled: { get: throttled.get, subscribe: withSharedStream(throttled.subscribe) },
    close() {
      clearTimeout(closeTimer)
      closeStream()
    },
  }
}

/** @param now the current time on the renderer's clock */
export function withSample(previousMetrics: LiveMetrics, sample: ClusterMetrics, now: number): LiveMetrics {
  const at = Date.parse(sample.at)
  return {
    nodes: new Map(sample.nodes.map((each) => [each.nodeId, each])),
    services: new Map(sample.services.map((each) => [each.serviceId, each])),
    tasks: new Map(sample.tasks.map((each) => [each.taskId, each])),
    missing: new Map(sample.missing.map((each) => [each.nodeId, each.error])),
    trends: new Map([
      // Keep the trends of nodes that are missing from this sample.
      ...previousMetrics.trends,
      ...sample.nodes.map(
        (node) =>
          [node.nodeId, withPoint(previousMetrics.trends.get(node.nodeId) ?? [], pointOf(node), at)] as const,
      ),
    ]),
    at,
    paceMs: sample.paceMs,
    receivedAt: now,
    error: null,
  }
}

function withPoint(trend: readonly TrendPoint[], point: TrendPoint, now: number): readonly TrendPoint[] {
  const recent = trend.filter((each) => each.at > now - TREND_WINDOW_MS)
  return recent.at(-1)?.at === point.at ? recent : [...recent, point]
}

const pointOf = (node: NodeMetrics): TrendPoint => ({
  at: Date.parse(node.at),
  cpu: node.cpuPercent,
  memory: percentOf(node.memoryUsed, node.memoryTotal),
})

/** Returns 0 to 100, or null if either value is unknown. */
export const percentOf = (part: number | null, whole: number | null): number | null =>
  part === null || whole === null || whole <= 0 ? null : Math.min(100, (part / whole) * 100)
