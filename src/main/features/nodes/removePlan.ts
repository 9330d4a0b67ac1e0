// How a node is taken out of the swarm: which of the steps apply to it, and what stands in the way. Pure.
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
  /** The node that the connection leads to. */
  readonly connected: string | null
}

export interface RemovePlan {
  readonly demote: boolean
  /** Only one that the managers hear can be emptied; the tasks of one that is down were given to others. */
  readonly drain: boolean
  /** It is down for the managers. Where its engine answers all the same, it leaves by force. */
  readonly cutOff: boolean
  /**
   * `told`: its engine leaves over the link. `down`: there is nobody to tell. `replaced`: down as well, and whoever is found in
   * its place may be another node, which must not leave. `unreached`: removed without its knowing.
   */
  readonly leave: 'told' | 'down' | 'replaced' | 'unreached'
  /** Where `docker swarm leave` is to be run by hand, should the node live on without having been told. */
  readonly where: string
}

/**
 * @param reach null for the node of the connection itself
 * Errors: `input.invalid` for the node of the connection itself and `swarm.lastManager`, forced or not; unless forced,
 * `swarm.quorumAtRisk` for a manager and the link's own error where it is needed and missing.
 */
export function removePlan(
  { force }: Pick<RemoveAction, 'force'>,
  { node, nodes, connected }: RemoveScene,
  reach: Reach | null,
): RemovePlan {
  const { hostname } = node
  if (node.id === connected) {
    throw new AppError('input.invalid', `This connection leads to ${hostname}, which cannot remove itself.`, {
      field: 'node',
      hint: 'Connect to another manager and remove it from there; or leave the swarm with it under Cluster.',
    })
  }
  // One with the role alone never got into the managers' list: there is nothing to demote it from.
  const isManager = node.manager !== null
  if (isManager) guardQuorum(`Removing ${hostname}`, demotionOf(nodes.values(), node.id), force)
  const isReached = reach?.kind === 'reached'
  const isMistakable = hasDouble(node, nodes.values()) || (reach?.kind === 'failed' && isAnother(reach.error))
  const where = isMistakable ? `on the machine whose docker info shows NodeID ${node.id}` : 'on it'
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

/** A machine that left and joined again has two entries, the old one of which is down. */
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
    hint: `Repair the link to it and try again. Or remove it by force: its engine then goes on believing that it is in the swarm, until docker swarm leave is run ${where}.`,
    details: { ...error.details, ...forcible },
    cause: error,
  })
