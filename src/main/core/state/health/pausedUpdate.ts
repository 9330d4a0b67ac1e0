// Docker pauses an update if a new task exits early, even with code 0. It keeps that state until the next update,
// also after every task has been replaced.
import type { Service, UpdateState } from '../../../../shared/model/swarm/service.ts'
import type { Task } from '../../../../shared/model/swarm/task.ts'
import { isExpectedExit } from '../../../../shared/services/taskExits.ts'
import { hasEnded } from '../taskPhase.ts'
import type { Replica } from './replicas.ts'
import { LOOP_WINDOW_MS } from './restarts.ts'

/** Services and tasks are polled separately, so a pause can arrive before its cause. */
const TASK_POLL_LAG_MS = 10_000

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

/** Returns Docker's update state, unless that is a pause without any effect. */
export function getEffectiveUpdateState(
  service: Service,
  replicas: readonly Replica[],
  now: number,
): UpdateState {
  const { state, message, startedAt } = service.update
  if (!state.endsWith('paused') || replicas.length === 0) return state
  const isNew = ({ createdAt }: Task): boolean => Date.parse(createdAt) >= Date.parse(startedAt ?? '')
  const isUpdated = ({ state: replicaState, newest, tasks }: Replica): boolean => {
    if (replicaState === 'failing' || !isNew(newest)) return false
    if (tasks.some((task) => !hasEnded(task.phase) && task.phase !== 'stopping' && !isNew(task))) return false
    const lastExit = tasks.find(
      (task) => isNew(task) && (task.phase === 'failed' || task.phase === 'complete'),
    )
    if (lastExit === undefined || isExpectedExit(service, lastExit)) return true
    return newest.phase === 'running' && now - Date.parse(newest.since) > LOOP_WINDOW_MS
  }
  const blamed = findBlamedTask(
    message,
    replicas.flatMap(({ tasks }) => tasks),
  )
  const pausedMs = now - Date.parse(service.updatedAt)
  if (!hasEnded(blamed?.phase ?? 'running') && pausedMs < TASK_POLL_LAG_MS)
    return state === 'paused' ? 'updating' : 'rollback_started'
  const hasExpectedExit = replicas.some(({ tasks }) =>
    tasks.some((task) => isNew(task) && isExpectedExit(service, task)),
  )
  return (hasExpectedExit || pausedMs > LOOP_WINDOW_MS) && replicas.every(isUpdated) ? 'completed' : state
}
