// Reads log history in time order across tasks. Docker returns a service's lines grouped by node, so each task is read
// separately and the results are merged.
import { AppError } from '../../../shared/errors.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Engine } from '../docker/engine.ts'
import { hasEnded } from '../state/taskPhase.ts'
import { longest, pieceSize, stamp, type Line } from './lines.ts'
import { mergeByTime, type TimedSource } from './mergeByTime.ts'
import { logOf, openLog } from './openLog.ts'
import { isReachable, nodeName, ownEngine, type Scene } from './scene.ts'
import type { SeenLines } from './seenLines.ts'

/** Sorted lines, a note about a gap, or tasks that have started or stopped. */
export type Written = readonly Line[] | string | { readonly tasks: readonly Task[] }

export interface PastRequest {
  readonly tail: number | 'all'
  readonly since: string | null
}

/** The limit for sorting in memory. Longer logs are merged as they stream in. */
const holdable = 200_000
/** A dial-stdio connection has few channels, and other requests need some of them. */
const sideBySide = 6
/** A node that sends nothing for this long counts as unreachable. Long tails get more time, because it scans the file first. */
const silence = 10_000
const longSilence = 60_000
const againMs = 15_000
const clockSlack = 300_000
/** Docker's `tail` counts each piece of a long line. Requesting this many extra keeps the first line complete. */
const spare = longest / pieceSize

/** Records every line in `seen`. A failure of one task becomes a note. @throws AppError `link.lost`, `cancelled` */
export async function* readPast(
  engine: Engine,
  scene: Scene,
  request: PastRequest,
  seen: SeenLines,
  signal: AbortSignal,
): AsyncGenerator<Written, void, undefined> {
  const { tail, since } = request
  const from = since === null ? 0 : Number(since) * 1000 - clockSlack
  const tasks = scene.tasks.filter(
    (task) => isReachable(scene, task) && !(hasEnded(task.phase) && Date.parse(task.since) < from),
  )
  yield* outOfReach(scene)
  const [service, ...others] = scene.services
  const isOne = service !== undefined && others.length === 0
  const byEngine = Map.groupBy(tasks, (task) => ownEngine(scene, task) ?? engine)
  if (tail !== 'all' && tasks.length * tail <= holdable) {
    yield* readAndSort(engine, tasks, scene, { ...request, tail }, seen, signal)
  } else if (isOne && [...byEngine.values()].every((each) => mostAtOnce(each) <= sideBySide)) {
    const notes: string[] = []
    const sources = tasks.map((task) => sourceOf(engine, task, scene, request, seen, notes, signal))
    for await (const lines of mergeByTime(sources)) yield lines
    yield* notes
  } else if (!isOne || scene.ownOf) {
    const most = Math.floor(holdable / tasks.length)
    const hasOlder = yield* readAndSort(engine, tasks, scene, { ...request, tail: most }, seen, signal)
    if (hasOlder) yield `Only the last ${most} lines of each task were read`
  } else {
    yield `${tasks.length} tasks wrote logs concurrently. Lines are in order within each task, but only approximately across tasks`
    yield* readAsOne(engine, service.id, request, seen, signal)
  }
}

function* outOfReach(scene: Scene): Generator<string, void, undefined> {
  const lost = new Set(
    scene.tasks.filter((task) => !isReachable(scene, task)).map((task) => nodeName(scene, task.nodeId)),
  )
  for (const node of lost) yield `${node} is unreachable, so its logs are missing`
}

/** Returns whether older lines were left out. */
async function* readAndSort(
  engine: Engine,
  tasks: readonly Task[],
  scene: Scene,
  request: PastRequest & { readonly tail: number },
  seen: SeenLines,
  signal: AbortSignal,
): AsyncGenerator<Written, boolean, undefined> {
  let isPart = false
  const all: { line: Line; stamp: string }[] = []
  const notes: string[] = []
  const waiting = [...tasks]
  const worker = async (): Promise<void> => {
    for (let task = waiting.shift(); task !== undefined; task = waiting.shift()) {
      // Even with tail 0, the last existing line is needed to recognize new lines.
      const tail = Math.max(1, request.tail)
      const { lines, hasOlder } = await lastLines(engine, task, scene, { ...request, tail }, notes, signal)
      isPart ||= hasOlder
      const [first] = lines
      if (first !== undefined && hasOlder) seen.setFloor(task.id, first.at)
      const isNew = seen.pass()
      for (const line of lines) if (isNew(line)) all.push({ line, stamp: stamp(line.at) })
    }
  }
  await Promise.all(Array.from({ length: Math.min(4, tasks.length) }, worker))
  yield* notes
  if (request.tail === 0) return isPart
  all.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  for (let from = 0; from < all.length; from += 500) {
    yield all.slice(from, from + 500).map((each) => each.line)
  }
  return isPart
}

