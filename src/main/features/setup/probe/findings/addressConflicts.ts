// Detects addresses that conflict with another server or with the swarm's address pool.
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import type { ComparisonContext } from '../probes.ts'
import { blocking, warning, type RemedyTarget } from './finding.ts'
import { upgradeDockerRemedy } from './dockerPackages.ts'
import { addressFinding } from './network.ts'
import { isVersionBelow } from './version.ts'

interface NamedMachine extends RemedyTarget {
  readonly name: string
  readonly facts: MachineFacts
}

export function uniqueAddresses(
  peer: NamedMachine,
  peers: readonly NamedMachine[],
): MachineFacts['addresses'] {
  const taken = new Set(
    peers
      .filter((each) => each !== peer)
      .flatMap((each) => each.facts.addresses.map(({ address }) => address)),
  )
  return peer.facts.addresses.filter(({ address }) => !taken.has(address))
}

/** Swarm allocates subnets in order, so ingress and the first user networks take the start of the pool. */
const EARLY_SUBNET_COUNT = 16

/** The first Docker version that supports overlay networks over IPv6 (moby#46790). */
const minIpv6OverlayVersion = '25.0'

export function compareAddresses(
  peer: NamedMachine,
  peers: readonly NamedMachine[],
  context: ComparisonContext,
): Finding {
  const own = addressFinding(peer.facts)
  const [first] = peer.facts.addresses
  if (!first) return own
  const usable = uniqueAddresses(peer, peers)
  const [best] = usable
  const duplicates = peers.filter(
    (each) => each !== peer && each.facts.addresses.some(({ address }) => address === first.address),
  )
  if (!best)
    return blocking(
      'address',
      `The address ${first.address} is also used by ${duplicates.map((each) => each.name).join(' and ')}`,
      'Each node needs a unique address. Change it on one of the servers.',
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
      `${first.address} is also used by ${duplicates.map((each) => each.name).join(' and ')}; ${best.address} on ${best.interface} is unique`,
      'The other nodes need a unique address to reach this server. Advertise the unique address.',
    )
  const pool = context.targetSwarmId === null ? findOverlappingRange(best.address, context) : null
  if (pool !== null)
    return warning(
      'address',
      `${best.address} is in ${pool}, the range that Swarm uses for its first networks`,
      'Containers on overlay networks would be unable to reach servers in that range. Choose a different address pool for the swarm.',
    )
  return own
}

/** Returns the first subnets of a pool as a CIDR range if they contain the address, and otherwise null. */
function findOverlappingRange(address: string, context: ComparisonContext): string | null {
  const value = ipv4ToNumber(address)
  if (value === null) return null
  const { addressPools = [], subnetSize = 24 } = context
  for (const pool of addressPools.length === 0 ? ['10.0.0.0/8'] : addressPools) {
    const [network = '', bits = ''] = pool.split('/')
    const start = ipv4ToNumber(network)
    if (start === null) continue
    const size = Math.min(2 ** (32 - Number(bits)), EARLY_SUBNET_COUNT * 2 ** (32 - subnetSize))
    if (value >= start && value < start + size) return `${network}/${32 - Math.log2(size)}`
  }
  return null
}

function ipv4ToNumber(address: string): number | null {
  const octets = address.split('.').map(Number)
  if (octets.length !== 4 || octets.some((part) => !(part >= 0 && part <= 255))) return null
  return octets.reduce((sum, part) => sum * 256 + part, 0)
}
