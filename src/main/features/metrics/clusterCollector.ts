// Polls all nodes of a cluster for metrics in parallel, while a client is watching or history is being recorded.
import type { ClusterMetrics, TaskMetrics, TaskScope } from '#shared/model/metrics.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { WakeableTimer } from '#core/jobs/wakeableTimer.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { computeNodeMetrics } from './nodeMetrics.ts'
import { NodeCollector } from './nodeCollector.ts'
import type { TaskContainer, Reader } from './nodeMetricsReader.ts'
import { NodeTaskMetrics } from './taskMetrics.ts'
import { listWrittenFolders } from './writtenFolders.ts'
import { pause } from '#shared/util/pause.ts'
import { memoize } from '#shared/util/memoize.ts'

/** Task metrics are computed lazily. */
export interface MetricsSnapshot extends Omit<ClusterMetrics, 'tasks'> {
  readonly tasks: Iterable<TaskMetrics>
  readonly tasksOf: (of: TaskScope) => TaskMetrics[]
}

export interface CollectorDeps {
  /**
   * Connects and waits for the cluster state.
   * @throws AppError if that fails
   */
  readonly connect: (signal: AbortSignal) => Promise<unknown>
  /** Returns null if the cluster is disconnected, without trying to connect. */
  readonly clusterState: () => ClusterState | null
  readonly open: (nodeId: string, signal: AbortSignal) => Promise<Reader>
  /** Called after each poll of all nodes. */
  readonly onRound: (metrics: MetricsSnapshot, state: ClusterState) => void
  readonly onStop: () => void
}

const WATCHED_INTERVAL_MS = 5_000
/** The poll interval when no client is watching, and metrics are collected only for the history. */
const BACKGROUND_INTERVAL_MS = 60_000
/** The second reading is taken soon after the first, because computing rates needs two readings. */
const SECOND_READ_DELAY_MS = 1_000
/** How long a poll waits for slow nodes before it publishes its results, as a fraction of the poll interval. */
const POLL_WAIT_RATIO = 0.3
/**
 * How long to collect responses from slow nodes before publishing them together, as a fraction of the poll
 * interval.
 */
const LATE_BATCH_RATIO = 0.1
/** How long a poll waits for slow nodes when no client is watching. */
const BACKGROUND_WAIT_MS = 20_000
/**
 * After the last client stops watching, the connections to the nodes stay open for this many polls, so that
 * the next page the user opens can reuse them.
 */
const IDLE_POLLS_BEFORE_CLOSE = 6
const MAX_PARALLEL_CONNECTS = 12
/** Reads are staggered, because parsing all responses at once would block the event loop. */
const READ_BATCH_SIZE = 20
const READ_BATCH_DELAY_MS = 100

export class ClusterCollector {
  readonly #deps: CollectorDeps
  readonly #nodes = new Map<string, NodeCollector>()
  readonly #slots = new Semaphore(MAX_PARALLEL_CONNECTS)
  readonly #listeners = new Set<() => void>()
  readonly #pollTimer = new WakeableTimer()
  #watchers = 0
  #isRecorded = false
  #isPublishScheduled = false
  #running: AbortController | null = null
  #latest: MetricsSnapshot | null = null

  constructor(deps: CollectorDeps) {
    this.#deps = deps
  }

