// Evaluates a cluster's health from its state, without contacting Docker. Each problem is reported as a
// finding. The UI, the REST API, Prometheus metrics and notifications all use these findings.
import { majority } from '../../../../shared/swarm/majority.ts'
import type { ClusterHealth, HealthReason } from '../../../../shared/model/cluster.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import { isJob, type Service } from '../../../../shared/model/service.ts'
import { serviceSeverity } from '../../../../shared/services/serviceSeverity.ts'
import { findDnsNameConflicts } from '../../../../shared/network/dnsNameConflicts.ts'
import { networkFindings } from './networkFindings.ts'
import type { ClusterState } from '../clusterState.ts'
import { memoize } from '../../../../shared/util/memoize.ts'
import { meshCause, meshRemedy, findNodesWithoutMesh } from './routingMesh.ts'
import { shareFindings } from './shareFindings.ts'
import { siteFindings } from './siteFindings.ts'
import { describeExpiry, describePressure, type ResourcePressure } from './resourcePressure.ts'
import { nonDatabasePorts } from '../../../../shared/databases/databasePorts.ts'

/**
 * The severity `ongoing` means that a condition is intentional or still in its grace period. Such findings
 * do not affect the overall health.
 */
interface Finding extends Omit<HealthReason, 'severity'> {
  readonly severity: HealthReason['severity'] | 'ongoing'
}

type FindingInput = Pick<Finding, 'severity' | 'kind' | 'text'> & Partial<Finding>
const finding = (input: FindingInput): Finding => ({
  because: null,
  evidence: null,
  remedy: null,
  action: null,
  link: null,
  ...input,
})

/** Snapshots are immutable, so health is computed once per snapshot. */
const healthCache = new WeakMap<ClusterState, ClusterHealth>()

/** Returns the cluster's health, with critical problems listed first. */
export function clusterHealth(state: ClusterState): ClusterHealth {
  const cached = healthCache.get(state)
  if (cached !== undefined) return cached
  const health = computeHealth(state)
  healthCache.set(state, health)
  return health
}

function computeHealth(state: ClusterState): ClusterHealth {
  const quorum = quorumOf(state)
  const probe = new Map(
    (state.pressures ?? []).flatMap((each) => (each.kind === 'lost' ? [[each.id, each]] : [])),
  )
  const nodes = [...state.nodes.values()]
  const replaced = findReplacedNodes(nodes)
  const findings = [
    ...checkQuorum(quorum, state.problem?.code === 'swarm.noQuorum'),
    ...checkAdvertisedAddress(state),
    ...checkPressures(state),
    ...networkFindings(state).map((description) => finding({ ...description, severity: 'critical' })),
    ...shareFindings(state).map(finding),
    ...checkCertificate(state),
    ...checkLocalClock(state),
    ...nodes.flatMap((node) => checkNode(node, replaced.has(node.id), probe.get(node.id))),
    ...checkVersions(nodes),
    ...checkNameConflicts(state.services, state.networks),
    ...checkRoutingMesh(state),
    ...checkBackups(state),
    ...checkServices(state.services, state.nodes),
    ...siteFindings(state).map(finding),
  ]
  const bySeverity = (wanted: Finding['severity']): HealthReason[] =>
    findings.flatMap(({ severity, ...rest }) =>
      severity === wanted ? [{ ...rest, severity: severity === 'ongoing' ? 'degraded' : severity }] : [],
    )
  const reasons = [...bySeverity('critical'), ...bySeverity('degraded')]
  return {
    overall: reasons[0]?.severity ?? 'healthy',
    reasons,
    ongoing: bySeverity('ongoing'),
    quorum,
    asOf: state.asOf ?? new Date(0).toISOString(),
  }
}

const checkServices = memoize((services: ClusterState['services'], nodes: ClusterState['nodes']) =>
  [...services.values()].flatMap((service) => [
    ...checkServiceOrJob(service),
    ...checkDataLocation(service, nodes),
    ...checkDatabaseMount(service),
  ]),
)

