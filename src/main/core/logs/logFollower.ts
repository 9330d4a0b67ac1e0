// Streams live logs, using one Docker log stream per service. Docker's streams have these problems:
// - They stay open after a task has finished.
// - They stop delivering lines after a node disconnects.
// - They can miss the last lines of a short-lived task.
// This module therefore also polls the tasks. If lines are missing, it reopens the stream or rereads the
// task's log.
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../docker/engine.ts'
import { isNotFound } from '../docker/notFound.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { hasEnded } from '../state/taskPhase.ts'
import { ReorderBuffer } from './reorderBuffer.ts'
import { toSortKey, type Line } from './lineReader.ts'
import { getLogSource, openLog, toUnixSeconds, type LogRequest } from './openLog.ts'
import { describeReadFailure, type LogEvent } from './readHistory.ts'
import {
  describeRemovedTarget,
  isReachable,
  nodeName,
  findNodeEngine,
  readLogContext,
  type LogTarget,
  type LogContext,
} from './logContext.ts'
import type { LineDeduplicator } from './lineDeduplicator.ts'
import { pause } from '#shared/util/pause.ts'
import { tryReadLogTail } from './readLogTail.ts'

const TASK_POLL_INTERVAL_MS = 2_000
const SILENCE_THRESHOLD_MS = 30_000
/** A reopened stream starts this much earlier, because node clocks may differ. Duplicate lines are dropped. */
const CLOCK_SKEW_MS = 5_000
/**
 * The number of lines to request (`tail`) when a stream is reopened after a short interruption. Without
 * `tail`, Docker would scan the whole log file to find the `since` time, and the file can be gigabytes.
 */
const RECENT_TAIL_LINES = 20_000
/**
 * After an interruption up to this long, the last `RECENT_TAIL_LINES` lines are assumed to include all missed
 * lines. After a longer interruption, the stream is reopened with `tail: 'all'`.
 */
const RECENT_GAP_MS = 10_000
/** How long Swarm can take to mark a disconnected node as down. */
const NODE_DOWN_DELAY_MS = 60_000
/**
 * The interval for polling service logs. Polling replaces streaming if there are too few sockets for one
 * stream per service.
 */
const LOG_POLL_INTERVAL_MS = 1_000
/**
 * The initial number of lines per task that a poll requests. Large requests are slow, so the poll requests
 * more only if needed.
 */
const POLL_TAIL_LINES = 1_000

export type EngineProvider = (signal: AbortSignal) => Promise<Engine>

/** The log stream of one service, task or container. */
interface FollowedStream extends Pick<LogRequest, 'kind' | 'id' | 'writer'> {
  /**
   * The timestamp of the newest line, in epoch milliseconds. Until the first line arrives, this is the time at
   * which live streaming started.
   */
  newest: number
  /** When the stream was last known to be up to date, in epoch milliseconds on the local clock. */
  completeAt: number
  reopenFrom: number | null
  attempt: AbortController
}

export class LogFollower {
  readonly #getEngine: EngineProvider
  /**
   * Provides a direct connection to the node whose logs are shown. Null if the logs are read through a
   * manager.
   */
  readonly #getNodeEngine: EngineProvider | null
  readonly #target: LogTarget
  readonly #seen: LineDeduplicator
  readonly #buffer = new ReorderBuffer()
  readonly #pendingEvents: Exclude<LogEvent, readonly Line[]>[] = []
  readonly #from: number
  readonly #initialTasks: readonly Task[]
  readonly #streams = new Map<string, FollowedStream>()
  readonly #pendingWork = new Set<Promise<void>>()
  readonly #serviceNamesById = new Map<string, string>()
  /** Maps each task ID sent to the client to whether that task was reported as stopped. */
  readonly #reportedTasks = new Map<string, boolean>()
  /** Stopped tasks whose logs do not need to be read again. */
  readonly #fullyReadTaskIds: Set<string>
  /** For each unreachable node, the start of the gap in its logs, in epoch milliseconds. */
  readonly #unreachableSince = new Map<string, number>()
  readonly #lastLineAt = new Map<string, number>()
  /** Consecutive timeouts of the check for silent tasks, by task ID. */
  readonly #timeouts = new Map<string, number>()
  /** Limits concurrent requests when services are polled. */
  #slots: Semaphore | null = null
  #isDone = false
  #lastError = ''

