// Parses and validates a swarm's address pools, and calculates their capacity.
import { overlap, parseSubnet, type Subnet } from '#shared/network/addresses.ts'
import { formatCount } from '#ui/format.ts'

export const defaultPool = '10.0.0.0/8'

export const splitPools = (input: string): readonly string[] =>
  input.split(/[\s,;]+/).filter((each) => each !== '')

/** Returns an error message, or null if the pools are valid. */
export function validatePools(input: string, subnetSize: number): string | null {
  const pools: string[] = []
  for (const text of splitPools(input)) {
    const pool = parseSubnet(text)
    if (pool?.version !== 4)
      return `${text} is not a valid address range. Use CIDR notation, such as ${defaultPool}.`
    if (pool.prefix > subnetSize) return `${text} is smaller than a single /${subnetSize} subnet.`
    const other = pools.find((each) => overlap(each, text))
    if (other !== undefined) return `${text} and ${other} overlap.`
    pools.push(text)
  }
  return null
}

const effectivePools = (input: string): readonly Subnet[] => {
  const texts = splitPools(input)
  return (texts.length === 0 ? [defaultPool] : texts).flatMap((each) => parseSubnet(each) ?? [])
}

/** For example, `Room for 65,536 networks of 254 addresses each.` */
export function describePoolCapacity(input: string, subnetSize: number): string | null {
  if (validatePools(input, subnetSize) !== null || !(subnetSize >= 8 && subnetSize <= 29)) return null
  const pools = effectivePools(input)
  const networks = pools.reduce((sum, pool) => sum + 2 ** (subnetSize - pool.prefix), 0)
  const addresses = 2 ** (32 - subnetSize) - 2
  return `Room for ${formatCount(networks)} ${networks === 1 ? 'network' : 'networks'} of ${formatCount(addresses)} addresses each.`
}
