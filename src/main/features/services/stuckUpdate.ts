// Lets a change to stop-first finish a start-first update that hangs. Swarm would stop the old task and keep the
// pending one, but its scheduler can abandon a pending task of an older spec (see noSuitableNode in SwarmKit).
import type { Task } from '../../../shared/model/swarm/task.ts'
import { getPath, numberOf, recordOf, type Json } from '../../../shared/util/json.ts'
import { getSlotKey } from '../../core/state/taskOrder.ts'

const startsFirst = (spec: Json): boolean => getPath(spec, 'UpdateConfig', 'Order') === 'start-first'

export const switchesToStopFirst = (before: Json, after: Json): boolean =>
  startsFirst(before) && !startsFirst(after)

/**
 * Raises ForceUpdate in `after` if it switches to stop-first while a new task waits next to the old one.
 * @param tasks the tasks of this service
 */
export function restartStuckUpdate<Spec extends Json>(
  before: Json,
  after: Spec,
  tasks: readonly Task[],
): Spec {
  if (!switchesToStopFirst(before, after)) return after
  const occupied = new Set(tasks.filter(({ phase }) => phase === 'running').map(getSlotKey))
  if (!tasks.some((task) => task.phase === 'pending' && occupied.has(getSlotKey(task)))) return after
  return forceUpdate(before, after)
}

/** Makes Docker replace every task, even if nothing else changes. */
export function forceUpdate<Spec extends Json>(before: Json, after: Spec): Spec {
  const ForceUpdate = numberOf(getPath(before, 'TaskTemplate', 'ForceUpdate')) + 1
  return { ...after, TaskTemplate: { ...recordOf(after['TaskTemplate']), ForceUpdate } }
}
