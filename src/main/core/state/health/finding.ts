import type { HealthReason } from '../../../../shared/state/cluster.ts'

/**
 * The severity `ongoing` means that a condition is intentional or still in its grace period. Such findings
 * do not affect the overall health.
 */
export interface Finding extends Omit<HealthReason, 'severity'> {
  readonly severity: HealthReason['severity'] | 'ongoing'
}

type FindingInput = Pick<Finding, 'severity' | 'kind' | 'text'> & Partial<Finding>
export const finding = (input: FindingInput): Finding => ({
  because: null,
  evidence: null,
  remedy: null,
  action: null,
  link: null,
  ...input,
})
