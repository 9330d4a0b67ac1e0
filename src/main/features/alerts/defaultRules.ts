// The default alert rules. Some rules had different names in earlier releases. The old names are still
// needed, because rule names are stored, sent to webhooks, and compared when rules are copied to the
// always-on host.
import type { AlertRule } from '../../../shared/state/alert.ts'

const rule = (id: string, name: string, when: AlertRule['when'], minutes: number, on = true): AlertRule => ({
  id,
  name,
  when,
  minutes,
  on,
  only: [],
  channels: [],
  remindHours: 0,
})
type Findings = Extract<AlertRule['when'], { kind: 'finding' }>['findings']
const onFindings = (...findings: Findings): AlertRule['when'] => ({ kind: 'finding', findings })
const aboveThreshold = (
  metric: 'cpu' | 'memory' | 'disk',
  percent: number,
  of: 'node' | 'service' = 'node',
): AlertRule['when'] => ({ kind: 'figure', of, figure: metric, over: percent })

export const defaultAlertRules: AlertRule[] = [
  rule('quorum', 'Quorum lost', onFindings('quorumLost'), 0),
  rule('away', 'Cluster unreachable', { kind: 'away' }, 2),
  rule('node', 'Node down', onFindings('nodeDown', 'managerUnreachable'), 1),
  rule('service', 'Service down', onFindings('serviceDown'), 1),
  rule('crash', 'Service crash looping', onFindings('crashLooping'), 0),
  rule('replicas', 'Service missing replicas', onFindings('serviceDegraded'), 5),
  rule('update', 'Update paused', onFindings('updatePaused'), 0),
  rule('disk', 'Disk filling', aboveThreshold('disk', 85), 5),
  rule('memory', 'Low memory', onFindings('memoryFull', 'memoryNearLimit', 'outOfMemory'), 0),
  rule('certificate', 'Certificate expiring', onFindings('certificateEnds'), 0),
  rule('clock', 'Clock out of sync', onFindings('clockApart'), 0, false),
  rule('throttled', 'CPU throttled', onFindings('throttled'), 10, false),
  rule('cpu', 'High node CPU usage', aboveThreshold('cpu', 90), 10, false),
  rule('network', 'Network failure between nodes', onFindings('networkBroken'), 0),
  rule('deploy', 'Deploy failed', { kind: 'failed', what: 'deploy' }, 0),
  rule('operation', 'Operation failed', { kind: 'failed', what: 'operation' }, 0, false),
  rule('automation', 'Automation failed', { kind: 'failed', what: 'automation' }, 0),
  rule('serviceMemory', 'High service memory usage', aboveThreshold('memory', 90, 'service'), 10, false),
  rule('serviceCpu', 'High service CPU usage', aboveThreshold('cpu', 90, 'service'), 10, false),
  rule('shareHung', 'Share not responding', onFindings('shareHung'), 1),
  rule('shareFull', 'Share filling up', onFindings('shareFull'), 1),
  rule('siteDown', 'Site down', onFindings('siteDown'), 0),
  rule('siteCertificate', 'Site certificate expiring', onFindings('siteCertificate'), 0),
  rule('host', 'Always-on host unreachable', { kind: 'self', what: 'host' }, 2),
  rule('heartbeat', 'Heartbeat failing', { kind: 'self', what: 'heartbeat' }, 5),
  rule('downtime', 'Swarmdeck was down', { kind: 'self', what: 'downtime' }, 0),
  rule('engineBug', 'Incompatible Docker versions', onFindings('engineBug'), 1),
]

/**
 * Settings saved by the first release do not record which default rules were added. This list is used
 * instead.
 */
export const FIRST_RELEASE_RULE_IDS = defaultAlertRules.slice(0, 13).map(({ id }) => id)

/** The default names in earlier releases, by rule id. */
const LEGACY_NAMES = new Map([
  ['away', 'Cluster out of reach'],
  ['replicas', 'Service short of replicas'],
  ['update', 'Update stopped'],
  ['memory', 'Short of memory'],
  ['certificate', 'Certificate ends'],
  ['clock', 'Clock is wrong'],
  ['throttled', 'Slowed down by a CPU limit'],
  ['cpu', 'CPU busy'],
  ['network', 'Network between nodes broken'],
  ['serviceMemory', 'Service short of memory'],
  ['serviceCpu', 'Service busy'],
])

/**
 * Replaces the rule's default name with the name that earlier releases used. If the user has renamed the
 * rule, it is returned unchanged.
 */
export function withLegacyName<Rule extends Pick<AlertRule, 'id' | 'name'>>(current: Rule): Rule {
  const hasDefaultName = defaultAlertRules.some(({ id, name }) => id === current.id && name === current.name)
  return hasDefaultName ? { ...current, name: LEGACY_NAMES.get(current.id) ?? current.name } : current
}
