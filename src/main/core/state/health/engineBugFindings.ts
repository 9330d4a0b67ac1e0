// Reports the known bugs of Docker Engine that affect this cluster's tasks.
import { memoize } from '#shared/util/memoize.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import { describeEncryptionConflict, hasEngineBug, type EngineBug } from '../../docker/engineBugs.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type HealthFinding } from './finding.ts'

const updateNodesAction: HealthFinding['action'] = { label: 'Update nodes…', action: { kind: 'node.update' } }

export const usesNetwork = ({ networks, ports }: Service, { id, ingress }: Network): boolean =>
  ingress ? ports.some(({ mode }) => mode === 'ingress') : networks.includes(id)

type Check = (
  affected: readonly SwarmNode[],
  state: ClusterState,
) => Pick<HealthFinding, 'severity' | 'text' | 'because' | 'remedy'> | null

const formatNodes = (nodes: readonly SwarmNode[]): string =>
  nodes.length > 3 ? `${nodes.length} nodes` : nodes.map(({ hostname }) => hostname).join(', ')

const checkEncryption: Check = (affected, state) => {
  const byNetwork = groupNodesByOverlay(state)
  const broken = [...state.networks.values()].flatMap((network) => {
    if (!network.encrypted) return []
    const isOnEveryNode =
      network.ingress && [...state.services.values()].some((each) => usesNetwork(each, network))
    const nodes = isOnEveryNode ? listReadyNodes(state) : [...(byNetwork.get(network.id) ?? [])]
    const conflict = describeEncryptionConflict(nodes.map(({ engineVersion }) => engineVersion))
    return conflict === null ? [] : { name: network.name, conflict }
  })
  if (broken[0] === undefined) return null
  return {
    severity: 'critical',
    text: `some tasks on ${broken.length === 1 ? `the network ${broken[0].name}` : `${broken.length} networks`} cannot reach each other`,
    because: broken[0].conflict,
    remedy: `Upgrade Docker on ${formatNodes(affected)} to 29.2.1 or later.`,
  }
}

const checkServiceNames: Check = (affected, state) => {
  const spread = [...groupNodesByOverlay(state).values()].filter(({ size }) => size > 1)
  const nodes = affected.filter((node) => spread.some((each) => each.has(node)))
  if (nodes.length === 0) return null
  return {
    severity: 'ongoing',
    text: `service names may stop resolving on ${formatNodes(nodes)} after a network interruption`,
    because: 'Docker 29.0 to 29.7 can lose the names of a node’s tasks when that node reconnects',
    remedy: 'Upgrade Docker to 29.8 or later. Until then, restart a service if its name stops resolving.',
  }
}

const checkLocalImages: Check = (affected, { tasks }) => {
  const rejected = [...tasks.values()].filter(
    ({ state, error }) => state === 'rejected' && /unauthorized/i.test(error ?? ''),
  )
  const nodes = affected.filter(({ id }) => rejected.some(({ nodeId }) => nodeId === id))
  if (nodes.length === 0) return null
  return {
    severity: 'ongoing',
    text: `${formatNodes(nodes)} cannot fall back to local images`,
    because: 'Docker 29.6 rejects a task after an unauthorized pull, even if the node has the image',
    remedy: 'Upgrade Docker to 29.7 or later.',
  }
}

const CHECKS: readonly (readonly [EngineBug, Check])[] = [
  ['overlayEncryption', checkEncryption],
  ['lostServiceNames', checkServiceNames],
  ['ignoredLocalImage', checkLocalImages],
]

export function engineBugFindings(state: ClusterState): HealthFinding[] {
  const byVersion = [...Map.groupBy(listReadyNodes(state), ({ engineVersion }) => engineVersion)]
  return CHECKS.flatMap(([bug, check]) => {
    const affected = byVersion.flatMap(([version, nodes]) => (hasEngineBug(bug, version) ? nodes : []))
    const found = affected.length === 0 ? null : check(affected, state)
    return found === null
      ? []
      : finding({ ...found, kind: 'engineBug', subject: bug, action: updateNodesAction })
  })
}

const listReadyNodes = ({ nodes }: ClusterState): SwarmNode[] =>
  [...nodes.values()].filter(({ state }) => state === 'ready')

/** Returns the nodes that run tasks on each overlay network, by network ID. */
const groupNodesByOverlay = ({ tasks, services, nodes, networks }: ClusterState) =>
  groupNodes(tasks, services, nodes, networks)

const groupNodes = memoize(
  (
    tasks: ClusterState['tasks'],
    services: ClusterState['services'],
    nodes: ClusterState['nodes'],
    networks: ClusterState['networks'],
  ) => {
    const byNetwork = new Map<string, Set<SwarmNode>>()
    for (const { nodeId, serviceId, desiredState } of tasks.values()) {
      const node = nodes.get(nodeId ?? '')
      // A task that cannot reach its database may never get past its start.
      if (node?.state !== 'ready' || (desiredState !== 'running' && desiredState !== 'ready')) continue
      for (const id of services.get(serviceId)?.networks ?? [])
        if (networks.get(id)?.driver === 'overlay')
          byNetwork.set(id, (byNetwork.get(id) ?? new Set<SwarmNode>()).add(node))
    }
    return byNetwork
  },
)
