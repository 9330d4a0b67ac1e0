// Describes what fills a node's disk, and offers the action that frees the most space.
import type { NodeDisk } from '#shared/model/nodeConnection.ts'
import { LOG_LIMIT } from '#shared/services/logLimit.ts'
import type { LogSetting } from '#shared/services/serviceChange.ts'
import { defaultPruneOptions } from '#shared/storage/prunePlan.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { HealthFinding } from './finding.ts'

export interface DiskContents {
  readonly parts: NodeDisk['parts']
  /** The space that a prune with the default options would free. Absent if unknown. */
  readonly prunableBytes?: number | undefined
  /** The service with the largest log, if its spec does not limit its logs. */
  readonly unlimitedLog?: { readonly service: string; readonly logging: LogSetting | null } | undefined
}

export interface DiskDetails {
  readonly usedBytes?: number
  readonly path?: string | undefined
  /** True if the number of files is the limit, not their size. */
  readonly lacksInodes?: boolean
  /** True if the disk holds services' host folders, and not Docker's data. */
  readonly isDataDisk?: boolean
  /** Set once the disk has been measured. `fullInMs` is set if the disk will be full within a day. */
  readonly disk?: DiskContents & { readonly fullInMs: number | null }
}

/** Freeing less than this is no remedy. */
export const minUsefulBytes = ({ usedBytes = Infinity }: DiskDetails): number =>
  Math.min(usedBytes / 100, 100 * MIB)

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

export function describeFullDisk(
  name: string,
  pressure: DiskDetails & { readonly id: string; readonly amount: number; readonly left: number },
): Pick<HealthFinding, 'text' | 'because' | 'remedy' | 'action'> {
  const { id, amount, left, disk, path } = pressure
  const label = path === undefined ? 'Docker’s data disk' : `the disk that holds ${path}`
  if (pressure.lacksInodes)
    return {
      text: `${name} has too many files on its disk`,
      because: `${amount}% of the inodes on ${label} are used`,
      remedy: `Delete files or unused images. To find the folders with the most files, run “du --inodes -x -d 3 DIR | sort -n | tail” as root on ${name}, where DIR is ${path ?? 'Docker’s data directory'}.`,
      action: null,
    }
  return {
    text: `${name} has ${formatPreciseBytes(left)} of disk space left${disk?.fullInMs ? ` and will run out in about ${formatRoughDuration(disk.fullInMs)}` : ''}`,
    because: `${amount}% of ${label} is used${describeDiskUsage(disk?.parts ?? [])}`,
    remedy: pressure.isDataDisk ? describeDataDiskFix(name, path) : null,
    action: null,
    ...suggestFix(id, name, pressure),
  }
}

export const describeDataDiskFix = (node: string, path = '/'): string =>
  `Services write to host folders on this disk. Delete files in ${path} on ${node}, or enlarge the disk.`

function suggestFix(
  id: string,
  name: string,
  details: DiskDetails,
): Partial<Pick<HealthFinding, 'remedy' | 'action'>> {
  if (details.disk === undefined) return {}
  const { parts, prunableBytes = 0, unlimitedLog } = details.disk
  const prune = { kind: 'image.prune' as const, nodes: [id], ...defaultPruneOptions, typedName: '' }
  const [largest] = parts
  if (largest?.kind === 'buildCache' && largest.bytes > Math.max(prunableBytes, minUsefulBytes(details)))
    return {
      remedy: `Remove ${formatPreciseBytes(largest.bytes)} of build cache. The next build on ${name} will be slower.`,
      action: {
        label: `Remove build cache on ${name}`,
        action: { ...prune, images: 'none', containers: false, networks: false, keepHours: 0 },
      },
    }
  const logs = parts.find(({ kind }) => kind === 'logs')
  if (logs?.largest && logs.largest.bytes > Math.max(prunableBytes, minUsefulBytes(details))) {
    if (unlimitedLog === undefined)
      return { remedy: `Remove or recreate the container ${logs.largest.name} to delete its log.` }
    const { service, logging: from } = unlimitedLog
    const to = { ...LOG_LIMIT, options: { ...from?.options, ...LOG_LIMIT.options } }
    return {
      remedy: `Set the log option max-size for ${service}, and delete its logs on ${name}.`,
      action: {
        label: `Limit logs of ${service}`,
        action: {
          kind: 'service.edit',
          service,
          changes: [{ field: 'logging', from, to }],
          deleteLogsOn: id,
          withRegistryAuth: false,
        },
      },
    }
  }
  if (prunableBytes > minUsefulBytes(details))
    return {
      remedy: `Remove ${formatPreciseBytes(prunableBytes)} of Docker data that no service needs.`,
      action: { label: `Free space on ${name}`, action: prune },
    }
  const dockerBytes = parts.reduce((sum, { bytes }) => sum + bytes, 0)
  const otherBytes = (details.usedBytes ?? 0) - dockerBytes
  // If the logs could not be measured, they may be the rest.
  return logs !== undefined && otherBytes > dockerBytes
    ? {
        remedy: `Files that Docker does not manage use about ${formatPreciseBytes(otherBytes)}. Delete some, or enlarge the disk.`,
      }
    : {}
}
