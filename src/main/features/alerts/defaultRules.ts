// The default alert rules.
import type { AlertRule } from '#shared/state/alert.ts'
import type { FindingKind, FindingWithoutAlert } from '#shared/state/findingKinds.ts'

const rule = <When extends AlertRule['when']>(
  id: string,
  name: string,
  when: When,
  minutes: number,
  on = true,
): Omit<AlertRule, 'when'> & { when: When } => ({
  id,
  name,
  when,
  minutes,
  on,
  only: [],
  channels: [],
  remindHours: 0,
})
const onFindings = <Kind extends FindingKind>(...findings: Kind[]) => ({ kind: 'finding' as const, findings })
const aboveThreshold = (
  metric: 'cpu' | 'memory' | 'disk',
  percent: number,
  of: 'node' | 'service' = 'node',
) => ({ kind: 'figure' as const, of, figure: metric, over: percent })

const rules = [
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
  // These are off, because services keep running with a wrong clock or under load.
  rule('clock', 'Clock out of sync', onFindings('clockApart'), 0, false),
  rule('throttled', 'CPU throttled', onFindings('throttled'), 10, false),
  rule('cpu', 'High node CPU usage', aboveThreshold('cpu', 90), 10, false),
  rule('network', 'Network failure between nodes', onFindings('networkBroken'), 0),
  rule('deploy', 'Deploy failed', { kind: 'failed', what: 'deploy' }, 0),
  rule('operation', 'Operation failed', { kind: 'failed', what: 'operation' }, 0, false),
  { ...rule('automation', 'Automation failed', { kind: 'failed', what: 'automation' }, 0), remindHours: 24 },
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
  rule('data', 'Service data at risk', onFindings('dataLeft', 'dataNotInVolume'), 1),
  rule('mesh', 'Routing mesh missing', onFindings('meshMissing'), 2),
  rule('monitoring', 'Monitoring stopped', { kind: 'self', what: 'monitoring' }, 1),
  rule('shareSplit', 'Share in two locations', onFindings('shareSplit'), 1),
  rule('mount', 'Share or disk not mounted', onFindings('mountMissing'), 1),
  rule('oldPassword', 'Old database password', onFindings('oldPassword'), 1),
]

type WatchedFinding = Extract<(typeof rules)[number]['when'], { kind: 'finding' }>['findings'][number]
type SilentFinding = Exclude<FindingKind, WatchedFinding | FindingWithoutAlert>

/** A type error here names a kind of finding that has neither a rule nor a `noAlert` reason in `findingKinds.ts`. */
export const defaultAlertRules: [SilentFinding] extends [never] ? AlertRule[] : SilentFinding = rules

/** A channel gets a new default rule if it gets all the others. Without monitoring, any channel would be silent. */
export function receivesNewRule(channelId: string, added: AlertRule, saved: readonly AlertRule[]): boolean {
  const isReceived = ({ channels }: AlertRule): boolean => channels.includes(channelId)
  const defaults = saved.filter(({ id, on }) => on && rules.some((each) => each.id === id))
  return saved.some(isReceived) && (added.id === 'monitoring' || defaults.every(isReceived))
}

/** The names that upgraded installations still have and that scripts may use, by rule ID. */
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
