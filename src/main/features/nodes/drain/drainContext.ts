// Reads the input for a drain plan. Nodes, services and affected tasks come from Docker, so that the preview
// cannot miss a service that the drain would stop. Other tasks come from the cluster state.
import type { Engine } from '#core/docker/engine.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import { liveTasks } from '../../services/index.ts'
import type { DrainContext } from './drainPlan.ts'
import type { DrainAction } from './drainPreview.ts'
import type { RemoveAction } from '../removal/nodeRemovalPlan.ts'
import { withFileSystems } from '#core/state/health/dataFacts.ts'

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
  const [node, all, services] = await Promise.all([
    getNode(engine, reference, signal),
    listNodes(engine, signal),
    collectFromServices(engine, normalizeService, signal),
  ])
  const nodes = new Map(all.map((each) => [each.id, each]))
  const names = { service: () => undefined, nodeName: () => node.hostname }
  // Include `complete`, because that is the desired state of a job's tasks even while they are running.
  const filters = { node: [node.id], 'desired-state': ['running', 'complete'] }
  const currentTasks = liveTasks(await readTasks(engine, filters, signal, names))
  const cachedTasks = [...state.tasks.values()]
  const serviceIds = new Set(
    [...cachedTasks.filter(({ nodeId }) => nodeId === node.id), ...currentTasks].map(
      ({ serviceId }) => serviceId,
    ),
  )
  const affected = services.filter(({ id }) => serviceIds.has(id))
  const fresh = await listTasksOf(engine, affected, nodes, signal)
  return {
    node: nodes.get(node.id) ?? node,
    nodes,
    together: new Set(
      all
        .filter(({ id, hostname }) => together.includes(id) || together.includes(hostname))
        .map(({ id }) => id)
        .filter((id) => id !== node.id),
    ),
    services: new Map(
      services.map((each) => [each.id, withFileSystems(each, fresh.get(each.id) ?? [], state)]),
    ),
    tasks: [
      ...cachedTasks.filter(({ serviceId }) => !serviceIds.has(serviceId)),
      ...[...fresh.values()].flat(),
    ],
  }
}
