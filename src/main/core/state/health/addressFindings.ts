// Reports nodes whose address has changed, and nodes that were cloned.
import type { Service } from '#shared/model/swarm/service.ts'
import { getNodeAddress } from '#shared/model/swarm/node.ts'
import { findPinnedNodeReference } from '#shared/swarm/lostNode.ts'
import { hostOf } from '../../docker/membership/savedSwarmAddresses.ts'
import { describeAddressFix } from '../../hosts/lostAddress.ts'
import type { ClonedNode, ClusterState } from '../clusterState.ts'
import { findOldRaftAddress } from '../staleRaftAddress.ts'
import { finding, type HealthFinding } from './finding.ts'

export const addressFindings = (state: ClusterState): HealthFinding[] => [
  ...checkAdvertisedAddress(state),
  ...checkRaftAddress(state),
  ...checkMovedNodes(state),
  ...(state.clonedNodes ?? []).map(describeClone),
]

/** The address is checked only while no other node is ready. */
function checkAdvertisedAddress({ goneAddress, info, nodes }: ClusterState): HealthFinding[] {
  if (!goneAddress) return []
  const { name, old } = goneAddress
  const fix = describeAddressFix(goneAddress)
  const isAlone = nodes.size === 1
  return [
    finding({
      severity: isAlone ? 'degraded' : 'critical',
      kind: 'addressGone',
      text: `${name} still advertises its old address, ${old}`,
      remedy: isAlone
        ? `No node can join. ${fix}`
        : `The other nodes still use that address. ${fix} If you change the advertised address, the other nodes must leave the swarm and rejoin.`,
      link: info === null ? null : { kind: 'node', id: info.nodeId, name },
    }),
  ]
}

function checkRaftAddress(state: ClusterState): HealthFinding[] {
  const old =
    state.goneAddress || state.info === null ? null : findOldRaftAddress(state.nodes.values(), state.info)
  if (old === null) return []
  const { nodeId: id, name, told } = old
  const hasWorker = [...state.nodes.values()].some((node) => node.id !== id && node.state === 'ready')
  return [
    finding({
      severity: 'degraded',
      kind: 'addressGone',
      text: `${name} is still listed at its old address, ${hostOf(told)}`,
      because: 'Docker sends the other nodes to that address',
      ...(hasWorker
        ? { action: { label: 'Update address…', action: { kind: 'swarm.renewAddress', node: id } } }
        : { remedy: 'Add or rejoin a worker, then choose “Update address…”, which needs a second node.' }),
      link: { kind: 'node', id, name },
    }),
  ]
}

function checkMovedNodes({ movedNodes = [], clonedNodes = [], nodes }: ClusterState): HealthFinding[] {
  return movedNodes.flatMap(({ nodeId: id, advertised, move }) => {
    const node = nodes.get(id)
    if (node?.state !== 'ready' || getNodeAddress(node) !== move?.to) return []
    if (clonedNodes.some(({ nodeId }) => nodeId === id)) return []
    const name = node.hostname
    const common = { rejoin: { address: move.to }, link: { kind: 'node', id, name } } as const
    return finding(
      move.isConfirmed
        ? {
            ...common,
            severity: 'critical',
            kind: 'networkBroken',
            text: `${name} still advertises its old address, ${advertised}`,
            because: `it is now at ${move.to}, so the other nodes cannot reach its tasks`,
            remedy: `Give ${name} its old address back, or rejoin it.`,
          }
        : {
            ...common,
            severity: 'degraded',
            kind: 'addressGone',
            text: `${name} moved from ${advertised} to ${move.to}`,
            because: 'Swarmdeck cannot log in at the new address',
            remedy: `If ${name} still advertises its old address, the other nodes cannot reach its tasks until it rejoins.`,
          },
    )
  })
}

const nameOf = ({ nodeId, servers }: ClonedNode): string => servers[0]?.name ?? nodeId

function describeClone(cloned: ClonedNode): HealthFinding {
  const name = nameOf(cloned)
  const servers = cloned.servers.map((each) => `${each.name} (${each.address})`).join(' and ')
  return finding({
    severity: 'critical',
    kind: 'nodeCloned',
    text: `${name} has a clone`,
    because: `${servers} have the same node ID, and keep disconnecting each other`,
    remedy: 'Shut the clone down, or rejoin it as a separate node. Then restart Docker on the original.',
    rejoin: { address: null },
    link: { kind: 'node', id: cloned.nodeId, name },
  })
}

/** The usual fixes for a failing service would not help while two servers take turns running its tasks. */
export function blameClone(service: Service, { clonedNodes = [], tasks }: ClusterState) {
  const pin = findPinnedNodeReference(service)
  const cloned = clonedNodes.find(
    ({ nodeId, servers }) =>
      pin === nodeId ||
      servers.some(({ name }) => name === pin) ||
      [...tasks.values()].some((task) => task.serviceId === service.id && task.nodeId === nodeId),
  )
  if (cloned === undefined) return null
  return { because: `its node, ${nameOf(cloned)}, has a clone`, remedy: 'Shut the clone down, or rejoin it.' }
}
