// For services that run once, such as migrations. Docker does not restart a slot whose task completed, but
// still counts it as a missing replica.
import { isJob, type Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { placeOf } from '../taskOrder.ts'

/** The newest task of each slot, if it completed. Empty for jobs, because Docker counts their completions. */
export function endedWell(service: Pick<Service, 'mode' | 'restart'>, tasks: readonly Task[]): Task[] {
  if (service.restart === 'any' || isJob(service)) return []
  const newest = new Map<string, Task>()
  for (const task of tasks) {
    const other = newest.get(placeOf(task))
    if (other === undefined || other.createdAt < task.createdAt) newest.set(placeOf(task), task)
  }
  return [...newest.values()].filter(({ phase }) => phase === 'complete')
}
