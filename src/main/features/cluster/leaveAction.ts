// Taking the connected engine out of its swarm. Managers are guarded: what ends the swarm or its quorum needs force.
import { majority } from '../../../shared/swarm/majority.ts'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { leaveSwarm, readStanding, type Standing } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { answers, forcible } from '../nodes/index.ts'
import type { ClusterTools } from './tools.ts'

/** Leaving takes an engine a second or two; milliseconds. */
const leaveMs = 25_000

export type LeaveAction = ActionOf<'swarm.leave'>

/** What the swarm has left once a manager has gone. */
export type Loss =
  /** No manager to lose. */
  | { readonly kind: 'worker' }
  /** It ends the swarm. */
  | { readonly kind: 'swarm'; readonly workers: number }
  /** `left` of `managers` answer then, and `needed` are needed; without quorum nothing can be changed. */
  | {
      readonly kind: 'manager'
      readonly quorum: boolean
      readonly left: number
      readonly managers: number
      readonly needed: number
    }
  /** It cannot be told: the manager is locked, or nobody leads. */
  | { readonly kind: 'unknown' }

/** Whether too few managers answer afterwards to decide anything. */
export const losesQuorum = (loss: Loss): boolean => loss.kind === 'manager' && !loss.quorum

/** Whether a screen asks for the name: the swarm ends, may end for all that can be told, or loses its quorum. */
export const wantsName = (loss: Loss): boolean =>
  loss.kind === 'swarm' || loss.kind === 'unknown' || losesQuorum(loss)

/** Managers that leave without being demoted stay in the count. GET /nodes on a manager. */
export async function lossOf(engine: Engine, standing: Standing, signal: AbortSignal): Promise<Loss> {
  if (standing.state === 'locked') return { kind: 'unknown' }
  if (!standing.manager) return { kind: 'worker' }
  try {
    return lossAmong(await listNodes(engine, signal), standing.nodeId)
  } catch (error) {
    if (error instanceof AppError && error.code.startsWith('swarm.')) return { kind: 'unknown' }
    throw error
  }
}

export function lossAmong(nodes: readonly SwarmNode[], leaving: string | null): Loss {
  // Not by its role: one that was promoted while it was down has that, and decides nothing.
  const managers = nodes.filter(({ manager }) => manager !== null)
  const others = managers.filter(({ id }) => id !== leaving)
  if (others.length === 0) return { kind: 'swarm', workers: nodes.length - managers.length }
  const left = others.filter(answers).length
  const needed = majority(managers.length)
  return { kind: 'manager', quorum: left >= needed, left, managers: managers.length, needed }
}

/**
 * POST /swarm/leave. The swarm goes on listing the node, as down.
 * Errors: `swarm.none`, and without `force` `swarm.lastManager`, `swarm.quorumAtRisk`, `swarm.locked`; from a screen
 * `input.invalid` where the swarm may end or loses its quorum and the name was not typed.
 */
export async function leaveWith(
  engine: Engine,
  action: LeaveAction,
  {
    connection,
    caller,
    unlockKeys,
    elsewhere,
  }: Pick<ClusterTools, 'connection' | 'caller' | 'unlockKeys' | 'elsewhere'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const standing = await readStanding(engine, signal)
  if (standing.state === 'inactive') throw inNone(standing)
  const loss = await lossOf(engine, standing, signal)
  if (!action.force) guard(standing, loss)
  // A script has no dialog: its `force` says it all. What a screen was shown may have changed since.
  if (wantsName(loss) && caller.via !== 'rest') guardName(standing, loss, action, connection.name)
  await leaveInTime(engine, action.force, standing, signal)
  const { swarmId } = standing
  // What ended may be a restored copy: the swarm it was made from bears the same id, and needs its key.
  const isOver = loss.kind === 'swarm' && swarmId !== null && elsewhere(swarmId).length === 0
  if (isOver) await unlockKeys.retire(swarmId)
  return {
    target: { kind: 'cluster', id: swarmId, name: connection.name },
    follow: { kind: 'nothing', detail: leftInWords(standing, loss) },
    warnings: [],
    undo: null,
    action,
  }
}

/** A manager that was unlocked and finds no leader takes no other request before it has one. */
async function leaveInTime(
  engine: Engine,
  force: boolean,
  { name }: Standing,
  signal: AbortSignal,
): Promise<void> {
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), leaveMs)
  try {
    await leaveSwarm(engine, { force }, AbortSignal.any([signal, late.signal]))
  } catch (error) {
    if (!late.signal.aborted || signal.aborted) throw error
    throw new AppError('timeout', `${name} does not answer: it waits for its swarm to have a leader.`, {
      hint: 'Bring its other managers back. Or restart the engine there; it can leave before it is unlocked.',
      cause: error,
    })
  } finally {
    clearTimeout(timer)
  }
}

export const inNone = ({ name }: Standing): AppError =>
  new AppError('swarm.none', `${name} is not part of a swarm.`, { hint: 'There is nothing to leave.' })

function guardName({ name }: Standing, loss: Loss, { typedName }: LeaveAction, wanted: string): void {
  if (typedName?.trim() === wanted) return
  const cost = losesQuorum(loss)
    ? `The swarm loses its quorum without ${name}`
    : `The swarm may end with ${name}`
  throw new AppError('input.invalid', `${cost}: the name has to be typed first.`, {
    field: 'typedName',
    hint: `Type ${wanted} to confirm.`,
  })
}

/** Throws what keeps it from leaving without force. */
export function guard({ name, state }: Standing, loss: Loss): void {
  switch (loss.kind) {
    case 'worker':
      return
    case 'swarm':
      throw new AppError('swarm.lastManager', `${name} is the last manager: with it the swarm ends.`, {
        details: { ...forcible, workers: loss.workers },
        hint: 'Its services, secrets and networks end with it. Force it only if that is what you want.',
      })
    case 'manager': {
      const { quorum, left, managers, needed } = loss
      throw new AppError(
        'swarm.quorumAtRisk',
        quorum
          ? `${name} is a manager: it would stay in the count of ${managers} as one that is down.`
          : `${name} is a manager: without it ${left} of ${managers} answer, and ${needed} are needed.`,
        {
          details: { ...forcible, left, managers, needed },
          hint: quorum
            ? 'Demote it first, then let it leave as a worker; or force it.'
            : 'Bring managers back or add one, then demote it; or force it, if losing the quorum is what you want.',
        },
      )
    }
    case 'unknown':
      if (state === 'locked') {
        throw new AppError('swarm.locked', `The swarm on ${name} is locked.`, {
          hint: 'Unlock it first; or force it to leave, and lose what only it holds.',
          details: forcible,
        })
      }
      throw new AppError('swarm.quorumAtRisk', `${name} is a manager of a swarm that nobody leads.`, {
        hint: 'Bring its managers back first; or force it to leave, and lose what only it holds.',
        details: forcible,
      })
  }
}

function leftInWords({ name, state, manager }: Standing, loss: Loss): string {
  if (state === 'pending' && !manager) return `${name} gave up joining and is in no swarm`
  switch (loss.kind) {
    case 'swarm':
      return `${name} left: the swarm has ended`
    case 'manager':
      return `${name} left; the other managers count it as one that is down until it is demoted and removed there`
    case 'worker':
    case 'unknown':
      return `${name} left; its managers list it as down until it is removed there`
    default:
      return assertNever(loss)
  }
}
