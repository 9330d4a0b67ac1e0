// Gives the always-on host this computer's access to nodes, and verifies it from the host.
import { AppError } from '#shared/errors.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { firstOf } from '#shared/util/streams.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { isFailedLogin } from '#core/jobs/retryPolicy.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import type { KnownNode } from '#core/nodeConnections/nodeConnections.ts'
import { resolveSshRoute } from '#core/ssh/sshRoute.ts'
import { authorizeOnNode, type AccessDeps } from '../authorizeHost.ts'
import { toRemoteEndpoint, withHostKeyTrust } from '../grantHostAccess.ts'
import { isInterruption, type RemoteHost } from '../remoteHost.ts'

export interface WatchedCluster {
  readonly connectionId: string
  /** The ID of the host's connection to the same swarm. */
  readonly remoteId: string
  readonly remote: RemoteHost
}

const MAX_PARALLEL_NODES = 6
const NEW_NODE_TIMEOUT_MS = 30_000

/** Reads the state of the host's connections to the nodes, without causing a login. */
export const readHostLinks = async ({
  remote,
  remoteId,
}: Omit<WatchedCluster, 'connectionId'>): Promise<NodeConnectionInfo[]> =>
  firstOf(remote.client.nodes.watchLinks({ connectionId: remoteId }))

/**
 * Returns a message for each node that the host still cannot reach.
 * @param nodeIds defaults to all nodes that are up
 */
export async function grantNodeAccess(
  cluster: WatchedCluster,
  nodeIds: readonly string[] | undefined,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<string[]> {
  const { connectionId, remote } = cluster
  const { nodes: current } = await deps.clusters.get(connectionId).feed.synced(signal)
  const nodes = deps.nodeConnections
    .known(connectionId)
    .filter(({ nodeId }) => nodeIds?.includes(nodeId) ?? current.get(nodeId)?.state === 'ready')
  if (nodes.length < (nodeIds?.length ?? 0))
    throw new AppError('engine.notFound', 'The node is no longer in the swarm.')
  // The host may not have seen a new node or a new cluster yet.
  const links = await waitUntil({
    read: async () => new Map((await readHostLinks(cluster)).map((link) => [link.nodeId, link])),
    isDone: (found) => nodes.every(({ nodeId }) => found.has(nodeId)),
    intervalMs: 500,
    timeoutMs: NEW_NODE_TIMEOUT_MS,
    signal,
  })
  const problems: string[] = []
  await forEachConcurrent(nodes, MAX_PARALLEL_NODES, async (node) => {
    const state = links.get(node.nodeId)?.state
    const isWorking = state?.state === 'ready' && (state.root ?? 'none') !== 'none'
    await grant(cluster, node, isWorking, deps, signal).catch((error: unknown) => {
      if (isInterruption(error)) throw error
      problems.push(`${remote.name} was not given access to ${node.hostname}: ${errorMessage(error)}`)
    })
  })
  return problems.sort()
}

async function grant(
  { connectionId, remote, remoteId }: WatchedCluster,
  { nodeId, address }: KnownNode,
  isWorking: boolean,
  deps: AccessDeps,
  signal: AbortSignal,
): Promise<void> {
  const target = { connectionId: remoteId, node: nodeId }
  const test = async () => assertReady((await remote.client.nodes.testLink(target))[0])
  const local = await deps.nodeConnections.route(connectionId, nodeId, signal)
  if (local.endpoint.kind !== 'ssh') return test()
  if (!deps.clusters.connection(connectionId).readOnly)
    await authorizeOnNode(connectionId, nodeId, local, remote, deps, signal)

  const route = await resolveSshRoute(local.endpoint, deps.transportDeps)
  const endpoint = toRemoteEndpoint(local.endpoint, route, local.secrets)
  // The host may reach the node only on the swarm's own network.
  const isDirect = endpoint.host === address && endpoint.jump.length === 0
  const endpoints =
    isDirect || address === '' ? [endpoint] : [endpoint, { ...endpoint, host: address, jump: [] }]
  const attempt = (task: () => Promise<void>) =>
    withHostKeyTrust(task, remote, deps, route.at(-1)).then(
      () => null,
      (error: unknown) => {
        if (error instanceof AppError && !isInterruption(error)) return error
        throw error
      },
    )
  // The host keeps a login that works. If the node has its own settings, the cluster's login would be refused.
  if ((isWorking || local.way !== 'own') && (await attempt(test)) === null) return
  for (const each of endpoints) {
    const error = await attempt(async () =>
      assertReady(await remote.client.nodes.setLink({ ...target, endpoint: each })),
    )
    if (error === null) return
    if (isFailedLogin(error) || each === endpoints.at(-1)) throw error
  }
}

function assertReady(link: NodeConnectionInfo | undefined): void {
  if (link?.state.state === 'failed') throw AppError.fromData(link.state.error)
  if (link?.state.state !== 'ready') throw new AppError('link.lost', 'The connection test did not finish.')
}
