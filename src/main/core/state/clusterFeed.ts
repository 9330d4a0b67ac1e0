// The live state of one cluster, shared by all consumers. It is read in full on connect, then updated from
// events and polls. While disconnected, the last state is kept and marked as stale.
import { isDeepStrictEqual } from 'node:util'
import type { CoalescedSource } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ClusterChange, SwarmEvent } from '../../../shared/model/cluster.ts'
import type { LinkState } from '../../../shared/model/connection.ts'
import type { BrokenWay } from '../../../shared/model/networkTest.ts'
import type { MountedShare } from '../../../shared/model/share.ts'
import type { GoneAddress } from '../../../shared/model/swarm.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Log } from '../deps.ts'
import type { Engine } from '../docker/engine.ts'
import {
  clusterTime,
  emptyClusterState,
  isWhole,
  type ClusterState,
  type ServiceBackups,
} from './clusterState.ts'
import { mayPass, restarting, restartMs } from './engineRestart.ts'
import { changeSource } from './feed/changeSource.ts'
import { differences, wholePicture } from './feed/clusterChanges.ts'
import { followCluster, type FollowParts } from './feed/followCluster.ts'
import type { LiveReading } from './feed/liveReading.ts'
import type { Picture } from './feed/picture.ts'
import { Pulse } from '../jobs/pulse.ts'
import { TaskAgenda } from './feed/taskAgenda.ts'
import { noExits, type Exits } from './health/restarts.ts'
import type { Strain } from './health/strain.ts'
import { swarmError } from '../docker/swarmError.ts'
import { pause } from '../../../shared/util/pause.ts'

/** The subset of EngineConnection that the feed uses. */
export interface FeedLink {
  readonly state: LinkState
  onState(listener: (state: LinkState) => void): () => void
  engine(): Engine
  /** Called when an engine that was a manager reports that it no longer is. */
  doubt?(error: AppError): void
}

/** Retry interval for a cluster that cannot be read. */
const retryProblem = 5_000
const retryRestart = 1_000
/** The cluster counts as watched for this long after a request, because more requests are likely. */
const interestMs = 30_000

export interface FeedOptions {
  /** Whether the connection reached a swarm the last time Swarmdeck ran. */
  readonly wasManager?: boolean
  /** How long errors that a Docker restart can cause are treated as temporary. */
  readonly restartMs?: number
  /** Loads the task exits that an earlier Swarmdeck run recorded, by service id. */
  readonly exitsOf?: (swarmId: string) => Picture['exitsOf']
}
/** A round that lasts this long resets the backoff. Each shorter round doubles it. */
const steady = 10_000
const longestPause = 10_000

export class ClusterFeed {
  readonly #link: FeedLink
  readonly #log: Log
  readonly #agenda = new TaskAgenda()
  readonly #pulse = new Pulse()
  readonly #listeners = new Set<() => void>()
  readonly #turnEnds = new Set<() => void>()
  readonly #watchers = new Set<(change: ClusterChange) => void>()
  readonly #eventListeners = new Set<(event: SwarmEvent | null) => void>()
  readonly #unsubscribe: () => void
  #picture: Picture
  #goneAddress: GoneAddress | null = null
  #strains: readonly Strain[] = []
  #brokenWays: readonly BrokenWay[] = []
  #shares: readonly MountedShare[] = []
  #backups: ServiceBackups | null = null
  #live: LiveReading | null = null
  #reading: AbortController | null = null
  /** The engine being read. The connection can fail over to another manager at any time. */
  #engine: Engine | null = null
  /** Whether the current connection has synced. If not, the snapshot may be from an earlier connection. */
  #fresh = false
  /** A caller is waiting for the tasks that a partial snapshot lacks. */
  #needsAll = false
  /** Early state from the current connection, while the tasks of a large swarm are still loading. */
  #preview: ClusterState | null = null
  /** False if the published problem predates the last reconnect or `reread`. */
  #judged = false
  /** The engine has been a manager, so a "not a manager" error may only mean a restart. */
  #wasManager: boolean
  readonly #restartMs: number
  readonly #earlierExits: NonNullable<FeedOptions['exitsOf']>
  /** When the state was last requested. */
  #askedAt = performance.now()
  /** When the engine first reported that it is not a manager, from `performance.now()`. */
  #restartsSince: number | null = null

