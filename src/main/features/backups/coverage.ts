// Determines which services have a backup of their node-local data, and adds that to the cluster state for
// health findings and node failure forecasts.
import { isUsable, type BackupManifest } from '../../../shared/model/backup.ts'
import type { NewestBackup } from '../../../shared/model/backupReading.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { ServiceBackups } from '../../core/state/clusterState.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { BackupStore } from './copies.ts'
import { backupLabel } from './databaseImages.ts'
import type { DestinationBook } from './destinationBook.ts'
import { belongsTo, dataIdOfCopy, type Swarm } from './identity.ts'

type Copy = Pick<BackupManifest, 'kind' | 'name' | 'createdAt'>

/** @param backups this cluster's backups only */
export function coverage(services: Iterable<Service>, copies: readonly Copy[]): ServiceBackups {
  const newest = new Map<string, string>()
  for (const { kind, name, createdAt } of copies) {
    const key = `${kind === 'volume' ? 'volume' : 'database'} ${name}`
    if (createdAt > (newest.get(key) ?? '')) newest.set(key, createdAt)
  }
  const found = new Map<string, string | null>()
  for (const { id, name, labels, data, database } of services) {
    if (data.localVolumes.length === 0 || labels[backupLabel] === 'false') continue
    const keys = data.localVolumes.map((volume) =>
      volume === database?.dumpedVolume ? `database ${name}` : `volume ${volume}`,
    )
    const times = keys.map((key) => newest.get(key) ?? null)
    found.set(
      id,
      times.reduce((a, b) => (a === null || b === null ? null : a < b ? a : b)),
    )
  }
  return found
}

/** One entry per volume or database. Backups that are damaged or failed their test do not count. */
export function newestBackups(copies: ReturnType<BackupStore['known']>, swarm: Swarm): NewestBackup[] {
  const newest = new Map<string, NewestBackup>()
  for (const copy of copies) {
    if (!belongsTo(copy, swarm) || !isUsable(copy)) continue
    const { kind, name, createdAt } = copy
    const dataId = dataIdOfCopy(copy)
    if (createdAt > (newest.get(dataId)?.createdAt ?? ''))
      newest.set(dataId, { dataId, kind, name, createdAt })
  }
  return [...newest.values()]
}

interface Parts {
  readonly clusters: Pick<Clusters, 'all' | 'picture' | 'setBackups' | 'onChange'>
  readonly book: Pick<DestinationBook, 'onChange'>
  readonly store: Pick<BackupStore, 'known'>
  /** Selects the clusters whose backups are in `store`. */
  readonly serves: (connection: { readonly demo: boolean }) => boolean
}

/** Recomputes coverage whenever services or backups change. Returns a function that unsubscribes. */
export function tellCoverage({ clusters, book, store, serves }: Parts): () => void {
  const told = new Map<string, readonly [services: unknown, copies: unknown]>()
  const look = (): void => {
    const copies = store.known()
    for (const connection of clusters.all().filter(serves)) {
      const { id } = connection
      const services = clusters.picture(id)?.services
      const [before, copiesBefore] = told.get(id) ?? []
      if (services === undefined || (before === services && copiesBefore === copies)) continue
      told.set(id, [services, copies])
      const own = copies.filter((copy) => belongsTo(copy, connection) && isUsable(copy))
      const found = coverage(services.values(), own)
      clusters.setBackups(id, found.size > 0 ? found : null)
    }
  }
  const stops = [clusters.onChange(look), book.onChange(look)]
  return () => stops.forEach((stop) => stop())
}
