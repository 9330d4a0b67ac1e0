// Nodes and the network tests between them.
import type { Core } from '../../core/core.ts'
import { bindTools } from '../../core/actions/define.ts'
import { nodesHandlers } from './handlers.ts'
import { networkBook } from './network/networkBook.ts'
import { NetworkTests } from './network/networkTests.ts'
import type { NodeTools } from './tools.ts'
import { nodeActions } from './actions.ts'

export { askNodes, type NodeAnswers } from './askNodes.ts'
export { insistOnRole } from './changeRole.ts'
export { removeTests, verifyLabel } from './network/overlay/testService.ts'
export {
  isTooLong,
  tryOverlay,
  verdictOf,
  works,
  type OverlayPair,
  type OverlayPlan,
  type TriedOverlay,
} from './network/overlay/tryOverlay.ts'
export { reachAll, type ReachMachine } from './network/reachAll.ts'
export { oldAddressOf, oldAddresses, refuseOldAddress } from './oldAddress.ts'
export { answers, forcible, quorumOf } from './quorum.ts'
export { changeNode, readNode } from './rawNode.ts'
export { reachOf } from './reach.ts'
export { roleEffects } from './roleEffects.ts'
export { managersSettled, newcomersSettled } from './settledManagers.ts'
export { singlePoints } from './singlePoints.ts'
export { mergedLabels } from './updateNode.ts'

interface NodesFeatureDeps {
  /** Ids of the connections whose network is tested in the background. */
  readonly watched: () => readonly string[]
}

export function createNodesFeature(
  { deps, store, clusters, nodeLinks }: Core,
  { watched }: NodesFeatureDeps,
) {
  const network = new NetworkTests({
    book: networkBook(store.database),
    picture: (id) => clusters.picture(id),
    nodeLinks,
    judge: (id, broken) => clusters.setBrokenWays(id, broken),
    log: deps.log,
  })
  const nameOf = (id: string): string => clusters.connection(id).name
  return {
    actions: bindTools(nodeActions, (tools): NodeTools => ({
      ...tools,
      network: {
        remedy: (nodeId, port) => network.remedy(tools.connection.id, nodeId, port),
        test: () => network.test(tools.connection.id),
        addOverlay: (test) => network.addOverlay(tools.connection.id, test),
      },
    })),
    handlers: { nodes: nodesHandlers({ clusters, nodeLinks, network, nameOf, audit: store.audit }) },
    close: network.start(() => clusters.all().map(({ id }) => id), watched),
  }
}
