// Evaluates a service's replica counts and health from its tasks, their nodes and the time. Docker's counts
// are not enough: they include tasks on down nodes, and surplus tasks can hide missing replicas.
import { fittingNodes } from '../../../../shared/swarm/constraintMatch.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import { isJob, runsToCompletion, type Service, type WithoutData } from '../../../../shared/model/service.ts'
import { mayStillRun, type Task } from '../../../../shared/model/task.ts'
import { endedWell } from './endedWell.ts'
import { serviceReason } from './reason.ts'
import { crashLoopOf, presentExits, restartsOf, type Exits } from './restarts.ts'
import { serviceHealthOf } from './serviceHealth.ts'
import { placeOf } from '../taskOrder.ts'
import { hasEnded } from '../taskPhase.ts'

export interface Circumstances {
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly exits: Exits
  /** Milliseconds. */
  readonly now: number
}

/** Fills in the counts, health and reason. @param tasks the service's full task history */
export function judgeService(
  service: Service,
  tasks: readonly Task[],
  circumstances: Circumstances,
): Service {
  const { now, exits, nodes } = circumstances
  const counted = isJob(service)
    ? countJob(service, tasks, now)
    : countReplicas(service, tasks, circumstances)
  const places = presentExits(exits, service)
  const { restarts, atLeast } = restartsOf(places)
  const judged = {
    ...counted,
    restarts,
    restartsAtLeast: atLeast,
    crashLoop: counted.desired === 0 ? null : crashLoopOf(places, now),
  }
  const health = serviceHealthOf(
    // Docker never updates the rollback status of a job.
    isJob(service) || isUpdateOver(judged, tasks) ? { ...judged, update: { state: 'completed' } } : judged,
  )
  const named = { ...judged, health, withoutData: begunWithoutData(service, tasks) }
  const reason = serviceReason(named, tasks, nodes, now) ?? fitsNowhere(named, nodes)
  return {
    ...named,
    reason: reason !== null && hasJobFailed(named, tasks) ? { ...reason, final: true } : reason,
  }
}

const hasJobFailed = (service: Service, tasks: readonly Task[]): boolean =>
  runsToCompletion(service) &&
  tasks.every(({ phase }) => hasEnded(phase)) &&
  newestFirst(tasks).find(({ phase }) => phase !== 'complete')?.phase === 'failed'

function countJob(service: Service, tasks: readonly Task[], now: number): Service {
  // Docker counts a task on a node that is down as running.
  const running = tasks.some(mayStillRun)
    ? Math.min(service.running, tasks.filter(({ phase }) => phase === 'running').length)
    : service.running
  return { ...service, running, overdue: overdueOfJob({ ...service, running }, tasks, now) }
}

/** Each slot keeps its data in its own volume, on the node that it ran on. */
function begunWithoutData({ mode, data }: Service, tasks: readonly Task[]): WithoutData[] {
  if (mode.kind !== 'replicated' || data.localVolumes.length === 0) return []
  const lost = tasks.filter(mayStillRun)
  if (lost.length === 0) return []
  const isBefore = (one: Task, task: Task): boolean => one.createdAt < task.createdAt
  return tasks
    .filter(({ phase }) => phase === 'running' || phase === 'starting')
    .flatMap((task) => {
      const before = lost.find((each) => each.slot === task.slot && isBefore(each, task))
      if (before === undefined || before.nodeId === null || task.nodeId === null) return []
      const empty = !tasks.some((each) => each.nodeId === task.nodeId && isBefore(each, task))
      return [{ task: task.id, node: before.nodeId, empty }]
    })
}

/** A global service gets tasks only on eligible nodes. With no eligible node, it looks as if it were stopped. */
function fitsNowhere(
  { mode, health, constraints }: Service,
  nodes: ReadonlyMap<string, SwarmNode>,
): Service['reason'] {
  if (mode.kind !== 'global' || health !== 'stopped' || constraints.length === 0) return null
  if (fittingNodes(nodes.values(), constraints).length > 0) return null
  return { plain: `No node meets its constraints (${constraints.join(', ')})`, engine: null }
}

