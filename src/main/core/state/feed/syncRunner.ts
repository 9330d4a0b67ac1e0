// Runs `syncClusterState` while the connection is up. Starts over after a failure, and reports why the cluster
// cannot be read.
import { AppError } from '#shared/errors.ts'
import type { LinkState } from '#shared/model/connection.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { pause } from '#shared/util/pause.ts'
import type { Log } from '../../deps.ts'
import type { Engine } from '../../docker/engine.ts'
import { toSwarmError } from '../../docker/swarmError.ts'
import { emptyClusterState, isFullySynced, type ClusterState } from '../clusterState.ts'
import { mayIndicateRestart, restartingError, RESTART_GRACE_MS } from '../engineRestart.ts'
import type { ClusterPoller } from './clusterPoller.ts'
import type { FeedSnapshot } from './feedSnapshot.ts'
import type { SnapshotStore } from './snapshotStore.ts'
import { syncClusterState, type SyncClusterStateDeps } from './syncClusterState.ts'

/** The subset of `EngineConnection` that the feed uses. */
export interface FeedConnection {
  readonly state: LinkState
  onState(listener: (state: LinkState) => void): () => void
  engine(): Engine
  /**
   * Called if the connected manager is locked, damaged or may be restarting, so that the connection can fail over to
   * another manager.
   */
  requestFailover?(error: AppError): void
}

export interface SyncOptions {
  /** See `SyncDeps`. */
  readonly onlyStack?: string | undefined
  /** Whether the connection reached a swarm the last time Swarmdeck ran. */
  readonly wasManager?: boolean
  /** The number of nodes that the swarm had when it was last read. */
  readonly countKnownNodes?: () => number
  /** True for a CLI command. Its sync starts on demand, and waits for slow nodes because no later poll follows. */
  readonly isOneShot?: boolean
  /** Grace period in which a "not a manager" error counts as temporary, because Docker may be restarting. */
  readonly restartMs?: number
  /** Loads the task exits that were recorded before Swarmdeck last quit, by service ID. */
  readonly exitsOf?: (swarmId: string) => FeedSnapshot['exitsOf']
}

interface SyncRunnerDeps extends Pick<
  SyncClusterStateDeps,
  'scheduler' | 'correctTasks' | 'pulse' | 'isWatched' | 'followsAllNodes' | 'onPolled'
> {
  readonly connection: FeedConnection
  readonly store: SnapshotStore
  readonly log: Log
  /** Receives null if events may have been missed. */
  readonly onEvent: (event: SwarmEvent | null) => void
}

/** Retry interval for a cluster that cannot be read. */
const PROBLEM_RETRY_MS = 5_000
const RESTART_RETRY_MS = 1_000
/** The retry delay doubles after each failed sync, and resets once a sync has run for this long. */
const STABLE_SYNC_MS = 10_000
const MAX_BACKOFF_MS = 10_000

export class SyncRunner {
  readonly #deps: SyncRunnerDeps
  readonly #options: SyncOptions
  #isWanted: boolean
  #unsubscribe = (): void => {}
  #controller: AbortController | null = null
  /** The Docker client that the state is read from. It is stored to detect a failover to another manager. */
  #engine: Engine | null = null
  #poller: ClusterPoller | null = null
  #preview: ClusterState | null = null
  /** True if a caller needs all tasks, so a partial snapshot is not enough. */
  #needsAll = false
  /** False if `state.problem` may be outdated, because it was set before the last reconnect or `restart`. */
  #isProblemCurrent = false
  /** True if the engine was a manager earlier. A "not a manager" error may then mean Docker is restarting. */
  #wasManager: boolean
  /** When the engine first reported that it is not a manager, from `performance.now()`. */
  #restartingSince: number | null = null

  constructor(deps: SyncRunnerDeps, options: SyncOptions) {
    this.#deps = deps
    this.#options = options
    this.#isWanted = options.isOneShot !== true
    this.#wasManager = options.wasManager ?? false
  }

  /** Null until the state has been read over the current connection. */
  get poller(): ClusterPoller | null {
    return this.#poller
  }

  /** An incomplete state that is available while the tasks of a large swarm are still loading. */
  get preview(): ClusterState | null {
    return this.#preview
  }

  get isFullySynced(): boolean {
    return this.#poller !== null && isFullySynced(this.#deps.store.state)
  }

  /** The reason why waiting for the state is pointless, or null if the state is available or on its way. */
  get error(): AppError | null {
    const { link, problem } = this.#deps.store.state
    if (link.state === 'failed' || link.state === 'reconnecting') return AppError.fromData(link.error)
    if (link.state === 'idle') return new AppError('connection.notConnected', 'This connection is not open.')
    const hasProblem = link.state === 'connected' && problem !== null && this.#isProblemCurrent
    return hasProblem ? AppError.fromData(problem) : null
  }

  open(): void {
    const { connection } = this.#deps
    this.#unsubscribe = connection.onState((state) => this.#onConnectionState(state))
    if (connection.state.state === 'connected') this.#start()
  }

