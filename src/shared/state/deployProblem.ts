import type { HealthReason } from './cluster.ts'

/** Whether the finding is a failed migration or an incomplete deploy. Its `subject` is then the stack. */
export const isDeployProblem = ({ kind, subject }: HealthReason): boolean =>
  subject !== undefined && (kind === 'deployIncomplete' || kind === 'serviceDegraded')

export const findDeployProblem = (
  stack: string,
  reasons: readonly HealthReason[],
): HealthReason | undefined => reasons.find((each) => each.subject === stack && isDeployProblem(each))
