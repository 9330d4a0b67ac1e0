// What is wrong with a network that is to be made, told at its field, before any engine is asked. Pure.
import { isAddress, isWhole, isWithin, overlap, readSubnet } from './subnets.ts'

export interface WantedSubnet {
  readonly subnet: string
  readonly gateway?: string | undefined
  readonly ipRange?: string | undefined
}

export interface NetworkFault {
  /** As in `subnets.0.gateway`. */
  readonly field: string
  readonly message: string
}

/** @param present networks that are there, with their subnets: the swarm's must not be cut from again */
export function subnetFaults(
  subnets: readonly WantedSubnet[],
  present: ReadonlyArray<{ readonly name: string; readonly subnets: readonly string[] }>,
): readonly NetworkFault[] {
  return subnets.flatMap(({ subnet, gateway, ipRange }, index) => {
    const fault = (field: string, message: string): NetworkFault => ({
      field: `subnets.${index}.${field}`,
      message,
    })
    if (readSubnet(subnet) === null) return [fault('subnet', 'A subnet reads like 10.20.0.0/24.')]
    if (!isWhole(subnet))
      return [fault('subnet', 'A subnet begins at its first address, as in 10.20.0.0/24.')]
    const twin = subnets.findIndex((other, at) => at < index && overlap(other.subnet, subnet))
    if (twin !== -1) return [fault('subnet', `It overlaps with ${subnets[twin]?.subnet ?? ''} above.`)]
    const taken = present.find((network) => network.subnets.some((each) => overlap(each, subnet)))
    if (taken !== undefined) {
      const which = taken.subnets.find((each) => overlap(each, subnet)) ?? ''
      return [fault('subnet', `It overlaps with ${which} of the network ${taken.name}.`)]
    }
    return [
      ...(gateway && !isAddress(gateway)
        ? [fault('gateway', 'A gateway is one address, as in 10.20.0.1.')]
        : []),
      ...(gateway && isAddress(gateway) && !isWithin(gateway, subnet)
        ? [fault('gateway', `It lies outside of ${subnet}.`)]
        : []),
      ...(ipRange && (readSubnet(ipRange) === null || !isWithin(ipRange, subnet))
        ? [fault('ipRange', `A range is a part of ${subnet}, as in ${subnet.split('/')[0] ?? ''}/28.`)]
        : []),
    ]
  })
}

/**
 * Nodes whose own address lies in a subnet: an overlay there takes the traffic that they send each other.
 * @returns a sentence, or null where there is none
 */
export function nodesNetworkFault(
  subnet: string,
  nodes: ReadonlyArray<{ readonly hostname: string; readonly address: string }>,
): string | null {
  const first = nodes.find(({ address }) => isAddress(address) && isWithin(address, subnet))
  if (first === undefined) return null
  return `${subnet} is the nodes’ own network: ${first.hostname} has the address ${first.address}. Containers on this network could not reach the machines there.`
}
