// Runs the feed for one connection: subscribes to events, syncs once, then polls until an error occurs.
import type { SwarmEvent } from '../../../../shared/model/cluster.ts'
import type { Engine } from '../../docker/engine.ts'
import { changesOf, withoutScope, type ScopedEvent } from '../read/events.ts'
import { LiveReading } from './liveReading.ts'
import type { Picture } from './picture.ts'
import { type Pulse } from '../../jobs/pulse.ts'
import { readCluster } from './readCluster.ts'
import type { TaskAgenda } from './taskAgenda.ts'
import { pause } from '../../../../shared/util/pause.ts'

/** A burst of events triggers only one poll. */
const gather = 60
const quickTurn = 1_000
const calmTurn = 1_500
const unwatchedTurn = 8_000
/** Each poll fetches all services, even unchanged ones, so the interval grows with their number. */
const perService = 0.5
const slowestTurn = 15_000
/** The backoff protects a manager from large reads, so its limit grows with the number of objects. */
const MIN_BACKOFF_LIMIT_MS = 3_000
const BACKOFF_PER_OBJECT_MS = 5
/** An event stream that stays open this long resets the backoff. Each shorter one doubles it. */
const steady = 10_000
const soon = 150
const longestGap = 15_000

export interface FollowParts {
  readonly agenda: TaskAgenda
  /** A beat starts the next poll immediately. */
  readonly pulse: Pulse
  current(): Picture
  /** Whether the cluster has a watcher or had a recent request. */
  isWatched(): boolean
  /** Whether a large swarm must also load the tasks of its stable services. */
  readonly needsAll: () => boolean
  show(picture: Picture): void
  /** The recorded task exits of a swarm. */
  readonly exitsOf: (swarmId: string) => Picture['exitsOf']
  /** Receives an early snapshot while the tasks of a large swarm are still loading. */
  readonly preview: (picture: Picture) => void
  begin(picture: Picture, live: LiveReading): void
  turned(): void
  heard(event: SwarmEvent): void
  /** Called if events may have been missed and the stream will not replay them. */
  missed(): void
}

/**
 * Returns when the signal aborts, or when a partial snapshot is no longer enough.
 * @throws AppError such as `link.lost`, `swarm.*` or `timeout`
 */
export async function followCluster(engine: Engine, parts: FollowParts, outer: AbortSignal): Promise<void> {
  const inner = new AbortController()
  const signal = AbortSignal.any([outer, inner.signal])
  try {
    // Subscribe before the sync, so that no change is missed in between.
    const ears: Ears = { live: null, early: false }
    const listening = failing(listen(engine, ears, parts, signal))
    const { link } = parts.current().state
    const reading = readCluster(engine, { ...parts, link }, signal)
    const { picture, marks } = await Promise.race([reading, listening])
    if (outer.aborted) return
    const live = new LiveReading(engine, parts.agenda, marks, Date.now())
    ears.live = live
    parts.begin(picture, live)
    if (ears.early) live.want({ services: true, nodes: true, rest: true })
    await Promise.race([turns(live, parts, signal), listening])
  } finally {
    inner.abort()
  }
}

async function turns(live: LiveReading, parts: FollowParts, signal: AbortSignal): Promise<void> {
  const willDo = (): boolean => parts.current().state.partial !== true || !parts.needsAll()
  while (!signal.aborted && willDo()) {
    const began = Date.now()
    const show = (next: Picture): void => {
      if (signal.aborted) return
      parts.show({ ...next, state: { ...next.state, asOf: new Date().toISOString() } })
    }
    await live.turn(() => parts.current(), show, signal)
    parts.turned()
    const took = Date.now() - began
    const leisure = parts.isWatched() ? calmTurn : unwatchedTurn
    const calm = Math.max(leisure, parts.current().state.services.size * perService)
    const turn = parts.agenda.isBusy(Date.now()) ? quickTurn : calm
    const { services, nodes, tasks } = parts.current().state
    const { waitMs, pauseMs } = delayAfterTurn(took, turn, services.size + nodes.size + tasks.size)
    await parts.pulse.wait(waitMs, signal)
    if (!willDo()) return
    // Debounces events, and keeps an expensive poll from repeating immediately.
    await pause(pauseMs, signal)
  }
}

/** An event ends `waitMs` early, but not the `pauseMs` that follows. */
export function delayAfterTurn(tookMs: number, intervalMs: number, objectCount: number) {
  const limitMs = Math.min(slowestTurn, Math.max(MIN_BACKOFF_LIMIT_MS, objectCount * BACKOFF_PER_OBJECT_MS))
  return {
    waitMs: Math.min(slowestTurn, Math.max(intervalMs - tookMs, Math.min(tookMs * 3, limitMs))),
    pauseMs: Math.max(gather, Math.min(tookMs, limitMs)),
  }
}

interface Ears {
  live: LiveReading | null
  /** An event arrived before the first sync finished. */
  early: boolean
}

/**
 * Listens for events. If the stream closes, as when a proxy drops idle connections, it resumes from the last
 * event. An extra poll covers anything missed, without a full resync.
 */
async function listen(engine: Engine, ears: Ears, parts: FollowParts, signal: AbortSignal): Promise<void> {
  let last: string | undefined
  for (let short = 0, again = false; !signal.aborted; again = true) {
    let opened: number | null = null
    const onOpen = (): void => {
      opened = performance.now()
      if (again) catchUp(ears, parts, last)
    }
    try {
      for await (const event of changesOf(engine, signal, { since: last, onOpen })) {
        last = event.at
        hear(event, ears, parts)
      }
    } catch (error) {
      // If the stream cannot be opened at all, Docker has a problem, so fail the whole round.
      if (signal.aborted || opened === null) throw error
    }
    const held = performance.now() - (opened ?? 0)
    short = held >= steady ? 0 : short + 1
    await pause(Math.min(soon * 2 ** short, longestGap), signal)
  }
}

function catchUp(ears: Ears, parts: FollowParts, last: string | undefined): void {
  if (last === undefined) parts.missed()
  if (ears.live === null) ears.early = true
  ears.live?.want({ services: true, nodes: true, rest: true })
  parts.pulse.beat()
}

function hear(event: ScopedEvent, ears: Ears, parts: FollowParts): void {
  if (event.scope === 'swarm') parts.heard(withoutScope(event))
  // Containers connect and disconnect constantly, and that does not change the network.
  if (event.type === 'network' && (event.action === 'connect' || event.action === 'disconnect')) return
  if (ears.live === null) ears.early = true
  else heed(event, ears.live, parts)
}

function heed(event: SwarmEvent, live: LiveReading, parts: FollowParts): void {
  const now = Date.now()
  switch (event.type) {
    case 'service':
      parts.agenda.touch(event.actorId, now)
      live.want({ services: true })
      break
    case 'node':
      live.touchNodes(parts.current(), new Set([event.actorId]), now)
      live.want({ nodes: true, services: true, rest: true })
      break
    case 'network':
      live.want({ rest: true })
      break
    case 'secret':
    case 'config':
    case 'task':
    case 'record':
    case 'other':
      return
  }
  parts.pulse.beat()
}

/** Rejects when the promise does, and never resolves otherwise. */
const failing = (promise: Promise<void>): Promise<never> => promise.then(() => new Promise<never>(() => {}))