  /** Starts the sync of a command. */
  demand(): void {
    if (this.#isWanted) return
    this.#isWanted = true
    if (this.#deps.connection.state.state === 'connected') this.#start()
  }

  loadAllTasks(): void {
    if (this.isFullySynced || this.#needsAll) return
    this.#needsAll = true
    if (this.#poller !== null) this.#deps.pulse.wake()
  }

  restart(): void {
    if (this.#deps.connection.state.state !== 'connected') return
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
    // Stop before the update, or listeners would take the previous manager's state for the new manager's.
    if (!connected || (this.#controller !== null && this.#deps.connection.engine() !== this.#engine))
      this.#stop()
    this.#deps.store.update({ link })
    if (connected && this.#controller === null) this.#start()
  }

  #start(): void {
    if (!this.#isWanted) return
    this.#controller = new AbortController()
    this.#engine = this.#deps.connection.engine()
    void this.#run(this.#controller.signal)
  }

  #stop(): void {
    this.#controller?.abort()
    this.#controller = null
    this.#resetSync()
    this.#isProblemCurrent = false
    this.#restartingSince = null
  }

  #resetSync(): void {
    this.#poller = null
    this.#preview = null
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { connection, log, pulse } = this.#deps
    let failures = 0
    let quickFailures = 0
    while (!signal.aborted) {
      const polls = { count: 0 }
      const startedAt = performance.now()
      try {
        await syncClusterState(connection.engine(), this.#createSyncDeps(polls), signal)
        if (!signal.aborted) this.#resetSync()
      } catch (error) {
        if (signal.aborted) return
        failures = polls.count > 0 ? 1 : failures + 1
        quickFailures = performance.now() - startedAt >= STABLE_SYNC_MS ? 0 : quickFailures + 1
        const problem = toSwarmError(error, 'the cluster')
        log('warn', 'reading the cluster failed', { code: problem.code, reason: problem.message })
        this.#resetSync()
        if (this.#mayBeRestarting(problem)) {
          await pulse.wait(RESTART_RETRY_MS, signal)
          continue
        }
        const isPersistent = problem.code.startsWith('swarm.') || failures >= 3
        if (isPersistent) this.#publishProblem(problem)
        if (isPersistent) await pulse.wait(PROBLEM_RETRY_MS, signal)
        else await pause(Math.min(150 * 2 ** quickFailures, MAX_BACKOFF_MS), signal)
      }
    }
  }

  /** Whether the error could be a temporary result of Docker restarting on a manager. */
  #mayBeRestarting(problem: AppError): boolean {
    const { connection, store } = this.#deps
    if (!this.#wasManager) return false
    if (problem.code === 'swarm.locked' || problem.code === 'swarm.stateDamaged')
      connection.requestFailover?.(problem)
    if (!mayIndicateRestart(problem)) return false
    connection.requestFailover?.(problem)
    this.#restartingSince ??= performance.now()
    // Use a shorter grace period before the first sync. Docker has only just accepted the connection, so it
    // cannot be shutting down. At worst it is still starting, which takes less time than a full restart.
    const graceMs = (this.#options.restartMs ?? RESTART_GRACE_MS) / (store.state.synced ? 1 : 3)
    if (performance.now() - this.#restartingSince >= graceMs) {
      this.#wasManager = false
      return false
    }
    // The "Docker is restarting" error warns that the displayed state is stale. Before the first sync there
    // is no state to warn about, so skip the error.
    if (store.state.synced) this.#publishProblem(restartingError(store.state.info?.nodeName))
    // Docker should be back soon, so callers keep waiting instead of receiving this error.
    this.#isProblemCurrent = false
    return true
  }

  #createSyncDeps(polls: { count: number }): SyncClusterStateDeps {
    const { connection, store, onEvent } = this.#deps
    const knownNodes = this.#wasManager ? this.#options.countKnownNodes?.() : 0
    return {
      ...this.#deps,
      // A command expects a working swarm, and waits for all of its tasks.
      expectedNodes: this.#options.isOneShot ? 1 : knownNodes || null,
      current: () => store.snapshot,
      hasSubscribers: () => store.hasWatchers,
      onlyStack: this.#options.onlyStack,
      needsAll: () => this.#needsAll || store.hasWatchers,
      publish: (snapshot) => store.publish(snapshot),
      exitsOf: (swarmId) =>
        store.state.info?.swarmId === swarmId
          ? store.snapshot.exitsOf
          : (this.#options.exitsOf?.(swarmId) ?? new Map()),
      preview: (snapshot) => {
        this.#preview = { ...snapshot.state, link: connection.state }
        // Publish the incomplete state only before the first sync. After a reconnect, keep showing the
        // previous state, which is more complete.
        if (store.state.synced) store.notify()
        else store.publish({ ...snapshot, state: this.#preview }, true)
      },
      onSynced: (snapshot, poller) => {
        this.#poller = poller
        if (isFullySynced(snapshot.state)) this.#needsAll = false
        this.#preview = null
        this.#wasManager = true
        this.#restartingSince = null
        store.publishSynced(snapshot, connection.state)
        onEvent(null)
      },
      onPolled: () => {
        polls.count += 1
        this.#deps.onPolled()
      },
      onEventsMissed: () => onEvent(null),
    }
  }

  /** Discards the last state only if the connected node has left the swarm or is no longer a manager. */
  #publishProblem(problem: AppError): void {
    const { store } = this.#deps
    const { state } = store
    const isGone = problem.code === 'swarm.none' || problem.code === 'swarm.notManager'
    const isReported = state.problem?.code === problem.code && state.problem.message === problem.message
    const wasProblemOutdated = !this.#isProblemCurrent
    this.#isProblemCurrent = true
    if (isReported) {
      // After a reconnect, the listeners are waiting to learn whether the problem still exists.
      if (wasProblemOutdated) store.notify()
    } else if (isGone) {
      const empty = { ...emptyClusterState(state.link), problem: problem.toData() }
      store.publish({ state: empty, tasksOf: new Map(), exitsOf: new Map() }, true)
    } else store.update({ problem: problem.toData() })
  }
}
