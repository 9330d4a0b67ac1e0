// Keeps one cluster's state in sync. It subscribes to Docker events, reads the full state once, and then
// polls until an error occurs.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { Engine } from '../../docker/engine.ts'
import { streamEvents, withoutScope, type ScopedEvent } from '../read/events.ts'
import { findTasksToInspect } from '../health/healthCheckInspector.ts'
import type { FeedHistory } from '../read/services.ts'
import { ClusterPoller, type PollIntervals } from './clusterPoller.ts'
import type { FeedSnapshot } from './feedSnapshot.ts'
import { type WakeableTimer } from '../../jobs/wakeableTimer.ts'
import { readCluster } from './readCluster.ts'
import type { TaskPollScheduler } from './taskPollScheduler.ts'
import { pause } from '#shared/util/pause.ts'

/** A short delay before each poll, so that a burst of events triggers only one poll. */
const EVENT_DEBOUNCE_MS = 60
const BUSY_POLL_MS = 1_000
const IDLE_POLL_MS = 1_500
export const UNWATCHED_POLL_MS = 8_000
/** A poll can fetch every service, so the poll interval grows with the number of services. */
const POLL_MS_PER_SERVICE = 0.5
const MAX_POLL_MS = 15_000
/**
 * These two values limit how long a slow poll can delay the next one. The limit grows with the number of
 * objects, because polling a larger swarm puts more load on the manager.
 */
const MIN_BACKOFF_LIMIT_MS = 3_000
const BACKOFF_PER_OBJECT_MS = 5
/**
 * The retry delay is reset if the event stream stays open this long. If the stream closes sooner, the delay
 * doubles.
 */
const STABLE_STREAM_MS = 10_000
const BASE_BACKOFF_MS = 150
const MAX_BACKOFF_MS = 15_000

/** Without container events, only a change in a service's replica count shows that its tasks have changed. */
const POLLING_INTERVALS: PollIntervals = {
  servicesMs: 1_500,
  nodesMs: 4_000,
  restMs: 30_000,
  samplesTasks: true,
}
/** Without a page, this keeps the service lists near 2 MB a minute. The limit leaves time to alert within five minutes. */
const UNWATCHED_LIST_MS_PER_SERVICE = 125
const MAX_UNWATCHED_LIST_MS = 90_000
/**
 * With container events, the service list is only a fallback. Nodes are still polled, because Docker emits no
 * event if a manager becomes unreachable.
 */
const WATCHED_EVENT_INTERVALS: PollIntervals = { servicesMs: 60_000, nodesMs: 10_000, restMs: 30_000 }
const UNWATCHED_EVENT_INTERVALS: PollIntervals = { servicesMs: 300_000, nodesMs: 30_000, restMs: 120_000 }

export interface SyncClusterStateDeps {
  readonly scheduler: TaskPollScheduler
  readonly correctTasks: FeedHistory['correctTasks']
  /** Waking this timer starts the next poll immediately. */
  readonly pulse: WakeableTimer
  current(): FeedSnapshot
  /** Whether a client is subscribed to the cluster state or has requested it recently. */
  isWatched(): boolean
  hasSubscribers(): boolean
  /** See `SyncDeps`. */
  readonly onlyStack: string | undefined
  readonly expectedNodes: number | null
  /** Whether every node that is up reports its container events. */
  followsAllNodes(): boolean
  /** Whether all tasks must be loaded. If false, a large swarm can skip the tasks of its stable services. */
  readonly needsAll: () => boolean
  publish(snapshot: FeedSnapshot): void
  /** Returns the unexpected task exits that Swarmdeck recorded earlier for this swarm. */
  readonly exitsOf: (swarmId: string) => FeedSnapshot['exitsOf']
  /** Receives an early snapshot while the tasks of a large swarm are still loading. */
  readonly preview: (snapshot: FeedSnapshot) => void
  onSynced(snapshot: FeedSnapshot, poller: ClusterPoller): void
  onPolled(): void
  onEvent(event: SwarmEvent): void
  /** Called if events may have been missed and the stream will not replay them. */
  onEventsMissed(): void
}

