// Evaluates a service's replica counts and health from its tasks, their nodes and the time. Docker's counts
// are not enough: they include tasks on down nodes, and surplus tasks can hide missing replicas.
import { eligibleNodes, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isJob, isRunOnce, runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { mayStillRun, type Task } from '#shared/model/swarm/task.ts'
import { hasHealthCheck, isServer, isTimer } from '#shared/services/taskExits.ts'
import { findAbandonedTasks } from './abandonedTasks.ts'
import { findTasksOnOldCopies, withFileSystems, type DataContext } from './dataFacts.ts'
import { continueHistory, findLeftData } from './dataHistory.ts'
import { addUpCrashDowntime, measureDowntime } from './downtime.ts'
import { explainServiceState, findUnresolvedFailures, withProgress } from './explainServiceState.ts'
import { getEffectiveUpdateState } from './pausedUpdate.ts'
import { getNextRunTime, hasExited, isIdle, readReplicas, START_GRACE_MS, type Replica } from './replicas.ts'
import { detectCrashLoop, getCurrentExits, countRestarts, type Exits } from './restarts.ts'
import { findMissingImage, MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import { describeConstraints } from '#shared/swarm/imageConstraint.ts'
import { serviceHealthOf } from './serviceHealth.ts'
import { findUnavailableNodes } from './unavailableNodes.ts'
import { hasEnded } from '../taskPhase.ts'
import { isStopped } from '#shared/model/swarm/stoppedService.ts'

export interface EvaluationContext extends DataContext {
  readonly exits: Exits
  /** The result of the last evaluation. */
  readonly previous?: Service | undefined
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
  // Drop the fields that may be left from an earlier evaluation.
  const { nextRunAt: _, notRunningSince: __, crashDowntime: ___, ...fresh } = reported
  const service = withFileSystems(fresh, tasks, context)
  const onOldCopies = findTasksOnOldCopies(service, tasks, context)
  const withoutData = onOldCopies.length > 0 ? onOldCopies : findLeftData(service, tasks, context)
  if (isStopped(service)) return { ...service, running: 0, desired: 0, health: 'stopped', withoutData }
  const { now, exits, nodes, previous } = context
  const wanted = isJob(service)
    ? []
    : readReplicas(service, tasks, now).filter((each) => isWanted(each, service, nodes))
  // Swarm deletes a finished task together with its node, and does not replace it.
  const isForgotten =
    isRunOnce(service) && tasks.length === 0 && now - Date.parse(service.updatedAt) > START_GRACE_MS
  if (isForgotten && service.mode.kind === 'replicated' && service.mode.replicas > 0)
    return { ...service, running: 0, desired: 0, overdue: 0, health: 'stopped', reason: null, withoutData }
  const counted = isJob(service) ? countJob(service, tasks, now) : countReplicas(service, wanted, now)
  const slots = getCurrentExits(exits, service)
  const { restarts, atLeast } = countRestarts(slots)
  const abandoned = findAbandonedTasks(counted, tasks).length
  const past = addUpCrashDowntime(previous, tasks, now)
  const downtime =
    counted.running === 0 && counted.desired > 0 && !runsToCompletion(service) && !isTimer(service)
      ? measureDowntime(
          service,
          wanted.filter((each) => !isIdle(each)),
          { notRunningSince: previous?.notRunningSince, crashDowntime: past },
          context,
        )
      : null
  const lost = downtime?.isOverdue ? counted.desired : abandoned
  const noNode = wanted.length === 0 ? checkNoEligibleNode(service, nodes) : null
  const evaluated = {
    ...counted,
    overdue: Math.max(counted.overdue, Math.min(lost, counted.desired - counted.running)),
    ...(downtime !== null && { notRunningSince: downtime.since }),
    ...(past?.endedAt && { crashDowntime: past }),
    ...(downtime?.isCrash && { crashDowntime: { pastMs: past?.pastMs ?? 0, endedAt: null } }),
    ...(noNode !== null && isStrandedServer(service, tasks, context) && { desired: 1, overdue: 1 }),
    restarts,
    restartsAtLeast: atLeast,
    crashLoop: abandoned >= counted.desired ? null : detectCrashLoop(slots, now),
  }
  // Docker never marks the rollback of a job as finished, so ignore the update state of jobs.
  const state = isJob(service) ? 'completed' : getEffectiveUpdateState(service, wanted, nodes, now)
  const health = serviceHealthOf({ ...evaluated, update: { state } })
  // If a rejected task paused the update, its replica counts as missing at once. Otherwise, one outage would
  // send "Update paused" and then "Service down".
  const rejected = health === 'paused' ? wanted.filter(isRetryingRejection).length : 0
  const overdue = Math.max(evaluated.overdue, Math.min(rejected, counted.desired - counted.running))
  const withHealth = { ...evaluated, overdue, health, withoutData }
  const reason = noNode ?? withProgress(explainServiceState(withHealth, tasks, nodes, now), downtime)
  if (reason === null) return { ...withHealth, reason }
  const replicas = withHealth.running > 0 ? [] : (continueHistory(service, tasks, context)?.replicas ?? [])
  const unavailableNodes = findUnavailableNodes(withHealth, tasks, nodes)
  const hasFailed = hasJobFailed(withHealth, tasks)
  return {
    ...withHealth,
    // Swarm never replaces the task, so there is no start to wait for.
    ...(hasFailed && health === 'starting' && { health: 'degraded' }),
    reason: {
      ...reason,
      ...(hasFailed && { final: true }),
      ...(unavailableNodes.length > 0 && { unavailableNodes }),
      ...(replicas.length > 0 && { dataNodes: replicas.map(({ current }) => current.node) }),
    },
  }
}

const isRetryingRejection = ({ state, tasks }: Replica): boolean =>
  state === 'replacing' && tasks.find(hasExited)?.state === 'rejected'

const hasJobFailed = (service: Service, tasks: readonly Task[]): boolean =>
  runsToCompletion(service) &&
  tasks.every(({ phase }) => hasEnded(phase)) &&
  findUnresolvedFailures(tasks).length > 0 &&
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
  { mode, constraints }: Service,
  nodes: ReadonlyMap<string, SwarmNode>,
): Service['reason'] {
  if (mode.kind !== 'global' || constraints.length === 0) return null
  if (eligibleNodes(nodes.values(), constraints).length > 0) return null
  const missingImage = findMissingImage(constraints, nodes.values())
  if (missingImage !== null) return { plain: missingImage, engine: null, remedy: MISSING_IMAGE_REMEDY }
  return {
    plain: `No node meets its constraints (${describeConstraints(constraints).join(', ')})`,
    engine: null,
  }
}

/** Whether a global server has lost its last node. If that node is down, its own alert reports the outage. */
const isStrandedServer = (
  service: Service,
  tasks: readonly Task[],
  { nodes, previous }: EvaluationContext,
): boolean =>
  (isServer(service) || hasHealthCheck(service)) &&
  (tasks.length > 0 || (previous?.desired ?? 0) > 0) &&
  ![...nodes.values()].some(
    (node) =>
      node.state !== 'ready' && node.availability === 'active' && meetsConstraints(node, service.constraints),
  )

function countReplicas(service: Service, replicas: readonly Replica[], now: number): Service {
  const {
    running = [],
    replacing = [],
    waiting = [],
    finished = [],
    failing = [],
  } = Object.groupBy(replicas, ({ state }) => state)
  const total = service.mode.kind === 'replicated' ? service.mode.replicas : replicas.length
  const desired = Math.max(0, total - finished.length - waiting.length)
  const missing = Math.max(0, desired - running.length)
  // If Docker has not created a replica's task yet, measure the wait from the last service update.
  const isTaskCreationOverdue = now - Date.parse(service.updatedAt) > START_GRACE_MS
  const nextRun = waiting.reduce(
    (min, { newest }) => Math.min(min, getNextRunTime(service, newest)),
    Infinity,
  )
  return {
    ...service,
    running: desired - missing,
    desired,
    completed: Math.min(finished.length, total),
    overdue: Math.min(
      missing,
      Math.max(failing.length, isTaskCreationOverdue ? missing - replacing.length : 0),
    ),
    ...(total > 0 && Number.isFinite(nextRun) && { nextRunAt: new Date(nextRun).toISOString() }),
  }
}

const newestFirst = (tasks: readonly Task[]): readonly Task[] =>
  [...tasks].sort((a, b) => b.createdAt.localeCompare(a.createdAt))

/** Returns false if a scale-down removed the replica, or if a global service should no longer run on its node. */
function isWanted(
  { state, newest, tasks }: Replica,
  { mode, constraints }: Service,
  nodes: EvaluationContext['nodes'],
): boolean {
  if (state === 'running') return true
  if (mode.kind !== 'global')
    return newest.desiredState !== 'remove' && tasks.some((task) => task.state !== 'shutdown')
  if (state === 'finished' || tasks.some(({ phase }) => phase === 'starting' || phase === 'pending'))
    return true
  const node = nodes.get(newest.nodeId ?? '')
  if (node === undefined || node.state === 'down' || node.availability === 'drain') return false
  return (newest.phase === 'failed' || newest.phase === 'complete') && meetsConstraints(node, constraints)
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
