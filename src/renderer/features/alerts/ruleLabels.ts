// Describes the conditions of alert rules.
import type { AlertRule } from '../../../shared/state/alert.ts'

type Finding = Extract<AlertRule['when'], { kind: 'finding' }>['findings'][number]

/** Labels for the health problems that can trigger an alert. */
export const FINDING_LABELS: Partial<Record<Finding, string>> = {
  quorumLost: 'the quorum is lost',
  quorumTight: 'the quorum would be lost if one more manager failed',
  managerUnreachable: 'a manager is unreachable',
  addressGone: 'a node’s address has changed',
  nodeCloned: 'a node has a clone',
  nodeDown: 'a node is down',
  networkBroken: 'packets between nodes are lost',
  meshMissing: 'a node lacks the routing mesh for a published port',
  engineBug: 'a known Docker bug breaks a network',
  serviceDown: 'a service has no running tasks',
  crashLooping: 'a service is crash looping',
  serviceDegraded: 'a service runs too few replicas',
  mountMissing: 'a share or disk is not mounted',
  dataLeft: 'a service runs without its data',
  dataNotInVolume: 'a database’s data is not in its volume',
  updatePaused: 'a service update stopped',
  diskFull: 'a disk is nearly full',
  shareHung: 'a network share is not responding',
  shareSplit: 'a volume points to more than one share',
  shareFull: 'a network share is nearly full',
  siteDown: 'a site is down',
  siteCertificate: 'a site’s certificate expires soon',
  memoryFull: 'a node has no memory left',
  memoryNearLimit: 'a service is close to its memory limit',
  outOfMemory: 'a service ran out of memory',
  throttled: 'a CPU limit slows a service down',
  clockApart: 'a node’s clock is wrong',
  certificateEnds: 'a certificate expires soon',
}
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
