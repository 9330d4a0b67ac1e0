// The managers' quorum before and after one of them stops being one. Pure.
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
  /** The managers that stay but do not answer. */
  readonly silent: readonly SwarmNode[]
  /** Nobody would be left: the engine never does this. */
  readonly last: boolean
  /** Too few of those that stay answer to decide anything. */
  readonly breaks: boolean
}

/**
 * A manager that lost its power goes on being called reachable for half a minute, while its state is no longer ready:
 * only both together count.
 */
export const answers = (node: SwarmNode): boolean =>
  node.manager?.reachability === 'reachable' && node.state === 'ready'

/** Surely lost, so that nothing more is lost with it; `unknown` is what all are for a moment after the lead moved. */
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

/** How many managers may still be lost. */
export const spare = ({ answering, needed }: Quorum): number => answering - needed

/** What the managers are without this node. */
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
    // Taking away one that does not answer never makes it worse.
    breaks: leaving !== undefined && !isAway(leaving) && after.managers > 0 && spare(after) < 0,
  }
}

/** Tells the screen that the same action with `force` goes on past this refusal. */
export const forcible = { forcible: true } as const

/**
 * Throws where the swarm would be left without a quorum. Errors: `swarm.quorumAtRisk` unless `force`;
 * `swarm.lastManager` even so.
 * @param what what is refused, as in `Demoting node2`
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
    `${what} would break the quorum: of the ${after.managers} managers that stay ${after.answering} ` +
      `${after.answering === 1 ? 'answers' : 'answer'}, and ${after.needed} are needed.`,
    {
      hint: isUnsure
        ? `Wait until ${names} ${silent.length === 1 ? 'has' : 'have'} reported again.`
        : `Bring ${names} back first, or promote another node. With force the swarm may be left unable to change anything.`,
      details: { ...forcible, managers: after.managers, answering: after.answering, needed: after.needed },
    },
  )
}
