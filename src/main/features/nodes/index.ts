// Sets up the actions and API handlers for nodes, and starts the scheduled network tests between nodes.
import type { Core } from '#core/core.ts'
import { bindTools } from '#core/actions/defineAction.ts'
import { nodesHandlers } from './handlers.ts'
import { createNetworkTestStore } from './network/networkTestStore.ts'
import { NetworkMonitor } from './network/networkMonitor.ts'
import type { NodeTools } from './nodeTools.ts'
import { nodeActions } from './actions.ts'

export { BROKEN_ROUTES_LABEL, isUpdateLabel, RESTORE_LABEL, withoutUpdateLabels } from './updateLabels.ts'
export { queryNodes, type NodeQueryResults } from './queryNodes.ts'
export { readDrainContext } from './drain/drainContext.ts'
export { drainNode } from './drain/drainNode.ts'
export {
  buildPlacementIndex,
  planDrain,
  planMoves,
  type DrainContext,
  type ServiceMove,
} from './drain/drainPlan.ts'
export { isSimulated } from './network/networkMonitor.ts'
export { changeRoleWithRetry } from './roles/changeRole.ts'
export { removeTestServices, verifyLabel } from './network/overlay/overlayTestService.ts'
export {
  isConnected,
  isMtuProblem,
  probeOverlay,
  checkOverlayResult,
  isWorking,
  toOverlayTest,
  type OverlayPair,
  type OverlayProbeOptions,
  type OverlayProbeResult,
} from './network/overlay/probeOverlay.ts'
export { readMeshHost } from './network/overlay/meshHost.ts'
export { findMeshProblem, summarizeMesh } from './network/overlay/summarizeMesh.ts'
export { applyPortRestriction } from './portRestriction/applyPortRestriction.ts'
export { preparePromotion } from './network/preparePromotion.ts'
export { probeServers, type ProbeServer } from './network/probeServers.ts'
export { compareRaftAddress } from '#core/state/staleRaftAddress.ts'
export { findStaleAddresses, assertNoStaleAddress } from './roles/staleManagerAddress.ts'
export { isAvailableManager, acceptQuorumRisk, forcible, quorumOf } from './roles/quorum.ts'
export { changeNode } from './nodeRequests.ts'
export { checkReachability } from './reachability.ts'
export { describeRoleEffects } from './roles/roleEffects.ts'
export { waitForManagers, waitForNewManagers } from './roles/waitForManagers.ts'
export { getSinglePointsOfFailure } from './singlePointsOfFailure.ts'

interface NodesFeatureDeps extends Pick<NodeTools, 'operations' | 'previewAction'> {
  /** Returns the IDs of the connections for which this process runs scheduled network tests. */
  readonly watched: () => readonly string[]
}

export function createNodesFeature(
  { deps, store, clusters, nodeConnections }: Core,
  { watched: getMonitoredIds, operations, previewAction }: NodesFeatureDeps,
) {
  const network = new NetworkMonitor({
    store: createNetworkTestStore(store.database),
    getState: (id) => clusters.snapshot(id),
    nodeConnections,
    reportBrokenRoutes: (...results) => clusters.setBrokenRoutes(...results),
    log: deps.log,
  })
  const nameOf = (id: string): string => clusters.connection(id).name
  return {
    testNetwork: (connectionId: string) => network.test(connectionId),
    saveOverlayTest: network.addOverlay.bind(network),
    actions: bindTools(nodeActions, (tools): NodeTools => ({
      ...tools,
      operations,
      previewAction,
      network: {
        remedy: (nodeId, port) => network.remedy(tools.connection.id, nodeId, port),
        test: () => network.test(tools.connection.id),
        addOverlay: (test) => network.addOverlay(tools.connection.id, test),
      },
    })),
    handlers: {
      nodes: nodesHandlers({
        clusters,
        nodeConnections,
        network,
        getConnectionName: nameOf,
        audit: store.audit,
      }),
    },
    close: network.start(() => clusters.all().map(({ id }) => id), getMonitoredIds),
  }
}
