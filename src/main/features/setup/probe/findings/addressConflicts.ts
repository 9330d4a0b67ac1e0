// Detects addresses that conflict with another server or with the swarm's address pool.
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import type { ComparisonContext } from '../probes.ts'
import { blocking, warning, type RemedyTarget } from './finding.ts'
import { upgradeDockerRemedy } from './dockerPackages.ts'
import { addressFinding } from './network.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'
import { findPoolOverlaps } from '../../addressPools.ts'
import { formatList } from '#core/actions/previewText.ts'

interface NamedMachine extends RemedyTarget {
  readonly name: string
  readonly facts: MachineFacts
}

export function uniqueAddresses(
  peer: NamedMachine,
  peers: readonly NamedMachine[],
): MachineFacts['addresses'] {
  const otherAddresses = new Set(
    peers
      .filter((each) => each !== peer)
      .flatMap((each) => each.facts.addresses.map(({ address }) => address)),
  )
  return peer.facts.addresses.filter(({ address }) => !otherAddresses.has(address))
}

/** The first Docker version that supports overlay networks over IPv6 (moby#46790). */
const minIpv6OverlayVersion = '25.0'

export function compareAddresses(
  peer: NamedMachine,
  peers: readonly NamedMachine[],
  context: ComparisonContext,
): MachineFinding {
  const individualFinding = addressFinding(peer, peer.facts)
  const [first] = peer.facts.addresses
  if (!first) return individualFinding
  const usable = uniqueAddresses(peer, peers)
  const [best] = usable
  const duplicates = peers.filter(
    (each) => each !== peer && each.facts.addresses.some(({ address }) => address === first.address),
  )
  if (!best)
    return blocking(
      'address',
      `The address ${first.address} is also used by ${duplicates.map((each) => each.name).join(' and ')}`,
      'Each node needs a unique address. Change the address on one of the servers.',
    )
  const advertised = context.addresses?.get(peer.machineId) ?? best.address
  const { version } = peer.facts.docker
  if (advertised.includes(':') && version !== null && isVersionBelow(version, minIpv6OverlayVersion))
    return blocking(
      'address',
      `The server would advertise ${advertised}, but Docker ${version} does not support overlay networks over IPv6`,
      `Upgrade to Docker ${minIpv6OverlayVersion} or later, or use an IPv4 network that all servers share.`,
      [upgradeDockerRemedy(peer)],
    )
  if (best.address !== first.address)
    return warning(
      'address',
      `${first.address} is also used by ${duplicates.map((each) => each.name).join(' and ')}, but this server has a unique address on ${best.interface}: ${best.address}`,
      `The other nodes need a unique address to reach this server. Advertise ${best.address}.`,
    )
  return individualFinding
}

/** The setup itself needs the first two subnets of the pool: one for ingress and one for the network test. */
const SETUP_SUBNET_COUNT = 2

export function subnetFindings({ facts }: NamedMachine, context: ComparisonContext): MachineFinding[] {
  const isNewSwarm = context.targetSwarmId === null
  // An existing swarm's address pool cannot be changed. So for an existing swarm, report only the overlaps
  // that the user can fix: local Docker networks, which can be recreated with another subnet.
  const used = (facts.subnets ?? []).filter(({ isDocker }) => isDocker || isNewSwarm)
  const overlaps = findPoolOverlaps(used, context)
  if (overlaps.length === 0) return []
  const bridges = overlaps.filter(({ isDocker }) => isDocker)
  const firstPool = { ...context, addressPools: context.addressPools?.slice(0, 1) ?? [] }
  const failsSetup =
    (isNewSwarm || facts.swarm.state !== 'active') &&
    findPoolOverlaps(bridges, firstPool, SETUP_SUBNET_COUNT).length > 0
  const names = overlaps.map(({ subnet, name, isDocker }) =>
    isDocker ? `the Docker network ${name} (${subnet})` : `${subnet} on ${name}`,
  )
  const effect =
    bridges.length > 0
      ? 'If a task’s network overlaps a local Docker network on this server, Docker will reject the task.'
      : 'Containers would be unable to reach hosts in that range.'
  const advice = isNewSwarm
    ? 'Enter another address pool under “Advanced”. The pool cannot be changed later.'
    : 'Remove the local network with docker network rm, and recreate it with another subnet.'
  const text = `The swarm’s address pool overlaps ${formatList(names)}`
  return [(failsSetup ? blocking : warning)('subnets', text, `${effect} ${advice}`)]
}
