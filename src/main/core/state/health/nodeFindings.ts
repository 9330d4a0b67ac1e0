// Reports nodes that are down, drained or paused, or that run different Docker versions.
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import { imageLabelPrefix } from '#shared/swarm/imageConstraint.ts'
import type { ClusterState } from '../clusterState.ts'
import { areManagersUnknown } from '../staleRaftAddress.ts'
import { finding, type HealthFinding } from './finding.ts'
import type { LostNodeResult } from './resourcePressure.ts'
import { isChangingRole } from './roleChanges.ts'
import { resolveAmbiguousPin } from '#shared/swarm/dataPin.ts'
import { hostnameKey, replaces } from '#shared/swarm/nodeIdentity.ts'
import { isWaitingForNode } from '#shared/swarm/lostNode.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'

export function nodeFindings(state: ClusterState): HealthFinding[] {
  const probes = new Map(
    (state.pressures ?? []).flatMap((each) => (each.kind === 'lost' ? [[each.id, each]] : [])),
  )
  const nodes = [...state.nodes.values()]
  const ready = nodes.filter((node) => node.state === 'ready')
  return [
    ...nodes.flatMap((node) => {
      const successor = node.state === 'down' ? ready.find((each) => replaces(each, node)) : undefined
      return successor
        ? describeOldEntry(node, successor, state)
        : checkNode(node, probes.get(node.id), state)
    }),
    ...ready.flatMap((node) => checkFormerLabels(node, state)),
    ...checkHostnames(ready, state),
    ...checkVersions(nodes),
  ]
}

function checkHostnames(ready: readonly SwarmNode[], state: ClusterState): HealthFinding[] {
  return [...Map.groupBy(ready, hostnameKey).values()].flatMap((group) => {
    const [first, second] = group
    if (!first || !second) return []
    const pins = [...state.services.values()].flatMap((service) => {
      const node = resolveAmbiguousPin(service, state)
      return node && group.includes(node) ? { service: service.name, node: node.id } : []
    })
    return finding({
      severity: 'degraded',
      kind: 'hostnameShared',
      text: `${group.length} nodes have the hostname ${first.hostname}`,
      because: 'a service that is pinned to that hostname can start on a node without its data',
      evidence: group.map((node) => `${node.id} at ${getNodeAddress(node)}`).join(', '),
      remedy:
        'Pin such services by node ID. Then give each server its own name with “hostnamectl set-hostname NAME”, and restart Docker on it.',
      action:
        pins.length === 0
          ? null
          : { label: 'Pin by node ID', action: { kind: 'service.pin', pins, inPlace: true } },
      link: { kind: 'node', id: first.id, name: first.hostname },
    })
  })
}

/** Reports nodes that run different Docker versions. Differences in the patch version are ignored. */
function checkVersions(nodes: readonly SwarmNode[]): HealthFinding[] {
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
    }),
  ]
}

const describeOldManager = ({ manager }: SwarmNode): string =>
  manager === null
    ? ''
    : ' Until you remove the old entry from the node list, the swarm counts it as a manager that is down.'

function describeOldEntry(old: SwarmNode, successor: SwarmNode, { services }: ClusterState): HealthFinding {
  const { id, hostname: name } = old
  const hasData = successor.formerEntries?.find((each) => each.id === id)?.hasData
  const common = { severity: 'ongoing', kind: 'nodeLeft', link: { kind: 'node', id, name } } as const
  if (hasData === true || ![...services.values()].some((service) => isWaitingForNode(service, old)))
    return finding({
      ...common,
      text: `${name} rejoined; remove its old entry`,
      remedy: `No tasks run on the old node entry.${describeOldManager(old)}`,
      action: { label: 'Remove old entry', action: { kind: 'node.remove', node: id, force: false } },
    })
  if (hasData === undefined)
    return finding({
      ...common,
      text: `${name} rejoined, but its data has not been checked`,
      remedy: `Make sure that Swarmdeck can log in to ${name} as root or with sudo, and that its disks are mounted.${describeOldManager(old)}`,
    })
  return finding({
    ...common,
    text: `${name} rejoined without its data`,
    because: 'the server was reinstalled, or a volume or host folder was deleted',
    remedy: `Restore its backups, then remove its old entry.${describeOldManager(old)}`,
    action: {
      label: 'Restore everything',
      action: { kind: 'cluster.rebuild', scope: { kind: 'node', node: id }, nodes: {}, secrets: {} },
    },
  })
}

/** After that, a label is offered only for a service that waits for it. */
const LABEL_OFFER_MS = 7 * DAY_MS

