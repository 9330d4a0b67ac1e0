// What measured figures say of a node or a service once it has lasted long enough to matter.
import { preciseBytes } from '../../../../shared/text/units.ts'
import type { HealthReason } from '../../../../shared/model/cluster.ts'
import type { NodeDisk } from '../../../../shared/model/nodeLink.ts'
import { usualSpaceWish } from '../../../../shared/storage/freeSpace.ts'
import type { ClusterState } from '../clusterState.ts'

export interface Strain {
  readonly kind:
    | 'diskFull'
    | 'memoryFull'
    | 'memoryNearLimit'
    | 'throttled'
    | 'outOfMemory'
    | 'clockApart'
    | 'certificateEnds'
    /** It is not ready: `answers` says more about that. */
    | 'lost'
    /** Its kernel lacks ip_vs; `routingMesh.ts` says what follows. */
    | 'noMesh'
  /** Of a node, or of a service. */
  readonly id: string
  /** In whole percent; of kills their number, of clocks the seconds they are ahead, of certificates the days that are left. */
  readonly amount: number
  /** Bytes that are left; 0 where that says nothing. */
  readonly left: number
  /** Of a node that the swarm has lost: what answers there, as in `SSH answers, but Docker does not run`. */
  readonly answers?: string
  /** Of such a node: Docker runs there, and is in no swarm. */
  readonly hasLeft?: boolean
  /** What fills a disk, once that is known, and when it will be full where that is within a day. */
  readonly disk?: { readonly parts: NodeDisk['parts']; readonly fullInMs: number | null }
}

type Words = Pick<HealthReason, 'text' | 'because' | 'remedy'> & Partial<Pick<HealthReason, 'action'>>

const hourMs = 3_600_000
/** As in `2 h` or `40 min`. */
const about = (ms: number): string =>
  ms >= hourMs ? `${Math.round(ms / hourMs)} h` : `${Math.max(1, Math.round(ms / 60_000))} min`

const partWords: Record<NodeDisk['parts'][number]['kind'], string> = {
  images: 'images',
  containers: 'container files',
  volumes: 'volumes',
  buildCache: 'build cache',
  logs: 'container logs',
}
const mostParts = 3

/** As in `: images 31 GiB, volumes 22 GiB (billing_db 14 GiB)`. */
function fillersOf(parts: NodeDisk['parts']): string {
  const told = parts
    .filter(({ bytes }) => bytes > 0)
    .slice(0, mostParts)
    .map(({ kind, bytes, largest }) => {
      const most = largest === null ? '' : ` (${largest.name} ${preciseBytes(largest.bytes)})`
      return `${partWords[kind]} ${preciseBytes(bytes)}${most}`
    })
  return told.length === 0 ? '' : `: ${told.join(', ')}`
}

const words: Record<Exclude<Strain['kind'], 'lost' | 'noMesh'>, (name: string, strain: Strain) => Words> = {
  diskFull: (name, { id, amount, left, disk }) => ({
    text: `${name} has ${preciseBytes(left)} of disk left${disk?.fullInMs ? `, full in about ${about(disk.fullInMs)}` : ''}`,
    because: `${amount} % of the disk with Docker’s data is used${disk === undefined ? '' : fillersOf(disk.parts)}`,
    remedy: 'Free space there: what no service needs is removed.',
    action: {
      label: `Free space on ${name}`,
      action: { kind: 'image.prune', nodes: [id], ...usualSpaceWish, typedName: '' },
    },
  }),
  memoryFull: (name, { amount, left }) => ({
    text: `${name} has ${preciseBytes(left)} of memory left`,
    because: `${amount} % of its memory is used`,
    remedy: 'Its tasks, sorted by memory, show which takes most. Limit that service’s memory, or move it.',
  }),
  memoryNearLimit: (name, { amount }) => ({
    text: `${name} is close to its memory limit`,
    because: `a task uses ${amount} % of what it may`,
    remedy: 'At the limit the kernel kills it. Raise the limit, or find out what the memory goes to.',
  }),
  throttled: (name, { amount }) => ({
    text: `${name} is slowed down by its CPU limit`,
    because: `the limit holds a task back ${amount} % of the time`,
    remedy: 'Raise the CPU limit, or spread the work over more replicas.',
  }),
  clockApart: (name, { amount }) => ({
    text: `the clock of ${name} is ${Math.abs(amount)} s ${amount > 0 ? 'ahead' : 'behind'}`,
    because: 'most other nodes agree on the time',
    remedy: `Start a time service on ${name}, such as chrony or systemd-timesyncd. Certificates and the order of logs depend on it.`,
  }),
  certificateEnds: (name, { amount }) => ({
    text: `the certificate of ${name} ${daysLeft(amount)}`,
    because: 'it should have renewed it by now',
    remedy: `Check that ${name} reaches the managers on TCP port 2377. Without a valid certificate it drops out of the swarm.`,
  }),
  outOfMemory: (name, { amount }) => ({
    text: `${name} ran out of memory`,
    because: `the kernel killed ${amount === 1 ? 'a process' : `${amount} processes`} at its memory limit`,
    remedy: 'Raise the memory limit, or find out what the memory goes to.',
  }),
}

export const daysLeft = (days: number): string =>
  days < 0 ? 'has expired' : days === 0 ? 'ends today' : `ends in ${days} ${days === 1 ? 'day' : 'days'}`

/** Null for what is no longer there. */
export function strainInWords(
  strain: Strain,
  { nodes, services }: Pick<ClusterState, 'nodes' | 'services'>,
): (Words & Pick<HealthReason, 'kind' | 'link'>) | null {
  const { kind, id } = strain
  const node = nodes.get(id)
  const name = node?.hostname ?? services.get(id)?.name
  if (name === undefined || kind === 'lost' || kind === 'noMesh') return null
  return {
    ...words[kind](name, strain),
    kind,
    link: { kind: node === undefined ? 'service' : 'node', id, name },
  }
}
