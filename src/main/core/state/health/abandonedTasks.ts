// Finds the replicas that Swarm has given up on, although their service should keep running.
import { runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isUnexpectedExit } from '#shared/services/taskExits.ts'
import { getSlotKey, newestPerSlot } from '../taskOrder.ts'
import { hasEnded } from '../taskPhase.ts'

/**
 * Returns the last task of each such replica. Swarm marks a stopped task for shutdown and creates its
 * replacement in one transaction, so a marked task without a successor is final.
 */
export function findAbandonedTasks(service: Service, tasks: readonly Task[]): Task[] {
  const { restart, maxAttempts, desired } = service
  if ((restart === 'any' && maxAttempts === undefined) || runsToCompletion(service)) return []
  if (new Set(tasks.filter(({ phase }) => !hasEnded(phase)).map(getSlotKey)).size >= desired) return []
  return newestPerSlot(tasks).filter((task) => {
    const { state, desiredState, phase } = task
    if (desiredState !== 'shutdown' || !hasEnded(phase)) return false
    if (state === 'complete' && restart !== 'any') return isUnexpectedExit(service, task)
    // A global service needs no replacement for a task on a node that is down or drained.
    if (phase === 'ended' && service.mode.kind === 'global') return false
    return restart !== 'none' && maxAttempts !== undefined
  })
}