  /**
   * Yields all metrics after each reading.
   * @throws AppError if the cluster cannot be read at all
   */
  async *watch(signal: AbortSignal): AsyncGenerator<MetricsSnapshot, void, undefined> {
    await this.#deps.connect(signal)
    const release = this.#addWatcher()
    let lastYielded: MetricsSnapshot | null = null
    const subscribe = (listener: () => void): (() => void) => {
      this.#listeners.add(listener)
      return () => this.#listeners.delete(listener)
    }
    try {
      for await (const _ of watchChanges(subscribe, signal)) {
        if (this.#latest === null || this.#latest === lastYielded) continue
        lastYielded = this.#latest
        yield lastYielded
      }
    } finally {
      release()
    }
  }

  get latest(): MetricsSnapshot | null {
    return this.#latest
  }

  close(): void {
    if (this.#running === null) return
    this.#running.abort()
    this.#running = null
    this.#deps.onStop()
    for (const node of this.#nodes.values()) node.release()
    this.#nodes.clear()
    this.#latest = null
  }

  /** Turns history recording on or off. While it is on, nodes are polled once a minute even if no client is watching. */
  record(isRecorded: boolean): void {
    if (isRecorded === this.#isRecorded) return
    this.#isRecorded = isRecorded
    if (isRecorded) this.#start()
    else if (this.#watchers === 0) this.close()
  }

  #addWatcher(): () => void {
    this.#watchers += 1
    this.#start()
    this.#pollTimer.wake()
    return () => {
      this.#watchers -= 1
      if (this.#watchers === 0) void this.#closeWhenIdle()
    }
  }

  async #closeWhenIdle(): Promise<void> {
    const running = this.#running
    if (running === null) return
    await pause(IDLE_POLLS_BEFORE_CLOSE * getIntervalMs(this.#deps.clusterState()), running.signal)
    if (this.#watchers > 0 || this.#isRecorded || this.#running !== running) return
    this.close()
  }

  #start(): void {
    if (this.#running !== null) return
    this.#running = new AbortController()
    void this.#run(this.#running.signal)
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (let pollCount = 0; !signal.aborted;) {
      const startedAt = performance.now()
      // While disconnected, publish nothing. The timestamp of the last metrics shows that they are stale.
      const state = this.#deps.clusterState()
      if (state !== null) {
        await this.#poll(state, signal)
        pollCount += 1
      }
      // Rates need two readings. If a slow node has no rates after the first poll, run the second poll early.
      const lacksRates =
        pollCount === 1 &&
        [...this.#nodes.values()].some(({ hasRates, error }) => !hasRates && error === null)
      const watchedIntervalMs = lacksRates ? WATCHED_INTERVAL_MS : getIntervalMs(state)
      const intervalMs = this.#watchers > 0 ? watchedIntervalMs : BACKGROUND_INTERVAL_MS
      const remainingMs = (ms: number): number => Math.max(0, startedAt + ms - performance.now())
      if (state !== null) await this.#pollTimer.wait(remainingMs(intervalMs), signal)
      // The wait above ends early when a client opens a page. Enforce a minimum interval between polls
      // anyway, because reading all nodes takes seconds in a large cluster.
      await pause(remainingMs(watchedIntervalMs - WATCHED_INTERVAL_MS + SECOND_READ_DELAY_MS), signal)
    }
  }

  async #poll(state: ClusterState, signal: AbortSignal): Promise<void> {
    for (const [nodeId, collector] of this.#nodes) {
      if (state.nodes.has(nodeId)) continue
      collector.release()
      this.#nodes.delete(nodeId)
    }
    await this.#read([...state.nodes.keys()], state, signal)
    const withoutRates = [...this.#nodes].flatMap(([nodeId, { tasks, hasRates }]) =>
      tasks !== null && !hasRates ? [nodeId] : [],
    )
    if (withoutRates.length > 0 && !signal.aborted) {
      this.#publish(state)
      await pause(SECOND_READ_DELAY_MS, signal)
      await this.#read(withoutRates, state, signal)
    }
    if (signal.aborted) return
    this.#publish(state)
    if (this.#latest !== null) this.#deps.onRound(this.#latest, state)
  }

  async #read(nodeIds: readonly string[], state: ClusterState, signal: AbortSignal): Promise<void> {
    const containers = containersByNode(state.tasks)
    const folders = listWrittenFolders(state.services, state.tasks, state.dataFacts)
    let isOnTime = this.#watchers > 0
    const all = Promise.all(
      nodeIds.map(async (nodeId, index) => {
        const node = this.#node(nodeId)
        if (index >= READ_BATCH_SIZE)
          await pause(Math.floor(index / READ_BATCH_SIZE) * READ_BATCH_DELAY_MS, signal)
        if (signal.aborted) return
        await node.read(containers.get(nodeId) ?? [], signal, [...(folders.get(nodeId) ?? [])])
        if (!isOnTime) await this.#schedulePublish(state, signal)
      }),
    )
    // Base the first poll's timeout on the shortest interval, so that large clusters also show metrics quickly.
    const intervalMs = this.#latest === null ? WATCHED_INTERVAL_MS : getIntervalMs(state)
    const done = new AbortController()
    const waitSignal = AbortSignal.any([signal, done.signal])
    // A background poll stops waiting for slow nodes as soon as a client starts watching.
    await Promise.race([
      all,
      isOnTime
        ? pause(POLL_WAIT_RATIO * intervalMs, waitSignal)
        : this.#pollTimer.wait(BACKGROUND_WAIT_MS, waitSignal),
    ])
    done.abort()
    isOnTime = false
  }

  #node(nodeId: string): NodeCollector {
    const existing = this.#nodes.get(nodeId)
    if (existing) return existing
    const collector = new NodeCollector(nodeId, async (signal) => {
      const release = await this.#slots.acquire(signal)
      try {
        return await this.#deps.open(nodeId, signal)
      } finally {
        release()
      }
    })
    this.#nodes.set(nodeId, collector)
    return collector
  }

  /** Publishes after a short delay, so that late responses from several nodes are batched into one update. */
  async #schedulePublish(state: ClusterState, signal: AbortSignal): Promise<void> {
    if (this.#isPublishScheduled || this.#listeners.size === 0) return
    this.#isPublishScheduled = true
    await pause(LATE_BATCH_RATIO * getIntervalMs(state), signal)
    this.#isPublishScheduled = false
    if (!signal.aborted) this.#publish(state)
  }

  #publish(state: ClusterState): void {
    // The last metrics of a down node are no longer meaningful.
    const read = [...this.#nodes].flatMap(([nodeId, { span }]) =>
      span === null || state.nodes.get(nodeId)?.state === 'down' ? [] : [{ nodeId, span }],
    )
    const failed = [...this.#nodes].flatMap(([nodeId, { error }]) =>
      error === null ? [] : [{ nodeId, error }],
    )
    if (read.length === 0 && failed.length === 0) return
    const partialErrors = [...this.#nodes].flatMap(([nodeId, node]) =>
      node.error === null && node.partialError !== null ? [{ nodeId, error: node.partialError }] : [],
    )
    const tasks = read.flatMap(({ nodeId }) => this.#nodes.get(nodeId)?.tasks ?? [])
    this.#latest = {
      at: new Date().toISOString(),
      paceMs: getIntervalMs(state),
      nodes: read.map(({ nodeId, span }) => computeNodeMetrics(nodeId, span)),
      services: NodeTaskMetrics.byService(tasks, runningByService(state.services, state.tasks)),
      tasks: {
        *[Symbol.iterator]() {
          for (const node of tasks) yield* node
        },
      },
      tasksOf: ({ kind, id }) =>
        tasks.flatMap((node) =>
          kind === 'service' ? node.ofService(id) : node.nodeId === id ? [...node] : [],
        ),
      missing: [...failed, ...partialErrors].map(({ nodeId, error }) => ({ nodeId, error: error.toData() })),
    }
    for (const listener of this.#listeners) listener()
  }
}

const runningByService = memoize(
  (services: ClusterState['services'], tasks: ClusterState['tasks']): Map<string, number> => {
    const running = new Map([...services.keys()].map((id) => [id, 0]))
    for (const { serviceId, phase } of tasks.values())
      if (phase === 'running') running.set(serviceId, (running.get(serviceId) ?? 0) + 1)
    return running
  },
)

const hasContainer = (task: Task): task is Task & TaskContainer =>
  task.containerId !== null && (task.phase === 'running' || task.phase === 'stopping')

const containersByNode = memoize((tasks: ClusterState['tasks']) =>
  Map.groupBy([...tasks.values()].filter(hasContainer), ({ nodeId }) => nodeId),
)

/** Large clusters are polled less often, to limit the CPU time spent on metrics. */
const getIntervalMs = (state: ClusterState | null): number =>
  Math.max(WATCHED_INTERVAL_MS, (state?.nodes.size ?? 0) * 20, (state?.tasks.size ?? 0) * 0.6)
