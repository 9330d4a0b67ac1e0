// Uses a service's tasks to explain why the service is not in its desired state. Includes Docker's own
// message.
import { assertNever } from '#shared/errors.ts'
import { findMissingImage, MISSING_IMAGE_REMEDY } from '#shared/apps/missingImage.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isHeldBack, type Task } from '#shared/model/swarm/task.ts'
import {
  getRestartDelayMs,
  hasLongRestartDelay,
  isExpectedExit,
  isUnexpectedExit,
  type ExitRules,
} from '#shared/services/taskExits.ts'
import { formatListener, readRelayedPorts } from '#shared/network/portRelay.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import { findAbandonedTasks } from './abandonedTasks.ts'
import type { Downtime } from './downtime.ts'
import {
  formatExitCode,
  describeTaskFailure,
  isUnhealthy,
  lacksAddress,
  mayLackCredentials,
  missingPathRemedy,
  remedyFor,
  isKilled,
} from './taskFailure.ts'
import { describeSchedulingError } from './schedulingError.ts'
import { getSlotKey } from '../taskOrder.ts'
import { EARLY_EXIT, findBlamedTask } from './pausedUpdate.ts'
import { parseMountFailure } from './mountFailure.ts'

export type Reason = NonNullable<Service['reason']>
type Nodes = ReadonlyMap<string, SwarmNode>

/**
 * Null if the service is in its desired state or the cause is not known yet.
 * @param tasks the service's full task history
 * @param now the current time in milliseconds
 */
export function explainServiceState(
  service: Service,
  tasks: readonly Task[],
  nodes: Nodes,
  now: number,
): Reason | null {
  const cause = describeAbandoned(service, tasks, nodes) ?? causeOf(service, tasks, nodes)
  switch (service.health) {
    case 'paused':
      return describePause(
        service,
        cause ?? describeEarlyExit(service, tasks) ?? describeBlamedTask(service, tasks, nodes),
      )
    case 'updating':
    case 'rollingBack':
      if (cause === null) return describeAllocationWait(tasks, now)
      return cause.lacks === 'node' && isUpdateStuck(tasks, now) ? { ...cause, isUpdateStuck: true } : cause
    case 'crashLooping':
      return describeCrashLoop(service, tasks, nodes, now)
    case 'starting':
    case 'degraded':
      return (
        withRestartDelay(cause, service, tasks) ??
        describeAllocationWait(tasks, now) ??
        describeWait(service, tasks)
      )
    case 'running':
    case 'complete':
    case 'stopped':
      return null
    default:
      return assertNever(service.health)
  }
}

const SLOW_START_REMEDY =
  'Check its log. If it needs this long to start, set start_period in the service’s health check, even if the image has one.'

/** Adds the current state of a service that has been down for too long. */
export function withProgress(reason: Reason | null, downtime: Downtime | null): Reason | null {
  if (!downtime?.isOverdue || downtime.progress === null) return reason
  const plain = `${reason === null ? 'The service' : `${reason.plain}; the service`} is ${downtime.progress}`
  const remedy = reason?.remedy ?? (downtime.isFirstAttempt ? SLOW_START_REMEDY : undefined)
  return { engine: null, ...reason, plain, ...(remedy && { remedy }) }
}

const STUCK_AFTER_MS = 10_000

/** A task that is starting, is stopping or has just stopped may still make room for the pending task. */
const isUpdateStuck = (tasks: readonly Task[], now: number): boolean =>
  tasks.every(({ phase }) => phase !== 'starting' && phase !== 'stopping') &&
  tasks.every(
    ({ state, since }) => state !== 'shutdown' || Math.abs(now - Date.parse(since)) > STUCK_AFTER_MS,
  ) &&
  tasks.some(({ phase, createdAt }) => phase === 'pending' && now - Date.parse(createdAt) > STUCK_AFTER_MS)

const describeEarlyExit = (service: Service, tasks: readonly Task[]): Reason | null =>
  isExpectedExit(service, findBlamedTask(service.update.message, tasks))
    ? { plain: EARLY_EXIT.cause, engine: null, remedy: EARLY_EXIT.remedy }
    : null

/**
 * Explains a pause although the replica is running, either on another node or with its old task after a start-first
 * update. Swarm's retries soon push the blamed task out of the history, so another failure of the update can replace it.
 */
function describeBlamedTask(service: Service, tasks: readonly Task[], nodes: Nodes): Reason | null {
  const { message, startedAt } = service.update
  const failed = tasks.filter((task) => isUnexpectedExit(service, task))
  const task =
    findBlamedTask(message, failed) ??
    failed.find(({ createdAt }) => Date.parse(createdAt) >= Date.parse(startedAt ?? ''))
  return task === undefined ? null : describeFailure(task, service, tasks, nodes)
}