  /** @param from the start time, in epoch milliseconds on the manager's clock */
  constructor(
    getEngine: EngineProvider,
    target: LogTarget,
    seen: LineDeduplicator,
    context: LogContext,
    from: number,
    getNodeEngine: EngineProvider | null = null,
  ) {
    this.#getEngine = getEngine
    this.#getNodeEngine = getNodeEngine
    this.#target = target
    this.#seen = seen
    this.#from = from
    this.#initialTasks = context.tasks
    this.#fullyReadTaskIds = new Set(
      context.tasks.filter((task) => hasEnded(task.phase)).map((task) => task.id),
    )
    for (const task of context.tasks) {
      this.#reportedTasks.set(task.id, hasEnded(task.phase))
      if (task.nodeId !== null && !isReachable(context, task))
        this.#unreachableSince.set(task.nodeId, from - NODE_DOWN_DELAY_MS)
    }
    for (const { id, name } of context.services) this.#serviceNamesById.set(id, name)
  }

  /** Ends when the target task finishes, the target is removed, or the signal aborts. */
  async *events(signal: AbortSignal): AsyncGenerator<LogEvent, void, undefined> {
    const stop = new AbortController()
    const innerSignal = AbortSignal.any([signal, stop.signal])
    if (this.#target.kind === 'task') this.#startStream({ kind: 'task', id: this.#target.id }, innerSignal)
    else if (this.#getNodeEngine !== null) this.#syncContainers(this.#initialTasks, innerSignal)
    else
      for (const id of this.#serviceNamesById.keys()) this.#startStream({ kind: 'service', id }, innerSignal)
    this.#track(this.#pollTasks(innerSignal))
    try {
      while (!signal.aborted) {
        for (
          let event = this.#pendingEvents.shift();
          event !== undefined;
          event = this.#pendingEvents.shift()
        )
          yield event
        const lines = await this.#buffer.take(innerSignal)
        if (lines === null) break
        if (lines.length > 0) yield lines
      }
      yield* this.#pendingEvents.splice(0)
    } finally {
      stop.abort()
      this.#abortStreams()
      await Promise.all(this.#pendingWork)
    }
  }

  #track(work: Promise<void>): void {
    const settled = work.catch(() => undefined).then(() => void this.#pendingWork.delete(settled))
    this.#pendingWork.add(settled)
  }

  #startStream(source: Pick<FollowedStream, 'kind' | 'id' | 'writer'>, signal: AbortSignal): void {
    const stream: FollowedStream = {
      ...source,
      newest: this.#from,
      completeAt: Date.now(),
      reopenFrom: null,
      attempt: new AbortController(),
    }
    this.#streams.set(source.id, stream)
    this.#track(this.#followStream(stream, signal))
  }

  /** Copies lines from Docker into the reorder buffer, and reopens the stream whenever it ends. */
  async #followStream(stream: FollowedStream, signal: AbortSignal): Promise<void> {
    const shouldContinue = (): boolean => !signal.aborted && !this.#isDone && this.#streams.has(stream.id)
    let retryDelayMs = 500
    while (shouldContinue()) {
      const attempt = new AbortController()
      stream.attempt = attempt
      const from = stream.reopenFrom ?? stream.newest
      stream.reopenFrom = null
      const startedAt = Date.now()
      try {
        const engine = await (this.#getNodeEngine ?? this.#getEngine)(signal)
        const attemptSignal = AbortSignal.any([signal, attempt.signal])
        const limit = maxStreams(engine)
        if (this.#streams.size <= limit) await this.#readStream(engine, stream, from, true, attemptSignal)
        else {
          this.#slots ??= new Semaphore(limit)
          const release = await this.#slots.acquire(attemptSignal)
          await this.#readStream(engine, stream, from, false, attemptSignal).finally(release)
          stream.completeAt = startedAt
          await pause(LOG_POLL_INTERVAL_MS, signal)
          continue
        }
      } catch (error) {
        if (!shouldContinue()) break
        if (attempt.signal.aborted) continue
        if (isNotFound(error)) {
          this.#streams.delete(stream.id)
          if (this.#streams.size === 0 && this.#getNodeEngine === null) this.#endAsRemoved()
          break
        }
        this.#reportError(error)
      }
      retryDelayMs = Date.now() - startedAt > 5_000 ? 500 : Math.min(10_000, retryDelayMs * 2)
      await pause(retryDelayMs, signal)
    }
    if (this.#isDone) this.#buffer.close()
  }

  async #readStream(
    engine: Engine,
    stream: FollowedStream,
    from: number,
    follow: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { kind, id, writer } = stream
    const since = toUnixSeconds(from - CLOCK_SKEW_MS)
    // A new or briefly interrupted stream can catch up by reading only the tail of the log.
    const isRecent = stream.newest - from < RECENT_GAP_MS && Date.now() - stream.completeAt < RECENT_GAP_MS
    const request = {
      kind,
      id,
      follow,
      since,
      silence: follow ? null : SILENCE_THRESHOLD_MS,
      ...(writer && { writer }),
    }
    const shortTail =
      isRecent && !follow ? await readShortTail(engine, { ...request, tail: POLL_TAIL_LINES }, signal) : null
    const tail = isRecent ? RECENT_TAIL_LINES : 'all'
    const batches =
      shortTail === null ? (await openLog(engine, { ...request, tail }, signal)).batches : [shortTail]
    this.#lastError = ''
    await this.#bufferNewLines(batches, stream, signal)
  }

  async #bufferNewLines(
    batches: AsyncIterable<readonly Line[]> | Iterable<readonly Line[]>,
    stream: FollowedStream | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const isNew = this.#seen.createFilter()
    for await (const batch of batches) {
      if (stream !== undefined) stream.completeAt = Date.now()
      for (const line of batch) {
        this.#lastLineAt.set(line.taskId, Date.now())
        if (!isNew(line)) continue
        if (stream !== undefined) stream.newest = Math.max(stream.newest, Date.parse(line.at))
        await this.#buffer.put(line, signal)
      }
    }
  }

  /** Polls tasks and nodes to detect and fetch log lines that Docker's streams did not deliver. */
  async #pollTasks(signal: AbortSignal): Promise<void> {
    let checkedAt = Date.now()
    while (!signal.aborted && !this.#isDone) {
      await pause(TASK_POLL_INTERVAL_MS, signal)
      if (signal.aborted) return
      try {
        const engine = await this.#getEngine(signal)
        const nodeEngine = (await this.#getNodeEngine?.(signal).catch(() => null)) ?? null
        const engines =
          nodeEngine !== null && this.#target.kind === 'node' ? [[this.#target.id, nodeEngine] as const] : []
        const context = {
          ...(await readLogContext(engine, this.#target, signal)),
          nodeEngines: new Map(engines),
        }
        this.#syncServices(context, maxStreams(nodeEngine ?? engine), signal)
        if (this.#getNodeEngine !== null) this.#syncContainers(context.tasks, signal)
        this.#checkNodes(context)
        this.#reportTaskChanges(context)
        await this.#drainStoppedTasks(engine, context, signal)
        if (Date.now() - checkedAt >= SILENCE_THRESHOLD_MS) {
          checkedAt = Date.now()
          await this.#checkSilentTasks(engine, context, signal)
        }
      } catch (error) {
        if (signal.aborted) return
        if (isNotFound(error)) this.#endAsRemoved()
      }
    }
  }

  /** Opens and closes log streams as services are added to or removed from the target. */
  #syncServices(context: LogContext, maxStreams: number, signal: AbortSignal): void {
    if (this.#target.kind === 'task') return
    const currentIds = new Set(context.services.map((service) => service.id))
    for (const [id, name] of this.#serviceNamesById) {
      if (currentIds.has(id)) continue
      this.#serviceNamesById.delete(id)
      this.#streams.get(id)?.attempt.abort()
      this.#streams.delete(id)
      this.#emit(this.#target.kind === 'node' ? `${name} no longer runs on this node` : `${name} was removed`)
    }
    const before = this.#streams.size
    for (const { id, name } of context.services) {
      if (this.#serviceNamesById.has(id)) continue
      this.#serviceNamesById.set(id, name)
      if (this.#getNodeEngine === null) this.#startStream({ kind: 'service', id }, signal)
    }
    // If there are now more than `maxStreams` streams, abort all of them so that they switch to polling.
    if (before <= maxStreams && this.#streams.size > maxStreams) this.#abortStreams()
  }

  /**
   * Keeps one stream per running container. `#drainStoppedTasks` reads the last lines of stopped containers.
   */
  #syncContainers(tasks: readonly Task[], signal: AbortSignal): void {
    const runningSources = tasks
      .filter((task) => !hasEnded(task.phase))
      .map((task) => getLogSource(task, true))
    for (const { id, attempt } of this.#streams.values()) {
      if (runningSources.some((each) => each.id === id)) continue
      this.#streams.delete(id)
      attempt.abort()
    }
    for (const each of runningSources) if (!this.#streams.has(each.id)) this.#startStream(each, signal)
  }

  #checkNodes(context: LogContext): void {
    const nodesWithTasks = new Set(
      context.tasks.filter((task) => !hasEnded(task.phase)).map((task) => task.nodeId),
    )
    for (const [id, node] of context.nodes) {
      const since = this.#unreachableSince.get(id)
      if (node.state !== 'ready' && since === undefined && nodesWithTasks.has(id)) {
        const newest = Math.max(...[...this.#streams.values()].map((stream) => stream.newest), this.#from)
        this.#unreachableSince.set(id, newest - NODE_DOWN_DELAY_MS)
        this.#emit(`${node.hostname} is unreachable, so its logs are missing`)
      } else if (node.state === 'ready' && since !== undefined) {
        this.#unreachableSince.delete(id)
        this.#emit(`${node.hostname} is back. The missed log lines are shown below`)
        for (const stream of this.#streams.values()) reopenStream(stream, since)
      }
    }
  }

  #reportTaskChanges(context: LogContext): void {
    const tasks = context.tasks.filter((task) => this.#reportedTasks.get(task.id) !== hasEnded(task.phase))
    for (const task of tasks) this.#reportedTasks.set(task.id, hasEnded(task.phase))
    if (tasks.length > 0) this.#emit({ tasks })
  }

  /**
   * Reads the remaining lines of each stopped task. If the user is viewing a single task and it has stopped,
   * streaming ends.
   */
  async #drainStoppedTasks(engine: Engine, context: LogContext, signal: AbortSignal): Promise<void> {
    for (const task of context.tasks) {
      if (!hasEnded(task.phase) || this.#fullyReadTaskIds.has(task.id) || !isReachable(context, task))
        continue
      this.#fullyReadTaskIds.add(task.id)
      const note = await this.#readRest(engine, task, context, signal)
      if (note !== null) this.#emit(note)
    }
    const [targetTask] = context.tasks
    if (this.#target.kind === 'task' && targetTask !== undefined && this.#fullyReadTaskIds.has(targetTask.id))
      this.#end()
  }

  /**
   * Reads the lines of a stopped task that have not been delivered yet.
   * @returns a message for the user if the lines could not be read, otherwise null
   */
  async #readRest(
    engine: Engine,
    task: Task,
    context: LogContext,
    signal: AbortSignal,
  ): Promise<string | null> {
    const newest = this.#seen.newestOf(task.id)
    const since = toUnixSeconds(Date.parse(newest ?? task.createdAt) - CLOCK_SKEW_MS)
    const isLong = newest === null || Date.parse(task.since) - Date.parse(newest) > RECENT_GAP_MS
    const tail = isLong ? 'all' : RECENT_TAIL_LINES
    const nodeEngine = findNodeEngine(context, task)
    try {
      const request = {
        ...getLogSource(task, nodeEngine !== null),
        follow: false,
        tail,
        since,
        silence: 30_000,
      } as const
      const log = await openLog(nodeEngine ?? engine, request, signal)
      await this.#bufferNewLines(log.batches, this.#findStream(task), signal)
      return null
    } catch (error) {
      return describeReadFailure(error, nodeName(context, task.nodeId), task, nodeEngine !== null)
    }
  }

  /**
   * Detects nodes that have stopped streaming their logs. For each task that has been silent recently,
   * fetches its last log line and checks whether the stream delivered that line.
   */
  async #checkSilentTasks(engine: Engine, context: LogContext, signal: AbortSignal): Promise<void> {
    // Only streams that go through a manager can stall silently, so a direct connection needs no check.
    if (this.#getNodeEngine !== null) return
    const now = Date.now()
    const silent = context.tasks
      .filter((task) => task.phase === 'running' && isReachable(context, task))
      .filter((task) => now - (this.#lastLineAt.get(task.id) ?? 0) >= SILENCE_THRESHOLD_MS)
      .slice(0, 8)
    for (const task of silent) {
      const request = { kind: 'task', id: task.id, tail: 1, silence: 5_000 } as const
      const { lines, error } = await tryReadLogTail(engine, request, signal)
      const note = error && describeReadFailure(error, nodeName(context, task.nodeId), task)
      // One timeout can be a busy node.
      const timeouts = error?.code === 'timeout' ? (this.#timeouts.get(task.id) ?? 0) + 1 : 0
      this.#timeouts.set(task.id, timeouts)
      if (note !== null && timeouts === 2) this.#emit(note)
      const last = error === null ? lines.at(-1) : undefined
      if (last === undefined || !this.#isMissing(last)) continue
      await pause(1_500, signal)
      if (!this.#isMissing(last)) continue
      const stream = this.#findStream(task)
      if (stream !== undefined)
        reopenStream(stream, Date.parse(this.#seen.newestOf(task.id) ?? task.createdAt))
      return
    }
  }

  #isMissing(line: Line): boolean {
    const newest = this.#seen.newestOf(line.taskId)
    return newest === null ? !this.#seen.isOld(line) : toSortKey(newest) < toSortKey(line.at)
  }

  #findStream(task: Task): FollowedStream | undefined {
    if (this.#getNodeEngine !== null) return this.#streams.get(task.containerId ?? '')
    return this.#streams.get(this.#target.kind === 'task' ? task.id : task.serviceId)
  }

  #abortStreams(): void {
    for (const stream of this.#streams.values()) stream.attempt.abort()
  }

  #endAsRemoved(): void {
    if (!this.#isDone) this.#emit(describeRemovedTarget(this.#target))
    this.#end()
  }

  #end(): void {
    this.#isDone = true
    this.#abortStreams()
    this.#buffer.close()
  }

  #reportError(error: unknown): void {
    const text = error instanceof AppError ? error.message : 'Docker closed the log stream.'
    if (text === this.#lastError) return
    this.#lastError = text
    this.#emit(`Logs may be delayed: ${text}`)
  }

  #emit(event: Exclude<LogEvent, readonly Line[]>): void {
    this.#pendingEvents.push(event)
    this.#buffer.wake()
  }
}

/** Log streams may use only half of the connection's sockets, so that other requests are not blocked. */
const maxStreams = ({ maxSockets }: Engine): number =>
  maxSockets === undefined ? Infinity : Math.max(1, Math.floor(maxSockets / 2))

function reopenStream(stream: FollowedStream, from: number): void {
  stream.reopenFrom = Math.min(from, stream.reopenFrom ?? Infinity)
  stream.attempt.abort()
}

/**
 * Reads up to `request.tail` lines from the end of each task's log. Returns null if a task reaches that
 * limit, because older lines may be missing.
 */
async function readShortTail(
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
