// Uses the task history to decide whether a rollback would return to a version that could not start.
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { getSlotKey } from '../taskOrder.ts'

const MIN_LIFETIME_MS = 30_000

/** A task that an update stopped during its restart delay has neither run nor failed. */
const hasRun = ({ state, containerId, startedAt, createdAt, since }: Task): boolean =>
  state === 'complete' ||
  (state === 'shutdown' && startedAt !== null) ||
  (containerId !== null && Date.parse(since) - Date.parse(createdAt) > MIN_LIFETIME_MS)

const hasFailed = ({ phase }: Task): boolean => phase === 'failed'

/** Whether every replica failed to start before the last update. False if the history does not show it. */
export function failedBeforeUpdate({ update }: Service, tasks: readonly Task[]): boolean {
  if (update.startedAt === null || !tasks.some(hasFailed)) return false
  const updatedAt = Date.parse(update.startedAt)
  const earlier = tasks.filter(({ createdAt }) => Date.parse(createdAt) < updatedAt)
  if (earlier.some(({ state }) => state === 'running')) return false
  const attempts = earlier
    .filter((task) => hasFailed(task) || hasRun(task))
    .sort((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt))
  const newestBySlot = new Map(attempts.map((task) => [getSlotKey(task), task]))
  return attempts.length > 0 && ![...newestBySlot.values()].some(hasRun)
}
