// Makes the connected node leave its swarm. Managers require `force`, because leaving can break quorum or delete the swarm.
import { majority } from '#shared/swarm/majority.ts'
import { AppError, assertNever } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { leaveSwarm, readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { isRaftStateDamaged } from '#core/state/damagedRaftState.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { isAvailableManager, acceptQuorumRisk, forcible } from '../../nodes/index.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'

/** Leaving normally takes a second or two. */
const LEAVE_TIMEOUT_MS = 25_000

export type LeaveAction = ActionOf<'swarm.leave'>

export type LeaveImpact =
  | { readonly kind: 'worker' }
  /** The last manager leaves, which deletes the swarm. */
  | { readonly kind: 'swarm'; readonly workers: number }
  /** `left` is the number of reachable managers after this manager leaves. `needed` is the quorum size. */
  | {
      readonly kind: 'manager'
      readonly quorum: boolean
      readonly left: number
      readonly managers: number
      readonly needed: number
    }
  /** The impact cannot be determined, because the manager is locked or the swarm has no leader. */
  | { readonly kind: 'unknown' }

export const losesQuorum = (impact: LeaveImpact): boolean => impact.kind === 'manager' && !impact.quorum

export const requiresTypedName = (impact: LeaveImpact): boolean =>
  impact.kind === 'swarm' || impact.kind === 'unknown' || losesQuorum(impact)

/**
 * Determines how the swarm is affected if this node leaves. A manager that leaves without being demoted still
 * counts toward the total number of managers, so the quorum size does not shrink.
 */
export async function readLeaveImpact(
  engine: Engine,
  membership: SwarmMembership,
  signal: AbortSignal,
): Promise<LeaveImpact> {
  if (membership.state === 'locked' || isRaftStateDamaged(membership.error)) return { kind: 'unknown' }
  if (!membership.manager) return { kind: 'worker' }
  try {
    return computeLeaveImpact(await listNodes(engine, signal), membership.nodeId)
  } catch (error) {
    if (error instanceof AppError && error.code.startsWith('swarm.')) return { kind: 'unknown' }
    throw error
  }
}

export function computeLeaveImpact(nodes: readonly SwarmNode[], leaving: string | null): LeaveImpact {
  // Count only Raft members. The role is unreliable: a node that was promoted while it was down has the
  // manager role, but has not joined Raft yet.
  const managers = nodes.filter(({ manager }) => manager !== null)
  const others = managers.filter(({ id }) => id !== leaving)
  if (others.length === 0) return { kind: 'swarm', workers: nodes.length - managers.length }
  const left = others.filter(isAvailableManager).length
  const needed = majority(managers.length)
  return { kind: 'manager', quorum: left >= needed, left, managers: managers.length, needed }
}

/** Makes the node leave its swarm, which then lists the node as down. A manager requires `force`. */
export async function runLeave(
  engine: Engine,
  action: LeaveAction,
  {
    connection,
    caller,
    unlockKeys,
    otherConnections,
  }: Pick<ClusterTools, 'connection' | 'caller' | 'unlockKeys' | 'otherConnections'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const membership = await readMembership(engine, signal)
  if (membership.state === 'inactive') throw notInSwarmError(membership)
  const impact = await readLeaveImpact(engine, membership, signal)
  if (!action.force) assertSafeToLeave(membership, impact)
  // The impact of leaving may have changed since the preview, so check again whether the user must type a
  // name to confirm. REST callers only need to pass `force`.
  if (requiresTypedName(impact) && caller.via !== 'rest')
    assertNameTyped(membership, impact, action, connection.name)
  await leaveWithTimeout(engine, action.force, membership, signal)
  const { swarmId } = membership
  // A restored swarm has the same ID as the original, which may still need the unlock key. So keep the key if
  // another connection has this swarm ID.
  const isSwarmDeleted = impact.kind === 'swarm' && swarmId !== null && otherConnections(swarmId).length === 0
  if (isSwarmDeleted) await unlockKeys.retire(swarmId)
  return {
    target: { kind: 'cluster', id: swarmId, name: connection.name },
    follow: { kind: 'nothing', detail: describeLeaveResult(membership, impact) },
    warnings: [],
    undo: null,
    action,
  }
}

/** Needs a timeout, because a newly unlocked manager blocks all requests until it finds a leader. */
async function leaveWithTimeout(
  engine: Engine,
  force: boolean,
  { name }: SwarmMembership,
  signal: AbortSignal,
): Promise<void> {
  const leave = (deadline: AbortSignal) => leaveSwarm(engine, { force }, deadline)
  await runWithTimeout(signal, LEAVE_TIMEOUT_MS, leave, (cause) => {
    throw new AppError('timeout', `${name} is not responding because it is waiting for a swarm leader.`, {
      hint: 'Bring the other managers back online. Or restart Docker on this node and leave the swarm while the node is still locked.',
      cause,
    })
  })
}

export const notInSwarmError = ({ name }: SwarmMembership): AppError =>
  new AppError('swarm.none', `${name} is not part of a swarm.`, { hint: 'There is nothing to leave.' })

function assertNameTyped(
  { name }: SwarmMembership,
  impact: LeaveImpact,
  { typedName }: LeaveAction,
  expectedName: string,
): void {
  if (typedName?.trim() === expectedName) return
  const cost = losesQuorum(impact)
    ? `The swarm will lose quorum if ${name} leaves`
    : `The swarm may be deleted if ${name} leaves`
  throw new AppError('input.invalid', `${cost}, so you must type the cluster name to confirm.`, {
    field: 'typedName',
    hint: `Type ${expectedName} to confirm.`,
  })
}

const LEAVE_BY_FORCE = forcible('Leave by force', 'Swarm state that exists only on this node will be lost.')

/** Throws if leaving requires `force`. */
export function assertSafeToLeave({ name, state }: SwarmMembership, impact: LeaveImpact): void {
  switch (impact.kind) {
    case 'worker':
      return
    case 'swarm':
      throw new AppError(
        'swarm.lastManager',
        `${name} is the last manager. If it leaves, the swarm will be deleted.`,
        {
          ...forcible('Delete the swarm', 'This cannot be undone.', { workers: impact.workers }),
          hint: 'All services, secrets and networks would be lost. Force the node to leave only if you want to delete the swarm.',
        },
      )
    case 'manager': {
      const { quorum, left, managers, needed } = impact
      throw new AppError(
        'swarm.quorumAtRisk',
        quorum
          ? `${name} is a manager. If it leaves, the swarm will still count it as one of ${managers} managers and treat it as offline.`
          : `${name} is a manager. If it leaves, only ${left} of ${managers} managers will be reachable, but quorum requires ${needed}.`,
        {
          ...acceptQuorumRisk({ left, managers, needed }),
          hint: quorum
            ? 'Demote this node first so that it leaves as a worker, or force it to leave.'
            : 'Add a manager or bring an unreachable manager back online, then demote this node. Force the node to leave only if you accept losing quorum.',
        },
      )
    }
    case 'unknown':
      if (state === 'locked') {
        throw new AppError('swarm.locked', `The swarm on ${name} is locked.`, {
          hint: 'Unlock the swarm first.',
          ...LEAVE_BY_FORCE,
        })
      }
      throw new AppError('swarm.quorumAtRisk', `${name} is a manager of a swarm that has no leader.`, {
        hint: 'Bring the other managers back online first.',
        ...LEAVE_BY_FORCE,
      })
  }
}

function describeLeaveResult({ name, state, manager }: SwarmMembership, impact: LeaveImpact): string {
  if (state === 'pending' && !manager) return `${name} stopped trying to join and is not in a swarm`
  switch (impact.kind) {
    case 'swarm':
      return `${name} left, and the swarm was deleted`
    case 'manager':
      return `${name} left the swarm but counts as an offline manager until you demote and remove it`
    case 'worker':
    case 'unknown':
      return `${name} left the swarm and will be listed as down until you remove it`
    default:
      return assertNever(impact)
  }
}