function checkFormerLabels(node: SwarmNode, { dataFacts, asOf }: ClusterState): HealthFinding[] {
  const { id, hostname: name, labels, formerEntries, createdAt } = node
  if (formerEntries === undefined || Date.parse(asOf ?? '') - Date.parse(createdAt) > LABEL_OFFER_MS)
    return []
  const missing = (dataFacts?.formerNodes ?? [])
    .filter(({ successor, hasData }) => successor === id && hasData)
    .flatMap((old) => Object.entries(old.labels).filter(([key]) => !old.copiedLabels?.includes(key)))
    // The labels of built images are not the user's, and the node may no longer have those images.
    .filter(([key]) => !Object.hasOwn(labels, key) && !key.startsWith(imageLabelPrefix))
  if (missing.length === 0) return []
  return [
    finding({
      severity: 'ongoing',
      kind: 'nodeLabels',
      text: `${name} rejoined without its labels`,
      remedy: 'Services whose constraints use these labels cannot run on the node until you copy them.',
      action: {
        label: 'Copy labels',
        action: {
          kind: 'node.labels',
          node: id,
          labels: { ...Object.fromEntries(missing.toReversed()), ...labels },
          from: labels,
        },
      },
      link: { kind: 'node', id, name },
    }),
  ]
}

function checkKnownManagers(name: string, known: readonly string[], { nodes, info }: ClusterState) {
  if (info === null || !areManagersUnknown(known, nodes.values(), info)) return null
  return {
    because: `it still connects to a manager’s old address, ${known.join(', ')}`,
    remedy: `Rejoin ${name}.`,
    rejoin: { address: null },
  }
}

/** Whether the node is a drained worker that no service needs, such as during a reboot. */
const isSpare = (node: SwarmNode, { services }: ClusterState): boolean =>
  node.availability === 'drain' &&
  node.manager === null &&
  ![...services.values()].some((service) => {
    const isReplacingTask = ['starting', 'updating', 'rollingBack'].includes(service.health)
    return (
      service.reason?.unavailableNodes?.includes(node.id) === true ||
      (isWaitingForNode(service, node) && (!isReplacingTask || service.withoutData.length > 0))
    )
  })

/** @param probe the diagnosis of an unreachable node, for example "SSH responds but Docker is not running" */
function checkNode(node: SwarmNode, probe: LostNodeResult | undefined, state: ClusterState): HealthFinding[] {
  const { goneAddress } = state
  const name = node.hostname === '' ? node.id.slice(0, 12) : node.hostname
  const link = { kind: 'node' as const, id: node.id, name }
  const because = node.message === '' ? null : node.message
  const findings: HealthFinding[] = []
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
  } else if (node.state === 'down' && probe?.hasLeft === true) {
    findings.push(
      finding({
        severity: 'degraded',
        kind: 'nodeLeft',
        text: `${name} left the swarm; its old entry can be removed`,
        remedy: `To bring the node back, add the server to the swarm again.${describeOldManager(node)}`,
        action: {
          label: `Remove ${name}`,
          action: { kind: 'node.remove', node: node.id, force: false },
        },
        link,
      }),
    )
  } else if (node.state !== 'ready') {
    const what = node.state === 'down' ? 'down' : 'unreachable'
    findings.push(
      finding({
        severity: 'critical',
        kind: 'nodeDown',
        text: node.manager === null ? `${name} is ${what}` : `${name}, a manager, is ${what}`,
        because: probe?.probeResult ?? because,
        evidence: probe === undefined ? null : because,
        ...(isSpare(node, state) && {
          severity: 'degraded',
          text: `${name} is drained and ${what}`,
          remedy: 'No service is waiting for this node. Start it again, or remove it from the swarm.',
        }),
        ...probe?.fix,
        ...checkKnownManagers(name, probe?.managers ?? [], state),
        // Alerts are raised for the down nodes, so these findings must also name the cause.
        ...(goneAddress && {
          because: `the address of the manager ${goneAddress.name} has changed`,
          remedy: `Give ${goneAddress.name} its old address, ${goneAddress.old}, back. The Cluster page shows how to use the new address instead.`,
          action: null,
          rejoin: undefined,
        }),
        link,
      }),
    )
  } else if (isChangingRole(node, state)) {
    const text = `${name} is becoming a ${node.role}`
    findings.push(finding({ severity: 'ongoing', kind: 'managerUnreachable', text, link }))
  } else if (node.manager !== null && node.manager.reachability !== 'reachable') {
    findings.push(
      finding({
        severity: 'critical',
        kind: 'managerUnreachable',
        text: `${name} is unreachable as a manager`,
        because,
        remedy: `The other managers must reach ${node.manager.address}. To find a firewall rule that blocks it, select “Test again” under Nodes ▸ Network test.`,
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
