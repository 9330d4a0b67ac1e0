// Computes the quorum before and after a demotion.
import { AppError } from '#shared/errors.ts'
import { overrideFix } from '#shared/fix.ts'
import { majority } from '#shared/swarm/majority.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatList } from '#core/actions/previewText.ts'

export interface Quorum {
  readonly managers: number
  readonly reachable: number
  /** The number of managers that must be available for a quorum, which is a majority. */
  readonly needed: number
}

export interface Demotion {
  readonly before: Quorum
  readonly after: Quorum
  /** Remaining managers that are not responding. */
  readonly unavailable: readonly SwarmNode[]
  /** No manager would remain, which Docker never allows. */
  readonly isLastManager: boolean
  /** Too few of the remaining managers are available to form a majority. */
  readonly breaksQuorum: boolean
}

/**
 * Checks the node state as well as its reachability. After a manager loses power, Docker can still report it
 * as reachable for about 30 seconds, even though its state is no longer `ready`.
 */
export const isAvailableManager = (node: SwarmNode): boolean =>
  node.manager?.reachability === 'reachable' && node.state === 'ready'

/**
 * A node in the `unknown` state is not considered down, because all nodes are briefly `unknown` after a
 * leader change.
 */
const isConfirmedDown = ({ state, manager }: SwarmNode): boolean =>
  state === 'down' || manager?.reachability === 'unreachable'

export function quorumOf(nodes: Iterable<SwarmNode>): Quorum {
  const managers = [...nodes].filter(({ manager }) => manager !== null)
  return {
    managers: managers.length,
    reachable: managers.filter(isAvailableManager).length,
    needed: majority(managers.length),
  }
}

/** How many more managers can fail before the quorum is lost. */
export const faultToleranceOf = ({ reachable, needed }: Quorum): number => reachable - needed

export function simulateDemotion(nodes: Iterable<SwarmNode>, id: string): Demotion {
  const all = [...nodes]
  const remaining = all.filter((node) => node.id !== id)
  const [before, after] = [quorumOf(all), quorumOf(remaining)]
  const leaving = all.find((node) => node.id === id && node.manager !== null)
  return {
    before,
    after,
    unavailable: remaining.filter((node) => node.manager !== null && !isAvailableManager(node)),
    isLastManager: leaving !== undefined && after.managers === 0,
    // Demoting a manager that is already down never makes things worse.
    breaksQuorum:
      leaving !== undefined && !isConfirmedDown(leaving) && after.managers > 0 && faultToleranceOf(after) < 0,
  }
}

/** The part of an error that offers `force`. Scripts read `details.forcible`. */
export const forcible = (label: string, consequence: string, details: AppError['details'] = {}) => ({
  details: { ...details, forcible: true },
  fixes: [overrideFix('force', label, consequence)],
})

export const acceptQuorumRisk = (details?: AppError['details']) =>
  forcible('Accept the risk of losing quorum', 'The swarm may become unable to accept any changes.', details)

/**
 * Throws AppError `swarm.quorumAtRisk` if the demotion would break the quorum, unless `force`
 * is set. Throws AppError `swarm.lastManager` for the last manager, even if `force` is set.
 * @param operation the subject of the error message, such as `Demoting node2`
 */
export function guardQuorum(
  operation: string,
  { after, unavailable, isLastManager, breaksQuorum }: Demotion,
  force: boolean,
): void {
  if (isLastManager) {
    throw new AppError('swarm.lastManager', `${operation} would leave the swarm without any manager.`, {
      hint: 'Promote another node first.',
    })
  }
  if (!breaksQuorum || force) return
  const names = formatList(unavailable.map(({ hostname }) => hostname))
  const isUnknown = unavailable.every(({ state }) => state === 'unknown')
  throw new AppError(
    'swarm.quorumAtRisk',
    `${operation} would break the quorum: ${after.reachable} of the ${after.managers} remaining managers ` +
      `${after.reachable === 1 ? 'is' : 'are'} available, but ${after.needed} are needed.`,
    {
      hint: isUnknown
        ? `Wait until ${names} ${unavailable.length === 1 ? 'is' : 'are'} ready again.`
        : `Bring ${names} back online first, or promote another node.`,
      ...acceptQuorumRisk({ managers: after.managers, answering: after.reachable, needed: after.needed }),
    },
  )
}
