// Collects a cluster's metrics from all nodes in parallel, for as long as they are needed.
import type { ClusterFigures, TaskFigures, TasksOf } from '../../../shared/model/metrics.ts'
import type { Task } from '../../../shared/model/task.ts'
import { changesOf } from '../../core/jobs/changesOf.ts'
import { Slots } from '../../core/jobs/slots.ts'
import { Pulse } from '../../core/jobs/pulse.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { nodeFiguresOf } from './figures.ts'
import { NodeMeter } from './nodeMeter.ts'
import type { ContainerOfTask, Reader } from './reader.ts'
import { NodeTasks } from './taskFigures.ts'
import { pause } from '../../../shared/util/pause.ts'
import { remembered } from '../../../shared/util/remembered.ts'

/** Task metrics are computed lazily. */
export interface Measured extends Omit<ClusterFigures, 'tasks'> {
  readonly tasks: Iterable<TaskFigures>
  readonly tasksOf: (of: TasksOf) => TaskFigures[]
}

export interface MeterParts {
  /** Connects and waits for the cluster state. @throws AppError if that fails */
  readonly connect: (signal: AbortSignal) => Promise<unknown>
  /** Null while disconnected. Never connects. */
  readonly picture: () => ClusterState | null
  readonly open: (nodeId: string, signal: AbortSignal) => Promise<Reader>
  /** Called after each round of reading all nodes. */
  readonly onRound: (figures: Measured, picture: ClusterState) => void
  readonly onRest: () => void
}

const watchedMs = 5_000
/** Without watchers, metrics are collected only for the history. */
const unwatchedMs = 60_000
/** Rates need two readings, so the second follows quickly. */
const secondMs = 1_000
/** Fractions of the interval: how long a round waits for slow nodes, and how long late results are batched. */
const togetherShare = 0.3
const soonShare = 0.1
/** Without watchers, a round waits this long for slow nodes. */
const patientMs = 20_000
/** Readers stay open after the last watcher leaves, so that page navigation does not reopen them. */
const lingerRounds = 6
const opening = 12
/** Reads are staggered, because parsing all responses at once would block the event loop. */
const asking = 20
const askingMs = 100

export class ClusterMeter {
  readonly #parts: MeterParts
  readonly #nodes = new Map<string, NodeMeter>()
  readonly #slots = new Slots(opening)
  readonly #listeners = new Set<() => void>()
  readonly #pulse = new Pulse()
  #watchers = 0
  #isRecorded = false
  #isTelling = false
  #running: AbortController | null = null
  #latest: Measured | null = null

  constructor(parts: MeterParts) {
    this.#parts = parts
  }

