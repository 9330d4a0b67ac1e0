// Creates a volume on a node and copies a stack's files into it before any service mounts it.
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import type { StackFile } from '../../../../shared/model/swarm/stack.ts'
import { abortAfter } from '../../../../shared/util/withTimeout.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { inspectContainer } from '../../../core/docker/api/containers.ts'
import { orNull } from '../../../core/docker/notFound.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { removeContainer, createContainer } from '../../../core/containers/createContainer.ts'
import { createFileEntry, createTarStream } from '../../../core/docker/tar.ts'
import { modeForContent } from '../../../core/platform/fileModes.ts'
import type { RegistryAuthProvider } from '../../../core/images/credentials.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import { createVolume, inspectVolume, removeVolume, type VolumeSpec } from './volumeApi.ts'

export interface FillVolumeOptions {
  readonly volume: VolumeSpec
  /** The service's image. Docker initializes the volume with the files that the image has at `target`. */
  readonly image: string
  readonly target: string
  readonly owner: { readonly uid: number; readonly gid: number }
  /** True if the volume must not get the image's files. */
  readonly noCopy: boolean
  /** Paths are relative to the volume. */
  readonly files: readonly StackFile[]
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
  if (files.length === 0 && !options.noCopy) return void (await createVolume(engine, volume, signal))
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
  { volume, image, target, owner, files, mountPoints, noCopy, isCopy }: FillVolumeOptions,
  registryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const subject = `volume ${volume.name}`
  const VolumeOptions = { NoCopy: noCopy, Labels: volume.labels }
  const body = {
    Image: image,
    Cmd: ['true'],
    Labels: { [copyLabel]: volume.name },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: [{ Type: 'volume', Source: volume.name, Target: target, VolumeOptions }],
    },
  }
  const name = toFillHelperName(volume.name)
  // An earlier deploy may have mounted a copy at another path.
  if (isCopy) await removeContainer(engine, name, signal)
  if ((await orNull(inspectContainer(engine, name, signal))) === null)
    await createContainer(engine, body, { about: subject, logins: registryAuth, name }, signal)
  // Without the image's folder, the volume belongs to root, so the image's user needs write permission.
  const writable = noCopy ? 0o222 : 0
  const inParent = (path: string): string => posix.join(posix.basename(target), path)
  const entries = files.map(({ path, text, encoding }) => {
    const bytes = Buffer.from(text, encoding)
    return {
      ...createFileEntry(inParent(path), bytes, modeForContent(bytes) | writable),
      owner,
      mtime: new Date(),
    }
  })
  const parents = noCopy ? ['.', ...files.flatMap(({ path }) => listParents(path))] : []
  const folders = [...new Set([...parents, ...mountPoints])].map((path) => ({
    path: inParent(path),
    mode: 0o755 | writable,
    content: { kind: 'folder' } as const,
  }))
  const archive = Readable.from(createTarStream([...folders, ...entries]))
  await engine.docker
    .getContainer(name)
    .putArchive(archive, { path: posix.dirname(target), abortSignal: signal })
    .catch((error: unknown) => Promise.reject(toAppError(error, subject)))
}

const listParents = (path: string): string[] =>
  [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))
