// Manages the temporary staging volume that a backup is loaded into during a restore. The volume's labels
// describe the restore. After a crash, Swarmdeck uses them to clean up at its next start.
import { randomBytes } from 'node:crypto'
import { posix } from 'node:path'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { labelMap, list, parseRecord } from '#core/docker/fieldSchemas.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import type { Host } from '#core/hosts/host.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import {
  removeContainer,
  isAbandoned,
  scratchLabel,
  scratchLabels,
} from '#core/containers/scratchContainers.ts'
import {
  createVolume,
  listVolumeContainers,
  removeVolume,
  inspectVolume,
  runShareScript,
  EXIT_FOUND_INTERRUPTED,
  EXIT_SWAP_INCOMPLETE,
  shareStagingFolder,
  EXIT_SWAP_NOT_STARTED,
  describeFileFailure,
  runVolumeScript,
  type ScriptResult,
  hostStagingFolder,
  hostTarget,
  runHostScript,
  findOwner,
  inFolder,
  inHostFolder,
  NO_SQUASH_ADVICE,
  scriptMount,
  uidOf,
  type RunInFolder,
  type PathToKeep,
  type ScriptJob,
} from '../../storage/index.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'

/** The label of a staging volume. Its value is a `Staging` object as JSON. */
export const stagingLabel = 'swarmdeck.restore-staging'

const stagingRecord = z.object({
  staging: z.string(),
  target: z.string(),
  /**
   * The volume that receives the replaced data. For a network share, this is a folder in the share. Null if
   * the restore creates a new volume.
   */
  before: z.string().nullable(),
  /** True if the backup is staged in a hidden folder, as it is for shares and host paths. */
  isShare: z.boolean(),
  /** True if the share squashes root, so that only the hidden folder's owner can remove it. */
  isSquashed: z.boolean().optional(),
  /** Set if the target is a host path. `before` is then a path on the node. */
  host: hostTarget.optional(),
  /** An image with a shell, in which the restore scripts run. */
  image: z.string(),
  createdAt: z.iso.datetime(),
})
export type Staging = z.infer<typeof stagingRecord>

/** Staging volumes of the restores that this process is running. */
const activeStagingVolumes = new Set<string>()

export const newStaging = (restore: Omit<Staging, 'staging' | 'createdAt'>): Staging => ({
  ...restore,
  staging: `${isHostPath(restore.target) ? 'folder' : restore.target}-restoring-${randomBytes(4).toString('hex')}`,
  createdAt: new Date().toISOString(),
})

export async function createStaging(host: Host, staging: Staging, signal: AbortSignal): Promise<void> {
  activeStagingVolumes.add(staging.staging)
  const labels = { ...scratchLabels(), [stagingLabel]: JSON.stringify(staging) }
  const volume = { name: staging.staging, driver: 'local', options: {}, labels }
  await createVolume(await host.engine(signal), volume, signal)
}

/** Runs a script for a backup that is staged in a hidden folder. */
export function runFolderScript(
  job: ScriptJob,
  script: Parameters<typeof runShareScript>[1],
  { host, ...names }: Staging & { readonly keep?: readonly PathToKeep[] | undefined },
  signal: AbortSignal,
): Promise<ScriptResult> {
  if (host === undefined) return runShareScript(job, script, names, signal)
  return runHostScript(job, script, { ...names, host }, signal, [scriptMount(names.staging, '/staging')])
}

/** Runs scripts in a host folder, or else in the root of the job's volume. */
export const inTarget = (job: ScriptJob, hostFolder: string | undefined, signal: AbortSignal): RunInFolder =>
  hostFolder === undefined
    ? inFolder(job, scriptMount(job.volume, '/share'), signal)
    : inHostFolder(job, hostFolder, signal)

/** Throws unless the job's user can swap the current and the staged files. */
export async function assertMovable(
  job: ScriptJob & { readonly user: string },
  staging: Parameters<typeof runFolderScript>[2],
  signal: AbortSignal,
): Promise<void> {
  const result = await runFolderScript(job, 'checkMovable', staging, signal)
  if (result.status === 0) return
  const name = /immovable (.+)$/.exec(result.output)?.[1]
  throw new AppError(
    'operation.failed',
    `${job.volume} can only be restored as user ${uidOf(job.user)}, who cannot move all of its files.`,
    {
      hint: `${name === undefined ? describeFileFailure(result) : `“${name}” is read-only or belongs to another user`}. Correct this on the server, or ${NO_SQUASH_ADVICE}.`,
    },
  )
}

/** Returns the folders that hold the old files of earlier, interrupted swaps of the same share or host path. */
export async function findInterruptedSwaps(
  job: ScriptJob,
  staging: Staging,
  signal: AbortSignal,
): Promise<string[]> {
  const result = await runFolderScript(job, 'findInterrupted', staging, signal)
  if (result.status === 0) return []
  const names = result.output.split('/').slice(0, -1)
  if (result.status !== EXIT_FOUND_INTERRUPTED || names.length === 0)
    throw new AppError('host.commandFailed', `${job.volume} cannot be read: ${describeFileFailure(result)}.`)
  return names.map((name) => posix.join(staging.host?.workFolder ?? '', name))
}