/**
 * Syncs until the signal aborts. Returns early if only some tasks are loaded but all tasks are now needed.
 * The caller then starts a full sync.
 * @throws AppError such as `link.lost`, `swarm.*` or `timeout`
 */
export async function syncClusterState(
  engine: Engine,
  deps: SyncClusterStateDeps,
  outer: AbortSignal,
): Promise<void> {
  const inner = new AbortController()
  const signal = AbortSignal.any([outer, inner.signal])
  try {
    // Subscribe before the sync, so that no change is missed in between.
    const sink: EventSink = { poller: null, earlyEvents: [], hasMissedEvents: false }
    const listening = rejectionOf(listen(engine, sink, deps, signal))
    const { link } = deps.current().state
    const reading = readCluster(engine, { ...deps, link }, signal)
    const { snapshot, marks: fingerprints } = await Promise.race([reading, listening])
    if (outer.aborted) return
    const poller = new ClusterPoller(engine, deps, fingerprints, Date.now())
    // The first poll inspects stopped containers, because nodes cannot be reached before the sync.
    for (const service of snapshot.state.services.values())
      if (
        service.health !== 'running' &&
        findTasksToInspect(service, snapshot.tasksOf.get(service.id) ?? []).length > 0
      )
        deps.scheduler.touch(service.id, Date.now())
    sink.poller = poller
    deps.onSynced(snapshot, poller)
    for (const event of sink.earlyEvents.splice(0)) schedulePoll(event, poller, deps)
    if (sink.hasMissedEvents) poller.request({ services: true, nodes: true, rest: true })
    await Promise.race([pollLoop(poller, deps, signal), listening])
  } finally {
    inner.abort()
  }
}

async function pollLoop(
  poller: ClusterPoller,
  deps: SyncClusterStateDeps,
  signal: AbortSignal,
): Promise<void> {
  const isSufficient = (): boolean => deps.current().state.partial !== true || !deps.needsAll()
  while (!signal.aborted && isSufficient()) {
    const startedAt = Date.now()
    const publish = (next: FeedSnapshot): void => {
      if (signal.aborted) return
      deps.publish({ ...next, state: { ...next.state, asOf: new Date().toISOString() } })
    }
    await poller.poll(() => deps.current(), publish, getPollIntervals(deps), signal)
    deps.onPolled()
    const durationMs = Date.now() - startedAt
    const baseIntervalMs = deps.isWatched() ? IDLE_POLL_MS : UNWATCHED_POLL_MS
    const idleIntervalMs = Math.max(baseIntervalMs, deps.current().state.services.size * POLL_MS_PER_SERVICE)
    const intervalMs = deps.scheduler.isBusy(Date.now()) ? BUSY_POLL_MS : idleIntervalMs
    const { services, nodes, tasks } = deps.current().state
    const { waitMs, pauseMs } = delayAfterPoll(
      durationMs,
      intervalMs,
      services.size + nodes.size + tasks.size,
    )
    await deps.pulse.wait(waitMs, signal)
    if (!isSufficient()) return
    // Debounces events, and keeps an expensive poll from repeating immediately.
    await poller.pause(pauseMs, signal)
  }
}

function getPollIntervals(deps: SyncClusterStateDeps): PollIntervals {
  if (deps.hasSubscribers()) return deps.followsAllNodes() ? WATCHED_EVENT_INTERVALS : POLLING_INTERVALS
  if (deps.followsAllNodes())
    return deps.isWatched()
      ? { ...WATCHED_EVENT_INTERVALS, servicesMs: UNWATCHED_EVENT_INTERVALS.servicesMs }
      : UNWATCHED_EVENT_INTERVALS
  const scaledMs = Math.min(
    MAX_UNWATCHED_LIST_MS,
    deps.current().state.services.size * UNWATCHED_LIST_MS_PER_SERVICE,
  )
  return { ...POLLING_INTERVALS, servicesMs: Math.max(POLLING_INTERVALS.servicesMs, scaledMs) }
}

