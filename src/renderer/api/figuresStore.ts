// The measured figures of one cluster: one stream for all pages, open while one of them listens.
import type { AppErrorData } from '../../shared/errors.ts'
import type { ClusterFigures, NodeFigures, ServiceFigures, TaskFigures } from '../../shared/model/metrics.ts'
import { followStream } from './followStream.ts'
import { liveValue, type LiveValue } from './liveValue.ts'
import type { WireStatus } from './wireStatus.ts'

/** One reading of a node, for the small chart beside its figures. */
export interface TrendPoint {
  /** Milliseconds since 1970. */
  readonly at: number
  /** 0 to 100. */
  readonly cpu: number | null
  readonly memory: number | null
}

export interface Figures {
  readonly nodes: ReadonlyMap<string, NodeFigures>
  readonly services: ReadonlyMap<string, ServiceFigures>
  readonly tasks: ReadonlyMap<string, TaskFigures>
  /** Why a node gives none. */
  readonly missing: ReadonlyMap<string, AppErrorData>
  /** The last 15 minutes of each node, as far as somebody looked. */
  readonly trends: ReadonlyMap<string, readonly TrendPoint[]>
  /** When the program measured, by its clock; null before the first reading. */
  readonly at: number | null
  /** From one reading to the next. */
  readonly paceMs: number
  /** When that arrived, by the clock of this page. */
  readonly receivedAt: number
  readonly error: AppErrorData | null
}

export interface FiguresStore extends LiveValue<Figures> {
  /** The same, renewed every 10 s at most: what tables sort by. */
  readonly settled: LiveValue<Figures>
  close(): void
}

export interface FiguresStoreDeps {
  /** Opens `metrics.watch` of this connection. */
  readonly watch: (signal: AbortSignal) => AsyncIterable<ClusterFigures>
  readonly wire: LiveValue<WireStatus>
  /** Nobody listens any more. */
  readonly onLeft?: () => void
}

export const trendMs = 15 * 60_000
const settleMs = 10_000
/** The next page may need them, too. */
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

/** @param now by the clock of this page */
export function withReading(before: Figures, reading: ClusterFigures, now: number): Figures {
  const at = Date.parse(reading.at)
  return {
    nodes: new Map(reading.nodes.map((each) => [each.nodeId, each])),
    services: new Map(reading.services.map((each) => [each.serviceId, each])),
    tasks: new Map(reading.tasks.map((each) => [each.taskId, each])),
    missing: new Map(reading.missing.map((each) => [each.nodeId, each.error])),
    trends: new Map([
      // A node that gives none this time goes on where it was.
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

/** A part as 0 to 100 of its whole; null where either is not known. */
export const percentOf = (part: number | null, whole: number | null): number | null =>
  part === null || whole === null || whole <= 0 ? null : Math.min(100, (part / whole) * 100)
