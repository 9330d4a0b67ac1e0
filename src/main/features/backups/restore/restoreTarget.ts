// Finds the volume and node that a backup should be restored to.
import { AppError } from '#shared/errors.ts'
import type { BackupManifest } from '#shared/storage/backup.ts'
import type { DatabaseStorage } from '#shared/model/data/databaseStorage.ts'
import { formatList } from '#core/actions/previewText.ts'
import {
  getVolumeLocation,
  type VolumeInstance,
  type ServiceMounts,
  type VolumeUsage,
} from '../../storage/index.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'

const MANUAL_MOUNT_HINT = 'Restore into a new volume without switching to it. Then manually mount that volume'

/**
 * Returns the volume that was backed up. If the services have since switched to another volume, returns that
 * volume instead.
 * @param serviceExists whether the service that is named in the backup still exists
 */
export function findCurrentVolume(
  { name, volume, service, mounts: recorded }: Pick<BackupManifest, 'name' | 'volume' | 'service' | 'mounts'>,
  mounts: ServiceMounts,
  serviceExists: boolean,
): string | AppError {
  const original = volume?.name ?? name
  if (mounts.has(original)) return original
  const all = [...mounts].flatMap(([source, users]) => users.map((user) => ({ source, ...user })))
  const matches = all.filter((mount) =>
    recorded === undefined
      ? mount.name === service
      : recorded.some((each) => each.service === mount.name && each.target === mount.target),
  )
  const [firstMatch, ...others] = new Set(matches.map(({ source }) => source))
  // Older manifests do not record mount paths. Accept another volume as the replacement only if its name is
  // derived from the original volume name.
  const stem = original.replace(/-\d+$/, '')
  const isSuccessor = recorded !== undefined || firstMatch?.startsWith(`${stem}-`) === true
  if (firstMatch !== undefined && others.length === 0 && isSuccessor) return firstMatch
  if (!serviceExists && firstMatch === undefined) return original
  return new AppError(
    'input.invalid',
    `No service mounts ${original} anymore. Swarmdeck cannot tell which volume${service === null ? '' : ` of ${service}`} has replaced it.`,
    { field: 'into', hint: `${MANUAL_MOUNT_HINT} in the service.` },
  )
}

/** The named volume or host folder that holds a database's data folder. */
export function findDatabaseVolume(service: string, storage: DatabaseStorage): string | AppError {
  const { mount, mountAt, whyNoMount } = storage
  if (mount?.type === 'volume' || mount?.type === 'bind') return mount.source
  const reason = whyNoMount ?? `The data is in a ${mount?.type ?? ''} mount at ${mountAt}, not in a volume.`
  return new AppError('input.invalid', `The data of ${service} cannot be replaced. ${reason}`, {
    field: 'into',
    hint: `${MANUAL_MOUNT_HINT} at ${mountAt}.`,
  })
}

interface Usage {
  readonly volume: string
  /** The hostname of the node that held the data when the backup was made. */
  readonly origin: string
  /** IDs of the nodes that are running a task of any service that uses the volume. */
  readonly taskNodeIds: ReadonlySet<string>
  /** True if a host folder is the same on every node. */
  readonly isShared?: boolean
}

/** Finds the active instance of a volume, ignoring stale volumes with the same name on other nodes. */
export function findVolumeInUse(
  { instances, unreachable, liveNodes }: Pick<VolumeUsage, 'instances' | 'unreachable' | 'liveNodes'>,
  { volume, origin, taskNodeIds, isShared = false }: Usage,
): VolumeInstance {
  const createError = (message: string): AppError =>
    new AppError('input.invalid', message, {
      field: 'into',
      hint: 'Restore into a new volume on the node of your choice.',
    })
  const running = instances.filter(
    ({ node, holders }) => taskNodeIds.has(node.id) || holders.some((holder) => holder.running),
  )
  const unreachableHostnames = unreachable
    .filter(({ node }) => taskNodeIds.has(node.id) || (running.length === 0 && liveNodes.includes(node.id)))
    .map(({ node }) => node.hostname)
  const eligible = instances.filter(({ node }) => liveNodes.length === 0 || liveNodes.includes(node.id))
  const candidates = running.length > 0 || unreachableHostnames.length > 0 ? running : eligible
  const [first] = candidates
  const location = first === undefined ? null : getVolumeLocation(first)
  if (
    first !== undefined &&
    location !== null &&
    (isShared || volumeKind(first.driver, first.options) !== 'bind') &&
    candidates.every((each) => getVolumeLocation(each) === location)
  )
    return first
  const atOrigin = candidates.find(({ node }) => node.hostname === origin)
  if (atOrigin !== undefined) return atOrigin
  if (unreachableHostnames.length > 0)
    throw createError(
      `The current data of ${volume} is on ${formatList(unreachableHostnames)}, which cannot be reached.`,
    )
  if (first === undefined)
    throw createError(
      `The volume ${volume} was not found. Swarmdeck checked the reachable nodes where the volume’s services can run.`,
    )
  if (candidates.length === 1) return first
  throw createError(
    `${formatList(candidates.map(({ node }) => node.hostname))} each have a volume named ${volume}.`,
  )
}
