// Reconciles replicated and global jobs.
import type { DemoService, DemoTask } from '../swarmObjectSchemas.ts'
import { isPastRunning } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'
import { parseConstraints, satisfies } from './constraints.ts'
import { createTask, startTask, stopTask } from './taskLifecycle.ts'

export function reconcileReplicatedJob(cluster: Cluster, service: DemoService): void {
  const mode = service.Spec.Mode.ReplicatedJob
  const maxConcurrent = mode?.MaxConcurrent ?? 1
  const total = mode?.TotalCompletions ?? maxConcurrent
  const { iteration, tasks } = collectCurrentIteration(cluster, service)
  const completed = tasks.filter((task) => task.state === 'complete').length
  const active = tasks.filter((task) => !isPastRunning(task.state) && task.desired === 'complete').length
  const missing = Math.min(maxConcurrent - active, total - completed - active)
  const usedSlots = new Set(
    tasks.filter((task) => task.state === 'complete' || !isPastRunning(task.state)).map((task) => task.slot),
  )
  for (let slot = 0, left = missing; left > 0; slot++) {
    if (usedSlots.has(slot)) continue
    left -= 1
    const options = { slot, nodeId: null, desired: 'complete', jobIteration: iteration } as const
    startTask(cluster, createTask(cluster, service, options))
  }
}

export function reconcileGlobalJob(cluster: Cluster, service: DemoService): void {
  const { iteration, tasks } = collectCurrentIteration(cluster, service)
  const constraints = parseConstraints(service.Spec.TaskTemplate.Placement?.Constraints)
  for (const node of cluster.nodes.values()) {
    const isDone = tasks.some(
      (task) => task.nodeId === node.ID && (task.state === 'complete' || !isPastRunning(task.state)),
    )
    if (isDone || node.Spec.Availability !== 'active' || !satisfies(node, constraints)) continue
    const options = { slot: null, nodeId: node.ID, desired: 'complete', jobIteration: iteration } as const
    startTask(cluster, createTask(cluster, service, options))
  }
}

/** Returns the tasks of the current iteration and removes those of earlier iterations. */
function collectCurrentIteration(
  cluster: Cluster,
  service: DemoService,
): { iteration: number; tasks: DemoTask[] } {
  const iteration = service.JobStatus?.JobIteration.Index ?? 0
  const tasks: DemoTask[] = []
  for (const task of cluster.tasksOf(service.ID)) {
    if (task.jobIteration === iteration) tasks.push(task)
    else stopTask(cluster, task, 'remove')
  }
  return { iteration, tasks }
}
