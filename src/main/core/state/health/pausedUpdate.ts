// Docker pauses an update if a new task exits early, even with code 0. It keeps that state until the next update,
// even after every task has been replaced.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service, UpdateState } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isExpectedExit, isTimer } from '#shared/services/taskExits.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { hasEnded } from '../taskPhase.ts'
import { hasExited, type Replica } from './replicas.ts'
import { LOOP_WINDOW_MS } from './restarts.ts'

/** Services and tasks are polled separately, so a pause can arrive before its cause. */
const TASK_POLL_LAG_MS = 10_000
/** If a change also adds replicas, Swarm creates their tasks just before it starts the update. */
const SCALE_UP_LEAD_MS = 2_000

export const EARLY_EXIT = {
  cause: 'a task finished so quickly that Docker did not update the remaining tasks',
  remedy: 'Set the update’s failure action to “continue”.',
}

/** Finds the task that made Docker pause or roll back an update. */
export function findBlamedTask<T extends Pick<Task, 'id'>>(
  message: string,
  tasks: readonly T[],
): T | undefined {
  const taskId = /\btask (\w+)/.exec(message)?.[1]
  return tasks.find(({ id }) => id === taskId)
}

/** An update of a global service leaves out the nodes that cannot get a new task. */
export function selectUpdatable(
  { mode, constraints }: Pick<Service, 'mode' | 'constraints'>,
  replicas: readonly Replica[],
  nodes: ReadonlyMap<string, SwarmNode>,
): readonly Replica[] {
  if (mode.kind !== 'global') return replicas
  const eligible = new Set(eligibleNodes(nodes.values(), constraints).map(({ id }) => id))
  return replicas.filter(({ newest }) => eligible.has(newest.nodeId ?? ''))
}

/** Returns Docker's update state, unless that is a pause without any effect. */
export function getEffectiveUpdateState(
  service: Service,
  replicas: readonly Replica[],
  nodes: ReadonlyMap<string, SwarmNode>,
  now: number,
): UpdateState {
  const { state, message, startedAt } = service.update
  if (!state.endsWith('paused') || replicas.length === 0) return state
  const startedMs = Date.parse(startedAt ?? '')
  const isNew = ({ createdAt, since }: Task): boolean =>
    Date.parse(createdAt) >= startedMs - (Date.parse(since) > startedMs ? SCALE_UP_LEAD_MS : 0)
  const blamed = findBlamedTask(
    message,
    replicas.flatMap(({ tasks }) => tasks),
  )
  const isNewSuccess = (task: Task): boolean => isNew(task) && isExpectedExit(service, task)
  const isUpdated = ({ state: replicaState, newest, tasks }: Replica): boolean => {
    // Despite the pause, Swarm updates a global service on a node that changes, such as after a drain.
    if (!isNew(newest))
      return (
        service.mode.kind === 'global' &&
        Date.parse(nodes.get(newest.nodeId ?? '')?.updatedAt ?? '') > startedMs
      )
    if (tasks.some((task) => !hasEnded(task.phase) && task.phase !== 'stopping' && !isNew(task))) return false
    // A later run that fails has nothing to do with the update.
    if (tasks.some(isNewSuccess) || (isTimer(service) && blamed === undefined)) return true
    if (replicaState === 'failing') return false
    const lastExit = tasks.find((task) => isNew(task) && hasExited(task))
    if (lastExit === undefined) return true
    return newest.phase === 'running' && now - Date.parse(newest.since) > LOOP_WINDOW_MS
  }
  const pausedMs = now - Date.parse(service.updatedAt)
  if (!hasEnded(blamed?.phase ?? 'running') && pausedMs < TASK_POLL_LAG_MS)
    return state === 'paused' ? 'updating' : 'rollback_started'
  const hasExpectedExit = replicas.some(({ tasks }) => tasks.some(isNewSuccess))
  return (hasExpectedExit || pausedMs > LOOP_WINDOW_MS) &&
    selectUpdatable(service, replicas, nodes).every(isUpdated)
    ? 'completed'
    : state
}
