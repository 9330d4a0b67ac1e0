// Evaluates a cluster's health from its state, without contacting Docker. Each problem is reported as a
// finding. The UI, the REST API, Prometheus metrics and notifications all use these findings.
import { majority } from '#shared/swarm/majority.ts'
import type { ClusterHealth, HealthReason } from '#shared/state/cluster.ts'
import { findDnsNameConflicts } from '#shared/network/dnsNameConflicts.ts'
import { addressFindings } from './addressFindings.ts'
import { withDeployFindings } from './deployFindings.ts'
import { engineBugFindings } from './engineBugFindings.ts'
import { finding, type HealthFinding } from './finding.ts'
import { nodeFindings } from './nodeFindings.ts'
import { isChangingRole } from './roleChanges.ts'
import { serviceFindings } from './serviceFindings.ts'
import { networkFindings } from './networkFindings.ts'
import type { ClusterState } from '../clusterState.ts'
import { memoize } from '#shared/util/memoize.ts'
import {
  meshCause,
  meshRemedy,
  findNodesWithoutMesh,
  listMeshServices,
  meshTestFindings,
} from './routingMesh.ts'
import { shareFindings } from './shareFindings.ts'
import { siteFindings } from './siteFindings.ts'
import { describeExpiry, describePressure } from './resourcePressure.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { shareLocationFindings } from './shareLocationFindings.ts'
import { missingMountFindings } from './missingMounts.ts'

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
  const findings = [
    ...checkQuorum(quorum, state),
    ...addressFindings(state),
    ...checkPressures(state),
    ...networkFindings(state).map((description) => finding({ ...description, severity: 'critical' })),
    ...shareFindings(state).map(finding),
    ...shareLocationFindings(state),
    ...missingMountFindings(state).map(finding),
    ...checkCertificate(state),
    ...checkLocalClock(state),
    ...nodeFindings(state),
    ...engineBugFindings(state),
    ...checkNameConflicts(state.services, state.networks),
    ...checkRoutingMesh(state),
    ...meshTestFindings(state),
    ...checkBackups(state),
    ...checkHostAccess(state),
    ...withDeployFindings(serviceFindings(state), state),
    ...[...(state.containerFiles ?? []), ...(state.oldPasswords ?? [])].filter(({ link }) =>
      state.services.has(link?.id ?? ''),
    ),
    ...siteFindings(state).map(finding),
  ]
  const bySeverity = (wanted: HealthFinding['severity']): HealthReason[] =>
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

const listManagers = (state: ClusterState) =>
  [...state.nodes.values()].filter((node) => node.manager !== null && !isChangingRole(node, state))

function quorumOf(state: ClusterState): ClusterHealth['quorum'] {
  const managers = listManagers(state)
  const reachable = managers.filter((node) => node.manager?.reachability === 'reachable').length
  return { managers: managers.length, reachable, needed: majority(managers.length) }
}

export const describeLostQuorum = (name: string): string => `${name} has lost its quorum`

function checkQuorum(
  { managers, reachable, needed }: ClusterHealth['quorum'],
  state: ClusterState,
): HealthFinding[] {
  const missing = listManagers(state)
    .flatMap(({ hostname, manager }) => (manager?.reachability === 'reachable' ? [] : hostname))
    .join(' or ')
  const count = `${reachable} of ${managers} managers ${reachable === 1 ? 'is' : 'are'} reachable and ${needed} are needed`
  if (state.problem?.code === 'swarm.noQuorum' || reachable < needed) {
    return [
      finding({
        severity: 'critical',
        kind: 'quorumLost',
        text: describeLostQuorum('the swarm'),
        because: managers === 0 || reachable >= needed ? 'the managers cannot agree on a leader' : count,
        remedy:
          'Tasks keep running, but nothing can be changed or restarted until a majority of the managers is reachable. The Recovery page shows the state of each manager and the steps to take.',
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
      remedy: `Bring ${missing} back online, or replace it: promote a worker, then demote the unreachable manager.`,
    }),
  ]
}

function checkPressures(state: ClusterState): HealthFinding[] {
  return (state.pressures ?? []).flatMap((pressure) => {
    const description = describePressure(pressure, state)
    return description === null ? [] : [finding({ ...description, severity: 'degraded' })]
  })
}

/** Reports services that have local data but no recent backup. This does not affect the overall health. */
function checkBackups({ backups, outdatedBackups = [], services }: ClusterState): HealthFinding[] {
  const missing = [...(backups ?? [])].flatMap(([id, at]) => (at === null ? id : []))
  const names = [...missing, ...outdatedBackups].flatMap((id) => services.get(id)?.name ?? [])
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
      text: `there is no ${outdatedBackups.length > 0 ? 'recent ' : ''}data backup for ${subject}`,
      remedy:
        'Back up the data on the Backups page. To exclude the service from this check, add the label “swarmdeck.backup=false”.',
    }),
  ]
}

function checkHostAccess({ hostAccessFailures = [], nodes }: ClusterState): HealthFinding[] {
  return hostAccessFailures.flatMap(({ nodeId, host, reason }) => {
    const node = nodes.get(nodeId)
    if (node?.state !== 'ready') return []
    return finding({
      severity: 'degraded',
      kind: 'hostAccess',
      text: `${node.hostname} cannot be reached by the always-on host`,
      remedy: `${host} needs SSH access to back up and monitor this node. ${reason}`,
      action: { label: 'Give access…', action: { kind: 'alwaysOn.authorize', node: nodeId } },
      link: { kind: 'node', id: nodeId, name: node.hostname },
    })
  })
}

export const CERTIFICATE_WARNING_DAYS = 14

/** Warns before a TLS connection's certificate expires, because it is not renewed automatically. */
function checkCertificate({ link, asOf }: ClusterState): HealthFinding[] {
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
export const MAX_CLOCK_SKEW_SECONDS = 60

function checkLocalClock({ info }: ClusterState): HealthFinding[] {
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

/** Reports nodes that lack routing mesh support, but only if a service publishes a port through the mesh. */
function checkRoutingMesh(state: ClusterState): HealthFinding[] {
  const nodes = findNodesWithoutMesh(state)
  if (nodes.length === 0) return []
  const meshServices = listMeshServices(state.services)
  if (meshServices.length === 0) return []
  const labels = meshServices.length > 3 ? `${meshServices.length} services` : meshServices.join(', ')
  return [
    finding({
      severity: 'degraded',
      kind: 'meshMissing',
      text: `published ports of ${labels} are not responding on ${nodes.length > 3 ? `${nodes.length} nodes` : nodes.join(', ')}`,
      because: meshCause,
      services: meshServices,
      nodes,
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