function countReplicas(service: Service, tasks: readonly Task[], circumstances: Circumstances): Service {
  const { mode } = service
  const places = new Map([...Map.groupBy(tasks, placeOf)].map(([place, own]) => [place, newestFirst(own)]))
  const done = new Set(endedWell(service, tasks).map(placeOf))
  const isWanted = (own: readonly Task[]): boolean => isNodeWanted(own, circumstances)
  const completed = mode.kind === 'replicated' ? Math.min(done.size, mode.replicas) : done.size
  const open = [...places].filter(
    ([place, own]) => !done.has(place) && (mode.kind === 'global' ? isWanted(own) : !isGivenUp(own)),
  )
  const desired = mode.kind === 'replicated' ? mode.replicas - completed : open.length
  const runs = ([, own]: readonly [string, readonly Task[]]): boolean =>
    own.some((task) => task.phase === 'running')
  const running = Math.min(desired, open.filter(runs).length)
  const missing = desired - running
  const late = open.filter((place) => !runs(place) && isOverdue(place[1], service, circumstances)).length
  // A slot without a task has been waiting since the last service update.
  const unseen = Math.max(0, missing - open.filter((place) => !runs(place)).length)
  const isUnseenLate = circumstances.now - Date.parse(service.updatedAt) > startMs
  return {
    ...service,
    running,
    desired,
    completed,
    overdue: Math.min(missing, late + (isUnseenLate ? unseen : 0)),
  }
}

const newestFirst = (tasks: readonly Task[]): readonly Task[] =>
  [...tasks].sort((a, b) => b.createdAt.localeCompare(a.createdAt))

/** False for a slot on a down node, because Docker refills it. */
const isGivenUp = (tasks: readonly Task[]): boolean => tasks.every(({ state }) => state === 'shutdown')

/** Whether a global service should run on the node of these tasks. */
function isNodeWanted(tasks: readonly Task[], { nodes }: Circumstances): boolean {
  if (tasks.some(({ phase }) => phase === 'running' || phase === 'starting' || phase === 'pending'))
    return true
  const [newest] = tasks
  const node = nodes.get(newest?.nodeId ?? '')
  const takesTasks = node !== undefined && node.state !== 'down' && node.availability !== 'drain'
  return takesTasks && (newest?.phase === 'failed' || newest?.phase === 'complete')
}

/** How long a replica may take to start or restart before it counts as missing. */
const startMs = 30_000
/** "No suitable node" may be temporary while other tasks are moving. */
const placementMs = 5_000
const pullMs = 10 * 60_000
/** This many consecutive failures end the grace period early. */
const mostFailures = 4

/** @param slotTasks the tasks of a slot that has no running task, newest first */
function isOverdue(own: readonly Task[], service: Service, { now }: Circumstances): boolean {
  const [newest] = own
  if (newest === undefined) return true
  // The task was shut down or lost with its node. Docker replaces it immediately unless restarts are off.
  if (newest.phase === 'ended') return service.restart === 'none'
  const lastGood = own.findIndex(
    (task) => task.phase === 'ended' || (task.phase !== 'pending' && ranWell(task)),
  )
  const attempts = lastGood < 0 ? own : own.slice(0, lastGood)
  const begun = Date.parse((attempts.at(-1) ?? newest).createdAt)
  // If the last task ran for a while, the wait started when it exited.
  const waited = now - (attempts.length === 0 ? Date.parse(newest.since) : begun)
  if (newest.phase === 'pending' && newest.error !== null) return waited > placementMs
  if (attempts.filter(({ phase }) => phase === 'failed' || phase === 'complete').length >= mostFailures)
    return true
  if (newest.state === 'preparing') return waited > pullMs
  return waited > startMs + service.healthCheckMs
}

/** It is normal for a job to have nothing running between two tasks or during an image pull. */
function overdueOfJob({ desired, running, updatedAt }: Service, tasks: readonly Task[], now: number): number {
  const missing = Math.max(0, desired - running)
  const done = tasks.filter(({ phase }) => phase === 'complete').map(({ since }) => Date.parse(since))
  const lastStep = Math.max(Date.parse(updatedAt), ...done)
  if (now - lastStep < startMs) return 0
  const coming = tasks.filter(({ phase }) => phase === 'starting' || phase === 'pending')
  const isStuck = tasks.some(
    ({ phase, error, createdAt }) =>
      (phase === 'failed' && Date.parse(createdAt) >= lastStep) || (phase === 'pending' && error !== null),
  )
  return isStuck || coming.length < missing ? missing : 0
}

const ranWell = (task: Task): boolean =>
  (task.phase === 'failed' || task.phase === 'complete') &&
  Date.parse(task.since) - Date.parse(task.createdAt) > startMs

/**
 * Docker pauses an update when a task exits early, even successfully. If all new tasks have completed, the
 * update is effectively finished.
 */
function isUpdateOver(service: Service, tasks: readonly Task[]): boolean {
  const { update, desired, completed } = service
  if (update.state !== 'paused' || desired > 0 || completed === 0) return false
  const begun = Date.parse(update.startedAt ?? '')
  return endedWell(service, tasks).every(({ createdAt }) => Date.parse(createdAt) >= begun)
}
