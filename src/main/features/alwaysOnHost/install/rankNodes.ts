import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { localData } from '#shared/model/swarm/service.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

/**
 * Sorts the nodes that are up, with the best always-on host first. A host cannot report the loss of its own node, so it
 * should hold no data and not be the manager in use.
 */
export function rankNodes(
  nodes: readonly NodeConnectionInfo[],
  state: ClusterState | null,
): NodeConnectionInfo[] {
  const withData = new Set<string | null>()
  // Stopped tasks count too, because their volumes remain.
  for (const { serviceId, nodeId } of state?.tasks.values() ?? []) {
    const service = state?.services.get(serviceId)
    if (service !== undefined && localData(service.data).length > 0) withData.add(nodeId)
  }
  const penalty = ({ nodeId, state: link }: NodeConnectionInfo): number =>
    (link.state === 'failed' ? 4 : 0) +
    (withData.has(nodeId) ? 2 : 0) +
    (nodeId === state?.info?.nodeId ? 1 : 0)
  return nodes
    .filter(({ nodeId }) => (state?.nodes.get(nodeId)?.state ?? 'ready') === 'ready')
    .toSorted((a, b) => penalty(a) - penalty(b))
}
