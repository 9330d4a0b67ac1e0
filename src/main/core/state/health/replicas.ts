// Reads the state of each replica from its tasks, for health, deploys, node updates and previews.
import { DEFAULT_STOP_GRACE_MS, type Service } from '#shared/model/swarm/service.ts'
import { isHeldBack, type Task } from '#shared/model/swarm/task.ts'
import {
  getRestartDelayMs,
  hasLongRestartDelay,
  isExpectedExit,
  isServer,
  isUnexpectedExit,
  PULL_GRACE_MS,
  type ExitRules,
} from '#shared/services/taskExits.ts'
import { getSlotKey } from '../taskOrder.ts'

export type ReplicaRules = ExitRules & Pick<Service, 'stopGraceMs'>

export interface Replica {
  /**
   * - `replacing`: the old task stops or the new one starts, within their grace periods.
   * - `waiting`: the last task exited as expected, and the next one waits out the restart delay.
   * - `finished`: the last task exited as expected, and Swarm will not start another.
   */
  readonly state: 'running' | 'replacing' | 'waiting' | 'finished' | 'failing'
  readonly slot: string
  readonly newest: Task
  /** Newest first. */
  readonly tasks: readonly Task[]
}

/** Grace period before a starting or restarting replica counts as missing. */
export const START_GRACE_MS = 30_000
/** Grace period for a "no suitable node" error, which may be temporary while other tasks are moving. */
const PLACEMENT_GRACE_MS = 5_000
/** The spec does not show an image's own health check, so assume Docker's defaults. */
export const DEFAULT_HEALTH_CHECK_MS = 2 * 60_000
/** Docker stops a task that does not become healthy in time, so this limit is only for a start that hangs. */
const FIRST_START_MS = 30 * 60_000
/** After this long, Swarm starts the new task although the old one is still stopping. */
const OLD_TASK_TIMEOUT_MS = 60_000
/** A server that takes longer than this to stop is down for its clients, whatever its stop grace period. */
const MAX_SERVER_STOP_MS = 2 * 60_000
/** After this many failed starts in a row, a replica counts as missing even within the grace period. */
const MAX_START_FAILURES = 4

/**
 * Returns one replica for each slot that has tasks. Docker itself counts the tasks of a job.
 * @param now the time on the manager's clock
 */
export const readReplicas = (service: ReplicaRules, allTasks: readonly Task[], now: number): Replica[] =>
  [...Map.groupBy(allTasks, getSlotKey)].flatMap(([slot, tasks]) => {
    const [newest] = tasks.sort((a, b) => b.createdAt.localeCompare(a.createdAt))
    return newest === undefined ? [] : { slot, newest, tasks, state: getState(service, newest, tasks, now) }
  })

/** Whether the replica has done its work, and needs no running task. */
export const isIdle = ({ state }: Replica): boolean => state === 'waiting' || state === 'finished'

export const getNextRunTime = (service: ExitRules, { createdAt }: Task): number =>
  Date.parse(createdAt) + getRestartDelayMs(service)

function getState(
  service: ReplicaRules,
  newest: Task,
  tasks: readonly Task[],
  now: number,
): Replica['state'] {
  if (service.restart !== 'any' && isExpectedExit(service, newest)) return 'finished'
  if (tasks.some(({ phase }) => phase === 'running')) return 'running'
  if (
    isHeldBack(newest) &&
    newest.error === null &&
    service.restart === 'any' &&
    isExpectedExit(service, tasks[1])
  )
    return 'waiting'
  return isOverdue(service, newest, tasks, now) ? 'failing' : 'replacing'
}

function isOverdue(service: ReplicaRules, newest: Task, tasks: readonly Task[], now: number): boolean {
  const isDelayed = isHeldBack(newest) && hasLongRestartDelay(service)
  // The task was shut down, or its node went down. Docker replaces it immediately unless restarts are off.
  if (wasStopped(newest)) return isDelayed || (service.restart === 'none' && newest.phase === 'ended')
  if (isDelayed && tasks[1] !== undefined && isUnexpectedExit(service, tasks[1])) return true
  const lastGood = tasks.findIndex(
    (task) => wasStopped(task) || isExpectedExit(service, task) || ranPastStartup(task),
  )
  const attempts = lastGood < 0 ? tasks : tasks.slice(0, lastGood)
  const first = attempts.at(-1)
  const waitedMs =
    now - (first === undefined ? Date.parse(newest.since) : getEarliestStart(service, first, tasks[lastGood]))
  if (newest.phase === 'pending' && newest.error !== null) return waitedMs > PLACEMENT_GRACE_MS
  if (attempts.filter(hasExited).length >= MAX_START_FAILURES) return true
  if (newest.state === 'preparing' && !attempts.some(({ state }) => state === 'rejected'))
    return waitedMs > PULL_GRACE_MS
  if (first !== newest || newest.phase !== 'starting')
    return waitedMs > START_GRACE_MS + service.healthCheckMs
  // The first attempt has a grace period for each state, so that a slow pull does not use up the time to start.
  const inStateMs = Math.min(waitedMs, now - Date.parse(newest.since))
  if (newest.state !== 'starting') return inStateMs > START_GRACE_MS
  const healthCheckMs = service.healthCheckMs || DEFAULT_HEALTH_CHECK_MS
  return inStateMs > Math.max(START_GRACE_MS + healthCheckMs, tasks.length === 1 ? FIRST_START_MS : 0)
}

/** A task waits for its predecessor to stop, or for the restart delay. */
export function getEarliestStart(service: ReplicaRules, task: Task, previous: Task | undefined): number {
  const createdAt = Date.parse(task.createdAt)
  if (previous === undefined) return createdAt
  if (!wasStopped(previous)) {
    const hasWaited = service.restart === 'any' && !isHeldBack(task) && isExpectedExit(service, previous)
    return hasWaited ? getNextRunTime(service, task) : createdAt
  }
  const { stopGraceMs = DEFAULT_STOP_GRACE_MS } = service
  // A pending task may need its predecessor's port or memory.
  const pendingLimitMs = isServer(service) ? MAX_SERVER_STOP_MS : Infinity
  const limitMs = Math.min(stopGraceMs, task.phase === 'pending' ? pendingLimitMs : OLD_TASK_TIMEOUT_MS)
  const stoppedAt = previous.phase === 'stopping' ? Infinity : Date.parse(previous.since)
  return Math.max(createdAt, Math.min(stoppedAt, createdAt + limitMs + START_GRACE_MS))
}

const wasStopped = ({ phase }: Task): boolean => phase === 'ended' || phase === 'stopping'

export const hasExited = ({ phase }: Task): boolean => phase === 'failed' || phase === 'complete'

/** A task that failed before it became healthy keeps the message `starting`. */
const ranPastStartup = (task: Task): boolean =>
  hasExited(task) &&
  task.state !== 'rejected' &&
  task.message !== 'starting' &&
  Date.parse(task.since) - Date.parse(task.createdAt) > START_GRACE_MS
