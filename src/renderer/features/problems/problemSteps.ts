// Decides which buttons a problem has, and which of them is the next step.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Problem } from '#shared/state/problem.ts'
import { getProblemPage } from './problemPage.ts'

export type Step =
  | NonNullable<Problem['action']>
  | { readonly label: string; readonly to: string; readonly subject?: string | undefined }
  | { readonly recover: { readonly id: string; readonly name: string } }
  | { readonly rejoin: NonNullable<Problem['rejoin']> }
  | { readonly pins: ActionOf<'service.pin'>['pins'] }

export type ProblemDetails = Omit<Problem, 'key' | 'mutedUntil'>

/** Lists the steps, best first. */
export function listSteps(problem: ProblemDetails, connectionId: string): Step[] {
  const { kind, action, alternative, rejoin, link, downSince } = problem
  if (downSince !== undefined && link !== null) return [action ?? [], { recover: link }].flat()
  // A node's page has no fixes, and the node's name already links to it.
  const isNode = link?.kind === 'node' && kind !== 'networkBroken' && kind !== 'managerUnreachable'
  const page = isNode && (action ?? problem.remedy) ? null : getProblemPage(connectionId, problem)
  const subject = link?.kind === 'node' || link?.kind === 'service' ? link.name : undefined
  return [action, rejoin && { rejoin }, page && { ...page, subject }, alternative].flatMap(
    (each) => each ?? [],
  )
}

/** Returns the index of the problem that provides the row's button, or -1 to offer “Show fix” instead. */
export function findNextStep(problems: readonly Problem[]): number {
  const [first] = problems
  // A share's action is only part of its fix, and testing the mesh again fixes nothing.
  if (first?.kind === 'shareHung' || first?.kind === 'shareSplit' || first?.kind === 'meshMissing') return -1
  // A failed deploy is fixed at the service that it left broken.
  return first?.kind === 'failure' && first.link === null && problems.length > 1 ? 1 : 0
}
