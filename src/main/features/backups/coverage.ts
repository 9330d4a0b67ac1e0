// Determines which services have a backup of their node-local data, and adds that to the cluster state for
// health findings and node failure forecasts.
import { isUsable, type BackupManifest } from '../../../shared/model/backup.ts'
import type { NewestBackup } from '../../../shared/model/backupOverview.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { ServiceBackups } from '../../core/state/clusterState.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { BackupStore } from './backupTypes.ts'
import { backupLabel } from './databaseImages.ts'
import type { DestinationStore } from './destinationStore.ts'
import { belongsTo, dataIdOfBackup, type Swarm } from './backupIdentity.ts'

type Backup = Pick<BackupManifest, 'kind' | 'name' | 'createdAt'>

/** @param backups this cluster's backups only */
export function computeCoverage(services: Iterable<Service>, backups: readonly Backup[]): ServiceBackups {
  const newest = new Map<string, string>()
  for (const { kind, name, createdAt } of backups) {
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
export function findNewestBackups(
  backups: ReturnType<BackupStore['listCached']>,
  swarm: Swarm,
): NewestBackup[] {
  const newest = new Map<string, NewestBackup>()
  for (const backup of backups) {
    if (!belongsTo(backup, swarm) || !isUsable(backup)) continue
    const { kind, name, createdAt } = backup
    const dataId = dataIdOfBackup(backup)
    if (createdAt > (newest.get(dataId)?.createdAt ?? ''))
      newest.set(dataId, { dataId, kind, name, createdAt })
  }
  return [...newest.values()]
}

interface CoverageDeps {
  readonly clusters: Pick<Clusters, 'all' | 'snapshot' | 'setBackups' | 'onChange'>
  readonly destinationStore: Pick<DestinationStore, 'onChange'>
  readonly store: Pick<BackupStore, 'listCached'>
  /** Selects the clusters whose backups are in `store`. */
  readonly serves: (connection: { readonly demo: boolean }) => boolean
}

/** Recomputes coverage whenever services or backups change. Returns a function that unsubscribes. */
export function publishCoverage({
  clusters,
  destinationStore: records,
  store,
  serves,
}: CoverageDeps): () => void {
  const lastInputs = new Map<string, readonly [services: unknown, copies: unknown]>()
  const update = (): void => {
    const backups = store.listCached()
    for (const connection of clusters.all().filter(serves)) {
      const { id } = connection
      const services = clusters.snapshot(id)?.services
      const [previousServices, previousBackups] = lastInputs.get(id) ?? []
      if (services === undefined || (previousServices === services && previousBackups === backups)) continue
      lastInputs.set(id, [services, backups])
      const own = backups.filter((backup) => belongsTo(backup, connection) && isUsable(backup))
      const found = computeCoverage(services.values(), own)
      clusters.setBackups(id, found.size > 0 ? found : null)
    }
  }
  const disposers = [clusters.onChange(update), records.onChange(update)]
  return () => disposers.forEach((stop) => stop())
}
