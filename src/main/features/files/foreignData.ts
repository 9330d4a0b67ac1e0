// Finds the parts of a location's mounts that are also used outside a token's stacks.
import { posix } from 'node:path'
import { isInStackScope, type TokenStackScope } from '#shared/access/stackScope.ts'
import { isLogFolder, isSystemPath } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { stackOf } from '#core/docker/fieldSchemas.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import type { Host } from '#core/hosts/host.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { getVolumeLocation, listNodeVolumes } from '../storage/index.ts'

interface DataMount {
  /** A volume name or a host path. */
  readonly source: string
  readonly options: Readonly<Record<string, string>>
  readonly readOnly: boolean
  readonly stack: string | null
}

/**
 * Returns the foreign paths in each of `mounts`, as lists of segments. An empty list stands for the whole mount.
 * @param all the mounts of all services. Placement is ignored, because it can change and a folder can be on a share.
 */
export async function findForeignData(
  host: Host,
  scope: Pick<TokenStackScope, 'names'>,
  { mounts, all }: Readonly<Record<'mounts' | 'all', readonly DataMount[]>>,
  signal: AbortSignal,
): Promise<string[][][]> {
  const engine = await host.engine(signal)
  const [volumes, dockerRoot] = await Promise.all([
    listNodeVolumes(engine, false, signal, Promise.resolve([])),
    readDockerRootDir(engine, signal),
  ])
  // A stack keeps its volumes even if none of its services mounts them.
  const unmounted = volumes
    .map(({ name, options, labels }) => ({ source: name, options, readOnly: true, stack: stackOf(labels) }))
    .filter(({ stack }) => stack !== null)
  const others = [...all, ...unmounted].filter((mount) => !isInStackScope(scope, mount))
  const onNode = new Map(volumes.map((volume) => [volume.name, volume]))
  const locate = (mount: DataMount): string => {
    const { driver, options } = onNode.get(mount.source) ?? { driver: 'local', options: mount.options }
    return boundFolderOf(driver, options) ?? getVolumeLocation({ driver, options }) ?? mount.source
  }
  const paths = new Set([...mounts, ...others].map(locate).filter(isHostPath))
  const found = await inspectHostPaths(host, [...paths], signal)
  const volumesFolder = `${dockerRoot}/volumes`
  const listAddresses = (mount: DataMount): string[] =>
    [mount.source, locate(mount), found.get(locate(mount))?.realPath ?? mount.source].map((address) =>
      address !== volumesFolder && isInFolder(address, volumesFolder)
        ? posix.relative(volumesFolder, address).replace('/_data', '')
        : address,
    )
  const foreign = others.flatMap((mount) =>
    listAddresses(mount).map((address) => ({
      segments: toSegments(address),
      // Monitoring and backup tools mount parent folders that they do not own.
      ownsChildren: !mount.readOnly && (!isSystemPath(address) || isLogFolder(address)),
    })),
  )
  return mounts.map((mount) =>
    listAddresses(mount)
      .map(toSegments)
      .flatMap((own) =>
        foreign
          .filter(
            ({ segments, ownsChildren }) =>
              overlaps(own, segments) && (ownsChildren || segments.length >= own.length),
          )
          .map(({ segments }) => segments.slice(own.length)),
      ),
  )
}

export const toSegments = (address: string): string[] => address.replace(/\/$/, '').split('/')

/** Whether one path contains the other. */
export const overlaps = (a: readonly string[], b: readonly string[]): boolean =>
  a.every((segment, index) => {
    const other = b[index] ?? segment
    return matches(segment, other) || matches(other, segment)
  })

/** A template such as `db-{{.Task.Slot}}` matches every name with that start. */
const matches = (name: string, pattern: string): boolean =>
  pattern.includes('{{') ? name.startsWith(pattern.slice(0, pattern.indexOf('{{'))) : name === pattern
