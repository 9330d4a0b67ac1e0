// Keeps the state of one cluster up to date for the whole application. The state is read in full on connect,
// then updated from Docker events and polls. While disconnected, the last state is kept and marked as stale.
import { isDeepStrictEqual } from 'node:util'
import type { CoalescedSource } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ClusterChange, SwarmEvent } from '../../../shared/state/cluster.ts'
import type { LinkState } from '../../../shared/model/connection.ts'
import type { BrokenRoute } from '../../../shared/model/setup/networkTest.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import type { MountedShare } from '../../../shared/model/data/networkShare.ts'
import type { MonitoredSite } from '../../../shared/model/apps/site.ts'
import type { LostAddress } from '../../../shared/model/swarm/swarm.ts'
import type { Task } from '../../../shared/model/swarm/task.ts'
import type { Log } from '../deps.ts'
import type { Engine } from '../docker/engine.ts'
import {
  clusterTime,
  emptyClusterState,
  isFullySynced,
  type ClusterState,
  type ServiceBackups,
} from './clusterState.ts'
import { mayIndicateRestart, restartingError, RESTART_GRACE_MS } from './engineRestart.ts'
import { streamClusterChanges } from './feed/streamClusterChanges.ts'
import { diffStates, toResetChange } from './feed/clusterChanges.ts'
import { syncClusterState, type SyncClusterStateDeps } from './feed/syncClusterState.ts'
import type { ClusterPoller } from './feed/clusterPoller.ts'
import { withDataFacts, type FeedSnapshot } from './feed/feedSnapshot.ts'
import { WakeableTimer } from '../jobs/wakeableTimer.ts'
import { TaskPollScheduler } from './feed/taskPollScheduler.ts'
import {
  HealthCheckInspector,
  INSPECT_TIMEOUT_MS,
  type InspectorDeps,
} from './health/healthCheckInspector.ts'
import { noDataFacts, type DataFacts } from './health/dataFacts.ts'
import { noExits, type Exits } from './health/restarts.ts'
import type { ResourcePressure } from './health/resourcePressure.ts'
import { streamTaskEvents } from './read/events.ts'
import { toSwarmError } from '../docker/swarmError.ts'
import { pause } from '../../../shared/util/pause.ts'

/** The subset of `EngineConnection` that `ClusterFeed` uses. */
export interface FeedConnection {
  readonly state: LinkState
  onState(listener: (state: LinkState) => void): () => void
  engine(): Engine
  /**
   * Called if the connected manager is locked or may be restarting, so that the connection can fail over to
   * another manager.
   */
  requestFailover?(error: AppError): void
}

/** Retry interval for a cluster that cannot be read. */
const PROBLEM_RETRY_MS = 5_000
const RESTART_RETRY_MS = 1_000
/**
 * After a request for the cluster state, the cluster is polled at the full rate for this long, because more
 * requests are likely.
 */
const WATCHED_FOR_MS = 30_000
/** A larger swarm is polled instead. It is rarely idle, and some node is usually unreachable. */
const MAX_FOLLOWED_NODES = 20

export interface FeedOptions {
  /** Whether the connection reached a swarm the last time Swarmdeck ran. */
  readonly wasManager?: boolean
  /** Grace period in which a "not a manager" error counts as temporary, because Docker may be restarting. */
  readonly restartMs?: number
  /**
   * Loads the task exits that were recorded before Swarmdeck last quit. The result is keyed by service ID.
   */
  readonly exitsOf?: (swarmId: string) => FeedSnapshot['exitsOf']
  /** Connects to a node, to inspect stopped containers. */
  readonly nodeEngine?: InspectorDeps['nodeEngine']
  /** True for a CLI command. It reads the state only once, so its polls wait for slow nodes. */
  readonly isOneShot?: boolean
}
/** How long a poll waits for a node. A later poll applies a slower node's response. */
const NODE_WAIT_MS = 500
/** The retry delay doubles after each failed sync, and resets once a sync has run for this long. */
const STABLE_SYNC_MS = 10_000
const MAX_BACKOFF_MS = 10_000

