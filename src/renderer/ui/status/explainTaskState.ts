// Explains why a task is not running, using Docker's own message if there is one.
import type { Service } from '#shared/model/swarm/service.ts'
import { mayStillRun, type Task } from '#shared/model/swarm/task.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'

/** SwarmKit's message for a task that is waiting for its restart delay or for its turn in an update. */
const readyToStart = 'prepared'

/** Returns null if the task is running or was replaced normally. */
export function explainTaskState(
  task: Pick<Task, 'error' | 'exitCode' | 'message' | 'phase' | 'state'>,
): string | null {
  if (mayStillRun(task)) return 'May still be running: its node is down'
  const exit = task.exitCode !== null && task.exitCode !== 0 ? `Exit ${task.exitCode}` : null
  if (task.error !== null && task.error !== '') {
    return exit === null || task.error.includes(String(task.exitCode)) ? task.error : `${exit}: ${task.error}`
  }
  if (exit !== null) return exit
  if (task.phase === 'starting' || task.phase === 'pending')
    return task.message === readyToStart ? 'waiting to start' : task.message || null
  return null
}

/**
 * Returns a warning if the task started with an empty or outdated volume because the service's data is on
 * another node. Otherwise returns null.
 */
export function getMissingDataWarning(
  { id }: Pick<Task, 'id'>,
  service: Pick<Service, 'withoutData'> | undefined,
  nodes: ReadonlyMap<string, { readonly hostname: string }>,
): string | null {
  const entry = service?.withoutData.find(({ task }) => task === id)
  if (entry === undefined) return null
  const hostname = nodes.get(entry.node)?.hostname ?? entry.hostname ?? entry.node
  if (entry.empty && entry.sources?.every(isHostPath))
    return `Started without its data, which is on ${hostname}`
  return `Started with ${entry.empty ? 'an empty volume' : 'old data'}; the current data is on ${hostname}`
}
