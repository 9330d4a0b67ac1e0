// Keeps the state of one cluster up to date for the whole application. The state is read in full on connect,
// then updated from Docker events and polls. While disconnected, the last state is kept and marked as stale.
import type { CoalescedSource } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ClusterChange, SwarmEvent } from '#shared/state/cluster.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Log } from '../deps.ts'
import type { Engine } from '../docker/engine.ts'
import { WakeableTimer } from '../jobs/wakeableTimer.ts'
import { clusterTime, type ClusterState } from './clusterState.ts'
import { toResetChange } from './feed/clusterChanges.ts'
import type { ClusterPoller } from './feed/clusterPoller.ts'
import type { FeedSnapshot } from './feed/feedSnapshot.ts'
import { NodeEventStreams } from './feed/nodeEventStreams.ts'
import { ServiceStateReader } from './feed/serviceStateReader.ts'
import { SnapshotStore, type CheckResults } from './feed/snapshotStore.ts'
import { streamClusterChanges } from './feed/streamClusterChanges.ts'
import { SyncRunner, type FeedConnection, type SyncOptions } from './feed/syncRunner.ts'
import { TaskPollScheduler } from './feed/taskPollScheduler.ts'
import type { DataFacts } from './health/dataFacts.ts'
import {
  HealthCheckInspector,
  INSPECT_TIMEOUT_MS,
  type InspectorDeps,
} from './health/healthCheckInspector.ts'
import { noExits, type Exits } from './health/restarts.ts'
import { toInternalName } from '../docker/api/internalConfigs.ts'
import { isInternalEvent } from './read/events.ts'
import { UNWATCHED_POLL_MS } from './feed/syncClusterState.ts'

export interface FeedOptions extends SyncOptions {
  /** Connects to a node, to inspect stopped containers. */
  readonly nodeEngine?: InspectorDeps['nodeEngine']
}

/**
 * After a request for the cluster state, the cluster is polled at the full rate for this long, because more
 * requests are likely.
 */
const WATCHED_FOR_MS = 30_000
/** How long a poll waits for a node. A later poll applies a slower node's response. */
const NODE_WAIT_MS = 500

