// Evaluates a service's replica counts and health from its tasks, their nodes and the time. Docker's counts
// are not enough: they include tasks on down nodes, and surplus tasks can hide missing replicas.
import { eligibleNodes } from '../../../../shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import { isJob, runsToCompletion, type Service } from '../../../../shared/model/swarm/service.ts'
import { mayStillRun, type Task } from '../../../../shared/model/swarm/task.ts'
import { findAbandonedTasks } from './abandonedTasks.ts'
import { findCompletedTasks } from './completedTasks.ts'
import { findTasksOnOldCopies, withFileSystems, type DataContext } from './dataFacts.ts'
import { continueHistory, findLeftData } from './dataHistory.ts'
import { explainServiceState } from './explainServiceState.ts'
import { detectCrashLoop, getCurrentExits, countRestarts, type Exits } from './restarts.ts'
import { serviceHealthOf } from './serviceHealth.ts'
import { findUnavailableNodes } from './unavailableNodes.ts'
import { getSlotKey } from '../taskOrder.ts'
import { hasEnded } from '../taskPhase.ts'
import { isStopped } from '../../../../shared/model/swarm/stoppedService.ts'

export interface EvaluationContext extends DataContext {
  readonly exits: Exits
  /** The current time on the manager's clock, in milliseconds. */
  readonly now: number
}

/**
 * Returns the service with corrected replica counts, its health and, if it is unhealthy, the reason.
 * @param tasks the service's full task history
 */
export function evaluateService(
  reported: Service,
  tasks: readonly Task[],
  context: EvaluationContext,
): Service {
  const service = withFileSystems(reported, tasks, context)
  const onOldCopies = findTasksOnOldCopies(service, tasks, context)
  const withoutData = onOldCopies.length > 0 ? onOldCopies : findLeftData(service, tasks, context)
  if (isStopped(service)) return { ...service, running: 0, desired: 0, health: 'stopped', withoutData }
  const { now, exits, nodes } = context
  const counted = isJob(service) ? countJob(service, tasks, now) : countReplicas(service, tasks, context)
  const slots = getCurrentExits(exits, service)
  const { restarts, atLeast } = countRestarts(slots)
  const abandoned = findAbandonedTasks(counted, tasks).length
  const evaluated = {
    ...counted,
    overdue: Math.max(counted.overdue, Math.min(abandoned, counted.desired - counted.running)),
    restarts,
    restartsAtLeast: atLeast,
    crashLoop: abandoned >= counted.desired ? null : detectCrashLoop(slots, now),
  }
  const health = serviceHealthOf(
    // Docker never marks the rollback of a job as finished, so ignore the update state of jobs.
    isJob(service) || isUpdateOver(evaluated, tasks)
      ? { ...evaluated, update: { state: 'completed' } }
      : evaluated,
  )
  const withHealth = { ...evaluated, health, withoutData }
  const reason = explainServiceState(withHealth, tasks, nodes, now) ?? checkNoEligibleNode(withHealth, nodes)
  if (reason === null) return { ...withHealth, reason }
  const replicas = withHealth.running > 0 ? [] : (continueHistory(service, tasks, context)?.replicas ?? [])
  const unavailableNodes = findUnavailableNodes(withHealth, tasks, nodes)
  return {
    ...withHealth,
    reason: {
      ...reason,
      ...(hasJobFailed(withHealth, tasks) && { final: true }),
      ...(unavailableNodes.length > 0 && { unavailableNodes }),
      ...(replicas.length > 0 && { dataNodes: replicas.map(({ current }) => current.node) }),
    },
  }
}

const hasJobFailed = (service: Service, tasks: readonly Task[]): boolean =>
  runsToCompletion(service) &&
  tasks.every(({ phase }) => hasEnded(phase)) &&
  newestFirst(tasks).find(({ phase }) => phase !== 'complete')?.phase === 'failed'

function countJob(service: Service, tasks: readonly Task[], now: number): Service {
  // Docker's count of running tasks includes tasks on nodes that are down, so correct it.
  const running = tasks.some(mayStillRun)
    ? Math.min(service.running, tasks.filter(({ phase }) => phase === 'running').length)
    : service.running
  return { ...service, running, overdue: countOverdueJobTasks({ ...service, running }, tasks, now) }
}

/** Detects a global service with no eligible node, which would otherwise appear to be stopped. */
function checkNoEligibleNode(
  { mode, health, constraints }: Service,
  nodes: ReadonlyMap<string, SwarmNode>,
): Service['reason'] {
  if (mode.kind !== 'global' || health !== 'stopped' || constraints.length === 0) return null
  if (eligibleNodes(nodes.values(), constraints).length > 0) return null
  return { plain: `No node meets its constraints (${constraints.join(', ')})`, engine: null }
}

