// Decides which steps are needed to remove a node, and refuses unsafe removals.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { addressIn } from '../../core/nodeLinks/knownNodes.ts'
import { demotionOf, forcible, guardQuorum } from './quorum.ts'
import { isAnother, type Reach } from './reach.ts'

export type RemoveAction = ActionOf<'node.remove'>

export interface RemoveScene {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  /** Id of the node that Swarmdeck is connected to. */
  readonly connected: string | null
}

export interface RemovePlan {
  readonly demote: boolean
  /** Only a ready node can be drained. The tasks of a down node have already been rescheduled. */
  readonly drain: boolean
  /** The managers report the node as down. If it is still directly reachable, it is forced to leave. */
  readonly cutOff: boolean
  /**
   * `told`: Swarmdeck connects to the node and makes it leave. `down`: the node is down and unreachable.
   * `replaced`: the node is down, and its address may belong to another node, which must not leave.
   * `unreached`: the node is removed without being notified.
   */
  readonly leave: 'told' | 'down' | 'replaced' | 'unreached'
  /** A phrase for hints that says where to run `docker swarm leave` manually. */
  readonly where: string
}

/**
 * Errors: `input.invalid` for the connected node, and `swarm.lastManager`. Without force, also
 * `swarm.quorumAtRisk`, and the connection error if a node that is not down cannot be reached.
 * @param reachability null for the connected node
 */
export function removePlan(
  { force }: Pick<RemoveAction, 'force'>,
  { node, nodes, connected }: RemoveScene,
  reach: Reach | null,
): RemovePlan {
  const { hostname } = node
  if (node.id === connected) {
    throw new AppError(
      'input.invalid',
      `Swarmdeck is connected through ${hostname}, which cannot remove itself.`,
      {
        field: 'node',
        hint: 'Connect to another manager and remove it from there, or leave the swarm on the Cluster page.',
      },
    )
  }
  // A node that has the role but never joined the managers does not need to be demoted.
  const isManager = node.manager !== null
  if (isManager) guardQuorum(`Removing ${hostname}`, demotionOf(nodes.values(), node.id), force)
  const isReached = reach?.kind === 'reached'
  const isMistakable = hasDouble(node, nodes.values()) || (reach?.kind === 'failed' && isAnother(reach.error))
  const where = isMistakable ? `on the server whose docker info shows NodeID ${node.id}` : 'on it'
  if (node.state === 'down') {
    const untold = isMistakable ? 'replaced' : 'down'
    return { demote: isManager, drain: false, cutOff: true, leave: isReached ? 'told' : untold, where }
  }
  if (reach?.kind === 'failed' && !force) throw cannotBeTold(node, reach.error, where)
  return {
    demote: isManager,
    drain: node.state === 'ready',
    cutOff: false,
    leave: isReached ? 'told' : 'unreached',
    where,
  }
}

/** A server that left and rejoined has two entries. The old one is down. */
function hasDouble(node: SwarmNode, nodes: Iterable<SwarmNode>): boolean {
  const address = addressIn(node)
  return [...nodes].some(
    (other) =>
      other.id !== node.id &&
      (other.hostname === node.hostname || (address !== '' && addressIn(other) === address)),
  )
}

const cannotBeTold = ({ hostname }: SwarmNode, error: AppError, where: string): AppError =>
  new AppError(error.code, `${hostname} cannot be told to leave. ${error.message}`, {
    hint: `Fix the connection to the node and try again, or remove it by force. After a forced removal, it considers itself a member until you run docker swarm leave ${where}.`,
    details: { ...error.details, ...forcible },
    cause: error,
  })
