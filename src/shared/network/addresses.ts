// Parses, compares and classifies IPv4 and IPv6 addresses and subnets.
import ipaddr from 'ipaddr.js'

type Address = ipaddr.IPv4 | ipaddr.IPv6

/** Swarm takes the subnets of overlay networks from this range, unless it was created with others. */
export const DEFAULT_POOL = '10.0.0.0/8'

export interface Subnet {
  readonly version: 4 | 6
  readonly address: Address
  readonly prefix: number
}

/** ipaddr.js alone also accepts forms that Docker rejects, such as `1.2.3`, `0x7f.0.0.1` and `010.0.0.1`. */
function parseAddress(text: string): Address | null {
  if (ipaddr.IPv4.isValidFourPartDecimal(text)) return ipaddr.IPv4.parse(text)
  return /^[\da-f:]{2,39}$/i.test(text) && ipaddr.IPv6.isValid(text) ? ipaddr.IPv6.parse(text) : null
}

/** Parses CIDR notation such as `10.20.0.0/24`. Returns null if the text is invalid. */
export function parseSubnet(text: string): Subnet | null {
  const [, addressText = '', bits] = /^(.+)\/(\d{1,3})$/.exec(text.trim()) ?? []
  const address = parseAddress(addressText)
  if (address === null) return null
  const version = address.kind() === 'ipv4' ? 4 : 6
  const prefix = Number(bits)
  return prefix > (version === 4 ? 32 : 128) ? null : { version, address, prefix }
}

/** Whether the text is one address, without a prefix. */
export const isAddress = (text: string): boolean => parseAddress(text.trim()) !== null

/** Returns the first address of a subnet, or null if the subnet is invalid. */
export function getNetworkAddress(text: string): string | null {
  const subnet = parseSubnet(text)
  if (subnet === null) return null
  return (subnet.version === 4 ? ipaddr.IPv4 : ipaddr.IPv6).networkAddressFromCIDR(text.trim()).toString()
}

/** Docker requires the address in a subnet to be the network address, as in 10.0.0.0/24. */
export const isNetworkAddress = (text: string): boolean =>
  parseAddress(text.split('/', 1)[0] ?? '')?.toString() === getNetworkAddress(text)

/** Whether a subnet contains an address or an entire range. */
export function isInSubnet(text: string, subnet: string): boolean {
  const outer = parseSubnet(subnet)
  const inner = parseSubnet(text.includes('/') ? text : `${text.trim()}/${text.includes(':') ? 128 : 32}`)
  if (outer === null || inner?.version !== outer.version) return false
  return inner.prefix >= outer.prefix && inner.address.match(outer.address, outer.prefix)
}

export function overlap(a: string, b: string): boolean {
  const [one, other] = [parseSubnet(a), parseSubnet(b)]
  if (one === null || other?.version !== one.version) return false
  return one.address.match(other.address, Math.min(one.prefix, other.prefix))
}

/**
 * Parses an address as a socket reports it. The zone (`%eth0`) is dropped, and an IPv4-mapped IPv6 address
 * becomes the IPv4 address that it reaches.
 */
export function parseSocketAddress(text: string): Address | null {
  const address = parseAddress(text.replace(/%.*/, '').replace(/^::ffff:(?=\d+\.)/i, ''))
  return address instanceof ipaddr.IPv6 && address.isIPv4MappedAddress() ? address.toIPv4Address() : address
}

/** Whether the text is an address in one of these special-purpose ranges. */
export function isInRange(text: string, ...ranges: Array<ReturnType<Address['range']>>): boolean {
  const range = parseSocketAddress(text)?.range()
  return range !== undefined && ranges.includes(range)
}

/**
 * Whether the address belongs to a private network. Excludes 100.64.0.0/10, which carriers and VPNs such as
 * Tailscale use across sites.
 */
export const isLanAddress = (text: string): boolean => isInRange(text, 'private', 'uniqueLocal')

/** Whether the address cannot be routed on the internet. Includes 100.64.0.0/10. */
export const isNonPublicAddress = (text: string): boolean =>
  isInRange(text, 'private', 'uniqueLocal', 'carrierGradeNat', 'loopback', 'linkLocal')

/** Such an address does not identify another host. */
export const isLoopbackOrUnspecified = (text: string): boolean => isInRange(text, 'loopback', 'unspecified')

/** Whether Docker rejected a task because its overlay network overlaps a local network of the node. */
export const isPoolOverlapError = (message: string): boolean => /pool overlaps with other one/i.test(message)
