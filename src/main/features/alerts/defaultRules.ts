// The default alert rules. Do not rename them: the names are stored, sent to webhooks, and compared when a
// cluster moves to the always-on host.
import type { AlertRule } from '../../../shared/model/alert.ts'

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
  rule('away', 'Cluster out of reach', { kind: 'away' }, 2),
  rule('node', 'Node down', onFindings('nodeDown', 'managerUnreachable'), 1),
  rule('service', 'Service down', onFindings('serviceDown'), 1),
  rule('crash', 'Service crash looping', onFindings('crashLooping'), 0),
  rule('replicas', 'Service short of replicas', onFindings('serviceDegraded'), 5),
  rule('update', 'Update stopped', onFindings('updatePaused'), 0),
  rule('disk', 'Disk filling', aboveThreshold('disk', 85), 5),
  rule('memory', 'Short of memory', onFindings('memoryFull', 'memoryNearLimit', 'outOfMemory'), 0),
  rule('certificate', 'Certificate ends', onFindings('certificateEnds'), 0),
  rule('clock', 'Clock is wrong', onFindings('clockApart'), 0, false),
  rule('throttled', 'Slowed down by a CPU limit', onFindings('throttled'), 10, false),
  rule('cpu', 'CPU busy', aboveThreshold('cpu', 90), 10, false),
  rule('network', 'Network between nodes broken', onFindings('networkBroken'), 0),
  rule('deploy', 'Deploy failed', { kind: 'failed', what: 'deploy' }, 0),
  rule('operation', 'Operation failed', { kind: 'failed', what: 'operation' }, 0, false),
  rule('automation', 'Automation failed', { kind: 'failed', what: 'automation' }, 0),
  rule('serviceMemory', 'Service short of memory', aboveThreshold('memory', 90, 'service'), 10, false),
  rule('serviceCpu', 'Service busy', aboveThreshold('cpu', 90, 'service'), 10, false),
  rule('shareHung', 'Share not responding', onFindings('shareHung'), 1),
  rule('shareFull', 'Share filling up', onFindings('shareFull'), 1),
  rule('host', 'Always-on host unreachable', { kind: 'self', what: 'host' }, 2),
  rule('heartbeat', 'Heartbeat failing', { kind: 'self', what: 'heartbeat' }, 5),
  rule('downtime', 'Swarmdeck was down', { kind: 'self', what: 'downtime' }, 0),
]

/** The default value of `offered`, for settings that were saved before that field existed. */
export const FIRST_RELEASE_RULE_IDS = defaultAlertRules.slice(0, 13).map(({ id }) => id)