function withRestartDelay(cause: Reason | null, service: Service, tasks: readonly Task[]): Reason | null {
  const isDelayed = service.overdue > 0 && hasLongRestartDelay(service) && tasks.some(isHeldBack)
  if (!isDelayed || cause?.lacks !== undefined) return cause
  const delay = `Swarm waits ${formatRoughDuration(getRestartDelayMs(service))} before each restart`
  return cause === null ? { plain: delay, engine: null } : { ...cause, plain: `${cause.plain}; ${delay}` }
}

function describePause(service: Service, cause: Reason | null): Reason {
  const isRollback = service.update.state === 'rollback_paused'
  const prefix = isRollback ? 'The rollback is paused' : 'The update is paused'
  const engine = service.update.message === '' ? null : service.update.message
  if (cause === null) return { plain: prefix, engine }
  const why = cause.plain.charAt(0).toLowerCase() + cause.plain.slice(1)
  return {
    ...cause,
    plain: `${prefix}: ${why}`,
    ...(engine !== null &&
      !cause.engine?.startsWith(HEALTH_CHECK_PREFIX) && { engine, taskError: cause.engine }),
  }
}

/** Returns text such as `Crash looping: 12 restarts in 22 min, exit 137 (killed)`. */
function describeCrashLoop(
  service: Service,
  tasks: readonly Task[],
  nodes: Nodes,
  now: number,
): Reason | null {
  if (service.crashLoop === null) return null
  const { restarts, atLeast, since } = service.crashLoop
  const frequency = `${atLeast ? 'at least ' : ''}${restarts} restarts in ${formatRoughDuration(now - Date.parse(since))}`
  const last = tasks
    .filter((task) => isUnexpectedExit(service, task))
    .reduce<Task | null>(
      (newest, task) => (newest !== null && newest.since > task.since ? newest : task),
      null,
    )
  if (last === null) return { plain: `Crash looping: ${frequency}`, engine: null }
  if (last.phase === 'complete') {
    return {
      plain: `Its command exits on its own (exit code 0), and Swarm restarts it: ${frequency}`,
      engine: null,
      remedy: remedyFor(last, service),
    }
  }
  const exitLabel = isUnhealthy(last) ? 'its health check fails' : formatExitCode(last)
  const relay = describeRelayExit(last, service, nodes)
  return {
    plain: `Crash looping: ${frequency}${exitLabel === null ? '' : `, ${exitLabel}`}${relay ? `. ${relay.plain}` : ''}`,
    ...describeEvidence(last),
    ...findStaleVolume(last),
    remedy: relay?.remedy ?? remedyFor(last, service),
  }
}

/** The relay's configuration is generated, so nginx exits with 1 only if it cannot listen. */
function describeRelayExit({ exitCode, nodeId }: Task, { labels }: Service, nodes: Nodes) {
  const listeners = readRelayedPorts(labels).map(formatListener).join(' or ')
  if (exitCode !== 1 || listeners === '') return null
  const node = nodes.get(nodeId ?? '')?.hostname ?? 'its node'
  return {
    plain: `The port relay cannot listen on ${listeners} on ${node}`,
    remedy: `Stop the program that uses the port on ${node} (“sudo ss -ltnp” lists it), and check that the node has that address.`,
  }
}

/** Why replicas are missing: no suitable node, or failing tasks. */
function causeOf(service: Service, tasks: readonly Task[], nodes: Nodes): Reason | null {
  const stuck = tasks.find((task) => task.phase === 'pending' && task.error !== null)
  if (stuck !== undefined && stuck.error !== null) {
    const plain = findMissingImage(service.constraints, nodes.values())
    if (plain !== null) return { plain, engine: stuck.error, lacks: 'node', remedy: MISSING_IMAGE_REMEDY }
    return { plain: describeSchedulingError(stuck.error, service), engine: stuck.error, lacks: 'node' }
  }
  const [newest] = findUnresolvedFailures(tasks, service)
  return newest === undefined ? null : describeFailure(newest, service, tasks, nodes)
}

function describeFailure(task: Task, service: Service, tasks: readonly Task[], nodes: Nodes): Reason {
  const [previous] = tasks
    .filter(({ containerId }) => containerId !== null)
    .sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1))
  const previousNode = previous?.nodeId === task.nodeId ? undefined : nodes.get(previous?.nodeId ?? '')
  const node = nodes.get(task.nodeId ?? '')?.hostname ?? null
  return {
    plain: describeTaskFailure(task, { node, ports: service.ports }),
    ...describeEvidence(task),
    remedy: missingPathRemedy(task, previousNode?.hostname) ?? remedyFor(task, service),
    ...findStaleVolume(task),
    ...describeRelayExit(task, service, nodes),
    ...(lacksAddress(task) && { lacks: 'address' }),
    ...(mayLackCredentials(task) && { lacks: 'credentials' }),
  }
}

