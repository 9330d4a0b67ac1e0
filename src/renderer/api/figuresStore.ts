// The metrics of one cluster. All subscribers share one stream, which is open only while needed.
import type { AppErrorData } from '../../shared/errors.ts'
import type { ClusterFigures, NodeFigures, ServiceFigures, TaskFigures } from '../../shared/model/metrics.ts'
import { followStream } from './followStream.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { WireStatus } from './wireStatus.ts'

/** One sample for a node's sparkline. */
export interface TrendPoint {
  /** Epoch milliseconds. */
  readonly at: number
  /** 0 to 100. */
  readonly cpu: number | null
  readonly memory: number | null
}

export interface Figures {
  readonly nodes: ReadonlyMap<string, NodeFigures>
  readonly services: ReadonlyMap<string, ServiceFigures>
  readonly tasks: ReadonlyMap<string, TaskFigures>
  /** The reason for each node that has no metrics. */
  readonly missing: ReadonlyMap<string, AppErrorData>
  /** Up to 15 minutes of samples per node, collected while the stream was open. */
  readonly trends: ReadonlyMap<string, readonly TrendPoint[]>
  /** The sample time on the backend's clock. Null before the first sample. */
  readonly at: number | null
  /** The interval between samples. */
  readonly paceMs: number
  /** When the sample arrived, on the renderer's clock. */
  readonly receivedAt: number
  readonly error: AppErrorData | null
}

export interface FiguresStore extends LiveValue<Figures> {
  /** A copy that updates at most every 10 s, for sorting tables. */
  readonly settled: LiveValue<Figures>
  close(): void
}

export interface FiguresStoreDeps {
  /** Opens `metrics.watch` of this connection. */
  readonly watch: (signal: AbortSignal) => AsyncIterable<ClusterFigures>
  readonly wire: LiveValue<WireStatus>
  /** Called when the stream closes because it has no subscribers. */
  readonly onLeft?: () => void
}

export const trendMs = 15 * 60_000
const settleMs = 10_000
/** Keeps the stream open during navigation. */
const lingerMs = 5_000

export const noFigures: Figures = {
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

export function createFiguresStore({ watch, wire, onLeft }: FiguresStoreDeps): FiguresStore {
  const figures = liveValue(noFigures)
  const settled = liveValue(noFigures)
  let listeners = 0
  let stopFollowing: (() => void) | null = null
  let linger: ReturnType<typeof setTimeout> | undefined

  function accept(reading: ClusterFigures): void {
    const next = withReading(figures.get(), reading, Date.now())
    figures.set(next)
    if (next.receivedAt - settled.get().receivedAt >= settleMs) settled.set(next)
  }

  function unfollow(): void {
    stopFollowing?.()
    stopFollowing = null
  }

  const whileListening =
    (subscribe: LiveValue<Figures>['subscribe']): LiveValue<Figures>['subscribe'] =>
    (listener) => {
      const leave = subscribe(listener)
      listeners += 1
      clearTimeout(linger)
      stopFollowing ??= followStream({
        wire,
        open: watch,
        onItem: accept,
        onError: (error) => figures.set({ ...figures.get(), error }),
      })
      return () => {
        leave()
        listeners -= 1
        if (listeners > 0) return
        linger = setTimeout(() => {
          unfollow()
          onLeft?.()
        }, lingerMs)
      }
    }

  return {
    get: figures.get,
    subscribe: whileListening(figures.subscribe),
    settled: { get: settled.get, subscribe: whileListening(settled.subscribe) },
    close() {
      clearTimeout(linger)
      unfollow()
    },
  }
}

/** @param now on the renderer's clock */
export function withReading(before: Figures, reading: ClusterFigures, now: number): Figures {
  const at = Date.parse(reading.at)
  return {
    nodes: new Map(reading.nodes.map((each) => [each.nodeId, each])),
    services: new Map(reading.services.map((each) => [each.serviceId, each])),
    tasks: new Map(reading.tasks.map((each) => [each.taskId, each])),
    missing: new Map(reading.missing.map((each) => [each.nodeId, each.error])),
    trends: new Map([
      // Keep the trends of nodes that are missing from this sample.
      ...before.trends,
      ...reading.nodes.map(
        (node) => [node.nodeId, withPoint(before.trends.get(node.nodeId) ?? [], pointOf(node), at)] as const,
      ),
    ]),
    at,
    paceMs: reading.paceMs,
    receivedAt: now,
    error: null,
  }
}

function withPoint(trend: readonly TrendPoint[], point: TrendPoint, now: number): readonly TrendPoint[] {
  const kept = trend.filter((each) => each.at > now - trendMs)
  return kept.at(-1)?.at === point.at ? kept : [...kept, point]
}

const pointOf = (node: NodeFigures): TrendPoint => ({
  at: Date.parse(node.at),
  cpu: node.cpuPercent,
  memory: percentOf(node.memoryUsed, node.memoryTotal),
})

/** Returns 0 to 100, or null if either value is unknown. */
export const percentOf = (part: number | null, whole: number | null): number | null =>
  part === null || whole === null || whole <= 0 ? null : Math.min(100, (part / whole) * 100)
