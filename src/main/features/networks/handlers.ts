// Details of one network, with its attachments on each node. The network list is part of the cluster state.
import type { Handlers } from '../../../shared/contract/index.ts'
import { networkDetails, type NodeHost } from '../../core/state/read/networkDetails.ts'
import type { ReadClusters } from '../../core/state/readClusters.ts'

/** @param nodeHost connects directly to a node */
export function networksHandlers(
  clusters: ReadClusters,
  nodeHost: (connectionId: string) => NodeHost,
): Handlers['networks'] {
  return {
    get: async ({ connectionId, network }, { signal }) =>
      networkDetails(await clusters.engine(connectionId, signal), network, nodeHost(connectionId), signal),
  }
}
