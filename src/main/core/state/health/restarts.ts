// Tracks unexpected task exits and detects crash loops. Swarm keeps only the last few tasks of each slot (the
// task history limit, 5 by default), so earlier exits are remembered here.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isJob, type CrashLoop, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isUnexpectedExit, type ExitRules } from '#shared/services/taskExits.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { describeTaskFailure, getExitCause, isUnhealthy, type ExitCause } from './taskFailure.ts'
import { getSlotKey } from '../taskOrder.ts'

/** An unexpected task exit. Times are in milliseconds. */
export interface Exit {
  readonly taskId: string
  /** The task name, such as `shop_web.2`. */
  readonly name: string
  readonly place: string
  readonly nodeId: string | null
  readonly createdAt: number
  /** When the container started. Null if the task was never seen running. */
  readonly startedAt: number | null
  readonly at: number
  /** The reason for the exit, such as `Exits with code 137 (killed)`. */
  readonly why: string
  readonly cause?: ExitCause | undefined
  /** Whether the container started. Failures to start do not count toward a crash loop. */
  readonly ran: boolean
  /** Exits in this slot since the last service update, including this one. */
  readonly count: Count
  /**
   * The streak of crashes that ends with this exit. Crashes belong to one streak if they are at most
   * `LOOP_WINDOW_MS` apart. Null if the container never started.
   */
  readonly series: (Count & { readonly since: number }) | null
}
interface Count {
  readonly restarts: number
  /** True if the count is a lower bound. */
  readonly atLeast: boolean
}

export interface Exits {
  /**
   * The most recent exits, oldest first. An exit's `count` includes earlier exits that are no longer listed.
   */
  readonly list: readonly Exit[]
  /**
   * The slots whose history is incomplete, because Docker pruned tasks before Swarmdeck saw them. Maps each
   * slot to the creation time of its oldest remaining task.
   */
  readonly cut: ReadonlyMap<string, number>
  /** Tasks that exited because Docker stopped on their node. */
  readonly byEngine: ReadonlySet<string>
  /**
   * Tasks that exited while other tasks on the same node kept running. This rules out a Docker restart as the
   * cause, because a restart stops every task on the node.
   */
  readonly isolatedTaskIds: ReadonlySet<string>
}

export const noExits: Exits = { list: [], cut: new Map(), byEngine: new Set(), isolatedTaskIds: new Set() }

/** The number of exits to keep per service, in addition to the last exit of each slot. */
export const MAX_EXITS = 500

export interface ExitContext {
  /** The tasks from the previous poll. Undefined on the first poll. */
  readonly before: readonly Task[] | undefined
  /** The task history limit, or -1 for unlimited. */
  readonly history: number
  readonly nodes: ReadonlyMap<string, Pick<SwarmNode, 'updatedAt'>>
  /**
   * Returns the tasks of all services, to check whether a Docker restart caused an exit. Without this
   * callback, the result of the previous check is reused.
   */
  readonly currentTasks?: () => Iterable<Task>
}

/** Finds new unexpected exits in `tasks` and adds them to the recorded exits. */
export function updateExits(
  recorded: Exits,
  service: ExitRules & Pick<Service, 'update'>,
  tasks: readonly Task[],
  { before, history, nodes, currentTasks }: ExitContext,
): Exits {
  const seen = new Set([...recorded.list.map((exit) => exit.taskId), ...recorded.byEngine])
  const newExits = tasks.filter((task) => isUnexpectedExit(service, task) && !seen.has(task.id)).map(toExit)
  const seenBefore = new Set([...seen, ...(before ?? []).map((task) => task.id)])
  const truncatedSlots = new Map(recorded.cut)
  let isTruncated = false
  for (const [slotKey, group] of Map.groupBy(tasks, getSlotKey)) {
    const isFull = history >= 0 && group.length >= Math.max(1, history)
    if (!isFull || group.some((task) => seenBefore.has(task.id))) continue
    truncatedSlots.set(slotKey, Math.min(...group.map((task) => Date.parse(task.createdAt))))
    isTruncated = true
  }
  // Recheck recorded exits too, because evidence of a Docker restart may arrive one poll after the exit.
  const all = [...recorded.list, ...newExits]
  const [isolated, stopped] = [new Set<string>(), new Set<string>()]
  for (const exit of all.filter((each) => coincidesWithNodeUpdate(each, nodes))) {
    const isIsolated =
      tasks.some((task) => task.id === exit.taskId && hasFailedOnItsOwn(task)) ||
      (currentTasks === undefined
        ? recorded.isolatedTaskIds.has(exit.taskId)
        : otherTasksSurvived(exit, currentTasks()))
    ;(isIsolated ? isolated : stopped).add(exit.taskId)
  }
  const isSame =
    stopped.size === 0 &&
    isolated.size === recorded.isolatedTaskIds.size &&
    [...isolated].every((id) => recorded.isolatedTaskIds.has(id))
  if (newExits.length === 0 && isSame && !isTruncated) return recorded
  const list = all.filter((exit) => !stopped.has(exit.taskId)).sort((a, b) => a.at - b.at)
  const byEngine = new Set([...recorded.byEngine, ...stopped].slice(-MAX_EXITS))
  return {
    list: pruneExits(withCounts(list, truncatedSlots, getCountResetTime(service))),
    cut: truncatedSlots,
    byEngine,
    isolatedTaskIds: isolated,
  }
}

