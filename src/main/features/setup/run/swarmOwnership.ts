// Checks whether a server is in the swarm that the setup creates or extends. The setup must never remove a
// server from any other swarm.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import { setupLabel } from '../plan.ts'
import type { RunSpec } from '../setupDocument.ts'
import { listNodesWithRetry } from './nodeOperations.ts'

/**
 * Returns true if the server is in the setup's swarm. Only managers report the swarm's ID and labels, so a
 * worker is recognized by its own node ID or by its managers' node IDs.
 */
export function isInTargetSwarm(membership: SwarmMembership, spec: RunSpec): boolean {
  if (membership.state === 'inactive') return false
  if (membership.swarmId !== null) {
    if (spec.swarmId !== null) return membership.swarmId === spec.swarmId
    return spec.kind === 'new' && membership.swarmLabels[setupLabel] === spec.setupId
  }
  const knownNodeIds = new Set([...spec.managers, ...Object.values(spec.nodeIds)])
  if (membership.nodeId !== null && knownNodeIds.has(membership.nodeId)) return true
  return membership.managers.some(({ nodeId }) => knownNodeIds.has(nodeId))
}

/**
 * Returns true if it is safe to force the server to leave its swarm. This is safe in two cases:
 * - The server has fully or partially joined the target swarm.
 * - The server is still joining and has no node ID or managers yet.
 */
export function canForceLeave(membership: SwarmMembership, spec: RunSpec): boolean {
  if (isInTargetSwarm(membership, spec)) return true
  if (membership.state !== 'pending' && membership.state !== 'error') return false
  // Until a manager responds, the daemon knows that manager's address but not its node ID. Identify the swarm
  // by comparing the address with the join addresses that this setup used.
  const usesOurJoinAddress = membership.managers.some(
    ({ nodeId, address }) => nodeId === '' && spec.joinAddresses.includes(address),
  )
  return usesOurJoinAddress || (membership.nodeId === null && membership.managers.length === 0)
}

/**
 * Detects what a power loss during `docker swarm init` can leave behind: an empty single-node swarm whose
 * labels and settings were never applied. Callers treat such a swarm as the setup's own if the setup already
 * sent that server an init request.
 */
export async function isPartiallyCreated(
  engine: Engine,
  { manager, swarmLabels }: SwarmMembership,
  signal: AbortSignal,
): Promise<boolean> {
  if (!manager || Object.keys(swarmLabels).length > 0) return false
  const isEmpty = async (kind: 'service' | 'secret' | 'config'): Promise<boolean> =>
    (await listRawObjects(engine, kind, signal, { noTimeout: true })).length === 0
  const [nodes, ...empty] = await Promise.all([
    listNodesWithRetry(engine, signal),
    isEmpty('service'),
    isEmpty('secret'),
    isEmpty('config'),
  ])
  return nodes.length === 1 && empty.every(Boolean)
}

export function otherSwarmError(name: string, membership: SwarmMembership): AppError {
  const managers = membership.managers.map(({ address }) => address).join(', ')
  const suffix =
    membership.swarmId !== null
      ? ` (${membership.swarmId})`
      : managers === ''
        ? ''
        : `, managed by ${managers}`
  return new AppError('swarm.already', `${name} is already in another swarm${suffix}.`, {
    hint: 'Remove the server from that swarm first, or remove it from this setup.',
    details: {
      machine: name,
      swarmId: membership.swarmId,
      managers: membership.managers.map(({ address }) => address),
    },
  })
}

/**
 * Throws AppError `swarm.locked` if the daemon is locked. A locked daemon does not report which
 * swarm it is in, so the server cannot be safely added or removed.
 */
export function assertUnlocked(name: string, membership: SwarmMembership): void {
  if (membership.state !== 'locked') return
  throw new AppError('swarm.locked', `${name} is in a swarm, but is locked and waiting for the unlock key.`, {
    hint: `Run docker swarm unlock on the server and enter that swarm’s unlock key, then try again. If you no longer need that swarm, run docker swarm leave --force instead.`,
  })
}
