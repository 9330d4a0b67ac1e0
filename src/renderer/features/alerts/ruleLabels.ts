// Describes the conditions of alert rules.
import type { AlertRule } from '#shared/state/alert.ts'
import { FINDING_KINDS, type FindingKind } from '#shared/state/findingKinds.ts'

/** Labels for the health problems that can trigger an alert. */
export const FINDING_LABELS: Partial<Record<FindingKind, string>> = Object.fromEntries(
  Object.entries(FINDING_KINDS).flatMap(([kind, { condition }]) =>
    condition === null ? [] : [[kind, condition]],
  ),
)
export const METRIC_LABELS = { cpu: 'CPU', memory: 'Memory', disk: 'Disk' } as const

/** For example, `Fires if a node is down (for 1 min), only on node3`. */
export function describeRule({ when, minutes, only }: AlertRule): string {
  const duration = minutes === 0 ? '' : ` (for ${minutes} min)`
  const condition = describeCondition(when).replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase())
  return `Fires if ${condition}${duration}${only.length === 0 ? '' : `, only on ${only.join(', ')}`}`
}

const FAILURE_LABELS = {
  deploy: 'a stack or app could not be deployed',
  automation: 'an automation rule or a backup failed',
  operation: 'an operation other than a deploy, rule or backup failed',
} as const

export const SELF_MONITORING_LABELS = {
  host: 'The always-on host is unreachable',
  heartbeat: 'The heartbeat is failing',
  downtime: 'A Swarmdeck server restarts after an outage',
  monitoring: 'Saving data or checking for alerts fails',
} as const

function describeCondition(when: AlertRule['when']): string {
  if (when.kind === 'away') return 'the cluster is unreachable, locked or unreadable'
  if (when.kind === 'self') return SELF_MONITORING_LABELS[when.what]
  if (when.kind === 'failed') return FAILURE_LABELS[when.what]
  if (when.kind === 'finding')
    return when.findings.map((finding) => FINDING_LABELS[finding] ?? finding).join(', or ')
  return when.of === 'node'
    ? `${METRIC_LABELS[when.figure]} usage of a node is over ${when.over}%`
    : `${METRIC_LABELS[when.figure]} usage of a service is over ${when.over}% of its limit`
}
