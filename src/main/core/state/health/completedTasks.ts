// Finds the completed tasks of services that run once, such as migrations. Docker does not restart a completed
// task, but still counts it as a missing replica.
import { isJob, type Service } from '../../../../shared/model/swarm/service.ts'
import type { Task } from '../../../../shared/model/swarm/task.ts'
import { newestPerSlot } from '../taskOrder.ts'

/**
 * Returns the completed tasks that are the newest in their slot. Returns nothing for jobs, because Docker
 * already counts their completed tasks, or for services that always restart their tasks.
 */
export function findCompletedTasks(
  service: Pick<Service, 'mode' | 'restart'>,
  tasks: readonly Task[],
): Task[] {
  if (service.restart === 'any' || isJob(service)) return []
  return newestPerSlot(tasks).filter(({ phase }) => phase === 'complete')
}
