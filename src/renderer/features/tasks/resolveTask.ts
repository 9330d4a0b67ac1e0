// Resolves the task in a URL, which is given as a task ID or a slot. A URL with a slot keeps working after the
// task is replaced.
import type { Task } from '../../../shared/model/task.ts'

/** The key that a task shares with its replacement: the slot, or the node for a global service. */
export const slotKeyOf = (task: Pick<Task, 'id' | 'slot' | 'nodeId'>): string =>
  task.slot === null ? (task.nodeId ?? task.id) : String(task.slot)

/** Prefers a running task, and falls back to the newest. */
export function findCurrentTask(tasks: readonly Task[], slotKey: string): Task | null {
  const inSlot = tasks
    .filter((task) => slotKeyOf(task) === slotKey)
    .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))
  return inSlot.find((task) => task.phase === 'running') ?? inSlot[0] ?? null
}

export const resolveTask = (tasks: readonly Task[], reference: string): Task | null =>
  tasks.find((task) => task.id === reference) ?? findCurrentTask(tasks, reference)
