import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Setup } from '#shared/model/setup/setup.ts'
import { noObjects, type ClusterObjects } from '#api/applyClusterChanges.ts'
import { useLiveCluster, useLiveValue } from '#api/clusterHooks.ts'
import { liveValue, type LiveValue } from '#api/liveValue.ts'

const emptyCluster = liveValue(noObjects)

/**
 * Returns the nodes of the swarm that the servers are joining, except for nodes that this setup added. Returns
 * an empty list when creating a swarm.
 */
export function useExistingNodes({ kind, connectionId, inside, places }: Setup): readonly SwarmNode[] {
  const store = useLiveCluster(kind === 'join' ? (connectionId ?? '') : '')
  const state: LiveValue<ClusterObjects> = store ?? emptyCluster
  const { nodes } = useLiveValue(state)
  const addedNames = new Set(inside.map((id) => places[id]?.name))
  return nodes.filter(({ hostname }) => !addedNames.has(hostname))
}
