// Reads log history in time order across tasks. Docker returns a service's lines grouped by node, so each
// task is read separately and the results are merged.
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '../docker/engine.ts'
import { hasEnded } from '../state/taskPhase.ts'
import { MAX_LINE_BYTES, PIECE_BYTES, toSortKey, type Line } from './lineReader.ts'
import { mergeByTime, type TimedSource } from './mergeByTime.ts'
import { getLogSource, openLog } from './openLog.ts'
import { isReachable, nodeName, findNodeEngine, type LogContext } from './logContext.ts'
import type { LineDeduplicator } from './lineDeduplicator.ts'

/** One of: a sorted batch of lines, a message, the reason why lines are missing, or tasks that have started or stopped. */
export type LogEvent =
  | readonly Line[]
  | string
  | { readonly failure: string }
  | { readonly tasks: readonly Task[] }

export interface HistoryRequest {
  readonly tail: number | 'all'
  readonly since: string | null
}

/** Logs with up to this many lines are sorted in memory. Longer logs are merged as they stream in. */
const MAX_SORTED_LINES = 200_000
/**
 * Limits concurrent reads, to leave some SSH sessions free for other requests. With `docker system
 * dial-stdio`, each read needs its own session.
 */
const MAX_CONCURRENT_READS = 6
/** A node that sends no data for this long counts as unreachable. Large reads use the longer timeout below. */
const IDLE_TIMEOUT_MS = 10_000
const LONG_IDLE_TIMEOUT_MS = 60_000
const RECONNECT_TIMEOUT_MS = 15_000
const MAX_CLOCK_SKEW_MS = 300_000
/**
 * Docker splits long lines, and `tail` counts each piece as a line, so a response can start mid-line. This
 * many extra pieces are requested to get the complete first line.
 */
const EXTRA_TAIL_PIECES = MAX_LINE_BYTES / PIECE_BYTES

/**
 * Yields the existing log lines and records them in `seen`, so that live streaming does not repeat them. If
 * a task's logs cannot be read, yields a message for the user instead of throwing.
 * @throws AppError `link.lost`, `cancelled`
 */
export async function* readHistory(
  engine: Engine,
  context: LogContext,
  request: HistoryRequest,
  seen: LineDeduplicator,
  signal: AbortSignal,
): AsyncGenerator<LogEvent, void, undefined> {
  const { tail, since } = request
  const from = since === null ? 0 : Number(since) * 1000 - MAX_CLOCK_SKEW_MS
  const tasks = context.tasks.filter(
    (task) => isReachable(context, task) && !(hasEnded(task.phase) && Date.parse(task.since) < from),
  )
  yield* toFailures(describeUnreachableNodes(context))
  const [service, ...others] = context.services
  const isSingleService = service !== undefined && others.length === 0
  const byEngine = Map.groupBy(tasks, (task) => findNodeEngine(context, task) ?? engine)
  if (tail !== 'all' && tasks.length * tail <= MAX_SORTED_LINES) {
    yield* readAndSort(engine, tasks, context, { ...request, tail }, seen, signal)
  } else if (
    isSingleService &&
    [...byEngine.values()].every((each) => maxConcurrentTasks(each) <= MAX_CONCURRENT_READS)
  ) {
    const notes: string[] = []
    const sources = tasks.map((task) => toTimedSource(engine, task, context, request, seen, notes, signal))
    for await (const lines of mergeByTime(sources)) yield lines
    yield* toFailures(notes)
  } else if (!isSingleService || context.getTargetEngine) {
    const max = Math.floor(MAX_SORTED_LINES / tasks.length)
    const hasOlder = yield* readAndSort(engine, tasks, context, { ...request, tail: max }, seen, signal)
    if (hasOlder) yield `Only the last ${max} lines of each task were read`
  } else {
    yield `${tasks.length} tasks wrote logs concurrently. Each task’s lines are in order, but lines from different tasks may be out of order`
    yield* readServiceLog(engine, service.id, request, seen, signal)
  }
}

const toFailures = (notes: Iterable<string>): LogEvent[] => [...notes].map((failure) => ({ failure }))

