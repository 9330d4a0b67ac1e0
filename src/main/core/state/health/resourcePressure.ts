// Describes node and service problems that are detected from metrics, such as a full disk or CPU throttling.
import { formatPreciseBytes } from '../../../../shared/text/units.ts'
import type { HealthReason } from '../../../../shared/state/cluster.ts'
import type { NodeDisk } from '../../../../shared/model/nodeConnection.ts'
import { defaultPruneOptions } from '../../../../shared/storage/prunePlan.ts'
import { HOUR_MS } from '../../../../shared/util/unitSizes.ts'
import type { ClusterState } from '../clusterState.ts'

export interface ResourcePressure {
  readonly kind:
    | 'diskFull'
    | 'memoryFull'
    | 'memoryNearLimit'
    | 'throttled'
    | 'outOfMemory'
    | 'clockApart'
    | 'certificateEnds'
    /** The node is not ready. `probeResult` has the details. */
    | 'lost'
    /** The node's kernel lacks ip_vs. See `routingMesh.ts`. */
    | 'noMesh'
  /** A node id or a service id. */
  readonly id: string
  /**
   * The unit depends on `kind`:
   * - `outOfMemory`: the number of OOM kills
   * - `clockApart`: the seconds by which the node's clock is ahead
   * - `certificateEnds`: the days until the certificate expires
   * - disk, memory and CPU problems: an integer percentage
   */
  readonly amount: number
  /** Free bytes, or 0 if not applicable. */
  readonly left: number
  /** The diagnosis of an unreachable node, for example that SSH responds but Docker does not. */
  readonly probeResult?: string
  /** True if an unreachable node is running Docker but is no longer in a swarm. */
  readonly hasLeft?: boolean
  /** The disk usage by category, once known. `fullInMs` is set if the disk will be full within a day. */
  readonly disk?: { readonly parts: NodeDisk['parts']; readonly fullInMs: number | null }
}

type Description = Pick<HealthReason, 'text' | 'because' | 'remedy'> & Partial<Pick<HealthReason, 'action'>>

/** Returns text such as `2 h` or `40 min`. */
const formatDuration = (ms: number): string =>
  ms >= HOUR_MS ? `${Math.round(ms / HOUR_MS)} h` : `${Math.max(1, Math.round(ms / 60_000))} min`

const diskUsageLabels: Record<NodeDisk['parts'][number]['kind'], string> = {
  images: 'images',
  containers: 'container files',
  volumes: 'volumes',
  buildCache: 'build cache',
  logs: 'container logs',
}
const MAX_DISK_CATEGORIES = 3

/** Returns a suffix such as `: images 31 GiB, volumes 22 GiB (billing_db 14 GiB)`. */
function describeDiskUsage(categories: NodeDisk['parts']): string {
  const labels = categories
    .filter(({ bytes }) => bytes > 0)
    .slice(0, MAX_DISK_CATEGORIES)
    .map(({ kind, bytes, largest }) => {
      const largestLabel = largest === null ? '' : ` (${largest.name} ${formatPreciseBytes(largest.bytes)})`
      return `${diskUsageLabels[kind]} ${formatPreciseBytes(bytes)}${largestLabel}`
    })
  return labels.length === 0 ? '' : `: ${labels.join(', ')}`
}

const descriptions: Record<
  Exclude<ResourcePressure['kind'], 'lost' | 'noMesh'>,
  (name: string, pressure: ResourcePressure) => Description
> = {
  diskFull: (name, { id, amount, left, disk }) => ({
    text: `${name} has ${formatPreciseBytes(left)} of disk space left${disk?.fullInMs ? ` and will run out in about ${formatDuration(disk.fullInMs)}` : ''}`,
    because: `${amount}% of Docker’s data disk is used${disk === undefined ? '' : describeDiskUsage(disk.parts)}`,
    remedy: 'Free up space by removing Docker data that no service needs.',
    action: {
      label: `Free space on ${name}`,
      action: { kind: 'image.prune', nodes: [id], ...defaultPruneOptions, typedName: '' },
    },
  }),
  memoryFull: (name, { amount, left }) => ({
    text: `${name} has ${formatPreciseBytes(left)} of memory left`,
    because: `${amount}% of its memory is used`,
    remedy:
      'Sort the node’s tasks by memory to find the largest. Limit that service’s memory, or move it to another node.',
  }),
  memoryNearLimit: (name, { amount }) => ({
    text: `${name} is close to its memory limit`,
    because: `a task is using ${amount}% of the limit`,
    remedy:
      'The kernel kills a task that reaches the limit. Raise the limit, or find out what is using the memory.',
  }),
  throttled: (name, { amount }) => ({
    text: `${name} is slowed down by its CPU limit`,
    because: `a task is throttled ${amount}% of the time`,
    remedy: 'Raise the CPU limit, or find out what is using the CPU.',
  }),
  clockApart: (name, { amount }) => ({
    text: `the clock on ${name} is ${Math.abs(amount)} s ${amount > 0 ? 'ahead' : 'behind'}`,
    because: 'its time differs from the time on most other nodes',
    remedy: `Start a time service on ${name}, such as chrony or systemd-timesyncd. Certificates and the order of logs depend on an accurate clock.`,
  }),
  certificateEnds: (name, { amount }) => ({
    text: `the certificate for ${name} ${describeExpiry(amount)}`,
    because: 'the node has not renewed it on time',
    remedy: `Check that ${name} can reach the managers on TCP port 2377. Without a valid certificate, the node will drop out of the swarm.`,
  }),
  outOfMemory: (name, { amount }) => ({
    text: `${name} ran out of memory`,
    because: `the kernel killed ${amount === 1 ? 'a process' : `${amount} processes`} when the memory limit was reached`,
    remedy: 'Raise the memory limit, or find out what is using the memory.',
  }),
}

export const describeExpiry = (days: number): string =>
  days < 0
    ? 'has expired'
    : days === 0
      ? 'expires today'
      : `expires in ${days} ${days === 1 ? 'day' : 'days'}`

/**
 * Returns null if the node or service no longer exists. Also returns null for the kinds `lost` and `noMesh`,
 * because health.ts reports them.
 */
export function describePressure(
  pressure: ResourcePressure,
  { nodes, services }: Pick<ClusterState, 'nodes' | 'services'>,
): (Description & Pick<HealthReason, 'kind' | 'link'>) | null {
  const { kind, id } = pressure
  const node = nodes.get(id)
  const name = node?.hostname ?? services.get(id)?.name
  if (name === undefined || kind === 'lost' || kind === 'noMesh') return null
  return {
    ...descriptions[kind](name, pressure),
    kind,
    link: { kind: node === undefined ? 'service' : 'node', id, name },
  }
}
