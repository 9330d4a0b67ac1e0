// Derives a task's display phase from its current and desired state.
import { assertNever } from '#shared/errors.ts'
import type { TaskPhase, TaskState } from '#shared/model/swarm/task.ts'

/** Desired states that mean the task is being shut down. */
const SHUTDOWN_STATES: ReadonlySet<TaskState> = new Set<TaskState>(['shutdown', 'remove', 'orphaned'])

/**
 * @param state Status.State
 * @param desired DesiredState
 * @param isNodeDown true if the task's node is down. The task then counts as stopped, although Docker keeps
 * reporting its last state for a day.
 */
export function taskPhaseOf(state: TaskState, desired: TaskState, isNodeDown = false): TaskPhase {
  const phase = getReportedPhase(state, desired)
  return isNodeDown && !hasEnded(phase) ? 'ended' : phase
}

function getReportedPhase(state: TaskState, desired: TaskState): TaskPhase {
  const isShuttingDown = SHUTDOWN_STATES.has(desired)
  switch (state) {
    case 'new':
    case 'allocated':
    case 'pending':
      return isShuttingDown ? 'ended' : 'pending'
    case 'assigned':
    case 'accepted':
    case 'preparing':
    case 'ready':
    case 'starting':
      return isShuttingDown ? 'stopping' : 'starting'
    case 'running':
      return isShuttingDown ? 'stopping' : 'running'
    case 'complete':
      return 'complete'
    case 'failed':
    case 'rejected':
      return 'failed'
    case 'shutdown':
    case 'remove':
    case 'orphaned':
      return 'ended'
    default:
      return assertNever(state)
  }
}

/** A finished task produces no more output and holds no resources. */
export const hasEnded = (phase: TaskPhase): boolean =>
  phase === 'failed' || phase === 'complete' || phase === 'ended'
