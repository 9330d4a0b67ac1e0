// Classifies the mounts of a service in a cluster definition, using what its nodes reported at backup time.
import type { ClusterDefinition, SavedHostPath } from '#shared/state/clusterDefinition.ts'
import { classifyMount, hostPathOf, isLogFolder, type MountClass } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { recordOf, type Json } from '#shared/util/json.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts } from '../../services/index.ts'
import { backupLabel } from '../databases/databaseImages.ts'

export interface SavedMount {
  /** A volume name or a host path. */
  readonly source: string
  /** The host path of a bind mount, or of a volume that binds a folder. */
  readonly path: string | null
  readonly readOnly: boolean
  readonly class: MountClass
  /** True for an NFS or CIFS volume, and for a shared host path. */
  readonly isShare: boolean
  /** True if the contents were left out of the backup on purpose. */
  readonly isLeftOut: boolean
  readonly saved: SavedHostPath | undefined
}

/** Returns a function that lists the mounts of a service spec. */
export function createMountReader({
  volumes,
  hostPaths = [],
  gaps,
}: Pick<ClusterDefinition, 'volumes' | 'hostPaths' | 'gaps'>): (spec: Json) => SavedMount[] {
  const volumesByName = new Map(volumes.map((volume) => [volume.name, volume]))
  const savedPaths = new Map(hostPaths.map((each) => [each.path, each]))
  const excluded = gaps.flatMap(({ kind, severity, name }) =>
    kind === 'data' && severity === 'note' ? name : [],
  )
  return (spec) => {
    const labels = recordOf(spec['Labels'])
    return readCleanMounts(spec).map((mount) => {
      const { Source: source, ReadOnly: readOnly } = mount
      // A spec does not show the options of an external volume.
      const { driver, options = {} } = volumesByName.get(source) ?? toMountFacts(mount)
      const facts = { ...toMountFacts(mount), driver, options }
      const path = hostPathOf(facts)
      const saved = savedPaths.get(path ?? '')
      const mountClass = classifyMount(facts, labels, saved)
      const isExcluded =
        labels[backupLabel] === 'false' ||
        excluded.some((name) => name === spec['Name'] || name === source || isInFolder(path ?? '', name))
      return {
        source,
        path,
        readOnly,
        class: mountClass,
        isShare:
          mountClass === 'shared' &&
          (path !== null || ['nfs', 'cifs'].includes(volumeKind(driver || 'local', options))),
        isLeftOut:
          mountClass === 'system'
            ? !readOnly && isLogFolder(path ?? '')
            : mountClass === 'disposable' || isExcluded,
        saved,
      }
    })
  }
}
