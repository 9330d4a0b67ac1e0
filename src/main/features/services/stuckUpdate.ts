// Lets a change to stop-first finish a start-first update that hangs. Swarm would stop the old task and keep the
// pending one, but its scheduler can abandon a pending task of an older spec (see noSuitableNode in SwarmKit).
import type { Task } from '#shared/model/swarm/task.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getSlotKey } from '#core/state/taskOrder.ts'

const startsFirst = (spec: ServiceSpec): boolean => spec.UpdateConfig?.Order === 'start-first'

export const switchesToStopFirst = (before: ServiceSpec, after: ServiceSpec): boolean =>
  startsFirst(before) && !startsFirst(after)

/**
 * Raises ForceUpdate in `after` if it switches to stop-first while a new task waits next to the old one.
 * @param tasks the tasks of this service
 */
export function restartStuckUpdate<Spec extends ServiceSpec>(
  before: ServiceSpec,
  after: Spec,
  tasks: readonly Task[],
): Spec {
  if (!switchesToStopFirst(before, after)) return after
  const occupied = new Set(tasks.filter(({ phase }) => phase === 'running').map(getSlotKey))
  if (!tasks.some((task) => task.phase === 'pending' && occupied.has(getSlotKey(task)))) return after
  return forceUpdate(before, after)
}

/** Makes Docker replace every task, even if nothing else changes. */
export function forceUpdate<Spec extends ServiceSpec>(before: ServiceSpec, after: Spec): Spec {
  const ForceUpdate = (before.TaskTemplate?.ForceUpdate ?? 0) + 1
  return { ...after, TaskTemplate: { ...after.TaskTemplate, ForceUpdate } }
}