function* describeUnreachableNodes(context: LogContext): Generator<string, void, undefined> {
  const unreachableNodes = new Set(
    context.tasks.filter((task) => !isReachable(context, task)).map((task) => nodeName(context, task.nodeId)),
  )
  for (const node of unreachableNodes) yield `${node} is unreachable, so its logs are missing`
}

/**
 * Reads the last `tail` lines of each task and yields them in time order. Returns true if older lines exist.
 */
async function* readAndSort(
  engine: Engine,
  tasks: readonly Task[],
  context: LogContext,
  request: HistoryRequest & { readonly tail: number },
  seen: LineDeduplicator,
  signal: AbortSignal,
): AsyncGenerator<LogEvent, boolean, undefined> {
  let isTruncated = false
  const all: { line: Line; stamp: string }[] = []
  const notes: string[] = []
  const waiting = [...tasks]
  const worker = async (): Promise<void> => {
    for (let task = waiting.shift(); task !== undefined; task = waiting.shift()) {
      // Even if `tail` is 0, read the last line, so that live streaming can tell old lines from new ones.
      const tail = Math.max(1, request.tail)
      const { lines, hasOlder } = await readTail(engine, task, context, { ...request, tail }, notes, signal)
      isTruncated ||= hasOlder
      const [first] = lines
      if (first !== undefined && hasOlder) seen.setFloor(task.id, first.at)
      const isNew = seen.createFilter()
      for (const line of lines) if (isNew(line)) all.push({ line, stamp: toSortKey(line.at) })
    }
  }
  // Without forwarding, each request needs one of sshd's sessions.
  await Promise.all(Array.from({ length: engine.maxSockets === undefined ? 16 : 4 }, worker))
  yield* toFailures(notes)
  if (request.tail === 0) return isTruncated
  all.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  for (let from = 0; from < all.length; from += 500) {
    yield all.slice(from, from + 500).map((each) => each.line)
  }
  return isTruncated
}

/** May return fewer than `tail` lines, because Docker splits long lines and counts each piece as a line. */
async function readTail(
  engine: Engine,
  task: Task,
  context: LogContext,
  { tail, since }: HistoryRequest & { readonly tail: number },
  notes: string[],
  signal: AbortSignal,
): Promise<{ readonly lines: readonly Line[]; readonly hasOlder: boolean }> {
  const lines: Line[] = []
  const requestedTail = tail + EXTRA_TAIL_PIECES
  const failures: string[] = []
  const batches = readTask(engine, task, context, { tail: requestedTail, since }, failures, signal)
  let next = await batches.next()
  for (; next.done !== true; next = await batches.next()) for (const line of next.value) lines.push(line)
  if (failures.length > 0 && context.getTargetEngine && findNodeEngine(context, task) === null) {
    // Reading through the manager failed, so retry with a direct connection to the node. After an outage, a
    // direct connection recovers much sooner than the route through the manager.
    const limit = withTimeout(signal, RECONNECT_TIMEOUT_MS)
    const nodeEngine = await context.getTargetEngine(limit).catch(() => null)
    if (nodeEngine !== null && task.nodeId !== null) {
      const retryContext = { ...context, nodeEngines: new Map([[task.nodeId, nodeEngine]]) }
      return readTail(engine, task, retryContext, { tail, since }, notes, signal)
    }
  }
  for (const note of failures) if (!notes.includes(note)) notes.push(note)
  const isFull = next.value >= requestedTail
  // Drop the first line, which may be incomplete.
  if (isFull && lines.length > 1) lines.shift()
  return { lines: lines.slice(-tail), hasOlder: isFull || lines.length > tail }
}

function toTimedSource(
  engine: Engine,
  task: Task,
  context: LogContext,
  request: HistoryRequest,
  seen: LineDeduplicator,
  notes: string[],
  signal: AbortSignal,
): TimedSource {
  return {
    from: toSortKey(task.createdAt),
    open: async function* () {
      const isNew = seen.createFilter()
      for await (const batch of readTask(engine, task, context, request, notes, signal))
        yield batch.filter(isNew)
    },
  }
}

