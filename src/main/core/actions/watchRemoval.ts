// Polls a removed service until its last task is gone.
import type { Task } from '#shared/model/swarm/task.ts'
import { TASK_STOP_TIMEOUT_MS } from '../jobs/timeouts.ts'
import { readTasks } from './readTasks.ts'
import type { ProgressPoller, PollStatus } from './progressPoller.ts'
import { onNodes } from './taskProblems.ts'

/** Filters GET /tasks by name prefix, because Docker cannot filter by a service that no longer exists. */
export function watchRemoval(serviceId: string, name: string): ProgressPoller {
  let total = 0
  return {
    resume: () => {},
    poll: async (engine, nodes, signal) => {
      const names = { service: () => undefined, nodeName: (id: string) => nodes.get(id)?.hostname }
      const tasks = (await readTasks(engine, { name: [name] }, signal, names)).filter(
        (task) => task.serviceId === serviceId && hasContainer(task),
      )
      const remaining = tasks.filter(({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down')
      total = Math.max(total, remaining.length)
      return getRemovalStatus(
        remaining.length,
        total,
        tasks.length - remaining.length,
        onNodes(remaining, nodes),
      )
    },
  }
}

/** A task that is still starting counts too, because it is about to get a container. */
const hasContainer = ({ phase }: Task): boolean =>
  phase === 'running' || phase === 'starting' || phase === 'stopping'

/**
 * @param unreachable the number of tasks on down nodes. These tasks stop only when their node is back online.
 * @param location a message suffix, such as ` on node2`
 */
export function getRemovalStatus(
  remaining: number,
  total: number,
  unreachable: number,
  location = '',
  result = 'Service and tasks removed',
): PollStatus {
  const progress = { done: total - remaining, total }
  if (remaining > 0) {
    const detail = remaining === 1 ? '1 task is still stopping' : `${remaining} tasks are still stopping`
    return {
      state: 'running',
      progress,
      detail: `${detail}${location}`,
      log: [],
      timeoutMs: TASK_STOP_TIMEOUT_MS,
    }
  }
  const rest =
    unreachable === 0
      ? ''
      : `; ${unreachable === 1 ? '1 task' : `${unreachable} tasks`} on a down node will stop when the node is back`
  const detail = `${result}${rest}`
  return { state: 'converged', progress, detail, log: [detail] }
}
