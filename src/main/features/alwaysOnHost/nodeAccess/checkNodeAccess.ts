// Finds the nodes that are up, but that the always-on host cannot reach.
import type { ErrorCode } from '#shared/errors.ts'
import type { NodeConnectionState } from '#shared/model/nodeConnection.ts'
import type { ClusterState, HostAccessFailure } from '#core/state/clusterState.ts'
import { readHostLinks, type WatchedCluster } from './grantNodeAccess.ts'

/** Any other failure needs the user, and another attempt could count as a failed login. */
const TRANSIENT_CODES: ReadonlySet<ErrorCode> = new Set([
  'ssh.unreachable',
  'timeout',
  'link.lost',
  'docker.unreachable',
  'docker.notFound',
])

const needsTest = (state: NodeConnectionState): boolean =>
  state.state === 'untested' || (state.state === 'failed' && TRANSIENT_CODES.has(state.error.code))

export async function checkNodeAccess(
  cluster: WatchedCluster,
  { nodes, hostAccessFailures: previous = [] }: Pick<ClusterState, 'nodes' | 'hostAccessFailures'>,
): Promise<HostAccessFailure[]> {
  const { remote, remoteId } = cluster
  const links = (await readHostLinks(cluster)).filter(({ nodeId }) => nodes.get(nodeId)?.state === 'ready')
  const failures = await Promise.all(
    links.map(async (link) => {
      const [{ nodeId, state } = link] = needsTest(link.state)
        ? await remote.client.nodes.testLink({ connectionId: remoteId, node: link.nodeId })
        : []
      if (state.state === 'failed') return [{ nodeId, host: remote.name, reason: state.error.message }]
      return state.state === 'ready' ? [] : previous.filter((each) => each.nodeId === nodeId)
    }),
  )
  return failures.flat()
}
