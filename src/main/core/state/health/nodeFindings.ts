// Reports nodes that are down, drained or paused, or that run different Docker versions.
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type Finding } from './finding.ts'
import type { ResourcePressure } from './resourcePressure.ts'

export function nodeFindings(state: ClusterState): Finding[] {
  const probes = new Map(
    (state.pressures ?? []).flatMap((each) => (each.kind === 'lost' ? [[each.id, each]] : [])),
  )
  const nodes = [...state.nodes.values()]
  const replaced = findReplacedNodes(nodes)
  return [
    ...nodes.flatMap((node) =>
      checkNode(node, replaced.has(node.id), probes.get(node.id), state.goneAddress),
    ),
    ...checkVersions(nodes),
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
    }),
  ]
}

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
function checkNode(
  node: SwarmNode,
  isReplaced: boolean,
  probe: ResourcePressure | undefined,
  goneAddress: ClusterState['goneAddress'],
): Finding[] {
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
        ...probe?.fix,
        // Alerts are raised for the down nodes, so these findings must also name the cause.
        ...(goneAddress && {
          because: `the address of the manager ${goneAddress.name} has changed`,
          remedy: `Give ${goneAddress.name} its old address, ${goneAddress.old}, back. The Cluster page shows how to use the new address instead.`,
          action: null,
        }),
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
