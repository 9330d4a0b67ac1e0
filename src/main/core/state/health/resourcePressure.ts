// Describes node and service problems that are detected from metrics, such as a full disk or CPU throttling.
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { ClusterState } from '../clusterState.ts'
import { describeFullDisk, type DiskDetails } from './fullDisk.ts'

export interface ResourcePressure extends DiskDetails {
  readonly kind:
    | 'diskFull'
    | 'memoryFull'
    | 'memoryNearLimit'
    | 'throttled'
    | 'outOfMemory'
    | 'clockApart'
    | 'certificateEnds'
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
  /** For `outOfMemory`: the memory limit at the last kill, if known. */
  readonly memoryLimit?: number | undefined
}

export interface LostNodeResult {
  readonly kind: 'lost'
  readonly id: string
  /** The diagnosis of an unreachable node, for example that SSH responds but Docker does not. */
  readonly probeResult?: string
  /** True if an unreachable node is running Docker but is no longer in a swarm. */
  readonly hasLeft?: boolean
  /** How to bring an unreachable node back, if the diagnosis shows that. */
  readonly fix?: Partial<Pick<HealthReason, 'remedy' | 'action' | 'evidence' | 'rejoin'>>
  /** The manager addresses, without ports, that an unreachable node tries to connect to. */
  readonly managers?: readonly string[]
}

export type MonitorResult =
  | ResourcePressure
  | LostNodeResult
  /** The node's kernel lacks ip_vs. See `routingMesh.ts`. */
  | { readonly kind: 'noMesh'; readonly id: string }
  /** The node's clock, certificate and kernel have been checked. This is not a problem. */
  | { readonly kind: 'inspected'; readonly id: string }

type Description = Pick<HealthReason, 'text' | 'because' | 'remedy'> & Partial<Pick<HealthReason, 'action'>>

function suggestDoubling(
  service: Service | undefined,
  resource: 'memory' | 'CPU',
): Pick<Description, 'remedy' | 'action'> {
  const from = resource === 'CPU' ? service?.cpuLimit : service?.memoryLimit
  if (service === undefined || !from) return { remedy: null }
  const to = 2 * from
  const format = resource === 'CPU' ? (nanoCpus: number) => String(nanoCpus / 1e9) : formatPreciseBytes
  const field = resource === 'CPU' ? 'limits.nanoCpus' : 'limits.memoryBytes'
  return {
    remedy: `Raise the ${resource} limit from ${format(from)} to ${format(to)}.`,
    action: {
      label: `Raise ${resource} limit`,
      action: {
        kind: 'service.edit',
        service: service.name,
        changes: [{ field, from, to }],
        withRegistryAuth: false,
      },
    },
  }
}

const descriptions: Record<
  ResourcePressure['kind'],
  (
    name: string,
    pressure: ResourcePressure,
    service: Service | undefined,
    nodes: ClusterState['nodes'],
  ) => Description
> = {
  diskFull: describeFullDisk,
  memoryFull: (name, { amount, left }) => ({
    text: `${name} has ${formatPreciseBytes(left)} of memory left`,
    because: `${amount}% of its memory is used`,
    remedy:
      'Sort the node’s tasks by memory to find the largest. Limit that service’s memory, or move it to another node.',
  }),
  memoryNearLimit: (name, { amount }, service) => ({
    text: `${name} is close to its memory limit`,
    because: `a task is using ${amount}% of the limit`,
    ...suggestDoubling(service, 'memory'),
  }),
  throttled: (name, { amount }, service, nodes) => ({
    text: `${name} is slowed down by its CPU limit`,
    because: `a task is throttled ${amount}% of the time`,
    // A node rejects a task whose limit exceeds its cores.
    ...([...nodes.values()].every(({ nanoCpus }) => nanoCpus >= 2 * (service?.cpuLimit ?? 0))
      ? suggestDoubling(service, 'CPU')
      : { remedy: 'Raise or remove the CPU limit.' }),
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
  outOfMemory: (name, { amount, memoryLimit }, service) => ({
    text: `${name} ran out of memory`,
    because: `the kernel killed ${amount === 1 ? 'a process' : `${amount} processes`} when ${(memoryLimit ?? service?.memoryLimit) ? 'the memory limit was reached' : 'the node had no memory left'}`,
    ...(service?.memoryLimit
      ? suggestDoubling(service, 'memory')
      : {
          remedy:
            'Add memory or swap to the node, limit the memory of its services, or move tasks and builds to another node.',
        }),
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
  pressure: MonitorResult,
  { nodes, services }: Pick<ClusterState, 'nodes' | 'services'>,
): (Description & Pick<HealthReason, 'kind' | 'link'>) | null {
  const { kind, id } = pressure
  if (kind === 'lost' || kind === 'noMesh' || kind === 'inspected') return null
  const node = nodes.get(id)
  const service = services.get(id)
  // Kills at a limit that has since been raised are no longer a problem.
  if ((service?.memoryLimit ?? 0) > (pressure.memoryLimit ?? Infinity)) return null
  const name = node?.hostname ?? service?.name
  if (name === undefined) return null
  return {
    ...descriptions[kind](name, pressure, service, nodes),
    kind,
    link: { kind: node === undefined ? 'service' : 'node', id, name },
  }
}
