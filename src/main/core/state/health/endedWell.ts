// A service that runs once, as a migration does: a place whose task ended well is as asked, and the engine starts none there
// again, but goes on counting it as missing.
import { isJob, type Service } from '../../../../shared/model/service.ts'
import type { Task } from '../../../../shared/model/task.ts'
import { placeOf } from '../taskOrder.ts'

/** The newest task of each place that is done. None for jobs: the engine counts those itself. */
export function endedWell(service: Pick<Service, 'mode' | 'restart'>, tasks: readonly Task[]): Task[] {
  if (service.restart === 'any' || isJob(service)) return []
  const newest = new Map<string, Task>()
  for (const task of tasks) {
    const other = newest.get(placeOf(task))
    if (other === undefined || other.createdAt < task.createdAt) newest.set(placeOf(task), task)
  }
  return [...newest.values()].filter(({ phase }) => phase === 'complete')
}
