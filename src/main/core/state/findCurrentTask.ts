// Finds the replacement of a task, because Swarm replaces tasks instead of restarting them.
import type { Task } from '../../../shared/model/task.ts'

/**
 * Returns the task if it is still running, or else the running task that replaced it. Falls back to the
 * stopped task. `lastSeen` identifies the slot if Docker has already pruned the task.
 */
export function findCurrentTask(tasks: readonly Task[], id: string, before: Task | null): Task | null {
  const same = tasks.find((task) => task.id === id) ?? null
  if (same?.phase === 'running') return same
  const known = same ?? before
  if (known === null) return null
  const replacements = tasks.filter(({ serviceId, slot, nodeId, phase }) => {
    return (
      phase === 'running' &&
      serviceId === known.serviceId &&
      slot === known.slot &&
      (slot !== null || nodeId === known.nodeId)
    )
  })
  return replacements[0] ?? same
}
