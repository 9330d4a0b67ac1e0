// Validates a new network field by field before it is sent to Docker.
import { isAddress, isWhole, isWithin, overlap, readSubnet } from './subnets.ts'

export interface WantedSubnet {
  readonly subnet: string
  readonly gateway?: string | undefined
  readonly ipRange?: string | undefined
}

export interface NetworkFault {
  /** For example, `subnets.0.gateway`. */
  readonly field: string
  readonly message: string
}

/** @param existing the swarm's networks, whose subnets must not overlap the new ones */
export function subnetFaults(
  subnets: readonly WantedSubnet[],
  present: ReadonlyArray<{ readonly name: string; readonly subnets: readonly string[] }>,
): readonly NetworkFault[] {
  return subnets.flatMap(({ subnet, gateway, ipRange }, index) => {
    const fault = (field: string, message: string): NetworkFault => ({
      field: `subnets.${index}.${field}`,
      message,
    })
    if (readSubnet(subnet) === null)
      return [fault('subnet', 'Enter a subnet in CIDR notation, such as 10.20.0.0/24.')]
    if (!isWhole(subnet))
      return [fault('subnet', 'Use the first address of the subnet, such as 10.20.0.0/24.')]
    const twin = subnets.findIndex((other, at) => at < index && overlap(other.subnet, subnet))
    if (twin !== -1)
      return [fault('subnet', `This subnet overlaps with ${subnets[twin]?.subnet ?? ''} above.`)]
    const taken = present.find((network) => network.subnets.some((each) => overlap(each, subnet)))
    if (taken !== undefined) {
      const which = taken.subnets.find((each) => overlap(each, subnet)) ?? ''
      return [fault('subnet', `This subnet overlaps with ${which} in the network ${taken.name}.`)]
    }
    return [
      ...(gateway && !isAddress(gateway)
        ? [fault('gateway', 'Enter a single address, such as 10.20.0.1.')]
        : []),
      ...(gateway && isAddress(gateway) && !isWithin(gateway, subnet)
        ? [fault('gateway', `The gateway must be within ${subnet}.`)]
        : []),
      ...(ipRange && (readSubnet(ipRange) === null || !isWithin(ipRange, subnet))
        ? [fault('ipRange', `Enter a range within ${subnet}, such as ${subnet.split('/')[0] ?? ''}/28.`)]
        : []),
    ]
  })
}

/**
 * Checks whether a subnet contains a node's address. An overlay on it would capture traffic meant for the nodes.
 * @returns a message, or null if there is no conflict
 */
export function nodesNetworkFault(
  subnet: string,
  nodes: ReadonlyArray<{ readonly hostname: string; readonly address: string }>,
): string | null {
  const first = nodes.find(({ address }) => isAddress(address) && isWithin(address, subnet))
  if (first === undefined) return null
  return `${subnet} overlaps the nodes’ own network: ${first.hostname} has the address ${first.address}. Containers on this network would not be able to reach hosts in that range.`
}
