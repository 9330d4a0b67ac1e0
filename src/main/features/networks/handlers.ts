// One network with what is attached to it on each node; the list is part of the live picture.
import type { Handlers } from '../../../shared/contract/index.ts'
import { networkDetails, type NodeHost } from '../../core/state/read/networkDetails.ts'
import type { ReadClusters } from '../../core/state/readClusters.ts'

/** @param nodeHost a node's own machine over its link */
export function networksHandlers(
  clusters: ReadClusters,
  nodeHost: (connectionId: string) => NodeHost,
): Handlers['networks'] {
  return {
    get: async ({ connectionId, network }, { signal }) =>
      networkDetails(await clusters.engine(connectionId, signal), network, nodeHost(connectionId), signal),
  }
}
