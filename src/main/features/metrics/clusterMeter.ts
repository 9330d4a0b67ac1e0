// The figures of one cluster, read from all its nodes at once for as long as somebody wants them.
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

/** The figures of tasks are made as they are asked for. */
export interface Measured extends Omit<ClusterFigures, 'tasks'> {
  readonly tasks: Iterable<TaskFigures>
  readonly tasksOf: (of: TasksOf) => TaskFigures[]
}

export interface MeterParts {
  /** Connects, and waits until the live picture is there. @throws AppError what keeps it from that */
  readonly connect: (signal: AbortSignal) => Promise<unknown>
  /** The live picture as it was last seen; null while there is no link. Connects nothing. */
  readonly picture: () => ClusterState | null
  readonly open: (nodeId: string, signal: AbortSignal) => Promise<Reader>
  /** Told once for each time that all nodes were asked. */
  readonly onRound: (figures: Measured, picture: ClusterState) => void
  /** Nothing is read any more. */
  readonly onRest: () => void
}

/** Milliseconds from one reading to the next while somebody looks. */
const watchedMs = 5_000
/** The same while nobody does, for the history. */
const unwatchedMs = 60_000
/** Rates need two readings: the second follows soon. */
const secondMs = 1_000
/** Of the time between two readings: nodes that answer later than this are shown when they do, those of a tenth of it together. */
const togetherShare = 0.3
const soonShare = 0.1
/** While nobody looks, a round waits so long for slow nodes. */
const patientMs = 20_000
/** Whoever goes from page to page finds the readers still there, for so many readings. */
const lingerRounds = 6
/** So many nodes are reached at once. */
const opening = 12
/** So many are asked at once, and the next ones so many milliseconds later: their answers would keep the program busy. */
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

  /** All figures again with each reading. @throws AppError what keeps the cluster from being read at all */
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

  /** Whether it is read once a minute while nobody looks. */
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
      // Without a picture there is nothing new to tell; what was told last grows old, and says so.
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
      // Each page that opens asks for a round, which in a large cluster is seconds of work: it comes only a little sooner.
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
    // Whoever has no figures yet does not wait longer for those of a large cluster.
    const pace = this.#latest === null ? watchedMs : paceOf(picture)
    const over = new AbortController()
    const until = AbortSignal.any([signal, over.signal])
    // Whoever comes to look ends the patience.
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

  /** Once for all that come late together. */
  async #tellSoon(picture: ClusterState, signal: AbortSignal): Promise<void> {
    if (this.#isTelling || this.#listeners.size === 0) return
    this.#isTelling = true
    await pause(soonShare * paceOf(picture), signal)
    this.#isTelling = false
    if (!signal.aborted) this.#tell(picture)
  }

  #tell(picture: ClusterState): void {
    // What a node used before it went down says nothing of now.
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

/** Big clusters are read more slowly, so that this never takes more than a small part of the program's time. */
const paceOf = (picture: ClusterState | null): number =>
  Math.max(watchedMs, (picture?.nodes.size ?? 0) * 20, (picture?.tasks.size ?? 0) * 0.6)
