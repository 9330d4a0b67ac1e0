// Details of one network, with its attachments on each node. The network list is part of the cluster state.
import type { Handlers } from '#shared/contract/index.ts'
import { readNetworkDetails, type NodeHost } from '#core/state/read/networkDetails.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { listNetworks } from '#core/state/read/networks.ts'

/** @param nodeHost Returns a function that connects directly to a node of the given cluster. */
export function networksHandlers(
  clusters: ClusterReader,
  nodeHost: (connectionId: string) => NodeHost,
): Handlers['networks'] {
  return {
    local: async ({ connectionId, nodeId }, { signal }) => {
      const host = await nodeHost(connectionId)(nodeId, signal)
      const networks = await listNetworks(await host.engine(signal), signal)
      return networks.filter(({ scope }) => scope === 'local')
    },
    get: async ({ connectionId, network }, { signal }) =>
      readNetworkDetails(
        await clusters.engine(connectionId, signal),
        network,
        nodeHost(connectionId),
        signal,
      ),
  }
}