export class ClusterFeed {
  readonly #connection: FeedConnection
  readonly #log: Log
  readonly #scheduler = new TaskPollScheduler()
  readonly #pollTimer = new WakeableTimer()
  readonly #listeners = new Set<() => void>()
  readonly #pollListeners = new Set<() => void>()
  readonly #watchers = new Set<(change: ClusterChange) => void>()
  readonly #eventListeners = new Set<(event: SwarmEvent | null) => void>()
  /** One entry for each open stream of container events. */
  readonly #nodeStreams = new Set<{ readonly nodeId: string }>()
  readonly #unsubscribe: () => void
  readonly #inspector: HealthCheckInspector | undefined
  readonly #isOneShot: boolean
  #snapshot: FeedSnapshot
  #lostAddress: LostAddress | null = null
  #pressures: readonly ResourcePressure[] = []
  #brokenRoutes: readonly BrokenRoute[] = []
  #shares: readonly MountedShare[] = []
  #dataFacts = noDataFacts
  #sites: ClusterState['sites']
  #backups: ServiceBackups | null = null
  #poller: ClusterPoller | null = null
  #syncController: AbortController | null = null
  /** The Docker client that the state is read from. It is stored to detect a failover to another manager. */
  #engine: Engine | null = null
  /**
   * True once the state has been read over the current connection. Until then, the snapshot may be outdated.
   */
  #fresh = false
  /** True if a caller needs all tasks, so a partial snapshot is not enough. */
  #needsAll = false
  /** An incomplete state that is available while the tasks of a large swarm are still loading. */
  #preview: ClusterState | null = null
  /** False if `state.problem` may be outdated, because it was set before the last reconnect or `reread`. */
  #isProblemCurrent = false
  /** True if the engine was a manager earlier. A "not a manager" error may then mean Docker is restarting. */
  #wasManager: boolean
  readonly #restartMs: number
  readonly #earlierExits: NonNullable<FeedOptions['exitsOf']>
  #requestedAt = performance.now()
  /** When the engine first reported that it is not a manager, from `performance.now()`. */
  #restartingSince: number | null = null

  /** Starts reading automatically whenever the connection is up. */
  constructor(link: FeedConnection, log: Log, options: FeedOptions = {}) {
    this.#wasManager = options.wasManager ?? false
    this.#restartMs = options.restartMs ?? RESTART_GRACE_MS
    this.#earlierExits = options.exitsOf ?? (() => new Map())
    const { nodeEngine } = options
    this.#inspector =
      nodeEngine && new HealthCheckInspector({ nodeEngine, onCorrection: (id) => this.refresh(id) })
    this.#isOneShot = options.isOneShot ?? false
    this.#connection = link
    this.#log = log
    this.#snapshot = { state: emptyClusterState(link.state), tasksOf: new Map(), exitsOf: new Map() }
    this.#unsubscribe = link.onState((state) => this.#onConnectionState(state))
    if (link.state.state === 'connected') this.#start()
  }

  /** An immutable snapshot, replaced on change. */
  get state(): ClusterState {
    return this.#snapshot.state
  }

  get fresh(): boolean {
    return this.#fresh
  }

  /**
   * Returns the service's restart history.
   * @param serviceId the full service ID
   */
  exits(serviceId: string): Exits {
    return this.#snapshot.exitsOf.get(serviceId) ?? noExits
  }

  /** Restart histories by service ID. Services that never restarted are omitted. */
  get exitsOf(): FeedSnapshot['exitsOf'] {
    return this.#snapshot.exitsOf
  }

  /** The time on the manager's clock, in milliseconds. Task and event timestamps use this clock. */
  now(): number {
    return clusterTime(this.state.info, Date.now())
  }

  async correctTasks(
    service: Service,
    tasks: readonly Task[],
    waitMs = INSPECT_TIMEOUT_MS,
  ): Promise<readonly Task[]> {
    return this.#inspector?.correct(service, tasks, waitMs) ?? tasks
  }

