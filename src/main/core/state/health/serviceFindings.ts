// Reports services and jobs that are not running as requested, or whose data is at risk.
import { baseImageOf, hasKnownLayout } from '#shared/databases/databaseStorage.ts'
import { isJob, type Service } from '#shared/model/swarm/service.ts'
import { isTaskProblem, serviceSeverity } from '#shared/services/serviceSeverity.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterState } from '../clusterState.ts'
import { findStoppedStacks, isCoveredByStop } from '#shared/model/swarm/stoppedService.ts'
import { blameClone } from './addressFindings.ts'
import { checkDataLocation } from './dataFindings.ts'
import { diagnoseService } from './diagnoseService.ts'
import { finding, type HealthFinding } from './finding.ts'

/** Limits the cost of a snapshot in which many services wait at once. */
const MAX_SCANS = 20

export function serviceFindings(state: ClusterState): HealthFinding[] {
  let scans = 0
  return listFindings(state.services, state.nodes).map((each) => {
    const service = state.services.get(each.link?.id ?? '')
    if (service === undefined || each.severity === 'ongoing' || !isTaskProblem(each)) return each
    const clone = blameClone(service, state)
    if (clone !== null) return { ...each, ...clone }
    const { lacks, final } = service.reason ?? {}
    // A rollback or a restart would run a job again.
    if (lacks === undefined && (isJob(service) || final === true)) return each
    if (lacks !== undefined) scans += 1
    return { ...each, ...diagnoseService(service, state, scans <= MAX_SCANS) }
  })
}

const listFindings = memoize((services: ClusterState['services'], nodes: ClusterState['nodes']) => {
  const stoppedStacks = findStoppedStacks(services.values())
  return [...services.values()].flatMap((service) =>
    stoppedStacks.has(service.stack ?? '') && isCoveredByStop(service)
      ? []
      : [...checkServiceOrJob(service), ...checkDataLocation(service, nodes), ...checkDatabaseMount(service)],
  )
})

/**
 * Reports a database that writes its data outside the service's volume. This happens if the volume is mounted
 * on a parent of the image's data directory. Docker then mounts an anonymous volume on the data directory
 * itself, and the data goes there. Another vendor's image may not declare that volume.
 */
function checkDatabaseMount({ id, name, image, labels, database }: Service): HealthFinding[] {
  if (!database?.hiddenMount || !hasKnownLayout(baseImageOf(image, labels))) return []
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

function checkService(service: Service): HealthFinding[] {
  const { name, running, desired, health, update } = service
  const common = serviceFields(service)
  const replicas = `${desired} ${desired === 1 ? 'replica' : 'replicas'}`
  const report = (
    severity: HealthFinding['severity'],
    kind: HealthFinding['kind'],
    text: string,
    because = common.because,
  ) => [finding({ ...common, severity, kind, text, because })]
  // Remove a prefix such as "Crash looping: " from the cause, because the finding's text already says that.
  const cause =
    common.because
      ?.replace(/^(?:Crash looping|The \w+ is paused)(?:: |$)/, '')
      .replace(/^at least/, 'At least') || null
  if (health === 'crashLooping') return report('critical', 'crashLooping', `${name} is crash looping`, cause)
  if (serviceSeverity(service) === 'critical')
    return report('critical', 'serviceDown', `${name} is running 0 of ${replicas}`)
  const what = update.state.startsWith('rollback') ? 'rollback' : 'update'
  if (service.reason?.isUpdateStuck)
    return report('degraded', 'updatePaused', `the ${what} of ${name} is stuck`)
  switch (health) {
    case 'updating':
      return report('ongoing', 'serviceUpdating', `${name} is updating`)
    case 'rollingBack':
      return report('ongoing', 'rolledBack', `${name} is rolling back`)
    case 'paused':
      return report('degraded', 'updatePaused', `the ${what} of ${name} is paused`, cause)
    case 'starting':
      return report(
        'ongoing',
        'serviceUpdating',
        `${name} is starting, with ${running} of ${replicas} running`,
      )
    case 'degraded':
      return report('degraded', 'serviceDegraded', `${name} is running ${running} of ${replicas}`)
    default:
      return []
  }
}

function checkJob(service: Service): HealthFinding[] {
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
