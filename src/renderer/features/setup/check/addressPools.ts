// Parses and validates a swarm's address pools, and calculates their capacity.
import { formatCount } from '../../../ui/format.ts'

export const defaultPool = '10.0.0.0/8'

export const splitPools = (input: string): readonly string[] =>
  input.split(/[\s,;]+/).filter((each) => each !== '')

interface Pool {
  readonly text: string
  readonly from: number
  readonly to: number
  readonly bits: number
}

function parsePool(text: string): Pool | null {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\/(\d{1,2})$/.exec(text)
  if (match === null) return null
  const [a = 0, b = 0, c = 0, d = 0, bits = 0] = match.slice(1).map(Number)
  if ([a, b, c, d].some((each) => each > 255) || bits > 32) return null
  const size = 2 ** (32 - bits)
  const from = Math.floor((((a * 256 + b) * 256 + c) * 256 + d) / size) * size
  return { text, from, to: from + size - 1, bits }
}

/** Returns an error message, or null if the pools are valid. */
export function validatePools(input: string, subnetSize: number): string | null {
  const pools: Pool[] = []
  for (const text of splitPools(input)) {
    const pool = parsePool(text)
    if (pool === null)
      return `${text} is not a valid address range. Use CIDR notation, such as ${defaultPool}.`
    if (pool.bits > subnetSize) return `${text} is smaller than a single /${subnetSize} subnet.`
    const other = pools.find((each) => pool.from <= each.to && each.from <= pool.to)
    if (other !== undefined) return `${text} and ${other.text} overlap.`
    pools.push(pool)
  }
  return null
}

const effectivePools = (input: string): readonly Pool[] => {
  const texts = splitPools(input)
  return (texts.length === 0 ? [defaultPool] : texts).flatMap((each) => parsePool(each) ?? [])
}

/** For example, `Room for 65,536 networks of 254 addresses each.` */
export function describePoolCapacity(input: string, subnetSize: number): string | null {
  if (validatePools(input, subnetSize) !== null || !(subnetSize >= 8 && subnetSize <= 29)) return null
  const pools = effectivePools(input)
  const networks = pools.reduce((sum, pool) => sum + 2 ** (subnetSize - pool.bits), 0)
  const addresses = 2 ** (32 - subnetSize) - 2
  return `Room for ${formatCount(networks)} ${networks === 1 ? 'network' : 'networks'} of ${formatCount(addresses)} addresses each.`
}
