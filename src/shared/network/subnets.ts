// Parses and compares IPv4 and IPv6 subnets.

interface Range {
  readonly version: 4 | 6
  /** First and last address. */
  readonly first: bigint
  readonly last: bigint
  readonly prefix: number
}

/** Parses CIDR notation such as `10.20.0.0/24`. Returns null if the text is invalid. */
export function readSubnet(text: string): Range | null {
  const found = /^([0-9a-fA-F.:]+)\/(\d{1,3})$/.exec(text.trim())
  const [, address = '', bits = ''] = found ?? []
  const at = readAddress(address)
  const prefix = Number(bits)
  if (at === null || bits === '') return null
  const size = at.version === 4 ? 32 : 128
  if (prefix > size) return null
  const span = 1n << BigInt(size - prefix)
  const first = (at.value / span) * span
  return { version: at.version, first, last: first + span - 1n, prefix }
}

/** Docker requires a subnet to be written with its first address. */
export function isWhole(text: string): boolean {
  const at = readAddress(text.split('/', 1)[0] ?? '')
  const range = readSubnet(text)
  return at !== null && range !== null && at.value === range.first
}

export const overlap = (a: string, b: string): boolean => {
  const [one, other] = [readSubnet(a), readSubnet(b)]
  if (one === null || other === null || one.version !== other.version) return false
  return one.first <= other.last && other.first <= one.last
}

/** Whether a subnet contains an address or an entire range. */
export function isWithin(text: string, subnet: string): boolean {
  const outer = readSubnet(subnet)
  const at = text.includes('/') ? readSubnet(text) : addressRange(text)
  if (outer === null || at === null || at.version !== outer.version) return false
  return at.first >= outer.first && at.last <= outer.last
}

/** Whether the text is one address, without a prefix. */
export const isAddress = (text: string): boolean => readAddress(text.trim()) !== null

function addressRange(text: string): Range | null {
  const at = readAddress(text.trim())
  return at === null
    ? null
    : { version: at.version, first: at.value, last: at.value, prefix: at.version === 4 ? 32 : 128 }
}

function readAddress(text: string): { readonly version: 4 | 6; readonly value: bigint } | null {
  if (text.includes(':')) return readSix(text)
  const parts = text.split('.')
  if (parts.length !== 4 || !parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) < 256)) return null
  return { version: 4, value: parts.reduce((value, part) => value * 256n + BigInt(part), 0n) }
}

function readSix(text: string): { readonly version: 6; readonly value: bigint } | null {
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
