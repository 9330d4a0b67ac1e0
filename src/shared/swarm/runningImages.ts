// Decides which code a service is running. During an update, and after a failed one, the spec names other code.
import type { Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'

/** @param tasks the service's tasks. In a large swarm, those of a settled service may not be loaded. */
export function listRunningImages(
  { image, running, update }: Pick<Service, 'image' | 'running' | 'update'>,
  tasks: readonly Task[] = [],
): string[] {
  const images = tasks.flatMap((task) => (task.phase === 'running' ? task.image : []))
  return tasks.length === 0 && running > 0 && isUpdateSettled(update) ? [image] : [...new Set(images)]
}

export const isUpdateSettled = ({ state }: Service['update']): boolean =>
  state === 'none' || state === 'completed' || state === 'rollback_completed'
