// Follows live logs with one Docker log stream per service. The streams alone are unreliable: they never end for a
// finished task, go silent after a node disconnects, and can miss the last lines of a short-lived task. The follower
// therefore also polls the tasks, and reopens a stream or rereads a task when it detects a gap.
import { AppError } from '../../../shared/errors.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Engine } from '../docker/engine.ts'
import { Slots } from '../jobs/slots.ts'
import { hasEnded } from '../state/taskPhase.ts'
import { LineWindow } from './lineWindow.ts'
import { stamp, type Line } from './lines.ts'
import { logOf, openLog, secondsOf, type LogRequest } from './openLog.ts'
import { noteOf, type Written } from './past.ts'
import { goneText, isReachable, nodeName, ownEngine, readScene, type LogTarget, type Scene } from './scene.ts'
import type { SeenLines } from './seenLines.ts'
import { pause } from '../../../shared/util/pause.ts'

const lookEvery = 2_000
const suspectAfter = 30_000
/** Node clocks differ, so a reopened stream starts this much earlier and duplicates are dropped. */
const margin = 5_000
/**
 * Docker finds the last n lines quickly, but scans the whole file to find a timestamp. After a short gap, this tail limit
 * saves it from reading gigabytes.
 */
const recentLines = 20_000
/** A task is assumed to write at most RECENT_TAIL_LINES in this time. */
const recent = 10_000
/** The longest time that Swarm reports a disconnected node as ready. */
const unnoticed = 60_000
/** If there are too few sockets for one stream per service, each service is polled at this interval instead. */
const turnEvery = 1_000
/** The number of lines per task that a poll requests first. Larger tails are slower for the node. */
const turnLines = 1_000

export type EngineOf = (signal: AbortSignal) => Promise<Engine>

/** The log stream of one service, task or container. */
interface Carrier extends Pick<LogRequest, 'kind' | 'id' | 'writer'> {
  /** The time of the newest line, or the start time before any line arrives, in epoch milliseconds. */
  newest: number
  /** When the stream was last known to be up to date, in epoch milliseconds on the local clock. */
  completeAt: number
  reopenFrom: number | null
  round: AbortController
}

export class LogFollower {
  readonly #engineOf: EngineOf
  /** Set if the target is a node whose containers are followed directly on its engine. */
  readonly #ownOf: EngineOf | null
  readonly #target: LogTarget
  readonly #seen: SeenLines
  readonly #window = new LineWindow()
  readonly #news: Exclude<Written, readonly Line[]>[] = []
  readonly #from: number
  readonly #tasksAtFirst: readonly Task[]
  readonly #carriers = new Map<string, Carrier>()
  readonly #working = new Set<Promise<void>>()
  /** Service names by ID. */
  readonly #names = new Map<string, string>()
  /** The last reported state by task ID: true if the task has stopped. */
  readonly #told = new Map<string, boolean>()
  /** Tasks whose output was complete when last read. */
  readonly #finished: Set<string>
  /** For each unreachable node, the start of the gap in its logs, in epoch milliseconds. */
  readonly #away = new Map<string, number>()
  readonly #heardAt = new Map<string, number>()
  /** Limits concurrent requests when services are polled. */
  #slots: Slots | null = null
  #over = false
  #lastTrouble = ''

  /** @param from the start time, in epoch milliseconds on the manager's clock */
  constructor(
    engineOf: EngineOf,
    target: LogTarget,
    seen: SeenLines,
    scene: Scene,
    from: number,
    ownOf: EngineOf | null = null,
  ) {
    this.#engineOf = engineOf
    this.#ownOf = ownOf
    this.#target = target
    this.#seen = seen
    this.#from = from
    this.#tasksAtFirst = scene.tasks
    this.#finished = new Set(scene.tasks.filter((task) => hasEnded(task.phase)).map((task) => task.id))
    for (const task of scene.tasks) {
      this.#told.set(task.id, hasEnded(task.phase))
      if (task.nodeId !== null && !isReachable(scene, task)) this.#away.set(task.nodeId, from - unnoticed)
    }
    for (const { id, name } of scene.services) this.#names.set(id, name)
  }

