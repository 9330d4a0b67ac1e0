// Site checks request URLs that come from service labels. This module blocks loopback, link-local and cloud
// metadata addresses, so that a label cannot make Swarmdeck access them.
import { BlockList, isIP } from 'node:net'

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4')

/** The IPv4 subnets also match IPv4-mapped IPv6 addresses. */
function toBlockList(...subnets: string[]): BlockList {
  const list = new BlockList()
  for (const [address = '', bits] of subnets.map((subnet) => subnet.split('/')))
    list.addSubnet(address, Number(bits), familyOf(address))
  return list
}

const LINK_LOCAL = ['169.254.0.0/16', 'fe80::/10']
const CLOUD_METADATA = ['100.100.100.200/32', 'fd00:ec2::/32']
const NOT_UNICAST = ['0.0.0.0/8', '::/128', '224.0.0.0/3', 'ff00::/8']
const reserved = toBlockList(...LINK_LOCAL, ...CLOUD_METADATA, ...NOT_UNICAST)
const loopback = toBlockList('127.0.0.0/8', '::1/128')

export const isBlockedAddress = (address: string, blocksLoopback: boolean): boolean =>
  isIP(address) === 0 ||
  address.includes('%') ||
  reserved.check(address, familyOf(address)) ||
  (blocksLoopback && loopback.check(address, familyOf(address)))
