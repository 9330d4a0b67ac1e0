// The result of one check. A check is an alert rule applied to one subject, such as a node.
import type { AlertRule } from '#shared/state/alert.ts'
import type { FindingKind } from '#shared/state/findingKinds.ts'
import type { AlertDetails } from './alertStore.ts'
import { parseAlertKey } from './problemKey.ts'

/**
 * - `ok` needs fresh evidence. It is the only result that sends "Resolved".
 * - `unknown` neither opens nor ends an alert.
 * - `removed` ends an alert without a message, because the subject or its rule is gone. If the subject returns and
 *   is `ok`, the channels that received the alert still get "Resolved".
 */
export type Observation = 'ok' | 'failing' | 'unknown' | 'removed'
export type Recovery = Exclude<Observation, 'failing'>

export interface FailingCheck {
  readonly rule: AlertRule
  /** Identifies the alert as `RULE_ID SUBJECT`. A finding adds its kind, as in `node x3k nodeDown`. */
  readonly key: string
  readonly details: AlertDetails
  readonly finding?: FindingKind
  /** Applies if the rule's delay is shorter, because the state is normal for a moment. */
  readonly minDelayMs?: number
  /** Applies if the rule's delay is longer, because the problem will not go away. */
  readonly maxDelayMs?: number
  /** When the problem began, if that was before it counted as failing. */
  readonly beganAt?: number | undefined
  /** The total of this unplanned outage and the recent ones, which counts toward the delay. */
  readonly outageMs?: number
  /** True if the tracker must keep that total, because Docker has no history of the subject. */
  readonly addsUp?: boolean
  /** True for a site that is down because its service is. */
  readonly isCausedByTasks?: boolean
  /** For a service that lacks replicas, the ID of the only node that can run it. */
  readonly pinnedTo?: string | undefined
}

export interface Evaluation {
  readonly failing: readonly FailingCheck[]
  readonly observe: (key: string) => Observation
  /** When a problem ended, if that was before its check stopped failing. */
  readonly findEnd?: (key: string) => number | undefined
}

export const findRule = (rules: readonly AlertRule[], key: string): AlertRule | undefined =>
  rules.find(({ id }) => key.startsWith(`${id} `))

/** @param observeOther checks a subject that is not failing. `subject` is the key without the rule's ID. */
export function createEvaluation(
  rules: readonly AlertRule[],
  failing: readonly FailingCheck[],
  observeOther: (rule: AlertRule, subject: string) => Recovery,
): Evaluation {
  const keys = new Set(failing.map(({ key }) => key))
  return {
    failing,
    observe: (key) => {
      if (keys.has(key)) return 'failing'
      const rule = findRule(rules, key)
      return rule?.on ? observeOther(rule, parseAlertKey(key).subject) : 'removed'
    },
  }
}
