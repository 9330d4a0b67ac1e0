// Finds the replacement of a task, because Swarm replaces tasks instead of restarting them.
import type { Task } from '#shared/model/swarm/task.ts'

/**
 * Returns the task if it is still running. For a stopped task, returns its running replacement. Falls back to
 * the stopped task. `lastSeen` identifies the slot if Docker has already pruned the task.
 */
export function findCurrentTask(tasks: readonly Task[], id: string, lastSeen: Task | null): Task | null {
  const match = tasks.find((task) => task.id === id) ?? null
  if (match?.phase === 'running') return match
  const original = match ?? lastSeen
  if (original === null) return null
  const replacements = tasks.filter(({ serviceId, slot, nodeId, phase }) => {
    return (
      phase === 'running' &&
      serviceId === original.serviceId &&
      slot === original.slot &&
      (slot !== null || nodeId === original.nodeId)
    )
  })
  return replacements[0] ?? match
}
