// Reports services and jobs that are not running as requested, or whose data is at risk.
import { isJob, type Service } from '../../../../shared/model/service.ts'
import { serviceSeverity } from '../../../../shared/services/serviceSeverity.ts'
import { memoize } from '../../../../shared/util/memoize.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type Finding } from './finding.ts'

export const serviceFindings = memoize((services: ClusterState['services'], nodes: ClusterState['nodes']) =>
  [...services.values()].flatMap((service) => [
    ...checkServiceOrJob(service),
    ...checkDataLocation(service, nodes),
    ...checkDatabaseMount(service),
  ]),
)

/** Reports a service that moved away from the node that holds its local volume. */
function checkDataLocation(
  { id, name, data, withoutData }: Service,
  nodes: ClusterState['nodes'],
): Finding[] {
  if (withoutData.length === 0) return []
  const hostnames = [
    ...new Set(withoutData.map(({ node }) => nodes.get(node)?.hostname ?? node.slice(0, 12))),
  ]
  const volumes = data.localVolumes.join(', ')
  const what = withoutData.some(({ empty }) => empty) ? 'an empty volume' : 'old data'
  return [
    finding({
      severity: 'degraded',
      kind: 'dataLeft',
      text: `${name} started on another node with ${what}`,
      because: `its data is on ${hostnames.join(', ')}`,
      remedy: `Move the service back to ${hostnames.join(', ')}, or restore ${volumes} from a backup. Any data written since the service moved stays on the new node.`,
      link: { kind: 'service', id, name },
    }),
  ]
}

/**
 * Reports a database that writes its data outside the service's volume. This happens if the volume is mounted
 * on a parent of the image's data directory. Docker then mounts an anonymous volume on the data directory
 * itself, and the data goes there.
 */
function checkDatabaseMount({ id, name, database }: Service): Finding[] {
  if (!database?.hiddenMount) return []
  return [
    finding({
      severity: 'degraded',
      kind: 'dataNotInVolume',
      text: `${name} will lose its data when its task is replaced`,
      because: `the database stores its data outside ${database.hiddenMount.source}`,
      evidence: database.whyNoMount,
      remedy: `Back up the database, mount the volume at ${database.mountAt}, then restore the backup.`,
      link: { kind: 'service', id, name },
    }),
  ]
}

const checkServiceOrJob = memoize((service: Service) =>
  isJob(service) || service.reason?.final === true ? checkJob(service) : checkService(service),
)

const serviceFields = ({ id, name, reason }: Service) => ({
  because: reason?.plain ?? null,
  evidence: reason?.engine ?? null,
  remedy: reason?.remedy ?? null,
  link: { kind: 'service' as const, id, name },
})

function checkService(service: Service): Finding[] {
  const { name, running, desired, health, update } = service
  const common = { ...serviceFields(service), action: suggestRollback(service) }
  const replicas = `${desired} ${desired === 1 ? 'replica' : 'replicas'}`
  const findings: Finding[] = []
  const report = (severity: Finding['severity'], kind: Finding['kind'], text: string): void => {
    findings.push(finding({ ...common, severity, kind, text }))
  }
  const severity = serviceSeverity(service) ?? 'ongoing'
  const isDown = severity === 'critical'
  switch (health) {
    case 'crashLooping': {
      // Strip the "Crash looping" prefix from the reason, because `text` already says so.
      const because = common.because?.replace(/^Crash looping: /, '') ?? null
      return [
        finding({ ...common, because, severity, kind: 'crashLooping', text: `${name} is crash looping` }),
      ]
    }
    case 'updating':
      report('ongoing', 'serviceUpdating', `${name} is updating`)
      break
    case 'rollingBack':
      report('ongoing', 'rolledBack', `${name} is rolling back`)
      break
    case 'paused': {
      const what = update.state === 'rollback_paused' ? 'rollback' : 'update'
      // Strip the "The update is paused" prefix from the reason, because `text` already says so.
      const because = common.because?.replace(/^The \w+ is paused(?:: |$)/, '') || null
      const text = `the ${what} of ${name} is paused`
      findings.push(finding({ ...common, because, severity: 'degraded', kind: 'updatePaused', text }))
      break
    }
    case 'starting':
      report('ongoing', 'serviceUpdating', `${name} is starting, with ${running} of ${replicas} running`)
      break
    case 'degraded':
      if (!isDown) report('degraded', 'serviceDegraded', `${name} is running ${running} of ${replicas}`)
      break
    case 'running':
    case 'complete':
    case 'stopped':
  }
  if (isDown) report('critical', 'serviceDown', `${name} is running 0 of ${replicas}`)
  return findings
}

/**
 * Suggests a rollback if the service is unhealthy and its last update has completed or is paused. If that
 * update caused the problem, a rollback is the quickest fix.
 */
function suggestRollback({ name, canRollBack, update, health, reason }: Service): Finding['action'] {
  const isUnhealthy = health === 'crashLooping' || health === 'degraded' || health === 'paused'
  const isUpdated = update.state === 'paused' || update.state === 'completed'
  if (!canRollBack || !isUnhealthy || !isUpdated || reason === null) return null
  return { label: `Roll back ${name}`, action: { kind: 'service.rollback', service: name } }
}

function checkJob(service: Service): Finding[] {
  const { name, health } = service
  const hasFailed = service.reason?.final === true
  if (!hasFailed && health !== 'degraded' && health !== 'starting') return []
  const isStalled = hasFailed || health === 'degraded'
  return [
    finding({
      ...serviceFields(service),
      severity: isStalled ? 'degraded' : 'ongoing',
      kind: isStalled ? 'serviceDegraded' : 'serviceUpdating',
      text: `job ${name} ${hasFailed ? 'failed' : isStalled ? 'is stalled' : 'is starting'}`,
    }),
  ]
}
