// Counts and summarizes tasks by phase, for legends, bars and screen readers.
import type { Task, TaskPhase } from '../../shared/model/task.ts'
import { remembered } from '../../shared/util/remembered.ts'
import { phaseWords } from './status.ts'

export type PhaseCounts = Readonly<Partial<Record<TaskPhase, number>>>

/** The display order. */
export const phaseOrder: readonly TaskPhase[] = [
  'running',
  'starting',
  'stopping',
  'pending',
  'failed',
  'complete',
  'ended',
]

const isPresent = ({ phase }: Task): boolean => phase !== 'ended' && phase !== 'complete'

/** Excludes tasks that have completed or shut down. */
export const presentTasks = remembered((tasks: readonly Task[]): readonly Task[] =>
  tasks.every(isPresent) ? tasks : tasks.filter(isPresent),
)

/** How many tasks are in each phase; phases without a task are left out. */
export const countPhases = remembered((tasks: readonly { readonly phase: TaskPhase }[]): PhaseCounts => {
  const counts: Partial<Record<TaskPhase, number>> = {}
  for (const task of tasks) counts[task.phase] = (counts[task.phase] ?? 0) + 1
  return counts
})

export function sumOfPhases(all: readonly PhaseCounts[]): PhaseCounts {
  const sums = phaseOrder.map(
    (phase) => [phase, all.reduce((sum, each) => sum + (each[phase] ?? 0), 0)] as const,
  )
  return Object.fromEntries(sums.filter(([, sum]) => sum > 0))
}

/** `57 running, 2 starting`, or `none`. */
export function phaseSummary(counts: PhaseCounts): string {
  const parts = phaseOrder.flatMap((phase) => {
    const count = counts[phase] ?? 0
    return count === 0 ? [] : [`${count} ${phaseWords[phase].word.toLowerCase()}`]
  })
  return parts.length === 0 ? 'none' : parts.join(', ')
}
