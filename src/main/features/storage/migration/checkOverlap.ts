import { AppError } from '../../../../shared/errors.ts'
import { locationOf } from '../../../../shared/storage/shareLocation.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { VolumeSpec } from '../volumes/volumeApi.ts'

const contains = (outer: string, inner: string): boolean =>
  `${inner}/`.startsWith(`${outer.replace(/\/$/, '')}/`)

/**
 * Refuses a copy that would mix the files of two volumes. Many images take ownership of all files in their volume,
 * which locks the other service out. A read-only mount of a parent folder, as for backups, is harmless.
 */
export function assertOwnFolder(
  source: string,
  { driver, options }: VolumeSpec,
  { services, shares = [] }: Pick<ClusterState, 'services' | 'shares'>,
): void {
  const target = locationOf(options, driver)
  if (target === null) return
  const declared = [...services.values()].flatMap(({ data }) =>
    Object.entries(data.shareLocations ?? {}).map(([name, address]) => ({
      name,
      address,
      readOnly: !data.written.includes(name),
    })),
  )
  // A spec has no location for a volume that was created on the nodes.
  const declaredNames = new Set(declared.map(({ name }) => name))
  const mounted = shares.flatMap(({ volumes, address, readOnly }) =>
    volumes.flatMap((name) => (declaredNames.has(name) ? [] : { name, address, readOnly })),
  )
  const other = [...declared, ...mounted].find(
    ({ name, address, readOnly }) =>
      name !== source && (contains(target, address) || (!readOnly && contains(address, target))),
  )
  if (other === undefined) return
  const relation =
    other.address === target ? 'is' : contains(target, other.address) ? 'contains' : 'is inside'
  throw new AppError(
    'input.invalid',
    `${target} ${relation} the folder of ${other.name}, so their files would be mixed.`,
    { field: 'allowOverlap', hint: 'Choose a separate folder, or allow the overlap (allowOverlap: true).' },
  )
}