/**
 * Returns two consecutive delays to apply before the next poll. `waitMs` comes first and ends early if a
 * Docker event arrives. `pauseMs` follows and ends early only for an action.
 */
export function delayAfterPoll(tookMs: number, intervalMs: number, objectCount: number) {
  const limitMs = Math.min(MAX_POLL_MS, Math.max(MIN_BACKOFF_LIMIT_MS, objectCount * BACKOFF_PER_OBJECT_MS))
  return {
    waitMs: Math.min(MAX_POLL_MS, Math.max(intervalMs - tookMs, Math.min(tookMs * 3, limitMs))),
    pauseMs: Math.max(EVENT_DEBOUNCE_MS, Math.min(tookMs, limitMs)),
  }
}

interface EventSink {
  poller: ClusterPoller | null
  /** The events that arrived before the first sync finished. */
  readonly earlyEvents: SwarmEvent[]
  hasMissedEvents: boolean
}

/**
 * Listens for Docker events. The stream can close, for example when a proxy drops idle connections. It is
 * then reopened from the last event. An extra poll picks up any missed changes, so no full resync is needed.
 */
async function listen(
  engine: Engine,
  sink: EventSink,
  deps: SyncClusterStateDeps,
  signal: AbortSignal,
): Promise<void> {
  let lastEventAt: string | undefined
  for (let shortStreams = 0, isRetry = false; !signal.aborted; isRetry = true) {
    let openedAt: number | null = null
    const onOpen = (): void => {
      openedAt = performance.now()
      if (isRetry) catchUp(sink, deps, lastEventAt)
    }
    try {
      for await (const event of streamEvents(engine, signal, { since: lastEventAt, onOpen })) {
        lastEventAt = event.at
        handleEvent(event, sink, deps)
      }
    } catch (error) {
      // If the stream never opened, Docker itself has a problem. Rethrow, so that the caller starts a new sync.
      if (signal.aborted || openedAt === null) throw error
    }
    const openMs = performance.now() - (openedAt ?? 0)
    shortStreams = openMs >= STABLE_STREAM_MS ? 0 : shortStreams + 1
    await pause(Math.min(BASE_BACKOFF_MS * 2 ** shortStreams, MAX_BACKOFF_MS), signal)
  }
}

function catchUp(sink: EventSink, deps: SyncClusterStateDeps, lastEventAt: string | undefined): void {
  if (lastEventAt === undefined) deps.onEventsMissed()
  if (sink.poller === null) sink.hasMissedEvents = true
  sink.poller?.request({ services: true, nodes: true, rest: true })
  deps.pulse.wake()
}

function handleEvent(event: ScopedEvent, sink: EventSink, deps: SyncClusterStateDeps): void {
  if (event.scope === 'swarm') deps.onEvent(withoutScope(event))
  // Ignore containers that join or leave a network. These events are frequent and do not change the network.
  if (event.type === 'network' && (event.action === 'connect' || event.action === 'disconnect')) return
  if (sink.poller === null) sink.earlyEvents.push(event)
  else schedulePoll(event, sink.poller, deps)
}

function schedulePoll(event: SwarmEvent, poller: ClusterPoller, deps: SyncClusterStateDeps): void {
  const now = Date.now()
  switch (event.type) {
    case 'service':
      poller.requestService(event.actorId)
      break
    case 'node':
      poller.touchNodes(deps.current(), new Set([event.actorId]), now)
      poller.request({ nodes: true, services: true, rest: true })
      break
    case 'network':
      poller.request({ rest: true })
      break
    case 'secret':
    case 'config':
    case 'task':
    case 'record':
    case 'other':
      return
  }
  deps.pulse.wake()
}

/** Returns a promise that rejects if `promise` rejects, and otherwise stays pending forever. */
const rejectionOf = (promise: Promise<void>): Promise<never> =>
  promise.then(() => new Promise<never>(() => {}))
