// Computes the quorum before and after a demotion.
import { AppError } from '../../../shared/errors.ts'
import { majority } from '../../../shared/swarm/majority.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { listed } from '../../core/actions/consequence.ts'

export interface Quorum {
  readonly managers: number
  readonly answering: number
  /** A majority of `managers`. */
  readonly needed: number
}

export interface Demotion {
  readonly before: Quorum
  readonly after: Quorum
  /** Remaining managers that are not responding. */
  readonly silent: readonly SwarmNode[]
  /** No manager would remain, which Docker never allows. */
  readonly last: boolean
  /** Too few of the remaining managers are available to form a majority. */
  readonly breaks: boolean
}

/**
 * Checks both fields, because a manager that lost power is still reported as reachable for about 30 seconds
 * while its state is no longer `ready`.
 */
export const answers = (node: SwarmNode): boolean =>
  node.manager?.reachability === 'reachable' && node.state === 'ready'

/** `unknown` does not count, because every node is briefly `unknown` after a leader change. */
const isAway = ({ state, manager }: SwarmNode): boolean =>
  state === 'down' || manager?.reachability === 'unreachable'

export function quorumOf(nodes: Iterable<SwarmNode>): Quorum {
  const managers = [...nodes].filter(({ manager }) => manager !== null)
  return {
    managers: managers.length,
    answering: managers.filter(answers).length,
    needed: majority(managers.length),
  }
}

/** How many more managers can fail before the quorum is lost. */
export const spare = ({ answering, needed }: Quorum): number => answering - needed

export function demotionOf(nodes: Iterable<SwarmNode>, id: string): Demotion {
  const all = [...nodes]
  const staying = all.filter((node) => node.id !== id)
  const [before, after] = [quorumOf(all), quorumOf(staying)]
  const leaving = all.find((node) => node.id === id && node.manager !== null)
  return {
    before,
    after,
    silent: staying.filter((node) => node.manager !== null && !answers(node)),
    last: leaving !== undefined && after.managers === 0,
    // Demoting a manager that is already down never makes things worse.
    breaks: leaving !== undefined && !isAway(leaving) && after.managers > 0 && spare(after) < 0,
  }
}

/** Error details that tell the interface it can offer to retry with `force`. */
export const forcible = { forcible: true } as const

/**
 * Errors: `swarm.quorumAtRisk` unless `force` is set; `swarm.lastManager` even with `force`.
 * @param operation the subject of the error message, such as `Demoting node2`
 */
export function guardQuorum(what: string, { after, silent, last, breaks }: Demotion, force: boolean): void {
  if (last) {
    throw new AppError('swarm.lastManager', `${what} would leave the swarm without any manager.`, {
      hint: 'Promote another node first.',
    })
  }
  if (!breaks || force) return
  const names = listed(silent.map(({ hostname }) => hostname))
  const isUnsure = silent.every(({ state }) => state === 'unknown')
  throw new AppError(
    'swarm.quorumAtRisk',
    `${what} would break the quorum: ${after.answering} of the ${after.managers} remaining managers ` +
      `${after.answering === 1 ? 'is' : 'are'} available, but ${after.needed} are needed.`,
    {
      hint: isUnsure
        ? `Wait until ${names} ${silent.length === 1 ? 'is' : 'are'} ready again.`
        : `Bring ${names} back first, or promote another node. Forcing this may leave the swarm unable to accept any changes.`,
      details: { ...forcible, managers: after.managers, answering: after.answering, needed: after.needed },
    },
  )
}
