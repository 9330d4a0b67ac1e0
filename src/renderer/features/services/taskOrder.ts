// Separates current tasks from replaced ones, and sorts them for display.
import type { ClusterHealth } from '#shared/state/cluster.ts'
import { mayStillRun, type Task, type TaskPhase } from '#shared/model/swarm/task.ts'

const rank: Readonly<Record<TaskPhase, number>> = {
  pending: 0,
  failed: 1,
  stopping: 2,
  starting: 3,
  running: 4,
  complete: 5,
  ended: 6,
}
const isStopped = (task: Task): boolean =>
  task.phase === 'ended' || task.phase === 'failed' || task.phase === 'complete'

/** Current tasks come first, ordered by urgency. Replaced tasks follow, newest first. */
export function taskRank(task: Task, replacedTaskIds: ReadonlySet<string>): number {
  return replacedTaskIds.has(task.id) ? 1e14 - Date.parse(task.since) : rank[task.phase]
}

/**
 * Returns the IDs of stopped tasks that have a newer task in the same slot (for a global service, on the same
 * node). Tasks on a down node are excluded, because they may still be running.
 */
export function findReplacedTasks(tasks: readonly Task[]): ReadonlySet<string> {
  const newestBySlot = new Map<string, Task>()
  for (const task of tasks) {
    const key = replicaKey(task)
    const other = newestBySlot.get(key)
    if (other === undefined || isNewer(task, other)) newestBySlot.set(key, task)
  }
  return new Set(
    tasks
      .filter(
        (task) => isStopped(task) && !mayStillRun(task) && newestBySlot.get(replicaKey(task))?.id !== task.id,
      )
      .map((task) => task.id),
  )
}

/** Returns the IDs of nodes that have left the swarm but still appear in Docker's node list. */
export const findDepartedNodes = (health: ClusterHealth | null): ReadonlySet<string> =>
  new Set(
    [...(health?.reasons ?? []), ...(health?.ongoing ?? [])].flatMap(({ kind, link }) =>
      kind === 'nodeLeft' && link !== null ? [link.id] : [],
    ),
  )

/**
 * Marks tasks as stopped if their node has left the swarm. Their containers are gone, but Swarm still reports
 * the tasks as `running`.
 */
export function markDepartedTasksStopped(
  tasks: readonly Task[],
  health: ClusterHealth | null,
): readonly Task[] {
  const departedNodeIds = findDepartedNodes(health)
  if (departedNodeIds.size === 0) return tasks
  return tasks.map((task) =>
    mayStillRun(task) && departedNodeIds.has(task.nodeId ?? '') ? { ...task, state: 'shutdown' } : task,
  )
}

const replicaKey = (task: Task): string =>
  `${task.serviceId} ${task.slot === null ? `node ${task.nodeId ?? ''}` : `slot ${task.slot}`}`

/** An active task always counts as newer than a stopped one. */
function isNewer(task: Task, other: Task): boolean {
  if (isStopped(task) !== isStopped(other)) return !isStopped(task)
  return Date.parse(task.createdAt) > Date.parse(other.createdAt)
}
