// Follows a removed service until its last task is gone.
import type { Task } from '../../../shared/model/task.ts'
import { TASK_STOP_TIMEOUT_MS } from './deadlines.ts'
import { readTasks } from './readTasks.ts'
import type { Follower, Sighting } from './sighting.ts'
import { onNodes } from './troubleInWords.ts'

/** Filters GET /tasks by name prefix, because Docker cannot filter by a service that no longer exists. */
export function followRemoval(serviceId: string, name: string): Follower {
  let total = 0
  return {
    resume: () => {},
    look: async (engine, nodes, signal) => {
      const names = { service: () => undefined, nodeName: (id: string) => nodes.get(id)?.hostname }
      const tasks = (await readTasks(engine, { name: [name] }, names, signal)).filter(
        (task) => task.serviceId === serviceId && holdsContainer(task),
      )
      const left = tasks.filter(({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down')
      total = Math.max(total, left.length)
      return removalSighting(left.length, total, tasks.length - left.length, onNodes(left, nodes))
    },
  }
}

/** Includes tasks whose container has yet to be created. */
const holdsContainer = ({ phase }: Task): boolean =>
  phase === 'running' || phase === 'starting' || phase === 'stopping'

/**
 * @param unreachable tasks on down nodes, which stop when the node is back
 * @param location as in ` on node2`
 */
export function removalSighting(left: number, total: number, outOfReach: number, location = ''): Sighting {
  const progress = { done: total - left, total }
  if (left > 0) {
    const detail = left === 1 ? '1 task is still stopping' : `${left} tasks are still stopping`
    return {
      state: 'running',
      progress,
      detail: `${detail}${location}`,
      log: [],
      timeoutMs: TASK_STOP_TIMEOUT_MS,
    }
  }
  const rest =
    outOfReach === 0
      ? ''
      : `; ${outOfReach === 1 ? '1 task' : `${outOfReach} tasks`} on a down node will stop when the node is back`
  const detail = `Service and tasks removed${rest}`
  return { state: 'converged', progress, detail, log: [detail] }
}
