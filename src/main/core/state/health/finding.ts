import type { HealthReason } from '#shared/state/cluster.ts'

/**
 * The severity `ongoing` means that a condition is intentional or still in its grace period. Such findings
 * do not affect the overall health.
 */
export interface HealthFinding extends Omit<HealthReason, 'severity'> {
  readonly severity: HealthReason['severity'] | 'ongoing'
}

type FindingInput = Pick<HealthFinding, 'severity' | 'kind' | 'text'> & Partial<HealthFinding>
export const finding = (input: FindingInput): HealthFinding => ({
  because: null,
  evidence: null,
  remedy: null,
  action: null,
  link: null,
  ...input,
})

/**
 * Maps related node problems to `nodeDown`, so that one outage raises one alert. Docker reports a failing
 * manager first as unreachable and then as down. During recovery, the order is reversed. A node that left
 * the swarm also appears as down at first.
 */
export const toAlertTopic = (kind: HealthFinding['kind']): HealthFinding['kind'] =>
  kind === 'managerUnreachable' || kind === 'nodeLeft' ? 'nodeDown' : kind

export const getFindingKey = ({
  kind,
  link,
  subject,
}: Pick<HealthReason, 'kind' | 'link' | 'subject'>): string =>
  `${link?.id ?? subject ?? 'cluster'} ${toAlertTopic(kind)}`
