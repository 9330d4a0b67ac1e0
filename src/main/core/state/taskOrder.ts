// Sorts a service's tasks and identifies their slots.
import type { Task } from '#shared/model/swarm/task.ts'

/** Identifies the task's slot. In a global service, the node acts as the slot. */
export const getSlotKey = (task: Pick<Task, 'serviceId' | 'slot' | 'nodeId'>): string =>
  `${task.serviceId}/${task.slot ?? task.nodeId ?? ''}`

export function newestPerSlot(tasks: readonly Task[]): Task[] {
  const newest = new Map<string, Task>()
  for (const task of tasks) {
    const other = newest.get(getSlotKey(task))
    if (other === undefined || other.createdAt < task.createdAt) newest.set(getSlotKey(task), task)
  }
  return [...newest.values()]
}

/** Sorts tasks by slot (by node in a global service), then newest first. */
export function newestFirst(a: Task, b: Task): number {
  if (a.slot !== null && b.slot !== null && a.slot !== b.slot) return a.slot - b.slot
  if (a.slot === null && b.slot === null && a.nodeId !== b.nodeId) return a.name < b.name ? -1 : 1
  return b.createdAt.localeCompare(a.createdAt)
}
