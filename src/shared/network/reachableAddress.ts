// Chooses the address of a node for links and DNS records.
import type { SwarmNode } from '../model/swarm/node.ts'
import { isAddress, isLoopbackOrUnspecified, isNonPublicAddress } from './addresses.ts'

type AddressedNode = Pick<SwarmNode, 'address' | 'access'>

interface NodeAddress<T> {
  readonly node: T
  readonly address: string
  /** False if the address is private, and Swarmdeck has no direct connection to its network. */
  readonly isReachable: boolean
}

const isPublic = (address: string): boolean =>
  isAddress(address) && !isNonPublicAddress(address) && !isLoopbackOrUnspecified(address)

/** Only a port that a VM forwards uses `localhost`. On a Linux node, that name would reach the mesh over IPv6 and hang. */
export const toUrlHost = ({ node, address }: NodeAddress<AddressedNode>): string =>
  node.access?.address === '127.0.0.1' ? 'localhost' : address.includes(':') ? `[${address}]` : address

/**
 * Returns the first eligible node that this computer can reach, or else the first with any address.
 * @param nodes all nodes of the swarm, in order of preference
 * @param usesMesh whether the port uses the routing mesh, which does not serve IPv6
 */
export function pickReachableAddress<T extends AddressedNode>(
  nodes: readonly T[],
  isEligible: (node: T) => boolean = () => true,
  usesMesh = false,
): NodeAddress<T> | undefined {
  const isInSwarmNetwork = nodes.some(({ address, access }) => access?.isDirect && access.address === address)
  let fallback: NodeAddress<T> | undefined
  for (const node of nodes) {
    if (!isEligible(node)) continue
    const { address, access } = node
    if (isPublic(address) && !address.includes(':')) return { node, address, isReachable: true }
    if (access?.isDirect && !(usesMesh && access.address.includes(':')))
      return { node, address: access.address, isReachable: true }
    if (address === '' || address === '0.0.0.0') continue
    if (isInSwarmNetwork || isPublic(address)) return { node, address, isReachable: true }
    fallback ??= { node, address, isReachable: false }
  }
  return fallback
}