function quorumOf(state: ClusterState): ClusterHealth['quorum'] {
  const managers = [...state.nodes.values()].filter((node) => node.manager !== null)
  const reachable = managers.filter((node) => node.manager?.reachability === 'reachable').length
  return { managers: managers.length, reachable, needed: majority(managers.length) }
}

function checkQuorum({ managers, reachable, needed }: ClusterHealth['quorum'], lost: boolean): Finding[] {
  const count = `${reachable} of ${managers} managers ${reachable === 1 ? 'is' : 'are'} reachable and ${needed} are needed`
  if (lost || reachable < needed) {
    return [
      finding({
        severity: 'critical',
        kind: 'quorumLost',
        text: managers === 0 || reachable >= needed ? 'the managers cannot agree on a leader' : count,
        remedy:
          'Start the managers that are down. Tasks keep running, but nothing can be changed or restarted until a majority of the managers is reachable.',
      }),
    ]
  }
  if (reachable === managers || reachable > needed) return []
  return [
    finding({
      severity: 'degraded',
      kind: 'quorumTight',
      text: 'one more manager failure would break the quorum',
      because: count,
      remedy:
        'Bring each unreachable manager back online, or replace it: promote a worker, then demote the unreachable manager.',
    }),
  ]
}

function checkAdvertisedAddress({ goneAddress, info }: ClusterState): Finding[] {
  if (!goneAddress) return []
  const { name, old, now, commands } = goneAddress
  const commandLine = commands.filter((line) => !line.startsWith('#')).join('; ')
  return [
    finding({
      severity: 'degraded',
      kind: 'addressGone',
      text: `${name} still advertises its old address, ${old}`,
      remedy: `The other nodes still use that address. Give ${name} its old address back, or advertise ${now} instead by running: ${commandLine}. If you change the advertised address, the other nodes must leave the swarm and rejoin.`,
      link: info === null ? null : { kind: 'node', id: info.nodeId, name },
    }),
  ]
}

function checkPressures(state: ClusterState): Finding[] {
  return (state.pressures ?? []).flatMap((pressure) => {
    const description = describePressure(pressure, state)
    return description === null ? [] : [finding({ ...description, severity: 'degraded' })]
  })
}

/** Reports services that have local data but no backup. This does not affect the overall health. */
function checkBackups({ backups, services }: ClusterState): Finding[] {
  const names = [...(backups ?? [])].flatMap(([id, at]) =>
    at === null ? (services.get(id)?.name ?? []) : [],
  )
  if (names.length === 0) return []
  const [first = '', second = ''] = names.sort()
  const subject =
    names.length === 1
      ? first
      : names.length === 2
        ? `${first} and ${second}`
        : `${first} and ${names.length - 1} other services`
  return [
    finding({
      severity: 'ongoing',
      kind: 'notBackedUp',
      text: `there is no data backup for ${subject}`,
      remedy:
        'Back up the data under Storage ▸ Backups. To exclude the service from this check, add the label “swarmdeck.backup=false”.',
    }),
  ]
}

const DAY_MS = 86_400_000
const CERTIFICATE_WARNING_DAYS = 14

/** Warns before a TLS connection's certificate expires, because it is not renewed automatically. */
function checkCertificate({ link, asOf }: ClusterState): Finding[] {
  if (link.state !== 'connected' || link.certificateUntil === undefined || asOf === null) return []
  const days = Math.floor((Date.parse(link.certificateUntil) - Date.parse(asOf)) / DAY_MS)
  if (days >= CERTIFICATE_WARNING_DAYS) return []
  return [
    finding({
      severity: 'degraded',
      kind: 'certificateEnds',
      text: `this connection’s TLS certificate ${describeExpiry(days)}`,
      remedy:
        'Issue new certificates for Docker and for this connection. Swarmdeck cannot connect with an expired certificate.',
    }),
  ]
}

