// Finds changed addresses and cloned servers before servers are added to an existing swarm.
import { explainLoopbackAddress } from '#shared/network/loopbackAddress.ts'
import type { MachineFinding, MachineCheck, MachineFacts } from '#shared/model/setup/setup.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import { hostOf, portOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { Host } from '#core/hosts/host.ts'
import {
  describeAddressFix,
  findLostAddress,
  findNewAddress,
  isPortOpen,
  isSameNetwork,
  listAddressCommands,
} from '#core/hosts/lostAddress.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { lacksOverlays } from '#core/state/overlayCheck.ts'
import { areManagersUnknown, findOldRaftAddress } from '#core/state/staleRaftAddress.ts'
import { compareMachines } from '../probe/compareServers.ts'
import { blocking, warning } from '../probe/findings/finding.ts'
import { leaveRemedy } from '../probe/findings/swarmMembership.ts'
import { memberId, toMemberCheck, type SwarmAddresses } from './existingSwarm.ts'

const GOSSIP_PORT = '7946'
const listAddresses = ({ addresses }: MachineFacts): string[] => addresses.map(({ address }) => address)

/**
 * Checks the address of the swarm's only manager. With several managers, a server can join through the others.
 * @param addsManager whether a server is to join as a manager
 */
export async function checkManagerAddress(
  { nodes, connected, addedNodeIds }: SwarmAddresses,
  getHost: (nodeId: string) => Promise<Host>,
  addsManager: boolean,
  signal: AbortSignal,
): Promise<MachineFinding | null> {
  const [manager, ...otherManagers] = nodes.filter((node) => node.manager !== null)
  if (manager?.id !== connected.nodeId || otherManagers.length > 0) return null
  const name = manager.hostname
  const loopback = explainLoopbackAddress(connected.nodeAddress)
  if (loopback !== null)
    return blocking('managerAddress', `The manager ${name} advertises ${connected.nodeAddress}`, loopback)
  const hasWorker = nodes.some(
    ({ id, state }) => id !== manager.id && state === 'ready' && !addedNodeIds.has(id),
  )
  const host = hasWorker ? null : await getHost(manager.id).catch(() => null)
  const port = portOf(manager.manager?.address ?? '')
  const lost = host && (await findLostAddress(host, connected.nodeAddress, port, signal))
  if (lost) {
    const { autolock } = connected
    const commands = listAddressCommands(name, lost.now, { hasOtherManagers: false, autolock })
    const fix = `${describeAddressFix({ name, ...lost, commands })} Then check again.`
    return isSameNetwork(lost.old, lost.now)
      ? blocking(
          'managerAddress',
          `The manager ${name} still advertises its old address, ${lost.old}`,
          `No server can join. ${fix}`,
        )
      : warning(
          'managerAddress',
          `The manager ${name} advertises ${lost.old}, which is not one of its addresses`,
          `That is normal behind NAT. Otherwise, no server can join. ${fix}`,
        )
  }
  const stale = findOldRaftAddress(nodes, connected)
  if (stale === null) return null
  const text = `The manager ${name} is still listed at its old address, ${hostOf(stale.told)}`
  if (hasWorker)
    return blocking('managerAddress', text, 'Choose “Update address…” on the Cluster page, then check again.')
  // After a worker has joined, a restart would make it connect to the old address.
  if (host !== null && (await lacksOverlays(await host.engine(signal), signal, 0)))
    return blocking(
      'managerAddress',
      `The manager ${name} cannot create overlay networks`,
      `This Docker bug can follow a change of address. Restart Docker on ${name}, then check again.`,
    )
  return (addsManager ? blocking : warning)(
    'managerAddress',
    text,
    'Updating that address needs a second node. Join as a worker, then choose “Update address…” on the Cluster page.',
  )
}

/** Checks a server that has the node ID of `node`. Returns no findings if it is a working member. */
export async function checkMember(
  check: MachineCheck & { readonly facts: MachineFacts },
  host: Host,
  node: SwarmNode,
  swarm: SwarmAddresses & Pick<ClusterState, 'clonedNodes' | 'movedNodes'>,
  signal: AbortSignal,
): Promise<MachineFinding[]> {
  const { machineId, facts } = check
  const { nodeAddress: advertised, managers } = await readMembership(await host.engine(signal), signal)
  const addresses = listAddresses(facts)
  const isUp = node.state !== 'down'
  const offerLeave = (text: string, reason: string, label: string, note: string): MachineFinding =>
    blocking('swarm', text, reason, [{ ...leaveRemedy({ machineId, root: facts.root }, facts), label, note }])
  const offerRejoin = (text: string): MachineFinding =>
    // A reachable manager counts toward the quorum.
    node.manager?.reachability === 'reachable'
      ? blocking(
          'swarm',
          text,
          `It must rejoin. First demote ${node.hostname} on its page, then check again.`,
        )
      : offerLeave(
          text,
          'Docker changes that address only when a server rejoins.',
          'Leave and rejoin',
          'Its tasks will stop, and its volumes are kept. It rejoins as a new node. Remove its old entry afterward, unless this server is a clone.',
        )

  const now = findNewAddress(advertised, addresses)
  if (now !== null) {
    const original = swarm.members.find(
      (each) => each.id === memberId(node.id) && listAddresses(each.facts).includes(advertised),
    )
    const isNearby = isSameNetwork(advertised, now)
    const isReassigned = swarm.nodes.some(
      (each) => each.id !== node.id && each.state === 'ready' && getNodeAddress(each) === advertised,
    )
    const responds = await isPortOpen(host, advertised, GOSSIP_PORT, signal)
    const hasOriginal = isNearby && !isReassigned && (responds || node.address === advertised)
    if (isUp && (original !== undefined || hasOriginal)) {
      const duplicates =
        original && compareMachines([check, toMemberCheck(original)], { targetSwarmId: swarm.swarmId })
      return [
        offerLeave(
          `This server is a clone of the node at ${advertised}`,
          'Two servers with the same node ID keep disconnecting each other.',
          'Leave that swarm',
          `The clone’s tasks will stop, and it joins as a separate node. The node at ${advertised} stays in the swarm, but may need a restart of Docker.`,
        ),
        ...(duplicates?.get(machineId) ?? []).filter(
          ({ about, severity }) => (about === 'identity' || about === 'hostname') && severity !== 'fine',
        ),
      ]
    }
    const hasMoved = swarm.movedNodes?.some(({ nodeId }) => nodeId === node.id) === true
    if (isReassigned || (!responds && (isNearby || hasMoved || !isUp)))
      return [offerRejoin(`The server is now at ${now}, but still advertises ${advertised}`)]
  }

  const twin = swarm.clonedNodes
    ?.find(({ nodeId }) => nodeId === node.id)
    ?.servers.find(({ address }) => !addresses.includes(address))
  if (twin !== undefined)
    return [
      blocking(
        'swarm',
        `The server at ${twin.address} has the same node ID`,
        'If that server is the clone, enter its address instead. If this server is the clone, run “docker swarm leave” on it, then check again.',
      ),
    ]

  const known = managers.map(({ address }) => hostOf(address))
  if (!isUp && areManagersUnknown(known, swarm.nodes, swarm.connected))
    return [offerRejoin(`The server still connects to a manager’s old address, ${known.join(', ')}`)]
  return []
}
