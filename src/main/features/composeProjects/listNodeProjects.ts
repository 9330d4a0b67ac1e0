import type { Host } from '#core/hosts/host.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { queryNodes } from '../nodes/index.ts'
import { listProjects } from './listProjects.ts'

const NODE_TIMEOUT_MS = 8000

interface Deps {
  readonly clusters: ClusterReader
  readonly nodeHost: (connectionId: string, nodeId: string, signal: AbortSignal) => Promise<Host>
}

/** Lists the Compose projects of all nodes that respond. */
export async function listNodeProjects(
  { clusters, nodeHost }: Deps,
  connectionId: string,
  signal: AbortSignal,
) {
  const { nodes } = await clusters.get(connectionId).feed.synced(signal)
  const scan = queryNodes(
    {
      nodes: [...nodes.values()].filter(({ state }) => state === 'ready'),
      tools: { nodeHost: (nodeId, each) => nodeHost(connectionId, nodeId, each) },
      subject: 'the projects',
      timeoutMs: NODE_TIMEOUT_MS,
      query: (engine, _, deadline) => listProjects(engine, deadline),
    },
    signal,
  )
  for await (const { found, ended } of scan)
    if (ended)
      return found.flatMap(({ node, answer }) =>
        answer.map((each) => ({ ...each, nodeId: node.id, hostname: node.hostname })),
      )
  return []
}
