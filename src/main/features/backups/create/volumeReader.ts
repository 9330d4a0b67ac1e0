// Checks that a node can read all files of a volume, before a backup stops or pauses anything. The helper container
// that does so also runs the backup's other scripts.
import { AppError } from '#shared/errors.ts'
import { shareOf } from '#shared/storage/shareLocation.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { orNull } from '#core/docker/notFound.ts'
import { pullImage } from '#core/images/pullImage.ts'
import { execStream } from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'
import { findOfficialHelperImage, HELPER_IMAGE } from '#core/images/helperImage.ts'
import { parseMountFailure } from '#core/state/health/mountFailure.ts'
import { compressedExec, type NodeCompressor } from '#core/transfer/compressOnNode.ts'
import {
  cleanUpScratch,
  createScratchName,
  isScratch,
  removeScratch,
} from '#core/containers/scratchContainers.ts'
import {
  isDenied,
  listVolumeContainers,
  openVolumeShell,
  runScript,
  type VolumeShell,
} from '../../storage/index.ts'
import type { DataInstance } from '../inventory/hostPathData.ts'
import { unreadableError } from '../readErrors.ts'
import { RESTIC_IMAGE } from '../restic/resticContainer.ts'
import { COPIES_FOLDER, REQUIRED_PROGRAMS, restoreCopyOwners } from '../sqlite/sqliteFiles.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { assertVolumeExists, explainMissingPath, volumeMounts } from '../volumeFiles.ts'
import type { VolumeItem } from './backupPlan.ts'
import type { BackupContext } from './backUpVolume.ts'
import {
  assertNoShareProblem,
  assertShareMounted,
  deadShareError,
  isShareHung,
  SHARE_TIMEOUT_MS,
  whileSharesRespond,
} from './deadShares.ts'
import { checkRestorable } from './checkRestorable.ts'
import { describeHostPath } from './describeHostPath.ts'
import { asUser, checkTarOutput, findReadingUser, scanFiles, TAR_COMMAND } from './readableFiles.ts'

interface Request {
  readonly on: DataInstance
  readonly item: VolumeItem
  readonly context: BackupContext
  readonly progress: TransferProgress
}

interface Location extends Request {
  readonly host: Host
  readonly hostPath?: Awaited<ReturnType<typeof describeHostPath>>['hostPath']
  readonly hidden: readonly string[]
}

export interface VolumeReader extends Location {
  /** Runs scripts as the user who reads the files. Returns null if the node has no image with a shell. */
  readonly openShell: (signal: AbortSignal) => Promise<VolumeShell | null>
  /** Set if the files must be read as their owner, because root may not read them. */
  readonly owner?: Owner
  /** Set for a share that root reads. Throws if files have become unreadable. */
  readonly checkAgain?: () => Promise<void>
}

interface Owner {
  /** `UID:GID` */
  readonly user: string
  readArchive(compressor: NodeCompressor | null): AsyncIterable<Uint8Array>
  restoreCopyOwners(): Promise<void>
}

