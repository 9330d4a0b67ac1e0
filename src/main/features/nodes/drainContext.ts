// Reads the input for a drain plan. The affected tasks come from Docker, because the cluster state of a large
// swarm can miss a task that was replaced.
import type { Engine } from '../../core/docker/engine.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { getNode } from '../../core/state/read/nodes.ts'
import { listTasksOf } from '../../core/state/read/tasksByService.ts'
import { liveTasks } from '../services/index.ts'
import type { DrainContext } from './drainPlan.ts'
import type { DrainAction } from './drainPreview.ts'
import type { RemoveAction } from './nodeRemovalPlan.ts'

/**
 * Throws AppError `engine.notFound` if the node to drain does not exist. Nodes listed in
 * `together` are ignored if they have left the swarm.
 */
export async function readDrainContext(
  engine: Engine,
  state: ClusterState,
  { node: reference, together = [] }: Pick<DrainAction | RemoveAction, 'node' | 'together'>,
  signal: AbortSignal,
): Promise<DrainContext> {
  const { nodes, services } = state
  const node = await getNode(engine, reference, signal)
  const names = { service: () => undefined, nodeName: () => node.hostname }
  // Include `complete`, because that is the desired state of a job's tasks even while they are running.
  const filters = { node: [node.id], 'desired-state': ['running', 'complete'] }
  const currentTasks = liveTasks(await readTasks(engine, filters, names, signal))
  const cachedTasks = [...state.tasks.values()]
  const serviceIds = new Set(
    [...cachedTasks.filter(({ nodeId }) => nodeId === node.id), ...currentTasks].map(
      ({ serviceId }) => serviceId,
    ),
  )
  const affected = [...serviceIds].flatMap((id) => services.get(id) ?? [])
  const fresh = await listTasksOf(engine, affected, nodes, signal)
  return {
    node,
    nodes: new Map(nodes).set(node.id, node),
    together: new Set(
      [...nodes.values()]
        .filter(({ id, hostname }) => together.includes(id) || together.includes(hostname))
        .map(({ id }) => id)
        .filter((id) => id !== node.id),
    ),
    services,
    tasks: [
      ...cachedTasks.filter(({ serviceId }) => !serviceIds.has(serviceId)),
      ...[...fresh.values()].flat(),
    ],
  }
}