/** A wrong local clock affects only the displayed times, because health checks use the manager's clock. */
const MAX_CLOCK_SKEW_SECONDS = 60

function checkLocalClock({ info }: ClusterState): Finding[] {
  const ahead = info?.clockAhead ?? 0
  if (Math.abs(ahead) < MAX_CLOCK_SKEW_SECONDS) return []
  return [
    finding({
      severity: 'ongoing',
      kind: 'clockApart',
      text: `this computer’s clock is ${Math.round(Math.abs(ahead) / 60)} min ${ahead > 0 ? 'behind' : 'ahead of'} the cluster’s`,
      remedy:
        'Correct the clock or enable time synchronization on this computer. The ages and times shown in Swarmdeck depend on this clock.',
    }),
  ]
}

/** Reports nodes that run different Docker versions. Differences in the patch version are ignored. */
function checkVersions(nodes: readonly SwarmNode[]): Finding[] {
  const byVersion = Map.groupBy(
    nodes.filter(({ engineVersion }) => engineVersion !== ''),
    ({ engineVersion }) => engineVersion.split('.').slice(0, 2).join('.'),
  )
  if (byVersion.size < 2) return []
  const labels = [...byVersion]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([version, group]) =>
      group.length > 3
        ? `${version} on ${group.length} nodes`
        : `${version} on ${group.map(({ hostname }) => hostname).join(', ')}`,
    )
  return [
    finding({
      severity: 'ongoing',
      kind: 'versionsApart',
      text: 'nodes run different Docker versions',
      because: labels.join('; '),
      remedy: 'Mixed versions are fine during an upgrade. Upgrade one node at a time.',
    }),
  ]
}

/** Reports nodes that lack routing mesh support, but only if a service publishes a port through the mesh. */
function checkRoutingMesh(state: ClusterState): Finding[] {
  const nodes = findNodesWithoutMesh(state)
  const meshServices = [...state.services.values()].filter((service) =>
    nonDatabasePorts(service).some(({ mode }) => mode === 'ingress'),
  )
  if (nodes.length === 0 || meshServices.length === 0) return []
  const labels =
    meshServices.length > 3
      ? `${meshServices.length} services`
      : meshServices.map(({ name }) => name).join(', ')
  return [
    finding({
      severity: 'ongoing',
      kind: 'meshMissing',
      text: `published ports of ${labels} are not responding on ${nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')}`,
      because: meshCause,
      remedy: `${meshRemedy}.`,
    }),
  ]
}

/** Reports ambiguous service names, once per network. Does not affect the cluster's overall health. */
const checkNameConflicts = memoize(
  (services: ClusterState['services'], networks: ClusterState['networks']) => {
    const ids = new Map([...networks.values()].map(({ id, name }) => [name, id]))
    const shared = findDnsNameConflicts(services.values(), (network) => ids.get(network) ?? network)
    return [...Map.groupBy(shared, ({ network }) => network)].map(([id, names]) => {
      const network = networks.get(id)?.name ?? id
      const [first] = names
      const more =
        names.length === 1 ? '' : ` and ${names.length - 1} more ${names.length === 2 ? 'name' : 'names'}`
      return finding({
        severity: 'ongoing',
        kind: 'namesShared',
        text: `in the network ${network}, ${first?.name ?? ''}${more} ${names.length === 1 ? 'resolves' : 'resolve'} to services in more than one stack`,
        because: `requests to ${first?.name ?? ''} may reach ${(first?.services ?? []).join(' or ')}`,
        remedy: `Connect to each service by its full name (stack_service), or disconnect one of the services from ${network}.`,
      })
    })
  },
)

/**
 * Returns the IDs of down nodes whose server has rejoined the swarm as a new node. Servers are matched by
 * hostname and address.
 */