/** @param work gets a signal that also aborts if a share stops responding */
export async function withVolumeReader<T>(
  request: Request,
  signal: AbortSignal,
  work: (reader: VolumeReader, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { on, item, context, progress } = request
  const volume = item.volume.name
  const subject = `${volume} on ${on.hostname}`
  const host = await context.tools.nodeHost(on.nodeId, signal)
  await assertNoShareProblem(host, { volume, on }, context.steps.state(), signal)
  const engine = await host.engine(signal)
  await Promise.all([assertVolumeExists(engine, volume, signal), cleanUpScratch(engine, signal)])
  const location: Location = {
    ...request,
    host,
    hidden: [],
    ...(on.hostPath !== undefined &&
      (await describeHostPath(host, { ...on, path: on.hostPath }, item.omitted ?? [], signal))),
  }
  const container = createScratchName()
  let opening: Promise<VolumeShell | null> | undefined
  const reader = {
    ...location,
    openShell: (each: AbortSignal) => (opening ??= openShell(location, container, each)),
  }
  let isHung = false
  try {
    return await whileSharesRespond(
      { host, container, path: '/volume', subject, progress },
      signal,
      async (watched) => work(await checkFiles(reader, watched), watched),
    )
  } catch (error) {
    isHung = isShareHung(error)
    throw error
  } finally {
    const removing = opening && removeScratch(host, container)
    // Docker finishes the removal when the share responds again.
    if (!isHung) await removing
  }
}

async function checkFiles(reader: VolumeReader, signal: AbortSignal): Promise<VolumeReader> {
  const { on, item, host, context, progress } = reader
  const isShared = on.class === 'shared'
  // restic reports the files that it cannot read.
  if ((context.isIncremental && !isShared) || host.simulated !== undefined) return reader
  const root = await reader.openShell(signal)
  if (root === null) {
    if (!isShared || context.isIncremental) return reader
    throw new AppError(
      'image.unresolved',
      `${on.hostname} has no image with a shell to check that all files of ${item.volume.name} are readable.`,
      { hint: `Run “docker pull ${HELPER_IMAGE}” on ${on.hostname}, or load the image there.` },
    )
  }
  if (shareOf(on.driver, on.options) !== null) await assertShareMounted(root, signal)
  // Docker may read all of its own disk, even if user namespaces or SELinux restrict the container.
  const isOnDockerDisk = !isShared && on.hostPath === undefined && Object.keys(on.options).length === 0
  const check = async (): Promise<undefined> => {
    const errors = (await scanFiles(root, signal)).errors.filter(
      (output) => !isOnDockerDisk || !isDenied({ output }),
    )
    if (errors.length > 0) throw unreadableError(`in ${root.label}`, errors)
  }
  progress.setStatus(`Checking the files of ${item.volume.name}`)
  const { user, entries = [] } = (await (isOnDockerDisk ? check() : findReadingUser(root, signal))) ?? {}
  if (isShared) await checkRestorable(reader, root, entries, signal)
  progress.setStatus(null)
  if (user === undefined) return isShared ? { ...reader, checkAgain: check } : reader
  await runScript(root, { name: 'chown', text: `chown ${user} ${COPIES_FOLDER}` }, signal)
  const shell = asUser(root, user)
  const owner: Owner = {
    user,
    async *readArchive(compressor) {
      const exec = compressor === null ? execStream : compressedExec(compressor)
      const tar = exec(await host.engine(signal), root.container, TAR_COMMAND, { user, signal })
      yield* checkTarOutput(tar, root.label)
    },
    restoreCopyOwners: () => restoreCopyOwners(shell, root, signal),
  }
  return { ...reader, owner, openShell: async () => shell }
}

async function openShell(
  { on, item, context, host, hidden }: Location,
  name: string,
  signal: AbortSignal,
): Promise<VolumeShell | null> {
  const volume = item.volume.name
  const subject = `${volume} on ${on.hostname}`
  const isShared = on.class === 'shared'
  const engine = await host.engine(signal)
  const [users, official] = await Promise.all([
    listVolumeContainers(engine, on.hostPath ?? volume, signal),
    findOfficialHelperImage(engine, signal),
  ])
  // Images that the node already has come first. On a local disk, restic has run before the first script.
  const images = new Set([
    ...(context.isIncremental && !isShared ? [RESTIC_IMAGE] : []),
    ...users.flatMap((each) => (isScratch(each) ? [] : each.imageId)),
    official,
    ...(isShared ? [context.isIncremental ? RESTIC_IMAGE : (item.services[0]?.image ?? official)] : []),
  ])
  const options = {
    name,
    volume,
    hostname: on.hostname,
    mounts: [
      ...volumeMounts({ volume, hidden, readOnly: true }),
      { Type: 'volume', Target: `/${COPIES_FOLDER}`, VolumeOptions: { NoCopy: true } },
    ],
    workingDir: '/',
    programs: REQUIRED_PROGRAMS,
    purpose: 'backup' as const,
    logins: context.tools.logins,
  }
  for (const image of images) {
    const open = () => openVolumeShell(host, { ...options, images: [image] }, signal)
    try {
      if (!isShared) return (await open()).shell
      // A slow pull must not count as a dead share.
      if (!image.startsWith('sha256:') && (await orNull(inspectImage(engine, image, signal))) === null)
        await pullImage(engine, image, options.logins, signal)
      const opening = open()
      const opened = await waitAtMost(opening, SHARE_TIMEOUT_MS, signal)
      if (opened !== undefined) return opened.shell
      // Docker may still create the container when the share responds again.
      void opening.catch(() => {}).then(() => removeScratch(host, name))
      signal.throwIfAborted()
      throw deadShareError(subject)
    } catch (thrown) {
      const error = explainMissingPath(thrown, volume)
      if (!(error instanceof AppError) || error.code !== 'image.unresolved') throw error
      const failure = isShared ? parseMountFailure(error.message) : null
      if (failure !== null) throw deadShareError(subject, failure.cause)
    }
  }
  return null
}
