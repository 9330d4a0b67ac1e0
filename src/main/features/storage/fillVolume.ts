// A new volume with files in it, before a service mounts it: what lay beside a Compose file goes to the node that needs it.
import { Readable } from 'node:stream'
import type { StackFile } from '../../../shared/model/stack.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { dropContainer, makeContainer } from '../../core/containers/makeContainer.ts'
import { memoryFile, tarOf } from '../../core/docker/tar.ts'
import { modeForContent } from '../../core/platform/fileModes.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import { copyLabel } from './copyData.ts'
import { createVolume, type VolumeWish } from './volumeVerbs.ts'

export interface VolumeFilling {
  readonly volume: VolumeWish
  /** Of the service that mounts it at `target`: as on its first start, the volume begins with what the image has there. */
  readonly image: string
  readonly target: string
  /** Whom the files belong to. */
  readonly owner: { readonly uid: number; readonly gid: number }
  /** Their paths are those in the volume. */
  readonly files: readonly StackFile[]
}

const removingMs = 20_000

/**
 * POST /volumes/create, POST /containers/create, PUT /containers/{id}/archive; the container never starts. Pulls the image where
 * the node lacks it. Done again, it writes the same files. Errors: `image.unresolved`, `object.name`, those of the engine.
 */
export async function fillVolume(
  engine: Engine,
  { volume, image, target, owner, files }: VolumeFilling,
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<void> {
  const about = `volume ${volume.name}`
  await createVolume(engine, volume, signal)
  const body = {
    Image: image,
    Cmd: ['true'],
    Labels: { [copyLabel]: volume.name },
    HostConfig: { NetworkMode: 'none', Mounts: [{ Type: 'volume', Source: volume.name, Target: target }] },
  }
  const id = await makeContainer(engine, body, { about, logins }, signal)
  try {
    const entries = files.map(({ path, text, encoding }) => {
      const bytes = Buffer.from(text, encoding)
      return { ...memoryFile(path, bytes, modeForContent(bytes)), owner }
    })
    const archive = Readable.from(tarOf(entries))
    await engine.docker.getContainer(id).putArchive(archive, { path: target, abortSignal: signal })
  } catch (error) {
    throw toAppError(error, about)
  } finally {
    await dropContainer(engine, id, AbortSignal.timeout(removingMs)).catch(() => {
      // It holds the volume then, and removing that names it.
    })
  }
}