function findReplacedNodes(nodes: readonly SwarmNode[]): ReadonlySet<string> {
  const down = nodes.filter(
    ({ state, address }) => state === 'down' && address !== '' && address !== '0.0.0.0',
  )
  if (down.length === 0) return new Set()
  const getServerKey = ({ hostname, address }: SwarmNode): string => `${hostname} ${address}`
  const ready = new Map(
    nodes.filter(({ state }) => state === 'ready').map((node) => [getServerKey(node), node]),
  )
  const isReplaced = (node: SwarmNode): boolean =>
    (ready.get(getServerKey(node))?.createdAt ?? '') > node.createdAt
  return new Set(down.filter(isReplaced).map(({ id }) => id))
}

/**
 * @param isReplaced whether the host has rejoined as a new node
 * @param probe the diagnosis of an unreachable node, for example "SSH responds but Docker is not running"
 */
function checkNode(node: SwarmNode, isReplaced: boolean, probe: ResourcePressure | undefined): Finding[] {
  const name = node.hostname === '' ? node.id.slice(0, 12) : node.hostname
  const link = { kind: 'node' as const, id: node.id, name }
  const because = node.message === '' ? null : node.message
  const findings: Finding[] = []
  if (node.state === 'unknown') {
    // After a leader change, every node is `unknown` until it reports to the new leader.
    const text = `${name} has not reported its status yet`
    const isNewLeader = /leadership change/i.test(node.message)
    findings.push(
      finding({
        severity: 'ongoing',
        kind: 'nodeDown',
        text,
        because: isNewLeader ? 'the managers have a new leader' : because,
        link,
      }),
    )
  } else if (isReplaced || (node.state === 'down' && probe?.hasLeft === true)) {
    const managerNote =
      node.manager === null
        ? ''
        : ' Until you remove the old entry from the node list, the swarm counts it as a manager that is down.'
    findings.push(
      finding({
        severity: isReplaced ? 'ongoing' : 'degraded',
        kind: 'nodeLeft',
        text: isReplaced
          ? `${name} rejoined; remove its old entry`
          : `${name} left the swarm; its old entry can be removed`,
        remedy: isReplaced
          ? `No tasks run on the old node entry.${managerNote}`
          : `To bring the node back, add the server to the swarm again.${managerNote}`,
        action: {
          label: isReplaced ? 'Remove old entry' : `Remove ${name}`,
          action: { kind: 'node.remove', node: node.id, force: false },
        },
        link,
      }),
    )
  } else if (node.state !== 'ready') {
    const what = node.state === 'down' ? 'is down' : 'is unreachable'
    findings.push(
      finding({
        severity: 'critical',
        kind: 'nodeDown',
        text: node.manager === null ? `${name} ${what}` : `${name}, a manager, ${what}`,
        because: probe?.probeResult ?? because,
        evidence: probe === undefined ? null : because,
        remedy: `Start the node or its Docker Engine, and check that it can reach the managers. If it is gone permanently, remove ${name} from the swarm.`,
        link,
      }),
    )
  } else if (node.manager !== null && node.manager.reachability !== 'reachable') {
    findings.push(
      finding({
        severity: 'critical',
        kind: 'managerUnreachable',
        text: `${name} is unreachable as a manager`,
        because,
        remedy: `Check that the other managers can reach ${name} on TCP port 2377.`,
        link,
      }),
    )
  }
  if (node.availability !== 'active') {
    const isDrain = node.availability === 'drain'
    findings.push(
      finding({
        severity: 'ongoing',
        kind: isDrain ? 'nodeDraining' : 'nodePaused',
        text: isDrain ? `${name} is drained` : `${name} is paused`,
        remedy: 'The node will not accept new tasks until you activate it.',
        action: {
          label: `Activate ${name}`,
          action: {
            kind: 'node.availability',
            node: node.id,
            availability: 'active',
            from: node.availability,
          },
        },
        link,
      }),
    )
  }
  return findings
}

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