/** The hidden folder with the staged backup: a path on the node, or a name in the share. */
export const stagingFolderOf = ({ host, staging }: Staging): string =>
  host === undefined ? shareStagingFolder(staging) : hostStagingFolder({ host, staging })

/** Returns the volume or host path to mount for a load, and the hidden folder's path in it. */
export function stagingMountOf(staging: Staging): { readonly volume: string; readonly folder: string } {
  const { host, target, isSquashed } = staging
  const folder = shareStagingFolder(staging.staging)
  if (host === undefined) return { volume: target, folder }
  // Docker cannot mount a subfolder of a folder that root cannot enter.
  if (isSquashed === true && host.workFolder === host.path) return { volume: host.path, folder }
  // Mount only the staging folder, so that no link in the backup can lead out of it.
  return { volume: stagingFolderOf(staging), folder: '' }
}

/** Marks the staging volume as unused, so that the next restore on the node can remove it. */
export const releaseStaging = ({ staging }: Staging): void => void activeStagingVolumes.delete(staging)

/**
 * Removes the staged backup. The volume created for the old data is removed too if it is empty.
 * Set `needsRepair` if the swap of old and restored data may have been interrupted.
 * @returns `isUntouched: true` if the repair finds that the swap never started
 */
export async function removeStaging(
  host: Host,
  staging: Staging,
  { logins, needsRepair }: { readonly logins: RegistryAuthProvider; readonly needsRepair: boolean },
  signal: AbortSignal,
): Promise<{ readonly isUntouched: boolean }> {
  let isUntouched = false
  const { target, before, image, isShare } = staging
  const engine = await host.engine(signal)
  if ((await inspectVolume(engine, staging.staging, signal)) === null) return { isUntouched }
  const job = { host, image, logins, volume: target }
  const toError = (result: ScriptResult): AppError =>
    result.status === EXIT_SWAP_INCOMPLETE
      ? mixedShareError(staging)
      : new AppError('host.commandFailed', `Cleaning up ${target} failed: ${describeFileFailure(result)}.`)
  // Check that the volume still exists, because mounting a missing volume would create it.
  if (isShare && (staging.host !== undefined || (await inspectVolume(engine, target, signal)) !== null)) {
    const user =
      staging.isSquashed === true
        ? await findOwner(
            inTarget(job, staging.host?.workFolder, signal),
            shareStagingFolder(staging.staging),
          )
        : undefined
    const result = await runFolderScript({ ...job, user }, 'clean', staging, signal)
    if (result.status !== 0) throw toError(result)
  } else if (!isShare && needsRepair) {
    const result = await runVolumeScript(job, 'repair', staging, signal)
    isUntouched = result.status === EXIT_SWAP_NOT_STARTED
    if (isUntouched && before !== null) await removeVolume(engine, before, false, signal)
    else if (result.status !== 0) throw toError(result)
  }
  await removeVolume(engine, staging.staging, false, signal)
  return { isUntouched }
}

function mixedShareError(staging: Staging): AppError {
  const { target, before } = staging
  return new AppError(
    'host.commandFailed',
    `The restore of ${target} was interrupted while files were being moved. Nothing was deleted. ${before === null ? '' : `The remaining original files are in the folder ${before}. `}The remaining backup files are in ${stagingFolderOf(staging)}.`,
    { hint: 'Run the in-place restore again, or stop the services and move the files manually.' },
  )
}

const volumeList = list(z.object({ Name: z.string(), Labels: labelMap }))

/**
 * Removes staging volumes that no running restore uses. If a removal fails, the remaining volumes are still
 * removed, and the first error is thrown at the end.
 * @param repaired the `before` folders of restores that are known to have ended, whichever process ran them
 */
export async function removeAbandonedStaging(
  host: Host,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
  repaired: readonly string[] = [],
): Promise<void> {
  const engine = await host.engine(signal)
  const subject = 'the staging volumes of restores'
  const raw = await listVolumes(engine, signal, { filters: { label: [stagingLabel] }, about: subject })
  const errors: unknown[] = []
  for (const { Name, Labels } of parseRecord(volumeList, raw, subject)) {
    const staging = parseStaging(Labels[stagingLabel] ?? '')
    // Check that the label names this volume. Restoring a backup of a staging volume copies the label to an
    // ordinary volume, which must not be removed.
    if (staging?.staging !== Name || activeStagingVolumes.has(Name)) continue
    const isFromThisProcess = Labels[scratchLabel] === scratchLabels()[scratchLabel]
    const isRepaired = staging.isShare && repaired.includes(staging.before ?? '')
    if (!isFromThisProcess && !isRepaired && !isAbandoned(Labels, staging.createdAt)) continue
    try {
      const containers = await listVolumeContainers(engine, Name, signal)
      if (containers.some(({ running }) => running)) continue
      // A node failure leaves the container of the interrupted script behind.
      for (const { id } of containers) await removeContainer(engine, id, signal)
      await removeStaging(host, staging, { logins, needsRepair: true }, signal)
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

function parseStaging(label: string): Staging | undefined {
  try {
    return stagingRecord.parse(JSON.parse(label))
  } catch {
    return undefined
  }
}
