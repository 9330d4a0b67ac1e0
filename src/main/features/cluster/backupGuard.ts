// Whether the swarm can decide anything while one manager's engine is down. Pure.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { answers, quorumOf } from '../nodes/index.ts'

/** Which managers are left while one is down. */
export interface Meanwhile {
  readonly managers: number
  /** Of the others. */
  readonly answering: number
  readonly needed: number
  readonly holds: boolean
}

/** The node stays a manager and is missing for a while. */
export function meanwhile(nodes: Iterable<SwarmNode>, id: string): Meanwhile {
  const all = [...nodes]
  const { managers, needed } = quorumOf(all)
  const answering = all.filter((node) => node.id !== id && answers(node)).length
  return { managers, answering, needed, holds: answering >= needed }
}

/** Throws what keeps a node from being copied. Errors: `input.invalid`, `engine.conflict`, `swarm.quorumAtRisk`. */
export function guardBackup(node: SwarmNode, left: Meanwhile, consent: boolean): void {
  const { hostname: name } = node
  if (node.manager === null) {
    throw new AppError('input.invalid', `${name} is a worker: only managers hold the state of the swarm.`, {
      field: 'node',
      hint: 'Choose a manager.',
    })
  }
  if (!answers(node)) {
    throw new AppError('engine.conflict', `${name} does not answer the swarm: its state may be old.`, {
      hint: 'Choose a manager that answers.',
    })
  }
  if (left.holds || consent) return
  throw new AppError(
    'swarm.quorumAtRisk',
    left.managers === 1
      ? `${name} is the only manager: nothing can be changed in the swarm while its engine is down.`
      : `Without ${name} ${left.answering} of ${left.managers} managers answer, and ${left.needed} are needed.`,
    {
      hint: 'Add managers or bring them back first; or consent to a swarm that decides nothing for these seconds.',
      details: { ...left },
    },
  )
}
