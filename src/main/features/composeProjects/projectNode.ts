// Finds the server that runs a project.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

export function getProjectNode({ nodes }: ClusterState, id: string): SwarmNode {
  const node = nodes.get(id)
  if (node === undefined)
    throw new AppError('engine.notFound', 'The project’s node is no longer in the swarm.')
  return node
}

export const getProjectHost = (
  node: string | undefined,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Host> => (node === undefined ? tools.connectedHost(signal) : tools.nodeHost(node, signal))
