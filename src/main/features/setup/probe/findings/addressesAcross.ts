// The addresses of several machines side by side: which of them is whose alone, and whether Swarm would take it.
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import type { AcrossScene } from '../probes.ts'
import { blocking, warning, type Patient } from './finding.ts'
import { dockersOwnPackages } from './dockerPackages.ts'
import { addressFinding } from './network.ts'
import { versionBelow } from './version.ts'

interface Named extends Patient {
  readonly name: string
  readonly facts: MachineFacts
}

/** Those of a machine's addresses that no other machine has as well. */
export function usableAddresses(peer: Named, peers: readonly Named[]): MachineFacts['addresses'] {
  const taken = new Set(
    peers
      .filter((each) => each !== peer)
      .flatMap((each) => each.facts.addresses.map(({ address }) => address)),
  )
  return peer.facts.addresses.filter(({ address }) => !taken.has(address))
}

/** Swarm cuts its networks from the pool in order: the first of them are ingress and what is made soon after. */
const soonTaken = 16

/** The first engine whose overlay networks run between IPv6 addresses (moby#46790). */
const overlayOverIpv6 = '25.0'

export function addressAcross(peer: Named, peers: readonly Named[], scene: AcrossScene): Finding {
  const own = addressFinding(peer.facts)
  const [first] = peer.facts.addresses
  if (!first) return own
  const usable = usableAddresses(peer, peers)
  const [best] = usable
  const twins = peers.filter(
    (each) => each !== peer && each.facts.addresses.some(({ address }) => address === first.address),
  )
  if (!best)
    return blocking(
      'address',
      `Its address ${first.address} is also ${twins.map((each) => each.name).join(' and ')}’s`,
      'Two nodes cannot be told apart by one address: give each its own.',
    )
  const advertised = scene.addresses?.get(peer.machineId) ?? best.address
  const { version } = peer.facts.docker
  if (advertised.includes(':') && version !== null && versionBelow(version, overlayOverIpv6))
    return blocking(
      'address',
      `The others would reach it at ${advertised}, and Docker ${version} has no overlay networks over IPv6`,
      `They came with Docker ${overlayOverIpv6}. An IPv4 address that all machines share serves as well.`,
      [dockersOwnPackages(peer)],
    )
  if (best.address !== first.address)
    return warning(
      'address',
      `${first.address} is also ${twins.map((each) => each.name).join(' and ')}’s; ${best.address} on ${best.interface} is its alone`,
      'Nodes must be reached at an address that only one of them has: advertise this one.',
    )
  const pool = scene.joins === null ? poolAround(best.address, scene) : null
  if (pool !== null)
    return warning(
      'address',
      `${best.address} lies in ${pool}, where Swarm takes its first networks from`,
      'Overlay networks would hide the machines behind the same addresses: choose another address pool for the swarm.',
    )
  return own
}

/** The start of an address pool that holds an address; null where none does. */
function poolAround(address: string, scene: AcrossScene): string | null {
  const value = numberOf(address)
  if (value === null) return null
  const { addressPools = [], subnetSize = 24 } = scene
  for (const pool of addressPools.length === 0 ? ['10.0.0.0/8'] : addressPools) {
    const [network = '', bits = ''] = pool.split('/')
    const start = numberOf(network)
    if (start === null) continue
    const size = Math.min(2 ** (32 - Number(bits)), soonTaken * 2 ** (32 - subnetSize))
    if (value >= start && value < start + size) return `${network}/${32 - Math.log2(size)}`
  }
  return null
}

function numberOf(address: string): number | null {
  const parts = address.split('.').map(Number)
  if (parts.length !== 4 || parts.some((part) => !(part >= 0 && part <= 255))) return null
  return parts.reduce((sum, part) => sum * 256 + part, 0)
}