/**
 * Yields one task's lines. Returns the number of pieces read (`LineReader.pieces`), which can exceed the
 * number of lines because Docker splits long lines. If the read fails, adds a message to `notes`.
 */
async function* readTask(
  engine: Engine,
  task: Task,
  context: LogContext,
  { tail, since }: HistoryRequest,
  notes: string[],
  signal: AbortSignal,
): AsyncGenerator<Line[], number, undefined> {
  const nodeEngine = findNodeEngine(context, task)
  try {
    const request = {
      ...getLogSource(task, nodeEngine !== null),
      follow: false,
      tail,
      since,
      silence: tail === 'all' || tail > 5_000 ? LONG_IDLE_TIMEOUT_MS : IDLE_TIMEOUT_MS,
    }
    const log = await openLog(nodeEngine ?? engine, request, signal)
    return yield* log.batches
  } catch (error) {
    const note = describeReadFailure(error, nodeName(context, task.nodeId), task, nodeEngine !== null)
    if (note !== null && !notes.includes(note)) notes.push(note)
    return 0
  }
}

/** Extracts the cause from a manager's gRPC error. */
export const simplifyManagerError = (message: string): string =>
  /disconnected unexpectedly|is not available/.test(message)
    ? 'the manager has lost its connection to that node'
    : message.replace(/^.*(?:desc = |following reasons: )/s, '')

/**
 * Explains why a task's logs could not be read. Returns null if Docker has removed the task. Rethrows errors
 * that must abort reading for all tasks.
 */
export function describeReadFailure(
  error: unknown,
  node: string,
  task?: Task,
  isDirect = false,
): string | null {
  if (!(error instanceof AppError)) throw error
  // A lost direct connection affects only this node, so reading can continue for the other nodes.
  if (isDirect && error.code === 'link.lost') return `${node} is not responding, so its logs are missing`
  switch (error.code) {
    case 'engine.notFound':
      return null
    case 'timeout':
      // Docker hangs on a log file that was truncated while its container ran.
      return task?.phase === 'running'
        ? `${node} is not sending the log of ${task.name}. If the node is up, the log file may have been truncated. Restart the service to start a new log`
        : `${node} is not responding, so its logs are missing`
    case 'engine.failed':
      return `Some lines from ${node} are missing: ${simplifyManagerError(error.message)}`
    default:
      throw error
  }
}

/** Reads the logs of all of a service's tasks in one request, and sorts the lines within a sliding window. */
async function* readServiceLog(
  engine: Engine,
  serviceId: string,
  { tail, since }: HistoryRequest,
  seen: LineDeduplicator,
  signal: AbortSignal,
): AsyncGenerator<LogEvent, void, undefined> {
  const request = {
    kind: 'service',
    id: serviceId,
    follow: false,
    tail,
    since,
    silence: LONG_IDLE_TIMEOUT_MS,
  } as const
  const isNew = seen.createFilter()
  let buffered: Line[] = []
  const sorted = (): Line[] => buffered.sort((a, b) => (toSortKey(a.at) < toSortKey(b.at) ? -1 : 1))
  try {
    const log = await openLog(engine, request, signal)
    for await (const batch of log.batches) {
      buffered.push(...batch.filter(isNew))
      if (buffered.length < 20_000) continue
      const lines = sorted()
      buffered = lines.slice(10_000)
      yield lines.slice(0, 10_000)
    }
  } catch (error) {
    const note = describeReadFailure(error, 'A node')
    if (note !== null) yield { failure: note }
  }
  if (buffered.length > 0) yield sorted()
}

function maxConcurrentTasks(tasks: readonly Task[]): number {
  const edges = tasks.flatMap((task) => [
    { at: Date.parse(task.createdAt), step: 1 },
    { at: hasEnded(task.phase) ? Date.parse(task.since) : Infinity, step: -1 },
  ])
  edges.sort((a, b) => (a.at === b.at ? a.step - b.step : a.at - b.at))
  let running = 0
  let max = 0
  for (const { step } of edges) {
    running += step
    max = Math.max(max, running)
  }
  return max
}
