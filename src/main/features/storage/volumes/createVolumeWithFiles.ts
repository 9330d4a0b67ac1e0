// Creates a volume on a node and copies a stack's files into it before any service mounts it.
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import { getPath, listOf, textOf } from '#shared/util/json.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { removeContainer } from '#core/containers/scratchContainers.ts'
import { readContainerOwner } from '#core/containers/containerOwner.ts'
import { createTarStream, type TarEntry } from '#core/docker/tar.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import { createVolume, inspectVolume, removeVolume, type VolumeSpec } from './volumeApi.ts'

export interface FillVolumeOptions {
  readonly volume: VolumeSpec
  /** The service's image. Docker initializes the volume with the files that the image has at `target`. */
  readonly image: string
  readonly target: string
  /** The service's `user`, which replaces the image's. */
  readonly user: string
  /** Who can write to the volume: that user, every user, or those that the image allows. */
  readonly access: 'user' | 'everyone' | 'image'
  /** True if the volume must not get the image's files. */
  readonly noCopy: boolean
  /** Paths are relative to the volume. */
  readonly files: readonly TarEntry[]
  /** True if no service writes to the volume, so that its files can be replaced. */
  readonly isCopy: boolean
  /** Empty folders to create, for mounts inside the volume. */
  readonly mountPoints: readonly string[]
}

const CLEANUP_TIMEOUT_MS = 20_000

/** Docker creates a new volume together with this container. As long as it exists, the volume is incomplete. */
export const toFillHelperName = (volume: string): string => `swarmdeck-fill-${volume}`

/** Uploads the files through a container that is never started. Safe to retry. Throws if its image cannot be pulled. */
export async function createVolumeWithFiles(
  engine: Engine,
  options: FillVolumeOptions,
  registryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const { volume, files } = options
  if (files.length === 0 && !options.noCopy && options.access === 'image')
    return void (await createVolume(engine, volume, signal))
  const existing = await inspectVolume(engine, volume.name, signal)
  // A volume with other labels is not from an earlier attempt. Someone has put data into it since the plan.
  const labels = existing === null || options.isCopy ? volume.labels : existing.Labels
  if (Object.entries(volume.labels).some(([name, value]) => labels?.[name] !== value)) return
  const removeHelper = () =>
    removeContainer(engine, toFillHelperName(volume.name), abortAfter(CLEANUP_TIMEOUT_MS))
  try {
    await upload(engine, options, registryAuth, signal)
  } catch (error) {
    // An incomplete volume that stays must keep its helper.
    if (existing === null)
      await removeHelper()
        .then(() => removeVolume(engine, volume.name, false, abortAfter(CLEANUP_TIMEOUT_MS)))
        .catch(() => {})
    throw error
  }
  await removeHelper()
}

async function upload(
  engine: Engine,
  { volume, image, target, user, access, files, mountPoints, noCopy, isCopy }: FillVolumeOptions,
  registryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const subject = `volume ${volume.name}`
  const VolumeOptions = { NoCopy: noCopy, Labels: volume.labels }
  const mounts = [{ Type: 'volume', Source: volume.name, Target: target, VolumeOptions }]
  const [name, labels] = [toFillHelperName(volume.name), { [copyLabel]: volume.name }]
  const options = {
    name,
    image,
    mounts,
    labels,
    config: { User: user },
    about: subject,
    logins: registryAuth,
  }
  // An earlier deploy may have mounted a copy at another path.
  if (isCopy) await removeContainer(engine, name, signal)
  const earlier = await orNull(inspectContainer(engine, name, signal))
  const mountedAt = textOf(getPath(listOf(getPath(earlier, 'Mounts'))[0], 'Destination')) || target
  if (earlier === null)
    await startHelper(engine, { ...options, purpose: 'fill', needs: 'files', afterCrash: 'keep' }, signal)
  const owner = isCopy ? { uid: 0, gid: 0 } : await readContainerOwner(engine, name, signal)
  // An image that starts as root may switch to any user. It sets up an empty folder itself, as under Compose.
  const isShared = access === 'everyone' || (access === 'user' && owner.uid === 0 && files.length > 0)
  const writable = isShared || (noCopy && owner.uid === 0 && !isCopy) ? 0o222 : 0
  const inParent = (path: string): string => posix.join(posix.basename(mountedAt), path)
  const entries = files.map((file) => ({
    ...file,
    path: inParent(file.path),
    mode: file.mode | writable,
    owner,
  }))
  const setsFolders = writable !== 0 || noCopy || (access === 'user' && owner.uid !== 0)
  const parents = setsFolders ? ['.', ...files.flatMap(({ path }) => listParents(path))] : []
  const folders = [...new Set([...parents, ...mountPoints])].map((path) => ({
    path: inParent(path),
    mode: 0o755 | writable,
    owner,
    content: { kind: 'folder' } as const,
  }))
  const archive = Readable.from(createTarStream([...folders, ...entries]))
  await engine.docker
    .getContainer(name)
    .putArchive(archive, { path: posix.dirname(mountedAt), abortSignal: signal })
    .catch((error: unknown) => Promise.reject(toAppError(error, subject)))
}

const listParents = (path: string): string[] =>
  [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))
