// Uses the drain plan to predict how a node failure affects each service and the quorum, and suggests fixes.
import type { Action } from '#shared/actions/index.ts'
import { constraintLabel, labelKeyOf, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { FailureCause } from '#shared/state/nodeFailure.ts'
import { localData } from '#shared/model/swarm/service.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import {
  hostPortsOf,
  findPlacementFailure,
  type Obstacle,
  type PlacementFailure,
} from '#shared/swarm/placement.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { DrainContext, PlacementIndex, ServiceMove } from './drain/drainPlan.ts'
import { quorumOf, faultToleranceOf } from './roles/quorum.ts'
import { capitalize } from '#shared/text/strings.ts'
import { isDatabase, publishesDatabasePort } from '#shared/databases/databasePorts.ts'
import { canUnpinFrom, findUnpinRisk, toUnpinAction } from '#shared/state/unpin.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'

export type FailureAnalysisState = Pick<ClusterState, 'nodes' | 'services' | 'tasks' | 'backups'>

export const nameOf = ({ hostname, id }: SwarmNode): string => (hostname === '' ? id.slice(0, 12) : hostname)
export const toNodeRef = (node: SwarmNode) => ({ id: node.id, name: nameOf(node) })

/** Whether losing this node would break the quorum. False if the quorum is already lost. */
export function breaksQuorum(nodes: FailureAnalysisState['nodes'], { manager, state }: SwarmNode): boolean {
  return (
    manager?.reachability === 'reachable' &&
    state === 'ready' &&
    faultToleranceOf(quorumOf(nodes.values())) === 0
  )
}

export const acceptsTasks = ({ state, availability }: SwarmNode): boolean =>
  state === 'ready' && availability === 'active'

export interface ServiceImpact {
  readonly move: ServiceMove
  /**
   * What happens to the service:
   * - `down`: it stops and cannot restart elsewhere.
   * - `interrupted`: it is down until a replacement task starts.
   * - `fewer`: it keeps running with fewer replicas.
   * - `moves`: it keeps running normally on other nodes.
   */
  readonly outcome: 'down' | 'interrupted' | 'fewer' | 'moves'
  readonly remaining: number
}

/**
 * Predicts how the failure of `node` affects a service. Returns null for jobs. The outcome is never `fewer`
 * for a global service, because its desired task count drops along with the node count.
 */
export function impactOf(
  move: ServiceMove,
  node: SwarmNode,
  placement: PlacementIndex,
  quorumLost: boolean,
): ServiceImpact | null {
  const { service, tasks, fate, runsOnlyHere } = move
  if (fate === 'finishes') return null
  const placed = quorumLost ? 0 : move.placed
  const remaining = Math.max(0, service.running - tasks) + placed
  const wasRunning = placement.runsOn.get(service.id)?.has(node.id) === true
  if (runsOnlyHere && wasRunning) return { move, outcome: placed === 0 ? 'down' : 'interrupted', remaining }
  const isReduced = placed < tasks && service.mode.kind !== 'global'
  return { move, outcome: isReduced ? 'fewer' : 'moves', remaining }
}

const obstacleKinds: Readonly<Partial<Record<Obstacle, FailureCause['kind']>>> = {
  platform: 'image',
  plugin: 'plugin',
  hostPort: 'hostPort',
  full: 'maxPerNode',
  resources: 'room',
}
const fixesByObstacle: Readonly<Partial<Record<Obstacle, string>>> = {
  platform: 'Build the image for the other nodes’ architectures too.',
  plugin: 'Install the plugin on a second node.',
  hostPort: 'Free up the port on a second node.',
  full: 'Increase the service’s maximum replicas per node, or add a node.',
  resources: 'Free up capacity on another node, lower the service’s resource reservations, or add a node.',
}

/** Explains why no other node can run the service's tasks. */
export function findPlacementCauses(
  { service }: ServiceMove,
  node: SwarmNode,
  placementFailures: readonly PlacementFailure[],
): FailureCause[] {
  const available = placementFailures.filter(({ obstacle }) => obstacle !== 'down' && obstacle !== 'inactive')
  if (available.length === 0) {
    const remedy = 'Add a node, or activate one that is drained or paused.'
    return [{ kind: 'onlyNode', text: 'No other node accepts tasks.', remedy, action: null }]
  }
  if (available.every(({ obstacle }) => obstacle === 'constraints')) {
    const unmet = service.constraints.filter(
      (constraint) => !available.some((each) => meetsConstraints(each.node, [constraint])),
    )
    const blocking = unmet.length === 0 ? service.constraints : unmet
    // The constraint requires a label that Swarmdeck sets on nodes that have the app's image. Do not suggest
    // adding the label manually, because the node would still lack the image.
    if (blocking.some(isImageConstraint)) {
      const remedy =
        'Connect another node on the Nodes page, then deploy the app again to copy the image to that node.'
      return [
        { kind: 'constraint', text: `Only ${nameOf(node)} has the service’s image.`, remedy, action: null },
      ]
    }
    const text = `Only ${nameOf(node)} meets the placement constraints: ${formatList(blocking)}.`
    if (blocking.every(namesNode) && canUnpinFrom(node, service)) {
      const risk = findUnpinRisk(service)
      const remedy =
        risk === undefined
          ? 'Unpin the service, because it has no data on this node.'
          : `Unpin it only if the node is lost. ${risk}`
      const action = risk === undefined ? { label: 'Unpin…', action: toUnpinAction([service], node) } : null
      return [{ kind: 'constraint', text, remedy, action }]
    }
    return [{ kind: 'constraint', text, remedy: suggestConstraintFix(blocking), action: null }]
  }
  const kinds = Map.groupBy(
    available.filter(({ obstacle }) => obstacle !== 'constraints'),
    ({ obstacle }) => obstacle,
  )
  return [...kinds].map(([obstacle, all]) => {
    const clauses =
      all.length > 2
        ? [...all.slice(0, 1).map(({ why }) => why), 'the other nodes are also unsuitable']
        : all.map(({ why }) => why)
    return {
      kind: obstacleKinds[obstacle] ?? 'room',
      text: `${capitalize(clauses.join('; '))}.`,
      remedy: fixesByObstacle[obstacle] ?? 'Add a node.',
      action: null,
    }
  })
}

