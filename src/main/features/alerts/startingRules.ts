// The default alert rules. Their names are stored, sent to webhooks and compared in a move to the always-on host.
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
const found = (...findings: Findings): AlertRule['when'] => ({ kind: 'finding', findings })
const over = (
  figure: 'cpu' | 'memory' | 'disk',
  percent: number,
  of: 'node' | 'service' = 'node',
): AlertRule['when'] => ({ kind: 'figure', of, figure, over: percent })

export const startingRules: AlertRule[] = [
  rule('quorum', 'Quorum lost', found('quorumLost'), 0),
  rule('away', 'Cluster out of reach', { kind: 'away' }, 2),
  rule('node', 'Node down', found('nodeDown', 'managerUnreachable'), 1),
  rule('service', 'Service down', found('serviceDown'), 1),
  rule('crash', 'Service crash looping', found('crashLooping'), 0),
  rule('replicas', 'Service short of replicas', found('serviceDegraded'), 5),
  rule('update', 'Update stopped', found('updatePaused'), 0),
  rule('disk', 'Disk filling', over('disk', 85), 5),
  rule('memory', 'Short of memory', found('memoryFull', 'memoryNearLimit', 'outOfMemory'), 0),
  rule('certificate', 'Certificate ends', found('certificateEnds'), 0),
  rule('clock', 'Clock is wrong', found('clockApart'), 0, false),
  rule('throttled', 'Slowed down by a CPU limit', found('throttled'), 10, false),
  rule('cpu', 'CPU busy', over('cpu', 90), 10, false),
  rule('network', 'Network between nodes broken', found('networkBroken'), 0),
  rule('deploy', 'Deploy failed', { kind: 'failed', what: 'deploy' }, 0),
  rule('operation', 'Operation failed', { kind: 'failed', what: 'operation' }, 0, false),
  rule('automation', 'Automation failed', { kind: 'failed', what: 'automation' }, 0),
  rule('serviceMemory', 'Service short of memory', over('memory', 90, 'service'), 10, false),
  rule('serviceCpu', 'Service busy', over('cpu', 90, 'service'), 10, false),
  rule('shareHung', 'Share not responding', found('shareHung'), 1),
  rule('shareFull', 'Share filling up', found('shareFull'), 1),
  rule('host', 'Always-on host unreachable', { kind: 'self', what: 'host' }, 2),
  rule('heartbeat', 'Heartbeat failing', { kind: 'self', what: 'heartbeat' }, 5),
  rule('downtime', 'Swarmdeck was down', { kind: 'self', what: 'downtime' }, 0),
]

/** Settings that were saved without an `offered` list already had these rules. */
export const firstOffered = startingRules.slice(0, 13).map(({ id }) => id)
