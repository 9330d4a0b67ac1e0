// Creates a volume on a node and copies a stack's files into it before any service mounts it.
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import type { StackFile } from '../../../../shared/model/swarm/stack.ts'
import { abortAfter } from '../../../../shared/util/withTimeout.ts'
import type { Engine } from '../../../core/docker/engine.ts'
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

/**
 * Uploads the files through a container that is never started. Safe to retry. Throws if the container's image
 * cannot be pulled, or if the volume exists with different options.
 */
export async function createVolumeWithFiles(
  engine: Engine,
  options: FillVolumeOptions,
  registryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const { volume, files } = options
  const isNew = await createVolume(engine, volume, signal)
  if (files.length === 0 && !options.noCopy) return
  // A volume with other labels is not from an earlier attempt. Someone has put data into it since the plan.
  const labels =
    isNew || options.isCopy ? volume.labels : (await inspectVolume(engine, volume.name, signal))?.Labels
  if (Object.entries(volume.labels).some(([name, value]) => labels?.[name] !== value)) return
  try {
    await upload(engine, options, registryAuth, signal)
  } catch (error) {
    // The next deploy would take the incomplete volume for data, and never fill it.
    if (isNew) await removeVolume(engine, volume.name, false, abortAfter(CLEANUP_TIMEOUT_MS)).catch(() => {})
    throw error
  }
}

async function upload(
  engine: Engine,
  { volume, image, target, owner, files, mountPoints, noCopy }: FillVolumeOptions,
  registryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const subject = `volume ${volume.name}`
  const body = {
    Image: image,
    Cmd: ['true'],
    Labels: { [copyLabel]: volume.name },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: [{ Type: 'volume', Source: volume.name, Target: target, VolumeOptions: { NoCopy: noCopy } }],
    },
  }
  const id = await createContainer(engine, body, { about: subject, logins: registryAuth }, signal)
  try {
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
      .getContainer(id)
      .putArchive(archive, { path: posix.dirname(target), abortSignal: signal })
  } catch (error) {
    throw toAppError(error, subject)
  } finally {
    await removeContainer(engine, id, abortAfter(CLEANUP_TIMEOUT_MS)).catch(() => {
      // Ignore a failed cleanup. The leftover container is reported if someone later tries to remove the volume.
    })
  }
}

const listParents = (path: string): string[] =>
  [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))