  /** Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Resolves once the current connection has read the full state.
   * @throws AppError the connection error, or the reason why the swarm cannot be read
   */
  async synced(signal: AbortSignal): Promise<ClusterState> {
    this.#markWatched()
    const state = await this.#waitForState(signal, () => (this.#isFullySynced ? this.state : null))
    // Stopped containers are not inspected until the first poll.
    return this.#isOneShot ? this.current(signal) : state
  }

  /** Like `synced`, but does not wait for all tasks to load and does not increase the polling rate. */
  partiallySynced(signal: AbortSignal): Promise<ClusterState> {
    return this.#waitForState(signal, () => (this.#fresh ? this.state : null))
  }

  /** Starts loading the remaining tasks if the snapshot is partial. */
  loadAllTasks(): void {
    if (this.#isFullySynced || this.#needsAll) return
    this.#needsAll = true
    if (this.#fresh) this.#pollTimer.wake()
  }

  get #isFullySynced(): boolean {
    return this.#fresh && isFullySynced(this.state)
  }

  async #waitForState(signal: AbortSignal, getState: () => ClusterState | null): Promise<ClusterState> {
    const changed = new WakeableTimer()
    const unsubscribe = this.onChange(() => changed.wake())
    try {
      while (!signal.aborted) {
        const { link, problem } = this.state
        if (link.state === 'failed' || link.state === 'reconnecting') throw AppError.fromData(link.error)
        if (link.state === 'idle')
          throw new AppError('connection.notConnected', 'This connection is not open.')
        if (link.state === 'connected' && problem !== null && this.#isProblemCurrent)
          throw AppError.fromData(problem)
        const state = link.state === 'connected' ? getState() : null
        if (state !== null) return state
        await changed.wait(60_000, signal)
      }
    } finally {
      unsubscribe()
    }
    throw new AppError('cancelled', 'Cancelled.')
  }

  /**
   * Returns the cluster state, after refreshing the service list if it is outdated. In a large swarm, the
   * result may be a few seconds old. Until the tasks have loaded, replica counts come from Docker's service
   * status.
   */
  async current(signal: AbortSignal): Promise<ClusterState> {
    const requestedAt = performance.now()
    this.#markWatched()
    const polled = new WakeableTimer()
    const wake = (): void => polled.wake()
    const unsubscribe = this.onChange(wake)
    this.#pollListeners.add(wake)
    try {
      for (let requestedPoller: ClusterPoller | null = null; ; await polled.wait(60_000, signal)) {
        const state = await this.#waitForState(signal, () => (this.#fresh ? this.state : this.#preview))
        const poller = this.#poller
        if (poller === null || poller.isCurrent(requestedAt)) return state
        if (requestedPoller === poller) continue
        requestedPoller = poller
        poller.request({ services: true })
        this.#pollTimer.wake()
      }
    } finally {
      unsubscribe()
      this.#pollListeners.delete(wake)
    }
  }

  /** Streams the full state and then its changes, until `signal` aborts. Pending changes are merged. */
  watch(signal: AbortSignal): CoalescedSource<ClusterChange> {
    return streamClusterChanges(
      () => toResetChange(this.state),
      (listener) => this.onDifference(listener),
      signal,
    )
  }

  /**
   * Subscribes to state changes and returns an unsubscribe function. The cluster is polled at the full rate
   * while it has a subscriber.
   */
  onDifference(listener: (change: ClusterChange) => void): () => void {
    this.#markWatched()
    this.#watchers.add(listener)
    return () => this.#watchers.delete(listener)
  }

  /**
   * Yields all tasks of a service after each change. Polls every second while the caller iterates.
   * @param serviceId the full service ID
   * @throws AppError `engine.notFound` once the service is removed
   */
  async *watchTasks(serviceId: string, signal: AbortSignal): AsyncGenerator<Task[], void, undefined> {
    const changed = new WakeableTimer()
    const unsubscribe = this.onChange(() => changed.wake())
    this.#scheduler.hold(serviceId)
    this.#pollTimer.wake()
    let lastYielded: readonly Task[] | undefined
    try {
      while (!signal.aborted) {
        const tasks = this.#snapshot.tasksOf.get(serviceId)
        if (this.#fresh && !this.state.services.has(serviceId)) {
          throw new AppError('engine.notFound', `The service ${serviceId} no longer exists.`)
        }
        if (tasks !== undefined && tasks !== lastYielded) {
          lastYielded = tasks
          yield [...tasks]
        } else await changed.wait(60_000, signal)
      }
    } finally {
      unsubscribe()
      this.#scheduler.release(serviceId)
    }
  }

  /**
   * Subscribes to swarm events and returns an unsubscribe function. The listener receives null if events may
   * have been missed. That happens after each full sync and after an interruption of the event stream.
   */
  onEvent(listener: (event: SwarmEvent | null) => void): () => void {
    this.#eventListeners.add(listener)
    return () => this.#eventListeners.delete(listener)
  }

  /**
   * Follows a node's container events until the stream ends. Swarm emits no task events, so the service list
   * must be polled often unless every node is followed.
   */
  async followNode(nodeId: string, engine: Engine, signal: AbortSignal): Promise<void> {
    // If sockets are limited, the stream would permanently use one of the few SSH sessions.
    if (this.state.nodes.size > MAX_FOLLOWED_NODES || engine.maxSockets !== undefined) return
    const stream = { nodeId }
    const onOpen = (): void => {
      this.#nodeStreams.add(stream)
      // A task may have exited since the last poll.
      this.#poller?.request({ services: true })
    }
    try {
      for await (const serviceId of streamTaskEvents(engine, signal, onOpen)) {
        if (!this.state.services.has(serviceId)) continue
        if (!this.#scheduler.isBusy(Date.now())) this.#pollTimer.wake()
        this.#scheduler.touch(serviceId, Date.now())
      }
    } finally {
      this.#nodeStreams.delete(stream)
    }
  }

  get #followsAllNodes(): boolean {
    const followed = new Set([...this.#nodeStreams].map(({ nodeId }) => nodeId))
    return [...this.state.nodes.values()].every(({ id, state }) => state === 'down' || followed.has(id))
  }

  /**
   * These setters add the results of Swarmdeck's own checks to the state. Each result is also saved in a
   * field, so that it can be restored after a full sync rebuilds the state from Docker's data.
   */
  setGoneAddress(gone: LostAddress | null): void {
    if ((this.state.goneAddress ?? null) === gone) return
    this.#lostAddress = gone
    this.#publish({ ...this.#snapshot, state: { ...this.state, goneAddress: gone } })
  }

  setPressures(pressures: readonly ResourcePressure[]): void {
    if (isDeepStrictEqual(this.#pressures, pressures)) return
    this.#pressures = pressures
    this.#publish({ ...this.#snapshot, state: { ...this.state, pressures } })
  }

  setBrokenRoutes(brokenRoutes: readonly BrokenRoute[]): void {
    if (isDeepStrictEqual(this.#brokenRoutes, brokenRoutes)) return
    this.#brokenRoutes = brokenRoutes
    this.#publish({ ...this.#snapshot, state: { ...this.state, brokenRoutes } })
  }

  setShares(shares: readonly MountedShare[]): void {
    if (isDeepStrictEqual(this.#shares, shares)) return
    this.#shares = shares
    this.#publish({ ...this.#snapshot, state: { ...this.state, shares } })
  }

  setDataFacts(changes: Partial<DataFacts>): void {
    const dataFacts = { ...this.#dataFacts, ...changes }
    if (isDeepStrictEqual(this.#dataFacts, dataFacts)) return
    this.#dataFacts = dataFacts
    this.#publish(this.#snapshot)
  }

  setSites(sites: readonly MonitoredSite[]): void {
    if (isDeepStrictEqual(this.#sites, sites)) return
    this.#sites = sites
    this.#publish({ ...this.#snapshot, state: { ...this.state, sites } })
  }

  setBackups(backups: ServiceBackups | null): void {
    if (isDeepStrictEqual(this.#backups, backups)) return
    this.#backups = backups
    this.#publish({ ...this.#snapshot, state: { ...this.state, backups } })
  }

  get #isWatched(): boolean {
    return this.#watchers.size > 0 || performance.now() - this.#requestedAt < WATCHED_FOR_MS
  }

  /**
   * Records that the state is in use. An unwatched cluster is polled slowly, so if nobody was watching until
   * now, the state is refreshed immediately.
   */
  #markWatched(): void {
    const wasWatched = this.#isWatched
    this.#requestedAt = performance.now()
    this.loadAllTasks()
    if (!wasWatched) this.refresh()
  }

  /**
   * Polls the services and nodes immediately, for example after an action has changed them.
   * @param serviceId if set, the tasks of this service are polled more often for a while
   */
  refresh(serviceId?: string): void {
    if (serviceId !== undefined) this.#scheduler.touch(serviceId, Date.now())
    this.#poller?.request({ services: true, nodes: true })
    this.#pollTimer.wake()
  }

  /**
   * Reloads the full cluster state. Call this when the host creates, joins or leaves a swarm, or after a
   * swarm-wide change. Until the reload finishes, callers wait instead of receiving an outdated state or
   * error.
   */
  reread(): void {
    if (this.#connection.state.state !== 'connected') return
    this.#wasManager = false
    this.#stop()
    this.#start()
  }

  close(): void {
    this.#unsubscribe()
    this.#stop()
  }

  #onConnectionState(link: LinkState): void {
    const connected = link.state === 'connected'
    if (!connected) this.#stop()
    this.#publish({ ...this.#snapshot, state: { ...this.state, link } })
    if (!connected) return
    if (this.#syncController !== null && this.#connection.engine() !== this.#engine) this.#stop()
    if (this.#syncController === null) this.#start()
  }

  #start(): void {
    const reading = new AbortController()
    this.#syncController = reading
    this.#engine = this.#connection.engine()
    void this.#run(reading.signal)
  }

  #stop(): void {
    this.#syncController?.abort()
    this.#syncController = null
    this.#resetSync()
    this.#isProblemCurrent = false
    this.#restartingSince = null
  }

  #resetSync(): void {
    this.#poller = null
    this.#fresh = false
    this.#preview = null
  }

  /** Reads the state and keeps it up to date until the connection closes. Starts over after every failure. */
  async #run(signal: AbortSignal): Promise<void> {
    let failures = 0
    let quickFailures = 0
    while (!signal.aborted) {
      const pollCounter = { turns: 0 }
      const startedAt = performance.now()
      try {
        const engine = this.#connection.engine()
        await syncClusterState(engine, this.#createDeps(pollCounter), signal)
        if (!signal.aborted) this.#resetSync()
      } catch (error) {
        if (signal.aborted) return
        failures = pollCounter.turns > 0 ? 1 : failures + 1
        quickFailures = performance.now() - startedAt >= STABLE_SYNC_MS ? 0 : quickFailures + 1
        const problem = toSwarmError(error, 'the cluster')
        this.#log('warn', 'reading the cluster failed', { code: problem.code, reason: problem.message })
        this.#resetSync()
        if (this.#mayBeRestarting(problem)) {
          await this.#pollTimer.wait(RESTART_RETRY_MS, signal)
          continue
        }
        const isPersistent = problem.code.startsWith('swarm.') || failures >= 3
        if (isPersistent) this.#publishProblem(problem)
        if (isPersistent) await this.#pollTimer.wait(PROBLEM_RETRY_MS, signal)
        else await pause(Math.min(150 * 2 ** quickFailures, MAX_BACKOFF_MS), signal)
      }
    }
  }

  /** Whether the error could be a temporary result of Docker restarting on a manager. */
  #mayBeRestarting(problem: AppError): boolean {
    if (!this.#wasManager) return false
    if (problem.code === 'swarm.locked') this.#connection.requestFailover?.(problem)
    if (!mayIndicateRestart(problem)) return false
    this.#connection.requestFailover?.(problem)
    this.#restartingSince ??= performance.now()
    // Use a shorter grace period before the first sync. Docker has only just accepted the connection, so it
    // cannot be shutting down. At worst it is still starting, which takes less time than a full restart.
    const graceMs = this.state.synced ? this.#restartMs : this.#restartMs / 3
    if (performance.now() - this.#restartingSince >= graceMs) {
      this.#wasManager = false
      return false
    }
    // The "Docker is restarting" error warns that the displayed state is stale. Before the first sync there
    // is no state to warn about, so skip the error.
    if (this.state.synced) this.#publishProblem(restartingError(this.state.info?.nodeName))
    // Docker should be back soon, so callers of `synced` keep waiting instead of receiving this error.
    this.#isProblemCurrent = false
    return true
  }

  #createDeps(pollCounter: { turns: number }): SyncClusterStateDeps {
    return {
      scheduler: this.#scheduler,
      correctTasks: (service, tasks) =>
        this.correctTasks(service, tasks, this.#isOneShot ? INSPECT_TIMEOUT_MS : NODE_WAIT_MS),
      pulse: this.#pollTimer,
      current: () => this.#snapshot,
      isWatched: () => this.#isWatched,
      followsAllNodes: () => this.#nodeStreams.size > 0 && this.#followsAllNodes,
      needsAll: () => this.#needsAll || this.#watchers.size > 0,
      publish: (snapshot) => this.#publish(snapshot),
      exitsOf: (swarmId) =>
        this.state.info?.swarmId === swarmId ? this.#snapshot.exitsOf : this.#earlierExits(swarmId),
      preview: (snapshot) => {
        this.#preview = { ...snapshot.state, link: this.#connection.state }
        // Publish the incomplete state only before the first sync. After a reconnect, keep showing the
        // previous state, which is more complete.
        if (!this.state.synced) this.#publish({ ...snapshot, state: this.#preview }, true)
        else for (const listener of this.#listeners) listener()
      },
      onSynced: (snapshot, poller) => {
        this.#poller = poller
        this.#fresh = true
        if (isFullySynced(snapshot.state)) this.#needsAll = false
        this.#preview = null
        this.#wasManager = true
        this.#restartingSince = null
        this.#publish(
          {
            ...snapshot,
            state: {
              ...snapshot.state,
              link: this.#connection.state,
              goneAddress: this.#lostAddress,
              pressures: this.#pressures,
              brokenRoutes: this.#brokenRoutes,
              shares: this.#shares,
              sites: this.#sites,
              backups: this.#backups,
            },
          },
          true,
        )
        this.#emitEvent(null)
      },
      onPolled: () => {
        pollCounter.turns += 1
        for (const listener of this.#pollListeners) listener()
      },
      onEvent: (event) => this.#emitEvent(event),
      onEventsMissed: () => this.#emitEvent(null),
    }
  }

  #emitEvent(event: SwarmEvent | null): void {
    for (const listener of this.#eventListeners) listener(event)
  }

  /**
   * Reports why the cluster cannot be read. Discards the last state only if the connected node has left the
   * swarm or is no longer a manager.
   */
  #publishProblem(problem: AppError): void {
    const gone = problem.code === 'swarm.none' || problem.code === 'swarm.notManager'
    const { state } = this.#snapshot
    const isReported = state.problem?.code === problem.code && state.problem.message === problem.message
    const wasProblemOutdated = !this.#isProblemCurrent
    this.#isProblemCurrent = true
    if (isReported) {
      // Notify the listeners even though the problem is unchanged. After a reconnect, they are waiting to
      // learn whether it still exists.
      if (wasProblemOutdated) for (const listener of this.#listeners) listener()
    } else if (gone) {
      const empty = { ...emptyClusterState(state.link), problem: problem.toData() }
      this.#publish({ state: empty, tasksOf: new Map(), exitsOf: new Map() }, true)
    } else this.#publish({ ...this.#snapshot, state: { ...state, problem: problem.toData() } })
  }

  #publish(snapshot: FeedSnapshot, reset = false): void {
    const next = withDataFacts(snapshot, this.#dataFacts, Date.now())
    const before = this.#snapshot.state
    const tasksBefore = this.#snapshot.tasksOf
    this.#snapshot = next
    const change = reset ? toResetChange(next.state) : diffStates(before, next.state)
    if (change === null && tasksBefore === next.tasksOf) return
    if (change !== null) for (const watcher of this.#watchers) watcher(change)
    for (const listener of this.#listeners) listener()
  }
}
