// Restarts of a service's tasks that nobody asked for, and the crash loops among them. Swarm keeps only the latest tasks of
// each slot (task history limit, 5 by default), so those that were seen before are remembered here.
import type { SwarmNode } from '../../../../shared/model/node.ts'
import { isJob, type CrashLoop, type Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { failureInWords } from './failureInWords.ts'
import { placeOf } from '../taskOrder.ts'

/** One task that ended without being told to. Times in milliseconds. */
export interface Exit {
  readonly taskId: string
  /** As in `shop_web.2`. */
  readonly name: string
  readonly place: string
  readonly nodeId: string | null
  readonly createdAt: number
  /** When its container began to run; null where nobody saw that. */
  readonly startedAt: number | null
  readonly at: number
  /** As in `Exits with code 137 (killed)`. */
  readonly why: string
  /** Whether its container ran: one that cannot be started loops in no sense of the word. */
  readonly ran: boolean
  /** With this one, those in its place since the service changed last. */
  readonly count: Count
  /** With this one, those that ran and ended without a longer pause between two of them; null where it did not run. */
  readonly series: (Count & { readonly since: number }) | null
}
interface Count {
  readonly restarts: number
  /** Whether there may have been more. */
  readonly atLeast: boolean
}

export interface Exits {
  /** Oldest first: the latest ones, which know the number of those before them. */
  readonly list: readonly Exit[]
  /** Places of which tasks were gone before anybody looked, with the time that the oldest one left was created. */
  readonly cut: ReadonlyMap<string, number>
  /** Tasks that ended because the engine of their node stopped. */
  readonly byEngine: ReadonlySet<string>
  /** Tasks whose end may look like that, while others on their node ran on. */
  readonly alone: ReadonlySet<string>
}

export const noExits: Exits = { list: [], cut: new Map(), byEngine: new Set(), alone: new Set() }

/** So many are remembered of one service, and the latest of each place. */
export const mostExits = 500

export interface ReadWith {
  /** The tasks of the reading before; undefined for the first. */
  readonly before: readonly Task[] | undefined
  /** The task history limit, -1 for all. */
  readonly history: number
  readonly nodes: ReadonlyMap<string, Pick<SwarmNode, 'updatedAt'>>
  /** The present tasks of all services, to see what ran on; left out: what was seen before stands. */
  readonly present?: () => Iterable<Task>
}

/** What is known once these tasks are read too. */
export function exitsWith(
  known: Exits,
  service: Pick<Service, 'mode' | 'restart' | 'update'>,
  tasks: readonly Task[],
  { before, history, nodes, present }: ReadWith,
): Exits {
  const seen = new Set([...known.list.map((exit) => exit.taskId), ...known.byEngine])
  const fresh = tasks.filter((task) => isUnplannedEnd(service, task) && !seen.has(task.id)).map(exitOf)
  const seenBefore = new Set([...seen, ...(before ?? []).map((task) => task.id)])
  const cut = new Map(known.cut)
  let isCut = false
  for (const [place, own] of Map.groupBy(tasks, placeOf)) {
    const isFull = history >= 0 && own.length >= Math.max(1, history)
    if (!isFull || own.some((task) => seenBefore.has(task.id))) continue
    cut.set(place, Math.min(...own.map((task) => Date.parse(task.createdAt))))
    isCut = true
  }
  // The node may be read after its tasks, so those that are known are judged again.
  const all = [...known.list, ...fresh]
  const [alone, stopped] = [new Set<string>(), new Set<string>()]
  for (const exit of all.filter((each) => endedAsNodeChanged(each, nodes))) {
    const isAlone = present === undefined ? known.alone.has(exit.taskId) : othersRanOn(exit, present())
    ;(isAlone ? alone : stopped).add(exit.taskId)
  }
  const isSame =
    stopped.size === 0 && alone.size === known.alone.size && [...alone].every((id) => known.alone.has(id))
  if (fresh.length === 0 && isSame && !isCut) return known
  const list = all.filter((exit) => !stopped.has(exit.taskId)).sort((a, b) => a.at - b.at)
  const byEngine = new Set([...known.byEngine, ...stopped].slice(-mostExits))
  return { list: latestOf(counted(list, cut, changedAt(service))), cut, byEngine, alone }
}

/** Each with the number of those before it. The first one that is known of a place keeps the number that it has. */
function counted(list: readonly Exit[], cut: Exits['cut'], changed: number): Exit[] {
  const latest = new Map<string, Exit>()
  const latestSeries = new Map<string, NonNullable<Exit['series']> & { readonly at: number }>()
  return list.map((exit) => {
    const { place, at, createdAt, ran } = exit
    const last = latest.get(place)
    const before = last !== undefined && last.createdAt >= changed === createdAt >= changed ? last : null
    const isCut = (cut.get(place) ?? -1) >= (createdAt >= changed ? changed : 0)
    const isKnown = last === undefined && exit.count.restarts > 0
    const running = before === null ? undefined : latestSeries.get(place)
    const next: Exit = isKnown
      ? exit
      : {
          ...exit,
          count: {
            restarts: (before?.count.restarts ?? 0) + 1,
            atLeast: isCut || before?.count.atLeast === true,
          },
          series: !ran
            ? null
            : running !== undefined && at - running.at <= loopWindow
              ? { since: running.since, restarts: running.restarts + 1, atLeast: running.atLeast }
              : // With an earlier exit known that is no part of it, its beginning is known too.
                { since: at, restarts: 1, atLeast: isCut && last === undefined },
        }
    latest.set(place, next)
    if (next.series !== null) latestSeries.set(place, { ...next.series, at })
    return next
  })
}

function latestOf(list: readonly Exit[]): readonly Exit[] {
  if (list.length <= mostExits) return list
  const latest = new Map(list.map((exit) => [exit.place, exit]))
  return list.filter((exit, index) => index >= list.length - mostExits || latest.get(exit.place) === exit)
}

/** The clocks of two machines may differ by so much; milliseconds. */
const clocksApart = 5_000

/**
 * An engine that comes back reports at once how its old tasks ended; the manager notes its return at that moment. It notes
 * other changes of a node in the same way, such as a new label, and a quick restart may leave its state as it was.
 */
function endedAsNodeChanged({ nodeId, createdAt, at }: Exit, nodes: ReadWith['nodes']): boolean {
  const back = Date.parse(nodes.get(nodeId ?? '')?.updatedAt ?? '')
  return createdAt < back && Math.abs(at - back) < clocksApart
}

/** No container outlives its engine. */
function othersRanOn({ nodeId, at }: Exit, present: Iterable<Task>): boolean {
  for (const task of present)
    if (task.nodeId === nodeId && task.phase === 'running' && Date.parse(task.since) < at - clocksApart)
      return true
  return false
}

/** A task that failed, or that ended well although the service is to run for good. */
function isUnplannedEnd(service: Pick<Service, 'mode' | 'restart'>, { phase }: Task): boolean {
  return phase === 'failed' || (phase === 'complete' && service.restart === 'any' && !isJob(service))
}

export const exitOf = (task: Task): Exit => ({
  taskId: task.id,
  name: task.name,
  place: placeOf(task),
  nodeId: task.nodeId,
  createdAt: Date.parse(task.createdAt),
  startedAt: task.startedAt === null ? null : Date.parse(task.startedAt),
  at: Date.parse(task.since),
  why: failureInWords(task, { node: null, ports: [] }),
  ran: task.state !== 'rejected' && !neverStarted(task),
  count: { restarts: 0, atLeast: false },
  series: null,
})

/** The engine gives a container that it could not start an exit code, too: 128, or 126 and 127 for its command. */
export const neverStarted = ({ error }: Pick<Task, 'error'>): boolean =>
  error !== null && /starting container failed|failed to create (?:shim )?task/i.test(error)

/** Each task with the number of unplanned ends in its place before it, and when it began to run. */
export function withRestarts(tasks: readonly Task[], exits: Exits = noExits): readonly Task[] {
  if (exits.list.length === 0) return tasks
  const byPlace = Map.groupBy(exits.list, (exit) => exit.place)
  return tasks.map((task) => {
    const own = byPlace.get(placeOf(task)) ?? []
    const created = Date.parse(task.createdAt)
    const before = own.findLast((exit) => exit.taskId !== task.id && exit.createdAt <= created)
    const restarts = before?.count.restarts ?? 0
    const seen = own.find((exit) => exit.taskId === task.id)?.startedAt ?? null
    const startedAt = task.startedAt ?? (seen === null ? null : new Date(seen).toISOString())
    return restarts === task.restarts && startedAt === task.startedAt
      ? task
      : { ...task, restarts, startedAt }
  })
}

/** An update begins the count anew, and what the version that was rolled back did is over with it. Milliseconds. */
function changedAt({ update }: Pick<Service, 'update'>): number {
  const since = update.state === 'rollback_completed' ? update.completedAt : update.startedAt
  return since === null ? 0 : Date.parse(since)
}

/** Of the version that runs now: the latest exit of each place, and those before it. A job may try again, so it has none. */
export function presentExits(
  { list }: Exits,
  service: Pick<Service, 'mode' | 'update'>,
): (readonly [Exit, ...Exit[]])[] {
  if (isJob(service)) return []
  const changed = changedAt(service)
  const own = Map.groupBy(
    list.filter((exit) => exit.createdAt >= changed),
    (exit) => exit.place,
  )
  return [...own.values()].flatMap((exits) => {
    const [last, ...before] = exits.toReversed()
    return last === undefined ? [] : [[last, ...before] as const]
  })
}

/** How often its tasks ended unasked since it changed last. */
export const restartsOf = (places: ReturnType<typeof presentExits>): Count => ({
  restarts: places.reduce((sum, [{ count }]) => sum + count.restarts, 0),
  atLeast: places.some(([{ count }]) => count.atLeast),
})

const minute = 60_000
/** A third exit within so long begins a loop, and so long without one ends it. */
const loopWindow = 10 * minute
const loopExits = 3
/** What ends a few times while the services it needs are starting is no loop yet. */
const settling = 20_000

/** @param places as `presentExits` gives them @param now milliseconds */
export function crashLoopOf(places: ReturnType<typeof presentExits>, now: number): CrashLoop | null {
  const loops = places.flatMap((exits) => {
    const ran = exits.filter((exit) => exit.series !== null)
    const series = ran[0]?.series ?? null
    if (series === null) return []
    const own = ran.filter((exit) => exit.series?.since === series.since)
    return isLoop(own, series.since, now) ? [series] : []
  })
  if (loops.length === 0) return null
  return {
    restarts: loops.reduce((sum, { restarts }) => sum + restarts, 0),
    atLeast: loops.some(({ atLeast }) => atLeast),
    since: new Date(Math.min(...loops.map(({ since }) => since))).toISOString(),
    replicas: loops.length,
  }
}

/** @param exits newest first @param since when the first one ended */
function isLoop(exits: readonly Exit[], since: number, now: number): boolean {
  const last = exits[0]
  if (last === undefined || now - since < settling) return false
  const isDense = exits.some(
    (exit, index) => exit.at - (exits[index + loopExits - 1]?.at ?? -Infinity) <= loopWindow,
  )
  // One that used to end within seconds and now runs for minutes has recovered.
  const longest = Math.max(...exits.map((exit) => exit.at - exit.createdAt))
  const quiet = Math.min(loopWindow, Math.max(minute, 4 * longest))
  return isDense && now - last.at < quiet
}
