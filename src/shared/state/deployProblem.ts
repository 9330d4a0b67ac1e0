import type { HealthReason } from './cluster.ts'

/** Returns the stack's failed migration or incomplete deploy, if it has one. */
export const findDeployProblem = (
  stack: string,
  reasons: readonly HealthReason[],
): HealthReason | undefined =>
  reasons.find(
    ({ kind, subject }) => subject === stack && (kind === 'deployIncomplete' || kind === 'serviceDegraded'),
  )
