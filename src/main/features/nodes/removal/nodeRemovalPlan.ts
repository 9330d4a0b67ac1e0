// Decides which steps are needed to remove a node, and refuses unsafe removals.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import { simulateDemotion, forcible, guardQuorum } from '../roles/quorum.ts'
import { isDifferentNode, type NodeReachability } from '../reachability.ts'

export type RemoveAction = ActionOf<'node.remove'>

export interface RemoveContext {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  /** The ID of the node that Swarmdeck is connected to. */
  readonly connected: string | null
}

export interface RemovePlan {
  readonly demote: boolean
  /** Only a ready node can be drained. The tasks of a down node have already been rescheduled. */
  readonly drain: boolean
  /**
   * True if the managers report the node as down. If such a node is still reachable, Swarmdeck forces it to
   * leave the swarm.
   */
  readonly isDown: boolean
  /**
   * How the node leaves the swarm:
   * - `told`: Swarmdeck connects to the node and makes it leave.
   * - `down`: the node is down and unreachable, so only its entry is deleted.
   * - `replaced`: like `down`, but the address may now belong to another node, which must stay in the swarm.
   * - `unreached`: the node is up but Swarmdeck cannot connect to it, so it is removed without being
   * notified.
   */
  readonly leave: 'told' | 'down' | 'replaced' | 'unreached'
  /** The end of the hint "Run docker swarm leave …", which says where to run the command. */
  readonly leaveLocation: string
}

/**
 * Throws if the node is the last manager or the node that Swarmdeck is connected to. Requires `force` if the
 * removal would break quorum, or if the node is up but unreachable.
 * @param reachability null if `node` is the node that Swarmdeck is connected to
 */
export function planRemoval(
  { force }: Pick<RemoveAction, 'force'>,
  { node, nodes, connected }: RemoveContext,
  reachability: NodeReachability | null,
): RemovePlan {
  const { hostname } = node
  if (node.id === connected) {
    throw new AppError(
      'input.invalid',
      `Swarmdeck is connected through ${hostname}, and a node cannot remove itself.`,
      {
        field: 'node',
        hint: 'Connect through another manager, then remove this node. Or open the Cluster page and leave the swarm.',
      },
    )
  }
  // A promoted node that never became a Raft member does not need to be demoted.
  const isManager = node.manager !== null
  if (isManager) guardQuorum(`Removing ${hostname}`, simulateDemotion(nodes.values(), node.id), force)
  const isReached = reachability?.kind === 'reached'
  const isAmbiguous =
    hasDuplicate(node, nodes.values()) ||
    (reachability?.kind === 'failed' && isDifferentNode(reachability.error))
  const leaveLocation = isAmbiguous ? `on the server whose docker info shows NodeID ${node.id}` : 'on it'
  if (node.state === 'down') {
    const fallback = isAmbiguous ? 'replaced' : 'down'
    return {
      demote: isManager,
      drain: false,
      isDown: true,
      leave: isReached ? 'told' : fallback,
      leaveLocation,
    }
  }
  if (reachability?.kind === 'failed' && !force)
    throw createUnreachableError(node, reachability.error, leaveLocation)
  return {
    demote: isManager,
    drain: node.state === 'ready',
    isDown: false,
    leave: isReached ? 'told' : 'unreached',
    leaveLocation,
  }
}

/** Whether another node has the same hostname or address, which happens when a server leaves and rejoins. */
function hasDuplicate(node: SwarmNode, nodes: Iterable<SwarmNode>): boolean {
  const address = getNodeAddress(node)
  return [...nodes].some(
    (other) =>
      other.id !== node.id &&
      (other.hostname === node.hostname || (address !== '' && getNodeAddress(other) === address)),
  )
}

const createUnreachableError = ({ hostname }: SwarmNode, error: AppError, leaveLocation: string): AppError =>
  new AppError(error.code, `Swarmdeck cannot send the leave command to ${hostname}. ${error.message}`, {
    hint: 'Fix the connection to the node, and try again.',
    ...forcible(
      'Remove it by force',
      `The node will consider itself a member until you run docker swarm leave ${leaveLocation}.`,
      error.details,
    ),
    cause: error,
  })
