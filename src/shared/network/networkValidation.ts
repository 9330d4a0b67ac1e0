// Validates a new network field by field before it is sent to Docker.
import { isAddress, isNetworkAddress, isInSubnet, overlap, parseSubnet } from './addresses.ts'

export interface SubnetInput {
  readonly subnet: string
  readonly gateway?: string | undefined
  readonly ipRange?: string | undefined
}

export interface NetworkProblem {
  /** For example, `subnets.0.gateway`. */
  readonly field: string
  readonly message: string
}

/** @param existing the swarm's networks, whose subnets must not overlap the new ones */
export function validateSubnets(
  subnets: readonly SubnetInput[],
  existing: ReadonlyArray<{ readonly name: string; readonly subnets: readonly string[] }>,
  driver: string,
): readonly NetworkProblem[] {
  // An overlay network needs addresses for its gateway, each node, each service and each task.
  const isTooSmall = (text: string): boolean => {
    const { version = 4, prefix = 0 } = parseSubnet(text) ?? {}
    return (version === 4 ? 32 : 128) - prefix < (driver === 'overlay' ? 3 : 1)
  }
  return subnets.flatMap(({ subnet, gateway, ipRange }, index) => {
    const problem = (field: string, message: string): NetworkProblem => ({
      field: `subnets.${index}.${field}`,
      message,
    })
    if (parseSubnet(subnet) === null)
      return [problem('subnet', 'Enter a subnet in CIDR notation, such as 10.20.0.0/24.')]
    if (!isNetworkAddress(subnet))
      return [problem('subnet', 'Use the first address of the subnet, such as 10.20.0.0/24.')]
    if (isTooSmall(subnet))
      return [
        problem('subnet', 'This subnet has too few addresses for a task. Use a larger one, such as a /24.'),
      ]
    const overlapIndex = subnets.findIndex(
      (other, otherIndex) => otherIndex < index && overlap(other.subnet, subnet),
    )
    if (overlapIndex !== -1)
      return [problem('subnet', `This subnet overlaps with ${subnets[overlapIndex]?.subnet ?? ''} above.`)]
    const conflictingNetwork = existing.find((network) =>
      network.subnets.some((each) => overlap(each, subnet)),
    )
    if (conflictingNetwork !== undefined) {
      const overlapping = conflictingNetwork.subnets.find((each) => overlap(each, subnet)) ?? ''
      return [
        problem(
          'subnet',
          `This subnet overlaps with ${overlapping} in the network ${conflictingNetwork.name}.`,
        ),
      ]
    }
    return [
      ...(gateway && !isAddress(gateway)
        ? [problem('gateway', 'Enter a single address, such as 10.20.0.1.')]
        : []),
      ...(gateway && isAddress(gateway) && !isInSubnet(gateway, subnet)
        ? [problem('gateway', `The gateway must be within ${subnet}.`)]
        : []),
      ...(ipRange && (parseSubnet(ipRange) === null || !isInSubnet(ipRange, subnet))
        ? [problem('ipRange', `Enter a range within ${subnet}, such as ${subnet.split('/')[0] ?? ''}/28.`)]
        : []),
    ]
  })
}

/**
 * Returns a message if the subnet contains a node's address, or null otherwise. Containers on such a network
 * could not reach the node, because their traffic to that address would stay inside the overlay network.
 */
export function findNodeSubnetConflict(
  subnet: string,
  nodes: ReadonlyArray<{ readonly hostname: string; readonly address: string }>,
): string | null {
  const first = nodes.find(({ address }) => isAddress(address) && isInSubnet(address, subnet))
  if (first === undefined) return null
  return `${subnet} overlaps the nodes’ own network: ${first.hostname} has the address ${first.address}. Containers that use this subnet would not be able to reach hosts in that range.`
}