function suggestConstraintFix(constraints: readonly string[]): string {
  const labels = constraints.filter((each) => labelKeyOf(each) !== null && each.includes('=='))
  if (constraints.some(namesNode)) return 'Remove the constraint if the service does not depend on this node.'
  if (constraints.some((each) => /^node\.role\s*==\s*manager/i.test(each.trim())))
    return 'Promote a second node to manager, or drop the constraint.'
  if (labels.length === constraints.length)
    return `Add the label ${formatList(labels.map((each) => constraintLabel(each).replace(' = ', '=')))} to a second node.`
  return 'Make a second node meet the constraint, or remove the constraint.'
}

/** Lists the reasons why a service depends on this node, each with a suggested fix. */
export function causesOf({ move, outcome }: ServiceImpact, context: DrainContext): FailureCause[] {
  const { service, fate, tasks } = move
  const { node } = context
  const host = nameOf(node)
  const { written, logsAndCaches = [], possiblyShared = [] } = service.data
  const causes: FailureCause[] = []
  const addCause = (
    kind: FailureCause['kind'],
    text: string,
    remedy: string,
    action: FailureCause['action'] = null,
  ) => causes.push({ kind, text, remedy, action })
  const sources = localData(service.data).filter(
    (each) => ![...logsAndCaches, ...possiblyShared].includes(each),
  )
  if (sources.length > 0) {
    addCause(
      'volume',
      `The data in ${formatList(sources)} exists only on ${host}.`,
      'Store this data on a network share that other nodes can access, or have the application replicate it.',
    )
  }
  if (service.restart === 'none' && service.mode.kind === 'replicated') {
    const text = 'The restart condition is “none”, so Docker will not restart the service.'
    addCause('restart', text, 'Set the restart condition to “any”.')
  } else if (outcome === 'down') {
    const placementFailures =
      fate === 'ends'
        ? [...context.nodes.values()].flatMap((each) =>
            each === node ? [] : (findPlacementFailure(each, service) ?? []),
          )
        : move.refused
    const obstacles = findPlacementCauses(move, node, placementFailures)
    // Removing an obstacle would let Docker start the service on a node that does not have its data.
    const remedy = `Keep the service on ${host}, because it would start without its data on another node. If ${host} is lost, restore a backup.`
    causes.push(...obstacles.map((cause) => (sources.length > 0 ? { ...cause, remedy } : cause)))
  }
  const ports = hostPortsOf(service)
  if (ports.length > 0 && outcome !== 'fewer' && !causes.some(({ kind }) => kind === 'hostPort')) {
    addCause(
      'hostPort',
      `The service publishes ${formatList(ports)} in host mode, so it is reachable only through ${host}.`,
      publishesDatabasePort(service)
        ? 'Connect to the database by its service name instead of through a published port.'
        : `Publish the ${ports.length === 1 ? 'port' : 'ports'} in ingress mode so that every node accepts requests.`,
    )
  }
  if (service.mode.kind !== 'replicated' || sources.length > 0 || outcome === 'fewer') return causes
  const { replicas } = service.mode
  if (replicas === 1 && (isDatabase(service) || publishesDatabasePort(service))) {
    addCause(
      'database',
      'The service is a database with one replica.',
      'Do not add replicas, because they would not share data. For failover, use the database’s own replication.',
    )
  } else if (replicas === 1) {
    const canScale = outcome === 'interrupted' && written.length === 0 && ports.length === 0
    const scale = { kind: 'service.scale', service: service.name, replicas: 2, from: 1 } as const
    addCause(
      'oneReplica',
      'The service has only one replica.',
      written.length === 0
        ? 'Run 2 replicas.'
        : `Run 2 replicas if both can safely write to ${formatList(written)}.`,
      canScale ? { label: 'Scale to 2…', action: scale } : null,
    )
  } else if (outcome === 'interrupted' && tasks > 1) {
    const action: Action = { kind: 'cluster.rebalance', services: [service.name] }
    const text = `${tasks === 2 ? 'Both' : `All ${tasks}`} replicas are on ${host}.`
    addCause('sameNode', text, 'Rebalance the service to spread its replicas across nodes.', {
      label: 'Rebalance…',
      action,
    })
  }
  return causes
}

export function suggestQuorumFix(nodes: FailureAnalysisState['nodes']): string {
  const all = [...nodes.values()].filter(({ manager }) => manager !== null)
  const unavailable = all.filter(
    ({ manager, state }) => manager?.reachability !== 'reachable' || state !== 'ready',
  )
  if (all.length > 2 && unavailable.length > 0)
    return `Bring ${formatList(unavailable.map(nameOf))} back online.`
  const missing = 3 - all.length
  const hasEnoughNodes = nodes.size >= 3
  return hasEnoughNodes
    ? `Promote ${pluralize(missing, 'worker')} to manager. With 3 managers, the swarm tolerates one failure.`
    : 'Use 3 managers, so that the swarm tolerates one failure.'
}
