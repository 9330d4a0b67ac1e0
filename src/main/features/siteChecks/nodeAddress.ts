import { isNonPublicAddress } from '#shared/network/addresses.ts'

export interface NodeAddress {
  readonly hostname: string
  /** The address that Docker reports. Behind NAT, it is private. */
  readonly address: string
  readonly sshAddress?: string | undefined
}

export const hasAddress = (node: NodeAddress, address: string): boolean =>
  node.address === address || node.sshAddress === address

export const getPublicAddress = ({ address, sshAddress = address }: NodeAddress): string | undefined =>
  [address, sshAddress].find((each) => each !== '0.0.0.0' && !isNonPublicAddress(each))

/** Returns the first node with a known public address, or else the first node. */
export const pickPublicNode = (nodes: readonly NodeAddress[]): NodeAddress | undefined =>
  nodes.find((node) => getPublicAddress(node) !== undefined) ?? nodes[0]