/** May return fewer than `tail` lines, because Docker counts each piece of a long line. */
async function lastLines(
  engine: Engine,
  task: Task,
  scene: Scene,
  { tail, since }: PastRequest & { readonly tail: number },
  notes: string[],
  signal: AbortSignal,
): Promise<{ readonly lines: readonly Line[]; readonly hasOlder: boolean }> {
  const lines: Line[] = []
  const asked = tail + spare
  const failures: string[] = []
  const batches = readTask(engine, task, scene, { tail: asked, since }, failures, signal)
  let next = await batches.next()
  for (; next.done !== true; next = await batches.next()) for (const line of next.value) lines.push(line)
  if (failures.length > 0 && scene.ownOf && ownEngine(scene, task) === null) {
    // A node that was disconnected can be reachable directly long before the managers can read its logs again.
    const limit = AbortSignal.any([signal, AbortSignal.timeout(againMs)])
    const own = await scene.ownOf(limit).catch(() => null)
    if (own !== null && task.nodeId !== null) {
      const again = { ...scene, own: new Map([[task.nodeId, own]]) }
      return lastLines(engine, task, again, { tail, since }, notes, signal)
    }
  }
  for (const note of failures) if (!notes.includes(note)) notes.push(note)
  const isFull = next.value >= asked
  // The first piece may be from the middle of a line
  if (isFull && lines.length > 1) lines.shift()
  return { lines: lines.slice(-tail), hasOlder: isFull || lines.length > tail }
}

function sourceOf(
  engine: Engine,
  task: Task,
  scene: Scene,
  request: PastRequest,
  seen: SeenLines,
  notes: string[],
  signal: AbortSignal,
): TimedSource {
  return {
    from: stamp(task.createdAt),
    open: async function* () {
      const isNew = seen.pass()
      for await (const batch of readTask(engine, task, scene, request, notes, signal))
        yield batch.filter(isNew)
    },
  }
}

/** Yields one task's lines and returns the number of pieces read. Adds a note if the read fails. */
async function* readTask(
  engine: Engine,
  task: Task,
  scene: Scene,
  { tail, since }: PastRequest,
  notes: string[],
  signal: AbortSignal,
): AsyncGenerator<Line[], number, undefined> {
  const own = ownEngine(scene, task)
  try {
    const request = {
      ...logOf(task, own !== null),
      follow: false,
      tail,
      since,
      silence: tail === 'all' || tail > 5_000 ? longSilence : silence,
    }
    const log = await openLog(own ?? engine, request, signal)
    return yield* log.batches
  } catch (error) {
    const note = noteOf(error, nodeName(scene, task.nodeId), own !== null)
    if (note !== null && !notes.includes(note)) notes.push(note)
    return 0
  }
}

/** Extracts the cause from a manager's gRPC error. */
export const plainReason = (said: string): string =>
  /disconnected unexpectedly|is not available/.test(said)
    ? 'the manager has lost its connection to that node'
    : said.replace(/^.*(?:desc = |following reasons: )/s, '')

/** Returns null if Docker has since removed the task. Rethrows errors that must end the whole read. */
export function noteOf(error: unknown, node: string, isOwn = false): string | null {
  if (!(error instanceof AppError)) throw error
  // Only the connection to this node was lost.
  if (isOwn && error.code === 'link.lost') return `${node} is not responding, so its logs are missing`
  switch (error.code) {
    case 'engine.notFound':
      return null
    case 'timeout':
      return `${node} is not responding, so its logs are missing`
    case 'engine.failed':
      return `Some lines from ${node} are missing: ${plainReason(error.message)}`
    default:
      throw error
  }
}

/** Reads all tasks of a service in one request, and sorts the lines within a sliding window. */
async function* readAsOne(
  engine: Engine,
  serviceId: string,
  { tail, since }: PastRequest,
  seen: SeenLines,
  signal: AbortSignal,
): AsyncGenerator<Written, void, undefined> {
  const request = {
    kind: 'service',
    id: serviceId,
    follow: false,
    tail,
    since,
    silence: longSilence,
  } as const
  const isNew = seen.pass()
  let held: Line[] = []
  const sorted = (): Line[] => held.sort((a, b) => (stamp(a.at) < stamp(b.at) ? -1 : 1))
  try {
    const log = await openLog(engine, request, signal)
    for await (const batch of log.batches) {
      held.push(...batch.filter(isNew))
      if (held.length < 20_000) continue
      const lines = sorted()
      held = lines.slice(10_000)
      yield lines.slice(0, 10_000)
    }
  } catch (error) {
    const note = noteOf(error, 'A node')
    if (note !== null) yield note
  }
  if (held.length > 0) yield sorted()
}

function mostAtOnce(tasks: readonly Task[]): number {
  const edges = tasks.flatMap((task) => [
    { at: Date.parse(task.createdAt), step: 1 },
    { at: hasEnded(task.phase) ? Date.parse(task.since) : Infinity, step: -1 },
  ])
  edges.sort((a, b) => (a.at === b.at ? a.step - b.step : a.at - b.at))
  let now = 0
  let most = 0
  for (const { step } of edges) {
    now += step
    most = Math.max(most, now)
  }
  return most
}
