// Docker networks.
import type { Core } from '#core/core.ts'
import { networksHandlers } from './handlers.ts'
import { networkActions } from './actions.ts'

export { createNetwork, removeNetwork } from './networkActions.ts'

export function createNetworksFeature({ clusters, nodeConnections }: Core) {
  const networks = networksHandlers(
    clusters,
    (connectionId) => (nodeId, signal) => nodeConnections.host(connectionId, nodeId, signal),
  )
  return { handlers: { networks }, actions: networkActions }
}
