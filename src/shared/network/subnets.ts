// Parses and compares IPv4 and IPv6 subnets.

interface Range {
  readonly version: 4 | 6
  /** First and last address. */
  readonly first: bigint
  readonly last: bigint
  readonly prefix: number
}

/** Parses CIDR notation such as `10.20.0.0/24`. Returns null if the text is invalid. */
export function parseSubnet(text: string): Range | null {
  const found = /^([0-9a-fA-F.:]+)\/(\d{1,3})$/.exec(text.trim())
  const [, address = '', bits = ''] = found ?? []
  const parsed = parseAddress(address)
  const prefix = Number(bits)
  if (parsed === null || bits === '') return null
  const size = parsed.version === 4 ? 32 : 128
  if (prefix > size) return null
  const span = 1n << BigInt(size - prefix)
  const first = (parsed.value / span) * span
  return { version: parsed.version, first, last: first + span - 1n, prefix }
}

/** Docker requires the address in a subnet to be the network address, as in 10.0.0.0/24. */
export function isNetworkAddress(text: string): boolean {
  const parsed = parseAddress(text.split('/', 1)[0] ?? '')
  const range = parseSubnet(text)
  return parsed !== null && range !== null && parsed.value === range.first
}

export const overlap = (a: string, b: string): boolean => {
  const [one, other] = [parseSubnet(a), parseSubnet(b)]
  if (one === null || other === null || one.version !== other.version) return false
  return one.first <= other.last && other.first <= one.last
}

/** Whether a subnet contains an address or an entire range. */
export function isWithin(text: string, subnet: string): boolean {
  const outer = parseSubnet(subnet)
  const parsed = text.includes('/') ? parseSubnet(text) : addressRange(text)
  if (outer === null || parsed === null || parsed.version !== outer.version) return false
  return parsed.first >= outer.first && parsed.last <= outer.last
}

/** Whether the text is one address, without a prefix. */
export const isAddress = (text: string): boolean => parseAddress(text.trim()) !== null

function addressRange(text: string): Range | null {
  const parsed = parseAddress(text.trim())
  return parsed === null
    ? null
    : {
        version: parsed.version,
        first: parsed.value,
        last: parsed.value,
        prefix: parsed.version === 4 ? 32 : 128,
      }
}

function parseAddress(text: string): { readonly version: 4 | 6; readonly value: bigint } | null {
  if (text.includes(':')) return parseIpv6(text)
  const segments = text.split('.')
  if (segments.length !== 4 || !segments.every((part) => /^\d{1,3}$/.test(part) && Number(part) < 256))
    return null
  return { version: 4, value: segments.reduce((value, part) => value * 256n + BigInt(part), 0n) }
}

function parseIpv6(text: string): { readonly version: 6; readonly value: bigint } | null {
  const halves = text.split('::')
  if (halves.length > 2) return null
  const groups = halves.map((half) => (half === '' ? [] : half.split(':')))
  const [head = [], tail = []] = groups
  const missing = 8 - head.length - tail.length
  if (halves.length === 2 ? missing < 1 : missing !== 0) return null
  const all = [...head, ...Array.from({ length: halves.length === 2 ? missing : 0 }, () => '0'), ...tail]
  if (!all.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group))) return null
  return { version: 6, value: all.reduce((value, group) => value * 65_536n + BigInt(`0x${group}`), 0n) }
}

const PRIVATE_SUBNETS = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  'fc00::/7',
  'fe80::/10',
  '::1/128',
]

/** Whether the address cannot be routed on the internet. */
export const isPrivateAddress = (address: string): boolean =>
  PRIVATE_SUBNETS.some((subnet) => isWithin(address, subnet))

/** Whether Docker rejected a task because its overlay network overlaps a local network of the node. */
export const isPoolOverlapError = (message: string): boolean => /pool overlaps with other one/i.test(message)
