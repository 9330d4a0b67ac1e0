// API handlers for nodes. Node data is read from Docker on every request, not from a cache. Changes to the
// way Swarmdeck connects to a node are written to the audit log.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import { readNodeDiskUsage } from '#core/nodeConnections/readNodeDiskUsage.ts'
import { readSystemDetails } from '#core/nodeConnections/readSystemDetails.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import { getNode, inspectNode, listNodes } from '#core/state/read/nodes.ts'
import { listNodeTasks } from '#core/state/read/tasks.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { getKnownAddresses, getUfwCommand } from '../firewall/index.ts'
import type { NetworkMonitor } from './network/networkMonitor.ts'
import { predictNodeFailure } from './predictNodeFailure.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'

export interface NodesDeps {
  readonly clusters: ClusterReader
  /** The name of a connection, for the audit log. */
  readonly getConnectionName: (connectionId: string) => string
  readonly nodeConnections: NodeConnections
  readonly network: Pick<NetworkMonitor, 'state' | 'watch' | 'setInterval' | 'test'>
  readonly audit: Pick<AuditLog, 'add'>
}

export function nodesHandlers(deps: NodesDeps): Handlers['nodes'] {
  const { clusters, nodeConnections: links, network } = deps
  const recordAudit = (
    caller: Caller,
    connectionId: string,
    what: string,
    link: NodeConnectionInfo,
    text: string,
  ): void => {
    const location = {
      connectionId,
      connectionName: deps.getConnectionName(connectionId),
      target: link.hostname,
    }
    const { user: who, via } = caller
    deps.audit.add({ ...location, who, via, what, text, command: null, outcome: 'done', detail: '' })
  }
  return {
    list: async ({ connectionId }, { signal }) =>
      listNodes(await clusters.engine(connectionId, signal), signal),
    get: async ({ connectionId, node }, { signal }) =>
      getNode(await clusters.engine(connectionId, signal), node, signal),
    inspect: async ({ connectionId, node }, { signal }) =>
      inspectNode(await clusters.engine(connectionId, signal), node, signal),
    tasks: async ({ connectionId, node }, { signal }) =>
      listNodeTasks(await clusters.engine(connectionId, signal), node, signal),
    failure: async ({ connectionId, node }, { signal }) => {
      const engine = await clusters.engine(connectionId, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      return runInSlices(
        predictNodeFailure(state, state.nodes.get(node) ?? (await getNode(engine, node, signal))),
      )
    },
    machine: async ({ connectionId, node }, { signal }) =>
      readSystemDetails(await links.host(connectionId, node, signal), signal),
    disk: async ({ connectionId, node }, { signal }) =>
      readNodeDiskUsage(await links.host(connectionId, node, signal), signal),
    network: async ({ connectionId }) => network.state(connectionId),
    watchNetwork: ({ connectionId }, { signal }) => network.watch(connectionId, signal),
    testNetwork: async ({ connectionId }, { signal }) => {
      await clusters.engine(connectionId, signal)
      await clusters.get(connectionId).feed.synced(signal)
      return network.test(connectionId)
    },
    setNetworkInterval: async ({ connectionId, minutes }) => network.setInterval(connectionId, minutes),
    ufwCommand: async ({ connectionId }, { signal }) => {
      const engine = await clusters.engine(connectionId, signal)
      const [info, nodes] = await Promise.all([readClusterInfo(engine, signal), listNodes(engine, signal)])
      return getUfwCommand(nodes.flatMap(getKnownAddresses), info.dataPathPort || DEFAULT_DATA_PATH_PORT)
    },
    watchLinks: ({ connectionId }, { signal }) => links.watch(connectionId, signal),
    testLink: ({ connectionId, node, ask }, { signal }) => links.test(connectionId, node, signal, ask),
    answerLink: async ({ connectionId, node, askId, answers }) =>
      links.answer(connectionId, node, askId, answers),
    setLink: async ({ connectionId, node, endpoint }, { signal, caller }) => {
      const link = await links.set(connectionId, node, endpoint, signal)
      recordAudit(caller, connectionId, 'node.setLink', link, `set route to ${link.address}`)
      return link
    },
    setLogin: async ({ connectionId, node, login }, { signal, caller }) => {
      const link = await links.setLogin(connectionId, node, login, signal)
      recordAudit(caller, connectionId, 'node.setLink', link, `set route to ${link.address}`)
      return link
    },
    clearLink: async ({ connectionId, node }, { caller }) => {
      const link = await links.clear(connectionId, node)
      recordAudit(caller, connectionId, 'node.clearLink', link, 'removed custom route')
      return link
    },
  }
}
