// Evaluates the alert rules about Swarmdeck itself.
import type { AlertRule } from '#shared/state/alert.ts'
import type { AlertDetails } from './alertStore.ts'
import { createEvaluation, type Evaluation, type Recovery } from './observation.ts'

/** Failures with different `subject` values raise separate alerts. */
export type SelfCheck =
  | (Pick<AlertDetails, 'severity' | 'text' | 'because' | 'remedy'> & { readonly subject?: string })
  | Recovery
export type SelfChecks = {
  readonly [What in Extract<AlertRule['when'], { kind: 'self' }>['what']]?: SelfCheck
}

/** While offline, the checks that need the network are unknown. */
export function evaluateSelfRules(
  rules: readonly AlertRule[],
  checks: SelfChecks,
  isOffline = false,
): Evaluation {
  const checkOf = ({ on, when }: AlertRule): SelfCheck => {
    if (!on || when.kind !== 'self') return 'removed'
    return isOffline && when.what !== 'downtime' ? 'unknown' : (checks[when.what] ?? 'removed')
  }
  const failing = rules.flatMap((rule) => {
    const check = checkOf(rule)
    if (typeof check === 'string') return []
    const { subject = 'self', ...found } = check
    return [{ rule, key: `${rule.id} ${subject}`, details: { ...found, ruleName: rule.name, link: null } }]
  })
  return createEvaluation(rules, failing, (rule) => {
    const check = checkOf(rule)
    return typeof check === 'string' ? check : 'removed'
  })
}
