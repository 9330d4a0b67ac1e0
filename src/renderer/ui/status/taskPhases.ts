// Counts and summarizes tasks by phase, for legends, bars and screen readers.
import { isWaitingOnNode, type Task, type TaskPhase } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import { phaseLabels } from './status.ts'

export type PhaseCounts = Readonly<Partial<Record<TaskPhase, number>>>

/** The order in which task phases are displayed. */
export const phaseOrder: readonly TaskPhase[] = [
  'running',
  'starting',
  'stopping',
  'pending',
  'failed',
  'complete',
  'ended',
]

const isCurrent = (task: Task): boolean =>
  task.phase !== 'ended' && task.phase !== 'complete' && !isWaitingOnNode(task)

/** Excludes tasks that have completed or shut down, or that Swarm has not tried to start yet. */
export const currentTasks = memoize((tasks: readonly Task[]): readonly Task[] =>
  tasks.every(isCurrent) ? tasks : tasks.filter(isCurrent),
)

/** How many tasks are in each phase; phases without a task are left out. */
export const countPhases = memoize((tasks: readonly { readonly phase: TaskPhase }[]): PhaseCounts => {
  const counts: Partial<Record<TaskPhase, number>> = {}
  for (const task of tasks) counts[task.phase] = (counts[task.phase] ?? 0) + 1
  return counts
})

/** Returns text such as `57 running, 2 starting`, or `none` if there are no tasks. */
export function phaseSummary(counts: PhaseCounts): string {
  const labels = phaseOrder.flatMap((phase) => {
    const count = counts[phase] ?? 0
    return count === 0 ? [] : [`${count} ${phaseLabels[phase].word.toLowerCase()}`]
  })
  return labels.length === 0 ? 'none' : labels.join(', ')
}
