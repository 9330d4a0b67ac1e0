// Maps the state of services, nodes and tasks to the UI's seven statuses and their labels.
import { assertNever } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isBetweenRuns, type ServiceHealth } from '#shared/model/swarm/service.ts'
import { serviceSeverity } from '#shared/services/serviceSeverity.ts'
import { isHeldBack, mayStillRun, type Task, type TaskPhase } from '#shared/model/swarm/task.ts'

export type Status = 'ok' | 'busy' | 'warn' | 'bad' | 'hold' | 'done' | 'idle'

export interface LabeledStatus {
  readonly status: Status
  readonly word: string
}

const healthLabels: Readonly<Record<ServiceHealth, LabeledStatus>> = {
  running: { status: 'ok', word: 'Running' },
  starting: { status: 'busy', word: 'Starting' },
  crashLooping: { status: 'bad', word: 'Crash looping' },
  updating: { status: 'busy', word: 'Updating' },
  rollingBack: { status: 'busy', word: 'Rolling back' },
  paused: { status: 'warn', word: 'Paused' },
  degraded: { status: 'warn', word: 'Degraded' },
  complete: { status: 'done', word: 'Complete' },
  stopped: { status: 'idle', word: 'Stopped' },
}

export const healthStatus = (health: ServiceHealth): LabeledStatus => healthLabels[health]

/**
 * Returns the health status of a service. The status is `Down` if the service should have running tasks but has
 * none.
 */
export function serviceStatus(
  service: Parameters<typeof serviceSeverity>[0] & Parameters<typeof isBetweenRuns>[0],
): LabeledStatus {
  if (isBetweenRuns(service)) return { status: 'done', word: 'Waiting' }
  if (service.reason?.final === true) return { status: 'warn', word: 'Failed' }
  const isDown = service.health !== 'crashLooping' && serviceSeverity(service) === 'critical'
  return isDown ? { status: 'bad', word: 'Down' } : healthLabels[service.health]
}

/** A connection problem, such as `Down`, takes precedence over the node's availability (pause or drain). */
export function nodeStatus(
  node: Pick<SwarmNode, 'state' | 'availability' | 'manager'>,
  runningTasks = 0,
): LabeledStatus {
  if (node.state === 'down') return { status: 'bad', word: 'Down' }
  if (node.state === 'disconnected') return { status: 'bad', word: 'Disconnected' }
  if (node.manager?.reachability === 'unreachable') return { status: 'bad', word: 'Unreachable' }
  if (node.availability === 'drain')
    return { status: 'hold', word: runningTasks > 0 ? 'Draining' : 'Drained' }
  if (node.availability === 'pause') return { status: 'hold', word: 'Paused' }
  if (node.state === 'unknown') return { status: 'idle', word: 'Unknown' }
  return { status: 'ok', word: 'Ready' }
}

export function taskStatus(task: Pick<Task, 'state' | 'desiredState' | 'phase'>): LabeledStatus {
  switch (task.phase) {
    case 'stopping':
      return { status: 'hold', word: 'Stopping' }
    case 'pending':
      return { status: 'warn', word: 'Pending' }
    case 'running':
      return { status: 'ok', word: 'Running' }
    case 'complete':
      return { status: 'done', word: 'Complete' }
    case 'starting':
      if (task.state === 'ready' && isHeldBack(task)) return { status: 'idle', word: 'Waiting' }
      return { status: 'busy', word: startingLabels[task.state] ?? 'Starting' }
    case 'failed':
      return task.state === 'rejected'
        ? { status: 'bad', word: 'Rejected' }
        : { status: 'bad', word: 'Failed' }
    case 'ended':
      if (mayStillRun(task)) return { status: 'idle', word: 'Unknown' }
      if (task.state === 'orphaned') return { status: 'idle', word: 'Orphaned' }
      return { status: 'idle', word: 'Shut down' }
    default:
      return assertNever(task.phase)
  }
}

const startingLabels: Readonly<Partial<Record<Task['state'], string>>> = {
  preparing: 'Preparing',
  assigned: 'Assigned',
  accepted: 'Accepted',
}

/** The status and label of each task phase, as shown in legends. */
export const phaseLabels: Readonly<Record<TaskPhase, LabeledStatus>> = {
  running: { status: 'ok', word: 'Running' },
  starting: { status: 'busy', word: 'Starting' },
  stopping: { status: 'hold', word: 'Stopping' },
  pending: { status: 'warn', word: 'Pending' },
  failed: { status: 'bad', word: 'Failed' },
  complete: { status: 'done', word: 'Complete' },
  ended: { status: 'idle', word: 'Stopped' },
}
