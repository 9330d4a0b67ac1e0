// Site checks request URLs that come from service labels. This module blocks loopback, link-local and cloud
// metadata addresses, so that a label cannot make Swarmdeck access them.
import { isInSubnet, parseSocketAddress } from '#shared/network/addresses.ts'

const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10']
const CLOUD_METADATA = ['100.100.100.200/32', 'fd00:ec2::/32']
const NOT_UNICAST = ['0.0.0.0/8', '::/128', '224.0.0.0/3', 'ff00::/8']
const RESERVED = [...LINK_LOCAL, ...CLOUD_METADATA, ...NOT_UNICAST]
const LOOPBACK = ['127.0.0.0/8', '::1/128']

export function isBlockedAddress(text: string, blocksLoopback: boolean): boolean {
  const address = parseSocketAddress(text)?.toString()
  if (address === undefined || text.includes('%')) return true
  return [...RESERVED, ...(blocksLoopback ? LOOPBACK : [])].some((subnet) => isInSubnet(address, subnet))
}
