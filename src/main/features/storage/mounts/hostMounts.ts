// Finds the services and containers that use a host path. Unlike volumes, host paths can overlap.
import { z } from 'zod'
import { isSystemPath } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap, list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import {
  groupByVolume,
  parseMounts,
  volumeMounts,
  type ServiceMounts,
  type VolumeMount,
} from './serviceMounts.ts'

/**
 * Returns the bind mounts that may hold data. Omits paths with a template such as `{{.Task.Slot}}`, because they
 * differ between tasks.
 * @param raw an item from GET /services
 */
export const hostMounts = (raw: unknown): readonly VolumeMount[] =>
  parseMounts(raw, 'bind').filter(
    ({ volume: path }) => isHostPath(path) && !isSystemPath(path) && !path.includes('{{'),
  )

/** Like `readServiceMounts`, but also has a key for each host path that may hold data. */
export const readDataMounts = async (engine: Engine, signal: AbortSignal): Promise<ServiceMounts> =>
  groupByVolume(
    await collectFromServices(engine, (raw) => [...volumeMounts(raw), ...hostMounts(raw)], signal),
  )

const volumeList = list(z.object({ Name: z.string(), Driver: text, Options: labelMap }))

/** Returns the host folder of each volume on the node that binds one, by volume name. */
export async function listBoundVolumes(
  engine: Engine,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const volumes = parseRecord(volumeList, await listVolumes(engine, signal), 'the volumes')
  return new Map(
    volumes.flatMap(({ Name, Driver, Options }) => {
      const folder = boundFolderOf(Driver, Options)
      return folder === null ? [] : [[Name, folder] as const]
    }),
  )
}

/**
 * Whether a mount is affected if the contents of `path` are replaced, or can change them. A read-only mount of a
 * parent folder is not.
 */
export const usesPath = (
  path: string,
  mount: { readonly path: string; readonly readOnly: boolean },
): boolean =>
  isInFolder(mount.path, path) ||
  (!mount.readOnly && isInFolder(path, mount.path) && !isSystemPath(mount.path))

/**
 * Returns the entries of `mounts` that use the host path, on whichever node.
 * @param boundVolumes from `listBoundVolumes`, because a spec does not show the options of an external volume
 */
export function findOverlapping(
  path: string,
  mounts: ServiceMounts,
  boundVolumes: ReadonlyMap<string, string>,
): ServiceMounts {
  return new Map(
    [...mounts].flatMap(([source, services]) => {
      const users = services.filter(({ options, readOnly }) => {
        const folder = isHostPath(source)
          ? source
          : (boundVolumes.get(source) ?? boundFolderOf('local', options))
        return folder !== null && usesPath(path, { path: folder, readOnly })
      })
      return users.length === 0 ? [] : [[source, users] as const]
    }),
  )
}