function countReplicas(service: Service, tasks: readonly Task[], context: EvaluationContext): Service {
  const { mode } = service
  const slots = new Map(
    [...Map.groupBy(tasks, getSlotKey)].map(([slot, slotTasks]) => [slot, newestFirst(slotTasks)]),
  )
  const completedEntries = new Set(findCompletedTasks(service, tasks).map(getSlotKey))
  const isWanted = (slotTasks: readonly Task[]): boolean => shouldRunOnNode(slotTasks, context)
  const completed =
    mode.kind === 'replicated' ? Math.min(completedEntries.size, mode.replicas) : completedEntries.size
  const desiredSlots = [...slots].filter(
    ([slot, slotTasks]) =>
      !completedEntries.has(slot) &&
      (mode.kind === 'global' ? isWanted(slotTasks) : !isScaledAway(slotTasks)),
  )
  const desired = mode.kind === 'replicated' ? mode.replicas - completed : desiredSlots.length
  const runs = ([, slotTasks]: readonly [string, readonly Task[]]): boolean =>
    slotTasks.some((task) => task.phase === 'running')
  const running = Math.min(desired, desiredSlots.filter(runs).length)
  const missing = desired - running
  const overdueCount = desiredSlots.filter(
    (slot) => !runs(slot) && isOverdue(slot[1], service, context),
  ).length
  // If Docker has not created a replica's task yet, measure the wait from the last service update.
  const slotsWithoutTask = Math.max(0, missing - desiredSlots.filter((slot) => !runs(slot)).length)
  const isTaskCreationOverdue = context.now - Date.parse(service.updatedAt) > START_GRACE_MS
  return {
    ...service,
    running,
    desired,
    completed,
    overdue: Math.min(missing, overdueCount + (isTaskCreationOverdue ? slotsWithoutTask : 0)),
  }
}

const newestFirst = (tasks: readonly Task[]): readonly Task[] =>
  [...tasks].sort((a, b) => b.createdAt.localeCompare(a.createdAt))

/**
 * Returns true if a scale-down removed this slot. Returns false if the slot's node is merely down, because
 * Docker then replaces the task.
 */
const isScaledAway = (tasks: readonly Task[]): boolean => tasks.every(({ state }) => state === 'shutdown')

/** Whether a global service should still run on the node that these tasks were assigned to. */
function shouldRunOnNode(tasks: readonly Task[], { nodes }: EvaluationContext): boolean {
  if (tasks.some(({ phase }) => phase === 'running' || phase === 'starting' || phase === 'pending'))
    return true
  const [newest] = tasks
  const node = nodes.get(newest?.nodeId ?? '')
  const takesTasks = node !== undefined && node.state !== 'down' && node.availability !== 'drain'
  return takesTasks && (newest?.phase === 'failed' || newest?.phase === 'complete')
}

/** Grace period before a starting or restarting replica counts as missing. */
const START_GRACE_MS = 30_000
/** Grace period for a "no suitable node" error, which may be temporary while other tasks are moving. */
const PLACEMENT_GRACE_MS = 5_000
const PULL_GRACE_MS = 10 * 60_000
/** After this many failed starts in a row, a replica counts as missing even within the grace period. */
const MAX_START_FAILURES = 4

/** Whether a replica is taking too long to start. `slotTasks` is its task history, newest first. */
function isOverdue(slotTasks: readonly Task[], service: Service, { now }: EvaluationContext): boolean {
  const [newest] = slotTasks
  if (newest === undefined) return true
  // The task was shut down, or its node went down. Docker replaces it immediately unless restarts are off.
  if (newest.phase === 'ended') return service.restart === 'none'
  const lastGood = slotTasks.findIndex(
    (task) => task.phase === 'ended' || (task.phase !== 'pending' && ranPastStartup(task)),
  )
  const attempts = lastGood < 0 ? slotTasks : slotTasks.slice(0, lastGood)
  const startedAt = Date.parse((attempts.at(-1) ?? newest).createdAt)
  // The wait begins with the first attempt to start a replacement. If there is no attempt yet, it begins when
  // the last task exited.
  const waitedMs = now - (attempts.length === 0 ? Date.parse(newest.since) : startedAt)
  if (newest.phase === 'pending' && newest.error !== null) return waitedMs > PLACEMENT_GRACE_MS
  if (attempts.filter(({ phase }) => phase === 'failed' || phase === 'complete').length >= MAX_START_FAILURES)
    return true
  if (newest.state === 'preparing') return waitedMs > PULL_GRACE_MS
  return waitedMs > START_GRACE_MS + service.healthCheckMs
}

/**
 * Counts job tasks that should have started by now. A task is not overdue during an image pull or the normal
 * pause between two tasks.
 */
function countOverdueJobTasks(
  { desired, running, updatedAt }: Service,
  tasks: readonly Task[],
  now: number,
): number {
  const missing = Math.max(0, desired - running)
  const completedEntries = tasks
    .filter(({ phase }) => phase === 'complete')
    .map(({ since }) => Date.parse(since))
  const lastProgressAt = Math.max(Date.parse(updatedAt), ...completedEntries)
  if (now - lastProgressAt < START_GRACE_MS) return 0
  const upcoming = tasks.filter(({ phase }) => phase === 'starting' || phase === 'pending')
  const isStuck = tasks.some(
    ({ phase, error, createdAt }) =>
      (phase === 'failed' && Date.parse(createdAt) >= lastProgressAt) ||
      (phase === 'pending' && error !== null),
  )
  return isStuck || upcoming.length < missing ? missing : 0
}

const ranPastStartup = (task: Task): boolean =>
  (task.phase === 'failed' || task.phase === 'complete') &&
  Date.parse(task.since) - Date.parse(task.createdAt) > START_GRACE_MS

/**
 * Docker pauses an update when a task exits early, even if the exit code is 0. If all new tasks have
 * completed, the update is effectively finished.
 */
function isUpdateOver(service: Service, tasks: readonly Task[]): boolean {
  const { update, desired, completed } = service
  if (update.state !== 'paused' || desired > 0 || completed === 0) return false
  const startedAt = Date.parse(update.startedAt ?? '')
  return findCompletedTasks(service, tasks).every(({ createdAt }) => Date.parse(createdAt) >= startedAt)
}
