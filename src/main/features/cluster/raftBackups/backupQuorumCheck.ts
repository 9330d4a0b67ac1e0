// Checks whether the swarm keeps quorum while Docker is stopped on one manager.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isAvailableManager, quorumOf } from '../../nodes/index.ts'

export interface RemainingQuorum {
  readonly managers: number
  /** The number of other managers that are reachable. */
  readonly reachable: number
  readonly needed: number
  readonly keepsQuorum: boolean
}

/** Computes the quorum while node `id` is stopped. That node still counts toward the total number of managers. */
export function quorumWithout(nodes: Iterable<SwarmNode>, id: string): RemainingQuorum {
  const all = [...nodes]
  const { managers, needed } = quorumOf(all)
  const reachable = all.filter((node) => node.id !== id && isAvailableManager(node)).length
  return { managers, reachable, needed, keepsQuorum: reachable >= needed }
}

/**
 * @throws AppError `input.invalid` for a worker, or `engine.conflict` for an unreachable manager
 * @throws AppError `swarm.quorumAtRisk` if stopping the manager would break quorum and the user has not
 * consented
 */
export function assertCanBackUp(node: SwarmNode, remaining: RemainingQuorum, consent: boolean): void {
  const { hostname: name } = node
  if (node.manager === null) {
    throw new AppError('input.invalid', `${name} is a worker. Only managers store the swarm state.`, {
      field: 'node',
      hint: 'Choose a manager.',
    })
  }
  if (!isAvailableManager(node)) {
    throw new AppError('engine.conflict', `${name} is unreachable, so its swarm state may be out of date.`, {
      hint: 'Choose a reachable manager.',
    })
  }
  if (remaining.keepsQuorum || consent) return
  throw new AppError(
    'swarm.quorumAtRisk',
    remaining.managers === 1
      ? `${name} is the only manager, so the swarm cannot be changed while Docker is stopped.`
      : `Without ${name}, ${remaining.reachable} of ${remaining.managers} managers would be reachable, but quorum requires ${remaining.needed}.`,
    {
      hint: 'Add managers or bring offline managers back first. To back up anyway, set “consent” to true. The swarm will then reject changes for a few seconds.',
      // These field names are part of the REST API.
      details: {
        managers: remaining.managers,
        answering: remaining.reachable,
        needed: remaining.needed,
        holds: false,
      },
    },
  )
}
