import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { checkReachability } from '../nodes/index.ts'

/**
 * Finds a node on which to read a backup.
 * @param preferred the name of the node that made the backup, and therefore has the required images
 */
export async function findReachableNode(
  tools: Pick<ActionTools, 'clusterState' | 'nodeHost'>,
  preferred: string,
  signal: AbortSignal,
): Promise<SwarmNode> {
  const ready = [...(await tools.clusterState(signal)).nodes.values()]
    .filter((each) => each.state === 'ready')
    .toSorted((a, b) => Number(b.hostname === preferred) - Number(a.hostname === preferred))
  for (const node of ready)
    if ((await checkReachability(tools, node.id, signal)).kind === 'reached') return node
  throw new AppError('engine.conflict', 'The backup cannot be read, because no node is reachable.')
}
