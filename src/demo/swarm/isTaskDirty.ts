// Whether an update replaces a task, as swarmkit decides (IsTaskDirty).
import type { DemoService, DemoTask } from '../objects.ts'
import { isSame } from './checkSpec.ts'
import type { Cluster } from './cluster.ts'
import { parseConstraints, satisfies } from './constraints.ts'

/** True if the task template or ports changed. A placement change counts only if the task's node no longer qualifies. */
export function isDirty(cluster: Cluster, { Spec }: DemoService, task: DemoTask): boolean {
  if (!isSame(task.endpoint, Spec.EndpointSpec)) return true
  if (task.spec === Spec.TaskTemplate) return false
  const { Placement: _was, ...was } = task.spec
  const { Placement, ...is } = Spec.TaskTemplate
  const node = cluster.nodes.get(task.nodeId ?? '')
  return node === undefined || !isSame(was, is) || !satisfies(node, parseConstraints(Placement?.Constraints))
}
