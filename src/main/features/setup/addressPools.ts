// Finds an address pool for the swarm's networks that does not overlap the servers' own networks.
import type { MachineFacts } from '../../../shared/model/setup.ts'
import { overlap, parseSubnet } from '../../../shared/network/subnets.ts'

type UsedSubnets = NonNullable<MachineFacts['subnets']>

export interface PoolOptions {
  /** Docker's default applies if omitted or empty. */
  readonly addressPools?: readonly string[]
  readonly subnetSize?: number
}

export const DEFAULT_POOL = '10.0.0.0/8'
const ALTERNATIVE_POOLS = ['10.200.0.0/16', '10.96.0.0/16', '172.28.0.0/16', '192.168.0.0/16']
/** With a shorter prefix, an alternative pool would hold fewer than 16 networks. */
const MIN_SUBNET_BITS = 20
/** Swarm allocates subnets in order, so the rest of a large pool is rarely used. */
const EARLY_SUBNET_COUNT = 256

/** Returns the used subnets that overlap the first `count` subnets of a pool. `count` is a power of two. */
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
 * Returns an empty list to select Docker's default pool. The default is used if it overlaps nothing, or if
 * every alternative also overlaps.
 */
export function recommendPools(used: UsedSubnets, subnetSize: number): string[] {
  if (subnetSize < MIN_SUBNET_BITS || findPoolOverlaps(used, { subnetSize }).length === 0) return []
  return ALTERNATIVE_POOLS.filter((pool) => !used.some(({ subnet }) => overlap(pool, subnet))).slice(0, 1)
}
