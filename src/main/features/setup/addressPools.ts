// Finds an address pool for the swarm's networks that does not overlap the servers' own networks.
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { DEFAULT_POOL, overlap, parseSubnet } from '#shared/network/addresses.ts'

type UsedSubnets = NonNullable<MachineFacts['subnets']>

export interface PoolOptions {
  /** If omitted or empty, Docker uses its default address pool. */
  readonly addressPools?: readonly string[]
  readonly subnetSize?: number
}

const ALTERNATIVE_POOLS = ['10.200.0.0/16', '10.96.0.0/16', '172.28.0.0/16', '192.168.0.0/16']
/**
 * The alternative pools are /16 ranges, which fit only 16 subnets of size /20. They are not suggested for
 * larger subnets.
 */
const MIN_SUBNET_BITS = 20
/**
 * Only this many subnets at the start of a pool are checked for overlaps. Swarm allocates subnets in order,
 * so it rarely uses the rest of a large pool.
 */
const EARLY_SUBNET_COUNT = 256

/**
 * Returns the entries of `used` that overlap the first `count` subnets of any address pool.
 * @param count must be a power of two
 */
export function findPoolOverlaps(
  used: UsedSubnets,
  { addressPools = [], subnetSize = 24 }: PoolOptions,
  count = EARLY_SUBNET_COUNT,
): UsedSubnets {
  const ranges = (addressPools.length === 0 ? [DEFAULT_POOL] : addressPools).map((pool) =>
    pool.replace(/\d+$/, String(Math.max(parseSubnet(pool)?.prefix ?? 0, subnetSize - Math.log2(count)))),
  )
  return used.filter(({ subnet }) => ranges.some((range) => overlap(range, subnet)))
}

/**
 * Suggests another address pool if Docker's default pool overlaps a subnet that is in use. An empty list
 * means "keep the default", and is also returned if no alternative fits.
 */
export function recommendPools(used: UsedSubnets, subnetSize: number): string[] {
  if (subnetSize < MIN_SUBNET_BITS || findPoolOverlaps(used, { subnetSize }).length === 0) return []
  return ALTERNATIVE_POOLS.filter((pool) => !used.some(({ subnet }) => overlap(pool, subnet))).slice(0, 1)
}