/**
 * Computes the restart count and crash streak at each exit. The oldest exit of a slot keeps its saved count,
 * which includes exits that are no longer in the list.
 */
function withCounts(list: readonly Exit[], truncatedSlots: Exits['cut'], resetAt: number): Exit[] {
  const latest = new Map<string, Exit>()
  const latestSeries = new Map<string, NonNullable<Exit['series']> & { readonly at: number }>()
  return list.map((exit) => {
    const { place: slotKey, at, createdAt, ran } = exit
    const last = latest.get(slotKey)
    const before = last !== undefined && last.createdAt >= resetAt === createdAt >= resetAt ? last : null
    const isTruncated = (truncatedSlots.get(slotKey) ?? -1) >= (createdAt >= resetAt ? resetAt : 0)
    const isKnown = last === undefined && exit.count.restarts > 0
    const streak = before === null ? undefined : latestSeries.get(slotKey)
    const next: Exit = isKnown
      ? exit
      : {
          ...exit,
          count: {
            restarts: (before?.count.restarts ?? 0) + 1,
            atLeast: isTruncated || before?.count.atLeast === true,
          },
          series: !ran
            ? null
            : streak !== undefined && at - streak.at <= LOOP_WINDOW_MS
              ? { since: streak.since, restarts: streak.restarts + 1, atLeast: streak.atLeast }
              : // A new streak. Its count is exact unless earlier exits of this slot may be missing.
                { since: at, restarts: 1, atLeast: isTruncated && last === undefined },
        }
    latest.set(slotKey, next)
    if (next.series !== null) latestSeries.set(slotKey, { ...next.series, at })
    return next
  })
}

function pruneExits(list: readonly Exit[]): readonly Exit[] {
  if (list.length <= MAX_EXITS) return list
  const latest = new Map(list.map((exit) => [exit.place, exit]))
  return list.filter((exit, index) => index >= list.length - MAX_EXITS || latest.get(exit.place) === exit)
}

/** Tolerance for clock differences between two nodes. */
const MAX_CLOCK_SKEW_MS = 5_000

/**
 * Returns true if the node object was updated at the time the task exited, which suggests a Docker restart.
 * This is only a hint, because a label change also updates the node. The node's status is not checked,
 * because a quick restart may not change it.
 */
function coincidesWithNodeUpdate({ nodeId, createdAt, at }: Exit, nodes: ExitContext['nodes']): boolean {
  const nodeUpdatedAt = Date.parse(nodes.get(nodeId ?? '')?.updatedAt ?? '')
  return createdAt < nodeUpdatedAt && Math.abs(at - nodeUpdatedAt) < MAX_CLOCK_SKEW_MS
}

/** The exit codes of a container that Docker stops, or finds dead after a restart. */
const STOP_EXIT_CODES = new Set([0, 137, 143, 255])

/**
 * Recognizes a crash on an otherwise idle node. Such a crash can update the node too, because Swarm detaches a
 * node from an overlay network when the last task in that network is gone.
 */
const hasFailedOnItsOwn = (task: Task): boolean =>
  isUnhealthy(task) ||
  (!STOP_EXIT_CODES.has(task.exitCode ?? 0) &&
    Date.parse(task.since) - Date.parse(task.createdAt) < LOOP_WINDOW_MS)

const START_WINDOW_MS = 30_000

/**
 * Whether the task never became healthy, or its program gave up right after the start, as with a wrong setting.
 * A failed task keeps the message of its last successful step.
 */
export const hasFailedAtStart = ({ state, message, exitCode, since, startedAt, createdAt }: Task): boolean =>
  state === 'failed' &&
  (message === 'starting' ||
    (!STOP_EXIT_CODES.has(exitCode ?? 0) &&
      Date.parse(since) - Date.parse(startedAt ?? createdAt) < START_WINDOW_MS))

/** A Docker restart stops all tasks on the node, so a surviving task rules out a restart. */
function otherTasksSurvived({ nodeId, at }: Exit, currentTasks: Iterable<Task>): boolean {
  for (const task of currentTasks)
    if (task.nodeId === nodeId && task.phase === 'running' && Date.parse(task.since) < at - MAX_CLOCK_SKEW_MS)
      return true
  return false
}