  /** Yields all metrics after each reading. @throws AppError if the cluster cannot be read at all */
  async *watch(signal: AbortSignal): AsyncGenerator<Measured, void, undefined> {
    await this.#parts.connect(signal)
    const release = this.#hold()
    let shown: Measured | null = null
    const subscribe = (listener: () => void): (() => void) => {
      this.#listeners.add(listener)
      return () => this.#listeners.delete(listener)
    }
    try {
      for await (const _ of changesOf(subscribe, signal)) {
        if (this.#latest === null || this.#latest === shown) continue
        shown = this.#latest
        yield shown
      }
    } finally {
      release()
    }
  }

  get latest(): Measured | null {
    return this.#latest
  }

  close(): void {
    if (this.#running === null) return
    this.#running.abort()
    this.#running = null
    this.#parts.onRest()
    for (const node of this.#nodes.values()) node.release()
    this.#nodes.clear()
    this.#latest = null
  }

  /** Enables or disables background collection, once a minute. */
  record(isRecorded: boolean): void {
    if (isRecorded === this.#isRecorded) return
    this.#isRecorded = isRecorded
    if (isRecorded) this.#start()
    else if (this.#watchers === 0) this.close()
  }

  #hold(): () => void {
    this.#watchers += 1
    this.#start()
    this.#pulse.beat()
    return () => {
      this.#watchers -= 1
      if (this.#watchers === 0) void this.#letGo()
    }
  }

  async #letGo(): Promise<void> {
    const running = this.#running
    if (running === null) return
    await pause(lingerRounds * paceOf(this.#parts.picture()), running.signal)
    if (this.#watchers > 0 || this.#isRecorded || this.#running !== running) return
    this.close()
  }

  #start(): void {
    if (this.#running !== null) return
    this.#running = new AbortController()
    void this.#run(this.#running.signal)
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (let rounds = 0; !signal.aborted;) {
      const began = performance.now()
      // While disconnected, publish nothing. The timestamp of the last metrics shows that they are stale.
      const picture = this.#parts.picture()
      if (picture !== null) {
        await this.#round(picture, signal)
        rounds += 1
      }
      // Nodes that were late for the first round have no rates before the second.
      const lacksRates =
        rounds === 1 && [...this.#nodes.values()].some(({ hasRates, error }) => !hasRates && error === null)
      const watched = lacksRates ? watchedMs : paceOf(picture)
      const pace = this.#watchers > 0 ? watched : unwatchedMs
      const left = (ms: number): number => Math.max(0, began + ms - performance.now())
      if (picture !== null) await this.#pulse.wait(left(pace), signal)
      // Each opened page requests a round, which takes seconds in a large cluster, so enforce a minimum interval.
      await pause(left(watched - watchedMs + secondMs), signal)
    }
  }

  async #round(picture: ClusterState, signal: AbortSignal): Promise<void> {
    for (const [nodeId, meter] of this.#nodes) {
      if (picture.nodes.has(nodeId)) continue
      meter.release()
      this.#nodes.delete(nodeId)
    }
    await this.#read([...picture.nodes.keys()], picture, signal)
    const young = [...this.#nodes].flatMap(([nodeId, { tasks, hasRates }]) =>
      tasks !== null && !hasRates ? [nodeId] : [],
    )
    if (young.length > 0 && !signal.aborted) {
      this.#tell(picture)
      await pause(secondMs, signal)
      await this.#read(young, picture, signal)
    }
    if (signal.aborted) return
    this.#tell(picture)
    if (this.#latest !== null) this.#parts.onRound(this.#latest, picture)
  }

  async #read(nodeIds: readonly string[], picture: ClusterState, signal: AbortSignal): Promise<void> {
    const containers = containersByNode(picture.tasks)
    let together = this.#watchers > 0
    const all = Promise.all(
      nodeIds.map(async (nodeId, at) => {
        const node = this.#node(nodeId)
        if (at >= asking) await pause(Math.floor(at / asking) * askingMs, signal)
        if (signal.aborted) return
        await node.read(containers.get(nodeId) ?? [], signal)
        if (!together) await this.#tellSoon(picture, signal)
      }),
    )
    // Do not delay the first metrics just because the cluster is large.
    const pace = this.#latest === null ? watchedMs : paceOf(picture)
    const over = new AbortController()
    const until = AbortSignal.any([signal, over.signal])
    // A new watcher ends the long background wait.
    await Promise.race([
      all,
      together ? pause(togetherShare * pace, until) : this.#pulse.wait(patientMs, until),
    ])
    over.abort()
    together = false
  }

  #node(nodeId: string): NodeMeter {
    const known = this.#nodes.get(nodeId)
    if (known) return known
    const meter = new NodeMeter(nodeId, async (signal) => {
      const release = await this.#slots.take(signal)
      try {
        return await this.#parts.open(nodeId, signal)
      } finally {
        release()
      }
    })
    this.#nodes.set(nodeId, meter)
    return meter
  }

  /** Publishes once for all nodes that respond late at about the same time. */
  async #tellSoon(picture: ClusterState, signal: AbortSignal): Promise<void> {
    if (this.#isTelling || this.#listeners.size === 0) return
    this.#isTelling = true
    await pause(soonShare * paceOf(picture), signal)
    this.#isTelling = false
    if (!signal.aborted) this.#tell(picture)
  }

  #tell(picture: ClusterState): void {
    // The last metrics of a down node are no longer meaningful.
    const read = [...this.#nodes].flatMap(([nodeId, { span }]) =>
      span === null || picture.nodes.get(nodeId)?.state === 'down' ? [] : [{ nodeId, span }],
    )
    const failed = [...this.#nodes].flatMap(([nodeId, { error }]) =>
      error === null ? [] : [{ nodeId, error }],
    )
    if (read.length === 0 && failed.length === 0) return
    const lacking = [...this.#nodes].flatMap(([nodeId, node]) =>
      node.error === null && node.lacking !== null ? [{ nodeId, error: node.lacking }] : [],
    )
    const tasks = read.flatMap(({ nodeId }) => this.#nodes.get(nodeId)?.tasks ?? [])
    this.#latest = {
      at: new Date().toISOString(),
      paceMs: paceOf(picture),
      nodes: read.map(({ nodeId, span }) => nodeFiguresOf(nodeId, span)),
      services: NodeTasks.byService(tasks, runningByService(picture.services, picture.tasks)),
      tasks: {
        *[Symbol.iterator]() {
          for (const node of tasks) yield* node
        },
      },
      tasksOf: ({ kind, id }) =>
        tasks.flatMap((node) =>
          kind === 'service' ? node.ofService(id) : node.nodeId === id ? [...node] : [],
        ),
      missing: [...failed, ...lacking].map(({ nodeId, error }) => ({ nodeId, error: error.toData() })),
    }
    for (const listener of this.#listeners) listener()
  }
}

const runningByService = remembered(
  (services: ClusterState['services'], tasks: ClusterState['tasks']): Map<string, number> => {
    const running = new Map([...services.keys()].map((id) => [id, 0]))
    for (const { serviceId, phase } of tasks.values())
      if (phase === 'running') running.set(serviceId, (running.get(serviceId) ?? 0) + 1)
    return running
  },
)

const hasContainer = (task: Task): task is Task & ContainerOfTask =>
  task.containerId !== null && (task.phase === 'running' || task.phase === 'stopping')

const containersByNode = remembered((tasks: ClusterState['tasks']) =>
  Map.groupBy([...tasks.values()].filter(hasContainer), ({ nodeId }) => nodeId),
)

/** Large clusters are polled less often, to limit the CPU time spent on metrics. */
const paceOf = (picture: ClusterState | null): number =>
  Math.max(watchedMs, (picture?.nodes.size ?? 0) * 20, (picture?.tasks.size ?? 0) * 0.6)
