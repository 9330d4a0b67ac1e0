// Finds the task that a URL refers to. The URL contains either a task ID or a slot (the replica number).
// A URL with a slot keeps working after the task is replaced.
import type { Task } from '#shared/model/swarm/task.ts'

/**
 * Returns a key that stays the same when a task is replaced. The key is the slot number or, for a global
 * service, the node ID.
 */
export const slotKeyOf = (task: Pick<Task, 'id' | 'slot' | 'nodeId'>): string =>
  task.slot === null ? (task.nodeId ?? task.id) : String(task.slot)

/** Returns the running task in the slot. If none is running, returns the newest task. */
export function findCurrentTask(tasks: readonly Task[], slotKey: string): Task | null {
  const inSlot = tasks
    .filter((task) => slotKeyOf(task) === slotKey)
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))
  return inSlot.find((task) => task.phase === 'running') ?? inSlot[0] ?? null
}

export const resolveTask = (tasks: readonly Task[], reference: string): Task | null =>
  tasks.find((task) => task.id === reference) ?? findCurrentTask(tasks, reference)
