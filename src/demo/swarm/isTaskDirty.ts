// Decides whether a service update must replace a task. Mirrors IsTaskDirty in swarmkit.
import type { DemoService, DemoTask } from '../swarmObjectSchemas.ts'
import { isSame } from './validateServiceSpec.ts'
import type { Cluster } from './cluster.ts'
import { parseConstraints, satisfies } from './constraints.ts'

/**
 * Returns true if the task template or ports changed. A placement change is ignored if the task's node still
 * satisfies the new placement.
 */
export function isDirty(cluster: Cluster, { Spec }: DemoService, task: DemoTask): boolean {
  if (!isSame(task.endpoint, Spec.EndpointSpec)) return true
  if (task.spec === Spec.TaskTemplate) return false
  const { Placement: _was, ...oldTemplate } = task.spec
  const { Placement, ...newTemplate } = Spec.TaskTemplate
  const node = cluster.nodes.get(task.nodeId ?? '')
  return (
    node === undefined ||
    !isSame(oldTemplate, newTemplate) ||
    !satisfies(node, parseConstraints(Placement?.Constraints))
  )
}