  /** Ends when the target task finishes, the target is removed, or the signal aborts. */
  async *written(signal: AbortSignal): AsyncGenerator<Written, void, undefined> {
    const stop = new AbortController()
    const inner = AbortSignal.any([signal, stop.signal])
    if (this.#target.kind === 'task') this.#begin({ kind: 'task', id: this.#target.id }, inner)
    else if (this.#ownOf !== null) this.#lookAtContainers(this.#tasksAtFirst, inner)
    else for (const id of this.#names.keys()) this.#begin({ kind: 'service', id }, inner)
    this.#work(this.#look(inner))
    try {
      while (!signal.aborted) {
        for (let news = this.#news.shift(); news !== undefined; news = this.#news.shift()) yield news
        const lines = await this.#window.take(inner)
        if (lines === null) break
        if (lines.length > 0) yield lines
      }
      yield* this.#news.splice(0)
    } finally {
      stop.abort()
      this.#stopRounds()
      await Promise.all(this.#working)
    }
  }

  #work(work: Promise<void>): void {
    const settled = work.catch(() => undefined).then(() => void this.#working.delete(settled))
    this.#working.add(settled)
  }

  #begin(what: Pick<Carrier, 'kind' | 'id' | 'writer'>, signal: AbortSignal): void {
    const carrier: Carrier = {
      ...what,
      newest: this.#from,
      completeAt: Date.now(),
      reopenFrom: null,
      round: new AbortController(),
    }
    this.#carriers.set(what.id, carrier)
    this.#work(this.#carry(carrier, signal))
  }

  /** Copies lines from Docker into the reorder buffer, and reopens the stream whenever it ends. */
  async #carry(carrier: Carrier, signal: AbortSignal): Promise<void> {
    const isWanted = (): boolean => !signal.aborted && !this.#over && this.#carriers.has(carrier.id)
    let wait = 500
    while (isWanted()) {
      const round = new AbortController()
      carrier.round = round
      const from = carrier.reopenFrom ?? carrier.newest
      carrier.reopenFrom = null
      const began = Date.now()
      try {
        const engine = await (this.#ownOf ?? this.#engineOf)(signal)
        const until = AbortSignal.any([signal, round.signal])
        const most = mostStreams(engine)
        if (this.#carriers.size <= most) await this.#carryRound(engine, carrier, from, true, until)
        else {
          this.#slots ??= new Slots(most)
          const leave = await this.#slots.take(until)
          await this.#carryRound(engine, carrier, from, false, until).finally(leave)
          carrier.completeAt = began
          await pause(turnEvery, signal)
          continue
        }
      } catch (error) {
        if (!isWanted()) break
        if (round.signal.aborted) continue
        if (isGone(error)) {
          this.#carriers.delete(carrier.id)
          if (this.#carriers.size === 0 && this.#ownOf === null) this.#endAsGone()
          break
        }
        this.#trouble(error)
      }
      wait = Date.now() - began > 5_000 ? 500 : Math.min(10_000, wait * 2)
      await pause(wait, signal)
    }
    if (this.#over) this.#window.close()
  }

  async #carryRound(
    engine: Engine,
    carrier: Carrier,
    from: number,
    follow: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { kind, id, writer } = carrier
    const since = secondsOf(from - margin)
    // True on the first open and after a short gap.
    const isRecent = carrier.newest - from < recent && Date.now() - carrier.completeAt < recent
    const request = {
      kind,
      id,
      follow,
      since,
      silence: follow ? null : suspectAfter,
      ...(writer && { writer }),
    }
    const few = isRecent && !follow ? await fewLines(engine, { ...request, tail: turnLines }, signal) : null
    const tail = isRecent ? recentLines : 'all'
    const batches = few === null ? (await openLog(engine, { ...request, tail }, signal)).batches : [few]
    this.#lastTrouble = ''
    await this.#put(batches, carrier, signal)
  }

  async #put(
    batches: AsyncIterable<readonly Line[]> | Iterable<readonly Line[]>,
    carrier: Carrier | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const isNew = this.#seen.pass()
    for await (const batch of batches) {
      if (carrier !== undefined) carrier.completeAt = Date.now()
      for (const line of batch) {
        this.#heardAt.set(line.taskId, Date.now())
        if (!isNew(line)) continue
        if (carrier !== undefined) carrier.newest = Math.max(carrier.newest, Date.parse(line.at))
        await this.#window.put(line, signal)
      }
    }
  }

  /** Polls tasks and nodes to fill the gaps that the streams leave. */
  async #look(signal: AbortSignal): Promise<void> {
    let checkedAt = Date.now()
    while (!signal.aborted && !this.#over) {
      await pause(lookEvery, signal)
      if (signal.aborted) return
      try {
        const engine = await this.#engineOf(signal)
        const own = (await this.#ownOf?.(signal).catch(() => null)) ?? null
        const engines = own !== null && this.#target.kind === 'node' ? [[this.#target.id, own] as const] : []
        const scene = { ...(await readScene(engine, this.#target, signal)), own: new Map(engines) }
        this.#lookAtServices(scene, mostStreams(own ?? engine), signal)
        if (this.#ownOf !== null) this.#lookAtContainers(scene.tasks, signal)
        this.#lookAtNodes(scene)
        this.#lookAtTasks(scene)
        await this.#lookAtEnded(engine, scene, signal)
        if (Date.now() - checkedAt >= suspectAfter) {
          checkedAt = Date.now()
          await this.#lookAtSilent(engine, scene, signal)
        }
      } catch (error) {
        if (signal.aborted) return
        if (isGone(error)) this.#endAsGone()
      }
    }
  }

  /** Services can be added to or removed from the target. */
  #lookAtServices(scene: Scene, mostStreams: number, signal: AbortSignal): void {
    if (this.#target.kind === 'task') return
    const there = new Set(scene.services.map((service) => service.id))
    for (const [id, name] of this.#names) {
      if (there.has(id)) continue
      this.#names.delete(id)
      this.#carriers.get(id)?.round.abort()
      this.#carriers.delete(id)
      this.#tell(this.#target.kind === 'node' ? `${name} left this node` : `${name} was removed`)
    }
    const before = this.#carriers.size
    for (const { id, name } of scene.services) {
      if (this.#names.has(id)) continue
      this.#names.set(id, name)
      if (this.#ownOf === null) this.#begin({ kind: 'service', id }, signal)
    }
    // There are now too many streams, so switch to polling.
    if (before <= mostStreams && this.#carriers.size > mostStreams) this.#stopRounds()
  }

  /** `#drainStoppedTasks` reads the remaining lines of a stopped container. */
  #lookAtContainers(tasks: readonly Task[], signal: AbortSignal): void {
    const alive = tasks.filter((task) => !hasEnded(task.phase)).map((task) => logOf(task, true))
    for (const { id, round } of this.#carriers.values()) {
      if (alive.some((each) => each.id === id)) continue
      this.#carriers.delete(id)
      round.abort()
    }
    for (const each of alive) if (!this.#carriers.has(each.id)) this.#begin(each, signal)
  }

  #lookAtNodes(scene: Scene): void {
    const involved = new Set(scene.tasks.filter((task) => !hasEnded(task.phase)).map((task) => task.nodeId))
    for (const [id, node] of scene.nodes) {
      const since = this.#away.get(id)
      if (node.state !== 'ready' && since === undefined && involved.has(id)) {
        const newest = Math.max(...[...this.#carriers.values()].map((carrier) => carrier.newest), this.#from)
        this.#away.set(id, newest - unnoticed)
        this.#tell(`${node.hostname} is unreachable, so its logs are missing`)
      } else if (node.state === 'ready' && since !== undefined) {
        this.#away.delete(id)
        this.#tell(`${node.hostname} is back. The missed lines follow`)
        for (const carrier of this.#carriers.values()) openAgain(carrier, since)
      }
    }
  }

  #lookAtTasks(scene: Scene): void {
    const tasks = scene.tasks.filter((task) => this.#told.get(task.id) !== hasEnded(task.phase))
    for (const task of tasks) this.#told.set(task.id, hasEnded(task.phase))
    if (tasks.length > 0) this.#tell({ tasks })
  }

  /** Reads the remaining lines of each stopped task. If that task is the target, following ends. */
  async #lookAtEnded(engine: Engine, scene: Scene, signal: AbortSignal): Promise<void> {
    for (const task of scene.tasks) {
      if (!hasEnded(task.phase) || this.#finished.has(task.id) || !isReachable(scene, task)) continue
      this.#finished.add(task.id)
      const note = await this.#readRest(engine, task, scene, signal)
      if (note !== null) this.#tell(note)
    }
    const [only] = scene.tasks
    if (this.#target.kind === 'task' && only !== undefined && this.#finished.has(only.id)) this.#end()
  }

  /** Reads the lines after the task's last delivered line. @returns a note if lines are missing */
  async #readRest(engine: Engine, task: Task, scene: Scene, signal: AbortSignal): Promise<string | null> {
    const newest = this.#seen.newestOf(task.id)
    const since = secondsOf(Date.parse(newest ?? task.createdAt) - margin)
    const isLong = newest === null || Date.parse(task.since) - Date.parse(newest) > recent
    const tail = isLong ? 'all' : recentLines
    const own = ownEngine(scene, task)
    try {
      const request = {
        ...logOf(task, own !== null),
        follow: false,
        tail,
        since,
        silence: 30_000,
      } as const
      const log = await openLog(own ?? engine, request, signal)
      await this.#put(log.batches, this.#carrierOf(task), signal)
      return null
    } catch (error) {
      return noteOf(error, nodeName(scene, task.nodeId), own !== null)
    }
  }

  /** A task also looks silent if its node lost the log subscription. Fetching its last line reveals that. */
  async #lookAtSilent(engine: Engine, scene: Scene, signal: AbortSignal): Promise<void> {
    // Container logs do not use Swarm log subscriptions.
    if (this.#ownOf !== null) return
    const now = Date.now()
    const silent = scene.tasks
      .filter((task) => task.phase === 'running' && isReachable(scene, task))
      .filter((task) => now - (this.#heardAt.get(task.id) ?? 0) >= suspectAfter)
      .slice(0, 8)
    for (const task of silent) {
      const last = await lastLine(engine, task, signal)
      if (last === null || !this.#isMissing(last)) continue
      await pause(1_500, signal)
      if (!this.#isMissing(last)) continue
      const carrier = this.#carrierOf(task)
      if (carrier !== undefined)
        openAgain(carrier, Date.parse(this.#seen.newestOf(task.id) ?? task.createdAt))
      return
    }
  }

  #isMissing(line: Line): boolean {
    const newest = this.#seen.newestOf(line.taskId)
    return newest === null ? !this.#seen.isOld(line) : stamp(newest) < stamp(line.at)
  }

  #carrierOf(task: Task): Carrier | undefined {
    if (this.#ownOf !== null) return this.#carriers.get(task.containerId ?? '')
    return this.#carriers.get(this.#target.kind === 'task' ? task.id : task.serviceId)
  }

  #stopRounds(): void {
    for (const carrier of this.#carriers.values()) carrier.round.abort()
  }

  #endAsGone(): void {
    if (!this.#over) this.#tell(goneText(this.#target))
    this.#end()
  }

  #end(): void {
    this.#over = true
    this.#stopRounds()
    this.#window.close()
  }

  #trouble(error: unknown): void {
    const text = error instanceof AppError ? error.message : 'Docker closed the log stream.'
    if (text === this.#lastTrouble) return
    this.#lastTrouble = text
    this.#tell(`Logs may be delayed: ${text}`)
  }

  #tell(news: Exclude<Written, readonly Line[]>): void {
    this.#news.push(news)
    this.#window.nudge()
  }
}

/** Reserves half of the sockets for other requests. */
const mostStreams = ({ maxSockets }: Engine): number =>
  maxSockets === undefined ? Infinity : Math.max(1, Math.floor(maxSockets / 2))

const isGone = (error: unknown): boolean => error instanceof AppError && error.code === 'engine.notFound'

function openAgain(carrier: Carrier, from: number): void {
  carrier.reopenFrom = Math.min(from, carrier.reopenFrom ?? Infinity)
  carrier.round.abort()
}

/** Returns null if any task reaches the tail limit, because it may have more lines. */
async function fewLines(
  engine: Engine,
  request: LogRequest & { readonly tail: number },
  signal: AbortSignal,
): Promise<readonly Line[] | null> {
  const lines: Line[] = []
  const counts = new Map<string, number>()
  for await (const batch of (await openLog(engine, request, signal)).batches) {
    for (const line of batch) {
      lines.push(line)
      const count = (counts.get(line.taskId) ?? 0) + 1
      if (count >= request.tail) return null
      counts.set(line.taskId, count)
    }
  }
  return lines
}

async function lastLine(engine: Engine, task: Task, signal: AbortSignal): Promise<Line | null> {
  try {
    const request = {
      kind: 'task',
      id: task.id,
      follow: false,
      tail: 1,
      since: null,
      silence: 5_000,
    } as const
    const log = await openLog(engine, request, signal)
    let last: Line | null = null
    for await (const batch of log.batches) last = batch.at(-1) ?? last
    return last
  } catch (error) {
    noteOf(error, '')
    return null
  }
}