  /** Starts reading automatically whenever the connection is up. */
  constructor(link: FeedLink, log: Log, options: FeedOptions = {}) {
    this.#wasManager = options.wasManager ?? false
    this.#restartMs = options.restartMs ?? restartMs
    this.#earlierExits = options.exitsOf ?? (() => new Map())
    this.#link = link
    this.#log = log
    this.#picture = { state: emptyClusterState(link.state), tasksOf: new Map(), exitsOf: new Map() }
    this.#unsubscribe = link.onState((state) => this.#onLink(state))
    if (link.state.state === 'connected') this.#start()
  }

  /** An immutable snapshot, replaced on change. */
  get state(): ClusterState {
    return this.#picture.state
  }

  /** Whether the state was read over the current connection. */
  get fresh(): boolean {
    return this.#fresh
  }

  /** The service's restart history. @param serviceId the full id */
  exits(serviceId: string): Exits {
    return this.#picture.exitsOf.get(serviceId) ?? noExits
  }

  /** Restart histories by service id. Services without any are omitted. */
  get exitsOf(): Picture['exitsOf'] {
    return this.#picture.exitsOf
  }

  /** The time on the manager's clock, in milliseconds. Task and event timestamps use this clock. */
  now(): number {
    return clusterTime(this.state.info, Date.now())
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
  synced(signal: AbortSignal): Promise<ClusterState> {
    this.#attend()
    return this.#known(signal, () => (this.#isWhole ? this.state : null))
  }

  /** Like `synced`, but accepts a partial state and does not mark the cluster as watched. */
  glanced(signal: AbortSignal): Promise<ClusterState> {
    return this.#known(signal, () => (this.#fresh ? this.state : null))
  }

  /** Requests the tasks that a partial snapshot lacks. */
  complete(): void {
    if (this.#isWhole || this.#needsAll) return
    this.#needsAll = true
    if (this.#fresh) this.#pulse.beat()
  }

  get #isWhole(): boolean {
    return this.#fresh && isWhole(this.state)
  }

  async #known(signal: AbortSignal, known: () => ClusterState | null): Promise<ClusterState> {
    const changed = new Pulse()
    const unsubscribe = this.onChange(() => changed.beat())
    try {
      while (!signal.aborted) {
        const { link, problem } = this.state
        if (link.state === 'failed' || link.state === 'reconnecting') throw AppError.fromData(link.error)
        if (link.state === 'idle')
          throw new AppError('connection.notConnected', 'This connection is not open.')
        if (link.state === 'connected' && problem !== null && this.#judged) throw AppError.fromData(problem)
        const state = link.state === 'connected' ? known() : null
        if (state !== null) return state
        await changed.wait(60_000, signal)
      }
    } finally {
      unsubscribe()
    }
    throw new AppError('cancelled', 'Cancelled.')
  }

  /**
   * The state with up-to-date services. A small swarm is polled again; a large one may be a few seconds old.
   * During the first sync of a large swarm, running services use Docker's task counts.
   */
  async current(signal: AbortSignal): Promise<ClusterState> {
    const asked = performance.now()
    this.#attend()
    const turned = new Pulse()
    const beat = (): void => turned.beat()
    const unsubscribe = this.onChange(beat)
    this.#turnEnds.add(beat)
    try {
      for (let wanted: LiveReading | null = null; ; await turned.wait(60_000, signal)) {
        const state = await this.#known(signal, () => (this.#fresh ? this.state : this.#preview))
        const live = this.#live
        if (live === null || live.isCurrent(asked)) return state
        if (wanted === live) continue
        wanted = live
        live.want({ services: true })
        this.#pulse.beat()
      }
    } finally {
      unsubscribe()
      this.#turnEnds.delete(beat)
    }
  }

  /** Streams the full state, then coalesced changes, until `signal` aborts. */
  watch(signal: AbortSignal): CoalescedSource<ClusterChange> {
    return changeSource(
      () => wholePicture(this.state),
      (listener) => this.onDifference(listener),
      signal,
    )
  }

  /** Subscribes to changes and marks the cluster as watched. Returns an unsubscribe function. */
  onDifference(listener: (change: ClusterChange) => void): () => void {
    this.#attend()
    this.#watchers.add(listener)
    return () => this.#watchers.delete(listener)
  }

  /**
   * Yields all tasks of a service after each change. Polls every second while the caller iterates.
   * @param serviceId the full id
   * @throws AppError `engine.notFound` once the service is removed
   */
  async *watchTasks(serviceId: string, signal: AbortSignal): AsyncGenerator<Task[], void, undefined> {
    const changed = new Pulse()
    const unsubscribe = this.onChange(() => changed.beat())
    this.#agenda.hold(serviceId)
    this.#pulse.beat()
    let shown: readonly Task[] | undefined
    try {
      while (!signal.aborted) {
        const tasks = this.#picture.tasksOf.get(serviceId)
        if (this.#fresh && !this.state.services.has(serviceId)) {
          throw new AppError('engine.notFound', `The service ${serviceId} no longer exists.`)
        }
        if (tasks !== undefined && tasks !== shown) {
          shown = tasks
          yield [...tasks]
        } else await changed.wait(60_000, signal)
      }
    } finally {
      unsubscribe()
      this.#agenda.release(serviceId)
    }
  }

  /**
   * Subscribes to swarm events. The listener gets null if events may have been missed: after each initial
   * sync, and when the event stream was interrupted. Returns an unsubscribe function.
   */
  onEvent(listener: (event: SwarmEvent | null) => void): () => void {
    this.#eventListeners.add(listener)
    return () => this.#eventListeners.delete(listener)
  }

  /** This and the following setters add findings from outside the Docker API. They survive a resync. */
  setGoneAddress(gone: GoneAddress | null): void {
    if ((this.state.goneAddress ?? null) === gone) return
    this.#goneAddress = gone
    this.#show({ ...this.#picture, state: { ...this.state, goneAddress: gone } })
  }

  setStrains(strains: readonly Strain[]): void {
    if (isDeepStrictEqual(this.#strains, strains)) return
    this.#strains = strains
    this.#show({ ...this.#picture, state: { ...this.state, strains } })
  }

  setBrokenWays(brokenWays: readonly BrokenWay[]): void {
    if (isDeepStrictEqual(this.#brokenWays, brokenWays)) return
    this.#brokenWays = brokenWays
    this.#show({ ...this.#picture, state: { ...this.state, brokenWays } })
  }

  setShares(shares: readonly MountedShare[]): void {
    if (isDeepStrictEqual(this.#shares, shares)) return
    this.#shares = shares
    this.#show({ ...this.#picture, state: { ...this.state, shares } })
  }

  setBackups(backups: ServiceBackups | null): void {
    if (isDeepStrictEqual(this.#backups, backups)) return
    this.#backups = backups
    this.#show({ ...this.#picture, state: { ...this.state, backups } })
  }

  get #isWatched(): boolean {
    return this.#watchers.size > 0 || performance.now() - this.#askedAt < interestMs
  }

  /** An unwatched cluster is polled slowly, so refresh it when a consumer appears. */
  #attend(): void {
    const wasWatched = this.#isWatched
    this.#askedAt = performance.now()
    this.complete()
    if (!wasWatched) this.refresh()
  }

  /** Polls immediately, such as after an action. @param serviceId a service whose tasks to poll more often */
  refresh(serviceId?: string): void {
    if (serviceId !== undefined) this.#agenda.touch(serviceId, Date.now())
    this.#live?.want({ services: true, nodes: true })
    this.#pulse.beat()
  }

  /**
   * Resyncs as after a reconnect. Call it when the host creates, joins or leaves a swarm, or after a swarm-wide
   * change. Until the sync finishes, callers wait instead of getting the old state or problem.
   */
  reread(): void {
    if (this.#link.state.state !== 'connected') return
    this.#wasManager = false
    this.#stop()
    this.#start()
  }

  close(): void {
    this.#unsubscribe()
    this.#stop()
  }

  #onLink(link: LinkState): void {
    const connected = link.state === 'connected'
    if (!connected) this.#stop()
    this.#show({ ...this.#picture, state: { ...this.state, link } })
    if (!connected) return
    if (this.#reading !== null && this.#link.engine() !== this.#engine) this.#stop()
    if (this.#reading === null) this.#start()
  }

  #start(): void {
    const reading = new AbortController()
    this.#reading = reading
    this.#engine = this.#link.engine()
    void this.#run(reading.signal)
  }

  #stop(): void {
    this.#reading?.abort()
    this.#reading = null
    this.#readsAnew()
    this.#judged = false
    this.#restartsSince = null
  }

  #readsAnew(): void {
    this.#live = null
    this.#fresh = false
    this.#preview = null
  }

  /** Syncs, follows changes and starts over after every failure, until the connection closes. */
  async #run(signal: AbortSignal): Promise<void> {
    let failures = 0
    let shortRounds = 0
    while (!signal.aborted) {
      const followed = { turns: 0 }
      const began = performance.now()
      try {
        const engine = this.#link.engine()
        await followCluster(engine, this.#parts(followed), signal)
        if (!signal.aborted) this.#readsAnew()
      } catch (error) {
        if (signal.aborted) return
        failures = followed.turns > 0 ? 1 : failures + 1
        shortRounds = performance.now() - began >= steady ? 0 : shortRounds + 1
        const problem = swarmError(error, 'the cluster')
        this.#log('warn', 'reading the cluster failed', { code: problem.code, reason: problem.message })
        this.#readsAnew()
        if (this.#mayRestart(problem)) {
          await this.#pulse.wait(retryRestart, signal)
          continue
        }
        const lasting = problem.code.startsWith('swarm.') || failures >= 3
        if (lasting) this.#showProblem(problem)
        if (lasting) await this.#pulse.wait(retryProblem, signal)
        else await pause(Math.min(150 * 2 ** shortRounds, longestPause), signal)
      }
    }
  }

  /** Whether the error may only mean that Docker is restarting on a manager. */
  #mayRestart(problem: AppError): boolean {
    if (!this.#wasManager) return false
    if (problem.code === 'swarm.locked') this.#link.doubt?.(problem)
    if (!mayPass(problem)) return false
    this.#link.doubt?.(problem)
    this.#restartsSince ??= performance.now()
    // Report sooner before the first sync: a stopping engine would not have accepted the new connection.
    const patience = this.state.synced ? this.#restartMs : this.#restartMs / 3
    if (performance.now() - this.#restartsSince >= patience) {
      this.#wasManager = false
      return false
    }
    // Before the first sync, there is nothing to mark as stale.
    if (this.state.synced) this.#showProblem(restarting(this.state.info?.nodeName))
    // Keep callers waiting instead of rejecting them.
    this.#judged = false
    return true
  }

  #parts(followed: { turns: number }): FollowParts {
    return {
      agenda: this.#agenda,
      pulse: this.#pulse,
      current: () => this.#picture,
      isWatched: () => this.#isWatched,
      needsAll: () => this.#needsAll || this.#watchers.size > 0,
      show: (picture) => this.#show(picture),
      exitsOf: (swarmId) =>
        this.state.info?.swarmId === swarmId ? this.#picture.exitsOf : this.#earlierExits(swarmId),
      preview: (picture) => {
        this.#preview = { ...picture.state, link: this.#link.state }
        // The state from before a reconnect is more complete than the preview.
        if (!this.state.synced) this.#show({ ...picture, state: this.#preview }, true)
        else for (const listener of this.#listeners) listener()
      },
      begin: (picture, live) => {
        this.#live = live
        this.#fresh = true
        if (isWhole(picture.state)) this.#needsAll = false
        this.#preview = null
        this.#wasManager = true
        this.#restartsSince = null
        this.#show(
          {
            ...picture,
            state: {
              ...picture.state,
              link: this.#link.state,
              goneAddress: this.#goneAddress,
              strains: this.#strains,
              brokenWays: this.#brokenWays,
              shares: this.#shares,
              backups: this.#backups,
            },
          },
          true,
        )
        this.#tell(null)
      },
      turned: () => {
        followed.turns += 1
        for (const heard of this.#turnEnds) heard()
      },
      heard: (event) => this.#tell(event),
      missed: () => this.#tell(null),
    }
  }

  #tell(event: SwarmEvent | null): void {
    for (const listener of this.#eventListeners) listener(event)
  }

  /** Clears the state if the node has left the swarm or is no longer a manager. Otherwise keeps the last state. */
  #showProblem(problem: AppError): void {
    const gone = problem.code === 'swarm.none' || problem.code === 'swarm.notManager'
    const { state } = this.#picture
    const told = state.problem?.code === problem.code && state.problem.message === problem.message
    const first = !this.#judged
    this.#judged = true
    if (told) {
      // Wake the waiting callers, even though the problem is unchanged.
      if (first) for (const listener of this.#listeners) listener()
    } else if (gone) {
      const empty = { ...emptyClusterState(state.link), problem: problem.toData() }
      this.#show({ state: empty, tasksOf: new Map(), exitsOf: new Map() }, true)
    } else this.#show({ ...this.#picture, state: { ...state, problem: problem.toData() } })
  }

  #show(next: Picture, reset = false): void {
    const before = this.#picture.state
    const tasksBefore = this.#picture.tasksOf
    this.#picture = next
    const change = reset ? wholePicture(next.state) : differences(before, next.state)
    if (change === null && tasksBefore === next.tasksOf) return
    if (change !== null) for (const watcher of this.#watchers) watcher(change)
    for (const listener of this.#listeners) listener()
  }
}
