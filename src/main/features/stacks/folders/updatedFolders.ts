// Finds the volumes in which a stack's services expect a version of a folder's tracked files.
import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { mountsOf, type MountSpec, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import type { DesiredService } from '../model/desiredObjects.ts'

export interface UpdatedFolder<Service = DesiredService> {
  readonly folder: string
  readonly digest: string
  readonly volume: string
  readonly mount: MountSpec
  readonly users: readonly Service[]
  /** The subfolders that services mount. Docker does not create them. */
  readonly subpaths: readonly string[]
  /** Whether another mount covers this path of the folder in every service. */
  readonly isHidden: (path: string) => boolean
}

export function listUpdatedFolders<Service extends { readonly spec: ServiceSpec }>(
  services: readonly Service[],
): Array<UpdatedFolder<Service>> {
  const uses = services.flatMap((service) =>
    listFolderVersions(service.spec).flatMap(({ target, ...version }) => {
      const mounts = mountsOf(service.spec).map((each) => ({
        ...each,
        Target: cleanPath(each.Target ?? ''),
      }))
      const mount = mounts.find(({ Target }) => Target === target)
      const nested = mounts.filter(({ Target }) => Target !== target && isInFolder(Target, target))
      const isHidden = (path: string) => nested.some(({ Target }) => isInFolder(`${target}/${path}`, Target))
      return mount ? { ...version, mount, service, isHidden } : []
    }),
  )
  return [...Map.groupBy(uses, ({ volume }) => volume).values()].flatMap((all) =>
    all.slice(0, 1).map(({ folder, digest, volume, mount }) => ({
      folder,
      digest,
      volume,
      mount,
      users: all.map(({ service }) => service),
      subpaths: services
        .flatMap(({ spec }) => mountsOf(spec))
        .flatMap(({ Source, VolumeOptions }) => (Source === volume && VolumeOptions?.Subpath) || []),
      isHidden: (path: string) => all.every(({ isHidden }) => isHidden(path)),
    })),
  )
}