export class ClusterFeed {
  readonly #store: SnapshotStore
  readonly #sync: SyncRunner
  readonly #serviceReader: ServiceStateReader
  readonly #scheduler = new TaskPollScheduler()
  readonly #pollTimer = new WakeableTimer()
  readonly #pollListeners = new Set<() => void>()
  readonly #eventListeners = new Set<(event: SwarmEvent | null) => void>()
  readonly #nodeStreams = new NodeEventStreams({
    state: () => this.state,
    // A task may have exited since the last poll.
    onAllFollowed: () => this.#sync.poller?.request({ services: true }),
    onTaskEvent: (serviceId) => {
      if (!this.#scheduler.isBusy(Date.now())) this.#pollTimer.wake()
      this.#scheduler.touch(serviceId, Date.now())
    },
  })
  readonly #inspector: HealthCheckInspector | undefined
  readonly isOneShot: boolean
  #requestedAt = performance.now()

  /** Starts reading automatically whenever the connection is up. */
  constructor(connection: FeedConnection, log: Log, options: FeedOptions = {}) {
    const { nodeEngine, isOneShot = false } = options
    this.#inspector =
      nodeEngine && new HealthCheckInspector({ nodeEngine, onCorrection: (id) => this.refresh(id) })
    this.isOneShot = isOneShot
    this.#store = new SnapshotStore(connection.state)
    this.#serviceReader = new ServiceStateReader({
      engine: () => connection.engine(),
      snapshot: () => this.#store.snapshot,
    })
    this.#sync = new SyncRunner(
      {
        connection,
        log,
        store: this.#store,
        scheduler: this.#scheduler,
        pulse: this.#pollTimer,
        correctTasks: (service, tasks) =>
          this.correctTasks(service, tasks, isOneShot ? INSPECT_TIMEOUT_MS : NODE_WAIT_MS),
        isWatched: () => this.#isWatched,
        followsAllNodes: () => this.#nodeStreams.coversAllNodes,
        onPolled: () => this.#pollListeners.forEach((listener) => listener()),
        onEvent: (event) => this.#eventListeners.forEach((listener) => listener(event)),
      },
      options,
    )
    this.#sync.open()
  }

  /** A command reads the cluster only after this call, because `logs` does not need the state. */
  demand(): void {
    this.#sync.demand()
  }

  /** An immutable snapshot, replaced on change. */
  get state(): ClusterState {
    return this.#store.state
  }

  /** True once the state has been read over the current connection. */
  get fresh(): boolean {
    return this.#sync.poller !== null
  }

  /**
   * Returns the service's restart history.
   * @param serviceId the full service ID
   */
  exits(serviceId: string): Exits {
    return this.#store.snapshot.exitsOf.get(serviceId) ?? noExits
  }

  /** Restart histories by service ID. Services that never restarted are omitted. */
  get exitsOf(): FeedSnapshot['exitsOf'] {
    return this.#store.snapshot.exitsOf
  }

  /** Docker's full task history, by service ID. */
  get tasksOf(): FeedSnapshot['tasksOf'] {
    return this.#store.snapshot.tasksOf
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

  async isStarting(task: Task): Promise<boolean> {
    return this.#inspector?.isStarting(task) ?? false
  }

  /** Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    return this.#store.onChange(listener)
  }

  /**
   * Returns the cached state, once the current connection has read it in full.
   * @throws AppError the connection error, or the reason why the swarm cannot be read
   */
  synced(signal: AbortSignal): Promise<ClusterState> {
    this.#markWatched()
    // Stopped containers are not inspected until the first poll.
    const isReady = () =>
      this.#sync.isFullySynced && (!this.isOneShot || this.#sync.poller?.hasPolled === true)
    return this.#waitForState(signal, () => (isReady() ? this.state : null))
  }

  /** Like `synced`, but does not wait for all tasks to load and does not increase the polling rate. */
  partiallySynced(signal: AbortSignal): Promise<ClusterState> {
    return this.#waitForState(signal, () => (this.fresh ? this.state : null))
  }

  /**
   * Returns the cluster state, after refreshing the service list if it is outdated. In a large swarm, the
   * result may be a few seconds old. Until the tasks have loaded, replica counts come from Docker's service
   * status.
   */
  current(signal: AbortSignal): Promise<ClusterState> {
    const requestedAt = performance.now()
    this.#markWatched()
    let requestedPoller: ClusterPoller | null = null
    return this.#waitForState(signal, () => {
      const { poller, preview } = this.#sync
      if (poller === null) return preview
      if (poller.isCurrent(requestedAt)) return this.state
      if (requestedPoller !== poller) {
        requestedPoller = poller
        poller.request({ services: true })
        this.#pollTimer.wake()
      }
      return null
    })
  }

  /**
   * Like `synced`, but returns a state whose read began after `moment`. Concurrent callers share the read.
   * @param moment from `performance.now()`
   */
  readSince(moment: number, signal: AbortSignal): Promise<ClusterState> {
    this.#markWatched()
    return this.#waitForState(signal, () => {
      const { poller, isFullySynced } = this.#sync
      if (poller === null || !isFullySynced) return null
      if (poller.hasReadAllSince(moment)) return this.state
      if (poller.requestAllSince(moment)) this.#pollTimer.wake()
      return null
    })
  }

  /** Like `readSince` with the current time, but the networks and the other services may come from the cache. */
  async readForService(reference: string, signal: AbortSignal): Promise<ClusterState> {
    const requestedAt = performance.now()
    await this.synced(signal)
    return (await this.#serviceReader.read(reference)) ?? this.readSince(requestedAt, signal)
  }

  /** Starts loading the remaining tasks if the snapshot is partial. */
  loadAllTasks(): void {
    this.#sync.loadAllTasks()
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
    return this.#store.onDifference(listener)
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
        const tasks = this.#store.snapshot.tasksOf.get(serviceId)
        if (this.fresh && !this.state.services.has(serviceId)) {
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
    return this.#onAnyEvent((event) => {
      if (event === null || !isInternalEvent(event)) listener(event)
    })
  }

  /** Like `onEvent`, for the configs that Swarmdeck hides. The listener receives the changed config's name. */
  onInternalConfig(listener: (name: string | null) => void): () => void {
    return this.#onAnyEvent((event) => {
      if (event === null || isInternalEvent(event)) listener(event && toInternalName(event.actorName))
    })
  }

  #onAnyEvent(listener: (event: SwarmEvent | null) => void): () => void {
    this.#eventListeners.add(listener)
    return () => this.#eventListeners.delete(listener)
  }

  /** Follows a node's container events until the stream ends. */
  followNode(nodeId: string, engine: Engine, signal: AbortSignal): Promise<void> {
    return this.#nodeStreams.follow(nodeId, engine, signal)
  }

  setCheckResults(changes: CheckResults): void {
    this.#store.setCheckResults(changes)
  }

  setNodeAccess(accessOf: FeedSnapshot['accessOf']): void {
    this.#store.setNodeAccess(accessOf)
  }

  setDataFacts(changes: Partial<DataFacts>): void {
    this.#store.setDataFacts(changes)
  }

  /**
   * Polls the services and nodes immediately, for example after an action has changed them.
   * @param serviceId if set, only this service is read, and its tasks are polled more often for a while
   */
  refresh(serviceId?: string): void {
    if (serviceId !== undefined) this.#sync.poller?.requestService(serviceId)
    this.#sync.poller?.request({ services: serviceId === undefined, nodes: true })
    this.#pollTimer.wake()
  }

  /**
   * Reloads the full cluster state. Call this when the host creates, joins or leaves a swarm, or after a
   * swarm-wide change. Until the reload finishes, callers wait instead of receiving an outdated state or
   * error.
   */
  reread(): void {
    this.#sync.restart()
  }

  close(): void {
    this.#sync.close()
  }

  get #isWatched(): boolean {
    return this.#store.hasWatchers || performance.now() - this.#requestedAt < WATCHED_FOR_MS
  }

  /**
   * Records that the state is in use. An unwatched cluster is polled slowly, so if nobody was watching until
   * now, the state is refreshed immediately.
   */
  #markWatched(): void {
    const wasWatched = this.#isWatched
    this.#requestedAt = performance.now()
    this.loadAllTasks()
    const { poller } = this.#sync
    const isPolled = !this.#nodeStreams.coversAllNodes && !this.isOneShot && !this.#store.hasWatchers
    const services = isPolled && (!wasWatched || (poller?.serviceListAgeMs ?? 0) > UNWATCHED_POLL_MS)
    if (wasWatched && !services) return
    poller?.request({ services, nodes: true })
    this.#pollTimer.wake()
  }

  /** Calls `getState` after each change and each poll, until it returns a state. */
  async #waitForState(signal: AbortSignal, getState: () => ClusterState | null): Promise<ClusterState> {
    const changed = new WakeableTimer()
    const wake = (): void => changed.wake()
    const unsubscribe = this.onChange(wake)
    this.#pollListeners.add(wake)
    try {
      while (!signal.aborted) {
        const { error } = this.#sync
        if (error !== null) throw error
        const state = this.state.link.state === 'connected' ? getState() : null
        if (state !== null) return state
        await changed.wait(60_000, signal)
      }
    } finally {
      unsubscribe()
      this.#pollListeners.delete(wake)
    }
    throw new AppError('cancelled', 'Cancelled.')
  }
}