function findStaleVolume({ error }: Task): Pick<Reason, 'staleVolume'> {
  const { isStale, volume } = parseMountFailure(error ?? '') ?? {}
  return isStale && volume ? { staleVolume: volume } : {}
}

const HEALTH_CHECK_PREFIX = 'Last health check, '

export const evidenceOf = ({ healthCheck, error, message }: Task): string | null =>
  healthCheck === undefined ? (error ?? (message || null)) : HEALTH_CHECK_PREFIX + healthCheck

const describeEvidence = (task: Task): Pick<Reason, 'engine' | 'taskError' | 'isKilled'> => ({
  engine: evidenceOf(task),
  ...(isKilled(task) && { isKilled: true }),
  ...(task.healthCheck !== undefined && { taskError: task.error }),
})

function describeAbandoned(service: Service, tasks: readonly Task[], nodes: Nodes): Reason | null {
  const [task] = findAbandonedTasks(service, tasks).toSorted((a, b) => b.since.localeCompare(a.since))
  if (task === undefined) return null
  const { restart, maxAttempts = 0 } = service
  const cause: Reason =
    task.phase !== 'failed'
      ? { plain: task.phase === 'ended' ? 'Its task was shut down' : 'Its task stopped', engine: null }
      : describeFailure(task, service, tasks, nodes)
  const isOutOfAttempts = task.state !== 'complete' || restart === 'any'
  const [outcome, setting] = isOutOfAttempts
    ? [
        `gave up after ${maxAttempts} restart ${maxAttempts === 1 ? 'attempt' : 'attempts'}`,
        'remove max_attempts from the restart policy',
      ]
    : [`will not restart it, because it exited with code 0`, 'set the restart condition to “any”']
  return {
    ...cause,
    plain: `${cause.plain}; Swarm ${outcome}`,
    remedy: `${cause.remedy ?? ''} To let Swarm keep restarting the service, ${setting}.`.trimStart(),
    needsRestart: true,
  }
}

/**
 * Returns the failed tasks of slots that have not recovered, newest first. A slot has recovered if one of its
 * tasks is running, or if a later task has completed.
 * @param service if given, an unexpected exit with code 0 counts as a failure
 */
export function findUnresolvedFailures(tasks: readonly Task[], service?: ExitRules): Task[] {
  const isFailure = (task: Task): boolean =>
    service ? isUnexpectedExit(service, task) : task.phase === 'failed'
  const running = new Set(tasks.filter((task) => task.phase === 'running').map(getSlotKey))
  const lastCompletedAt = new Map<string, string>()
  for (const task of tasks) {
    const slot = getSlotKey(task)
    if (task.phase === 'complete' && !isFailure(task) && task.createdAt > (lastCompletedAt.get(slot) ?? ''))
      lastCompletedAt.set(slot, task.createdAt)
  }
  return tasks
    .filter(isFailure)
    .filter((task) => !running.has(getSlotKey(task)))
    .filter((task) => task.createdAt >= (lastCompletedAt.get(getSlotKey(task)) ?? ''))
    .sort((a, b) => b.since.localeCompare(a.since))
}

/** Network and port allocation is normally quick, so a task that waits longer than this is stuck. */
const ALLOCATION_GRACE_MS = 15_000

function describeAllocationWait(tasks: readonly Task[], now: number): Reason | null {
  const isWaiting = tasks.some(
    ({ phase, state, createdAt }) =>
      phase === 'pending' && state === 'new' && now - Date.parse(createdAt) > ALLOCATION_GRACE_MS,
  )
  if (!isWaiting) return null
  return {
    plain: 'Swarm cannot allocate the service’s networks or published ports',
    engine: null,
    lacks: 'address',
  }
}

function describeWait(service: Service, tasks: readonly Task[]): Reason | null {
  const missing = service.desired - service.running
  const starting = tasks.filter((task) => task.phase === 'starting').length
  if (starting > 0) {
    return { plain: starting === 1 ? '1 task is starting' : `${starting} tasks are starting`, engine: null }
  }
  const pending = tasks.filter((task) => task.phase === 'pending')
  const [first] = pending
  if (first === undefined || missing <= 0) return null
  const engine = first.message === '' ? null : first.message
  return {
    plain:
      pending.length === 1
        ? '1 task is waiting for a node'
        : `${pending.length} tasks are waiting for a node`,
    engine,
  }
}
