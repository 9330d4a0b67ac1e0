// The live picture of one cluster, shared by all who look at it: read whole when the link connects, kept true by events
// and short readings, and kept as it was, marked as old, while the link is away.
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

/** What the feed needs of an EngineConnection. */
export interface FeedLink {
  readonly state: LinkState
  onState(listener: (state: LinkState) => void): () => void
  engine(): Engine
  /** Hears that this engine, which managed the swarm before, does not now. */
  doubt?(error: AppError): void
}

/** How often a cluster that cannot be shown is tried again; milliseconds. */
const retryProblem = 5_000
/** Milliseconds. */
const retryRestart = 1_000
/** Whoever has just asked may ask again; milliseconds. */
const interestMs = 30_000

export interface FeedOptions {
  /** The link led to a swarm in an earlier run of the program. */
  readonly wasManager?: boolean
  /** How long an engine may say what passes where it restarts; milliseconds. */
  readonly restartMs?: number
  /** What an earlier run of the program knew of a swarm's ended tasks, by service id. */
  readonly exitsOf?: (swarmId: string) => Picture['exitsOf']
}
/** A round that held so long begins again soon; each that did not doubles the wait. Milliseconds. */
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
  /** What is read; the link may lead to another manager from one moment to the next. */
  #engine: Engine | null = null
  /** Whether this very connection has been read whole; the picture may be of an earlier one. */
  #fresh = false
  /** Somebody waits for the tasks that a partial picture lacks. */
  #needsAll = false
  /** What is known of this very connection before the tasks of a large swarm are read. */
  #preview: ClusterState | null = null
  /** Whether the problem that is shown is of this very connection, not of before the last wish to read again. */
  #judged = false
  /** The engine behind the link has managed a swarm, so what it says now may pass. */
  #wasManager: boolean
  readonly #restartMs: number
  readonly #earlierExits: NonNullable<FeedOptions['exitsOf']>
  /** When the picture was last asked for; milliseconds of `performance.now()`. */
  #askedAt = performance.now()
  /** Since when it has said that it does not; milliseconds. */
  #restartsSince: number | null = null

  /** Starts by itself whenever the link is connected. */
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

  /** Whether what is shown was read over the present link, not kept from an earlier one. */
  get fresh(): boolean {
    return this.#fresh
  }

  /** What is remembered of a service's restarts. @param serviceId its whole id */
  exits(serviceId: string): Exits {
    return this.#picture.exitsOf.get(serviceId) ?? noExits
  }

  /** The same of all services that have any. */
  get exitsOf(): Picture['exitsOf'] {
    return this.#picture.exitsOf
  }

  /** By the manager's clock, which stamps tasks and events; milliseconds. */
  now(): number {
    return clusterTime(this.state.info, Date.now())
  }

  /** Called after each change. Returns the unsubscribe. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * The picture once this connection has been read whole.
   * @throws AppError what keeps it from that: the link's error, or why there is no swarm to show
   */
  synced(signal: AbortSignal): Promise<ClusterState> {
    this.#attend()
    return this.#known(signal, () => (this.#isWhole ? this.state : null))
  }

  /** The same, but a partial one will do, and it counts as no interest in the cluster. */
  glanced(signal: AbortSignal): Promise<ClusterState> {
    return this.#known(signal, () => (this.#fresh ? this.state : null))
  }

  /** Has the tasks read that a partial picture lacks. */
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
   * The same with the services as they are now: a small swarm is read again for it, a large one may have been read seconds ago.
   * While a large one is read first, services that run count as the engine counts them.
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

  /** The whole picture, then each change, coalesced. Ends only with the signal. */
  watch(signal: AbortSignal): CoalescedSource<ClusterChange> {
    return changeSource(
      () => wholePicture(this.state),
      (listener) => this.onDifference(listener),
      signal,
    )
  }

  /** Called with what watchers are told; counts as one who looks. Returns the unsubscribe. */
  onDifference(listener: (change: ClusterChange) => void): () => void {
    this.#attend()
    this.#watchers.add(listener)
    return () => this.#watchers.delete(listener)
  }

  /**
   * All tasks of a service again with each change, read every second while somebody iterates.
   * @param serviceId its whole id @throws AppError `engine.notFound` once it is gone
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
          throw new AppError('engine.notFound', `The service ${serviceId} is gone.`)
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
   * Called with each event of the swarm, and with null when some may have been missed: after each first reading of a connection,
   * and where the stream of events was cut. Returns the unsubscribe.
   */
  onEvent(listener: (event: SwarmEvent | null) => void): () => void {
    this.#eventListeners.add(listener)
    return () => this.#eventListeners.delete(listener)
  }

  /** What the machine of the manager in use said of its address; it holds over new readings. */
  setGoneAddress(gone: GoneAddress | null): void {
    if ((this.state.goneAddress ?? null) === gone) return
    this.#goneAddress = gone
    this.#show({ ...this.#picture, state: { ...this.state, goneAddress: gone } })
  }

  /** What the measured figures say; it holds over new readings. */
  setStrains(strains: readonly Strain[]): void {
    if (isDeepStrictEqual(this.#strains, strains)) return
    this.#strains = strains
    this.#show({ ...this.#picture, state: { ...this.state, strains } })
  }

  /** What the tests of the network between nodes say; it holds over new readings. */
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

  /** Which data has a backup; it holds over new readings. */
  setBackups(backups: ServiceBackups | null): void {
    if (isDeepStrictEqual(this.#backups, backups)) return
    this.#backups = backups
    this.#show({ ...this.#picture, state: { ...this.state, backups } })
  }

  get #isWatched(): boolean {
    return this.#watchers.size > 0 || performance.now() - this.#askedAt < interestMs
  }

  /** Somebody looks: what was read at leisure is read again. */
  #attend(): void {
    const wasWatched = this.#isWatched
    this.#askedAt = performance.now()
    this.complete()
    if (!wasWatched) this.refresh()
  }

  /** Reads again now, after an action for instance. @param serviceId whose tasks to follow closely */
  refresh(serviceId?: string): void {
    if (serviceId !== undefined) this.#agenda.touch(serviceId, Date.now())
    this.#live?.want({ services: true, nodes: true })
    this.#pulse.beat()
  }

  /**
   * Reads whole again, as after a reconnect: the machine made, joined or left a swarm, or what concerns all of it changed.
   * Until that is done nobody is told the picture, or the problem, of before.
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

  /** Reads whole, follows, and begins again after every failure until this connection ends. */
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

  /** Whether an engine that managed the swarm says something that passes where it is only restarting. */
  #mayRestart(problem: AppError): boolean {
    if (!this.#wasManager) return false
    if (problem.code === 'swarm.locked') this.#link.doubt?.(problem)
    if (!mayPass(problem)) return false
    this.#link.doubt?.(problem)
    this.#restartsSince ??= performance.now()
    // Whoever has nothing to look at yet is told sooner: an engine that stops takes no new link.
    const patience = this.state.synced ? this.#restartMs : this.#restartMs / 3
    if (performance.now() - this.#restartsSince >= patience) {
      this.#wasManager = false
      return false
    }
    // Before the first picture there is nothing to mark as old.
    if (this.state.synced) this.#showProblem(restarting(this.state.info?.nodeName))
    // Whoever waits for an answer waits on.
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
        // What was known before a reconnect is more.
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

  /** A swarm that is none, or whose manager this no longer is, leaves nothing to show; else what was known stays. */
  #showProblem(problem: AppError): void {
    const gone = problem.code === 'swarm.none' || problem.code === 'swarm.notManager'
    const { state } = this.#picture
    const told = state.problem?.code === problem.code && state.problem.message === problem.message
    const first = !this.#judged
    this.#judged = true
    if (told) {
      // Whoever waits for an answer has it now.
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