export const toExit = (task: Task): Exit => ({
  taskId: task.id,
  name: task.name,
  place: getSlotKey(task),
  nodeId: task.nodeId,
  createdAt: Date.parse(task.createdAt),
  startedAt: task.startedAt === null ? null : Date.parse(task.startedAt),
  at: Date.parse(task.since),
  why: describeTaskFailure(task, { node: null, ports: [] }),
  cause: getExitCause(task),
  ran: task.state !== 'rejected' && !neverStarted(task),
  count: { restarts: 0, atLeast: false },
  series: null,
})

/**
 * Whether the container failed to start. Only the error message shows this, because Docker reports an exit
 * code (126-128) even for a container that never ran.
 */
export const neverStarted = ({ error }: Pick<Task, 'error'>): boolean =>
  error !== null && /starting container failed|failed to create (?:shim )?task/i.test(error)

/** Adds to each task its start time and the number of earlier unexpected exits in its slot. */
export function withRestarts(tasks: readonly Task[], exits: Exits = noExits): readonly Task[] {
  if (exits.list.length === 0) return tasks
  const bySlot = Map.groupBy(exits.list, (exit) => exit.place)
  return tasks.map((task) => {
    const group = bySlot.get(getSlotKey(task)) ?? []
    const created = Date.parse(task.createdAt)
    const before = group.findLast((exit) => exit.taskId !== task.id && exit.createdAt <= created)
    const restarts = before?.count.restarts ?? 0
    const seen = group.find((exit) => exit.taskId === task.id)?.startedAt ?? null
    const startedAt = task.startedAt ?? (seen === null ? null : new Date(seen).toISOString())
    return restarts === task.restarts && startedAt === task.startedAt
      ? task
      : { ...task, restarts, startedAt }
  })
}

/** When the restart count was last reset, in milliseconds. An update or a completed rollback resets it. */
function getCountResetTime({ update }: Pick<Service, 'update'>): number {
  const since = update.state === 'rollback_completed' ? update.completedAt : update.startedAt
  return since === null ? 0 : Date.parse(since)
}

/**
 * Returns the task exits of the current service version, grouped by slot and newest first. The result is
 * empty for jobs, because they are expected to retry.
 */
export function getCurrentExits(
  { list }: Exits,
  service: Pick<Service, 'mode' | 'update'>,
): (readonly [Exit, ...Exit[]])[] {
  if (isJob(service)) return []
  const resetAt = getCountResetTime(service)
  const group = Map.groupBy(
    list.filter((exit) => exit.createdAt >= resetAt),
    (exit) => exit.place,
  )
  return [...group.values()].flatMap((exits) => {
    const [last, ...before] = exits.toReversed()
    return last === undefined ? [] : [[last, ...before] as const]
  })
}

/** The number of unexpected exits since the last service update. */
export const countRestarts = (slots: ReturnType<typeof getCurrentExits>): Count => ({
  restarts: slots.reduce((sum, [{ count }]) => sum + count.restarts, 0),
  atLeast: slots.some(([{ count }]) => count.atLeast),
})

/** A service is crash looping if it exits `MIN_LOOP_EXITS` times within this period. */
export const LOOP_WINDOW_MS = 10 * MINUTE_MS
export const MIN_LOOP_EXITS = 3
/**
 * A crash loop is not reported until this long after the first crash, because the service's dependencies may
 * still be starting.
 */
const LOOP_GRACE_MS = 20_000

/**
 * @param slots the result of `getCurrentExits`
 * @param now the current time in milliseconds
 */
export function detectCrashLoop(slots: ReturnType<typeof getCurrentExits>, now: number): CrashLoop | null {
  const loops = slots.flatMap((exits) => {
    const ran = exits.filter((exit) => exit.series !== null)
    const series = ran[0]?.series ?? null
    if (series === null) return []
    const group = ran.filter((exit) => exit.series?.since === series.since)
    return isLoop(group, series.since, now) ? [series] : []
  })
  if (loops.length === 0) return null
  return {
    restarts: loops.reduce((sum, { restarts }) => sum + restarts, 0),
    atLeast: loops.some(({ atLeast }) => atLeast),
    since: new Date(Math.min(...loops.map(({ since }) => since))).toISOString(),
    replicas: loops.length,
  }
}

/**
 * @param exits newest first
 * @param since the time of the earliest exit
 */
function isLoop(exits: readonly Exit[], since: number, now: number): boolean {
  const last = exits[0]
  if (last === undefined || now - since < LOOP_GRACE_MS) return false
  const isDense = exits.some(
    (exit, index) => exit.at - (exits[index + MIN_LOOP_EXITS - 1]?.at ?? -Infinity) <= LOOP_WINDOW_MS,
  )
  // The service has recovered once it runs for `recoveryMs` without an exit. The longer its tasks ran before
  // crashing, the longer it must stay up.
  const longestRunMs = Math.max(...exits.map((exit) => exit.at - exit.createdAt))
  const recoveryMs = Math.min(LOOP_WINDOW_MS, Math.max(MINUTE_MS, 4 * longestRunMs))
  return isDense && now - last.at < recoveryMs
}
