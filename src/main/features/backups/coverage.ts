// Determines which services have a backup of their local volumes, and adds the result to the cluster state.
// Health warnings and the predicted impact of a node failure are based on this result.
import { isUsable } from '../../../shared/model/backup.ts'
import type { NewestBackup } from '../../../shared/model/backupOverview.ts'
import type { ClusterState, ServiceBackups } from '../../core/state/clusterState.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { BackupStore } from './backupTypes.ts'
import { backupLabel } from './databaseImages.ts'
import type { DestinationStore } from './destinationStore.ts'
import { belongsTo, dataIdOf, dataIdOfBackup, type Swarm } from './backupIdentity.ts'

/** The IDs of the nodes that hold each service's local volumes, by service ID. */
type DataNodes = ReadonlyMap<string, readonly string[]>

/**
 * Finds the nodes that hold each service's data. Reuses the nodes from `previous` if a service has no
 * running task or its tasks are not loaded.
 */
export function findDataNodes(
  { services, tasks }: Pick<ClusterState, 'services' | 'tasks'>,
  previous?: DataNodes,
): DataNodes {
  const found = new Map<string, string[]>()
  for (const { id, data } of services.values()) if (data.localVolumes.length > 0) found.set(id, [])
  for (const { serviceId, nodeId, phase } of tasks.values())
    if (nodeId !== null && phase === 'running') found.get(serviceId)?.push(nodeId)
  return new Map([...found].map(([id, nodes]) => [id, nodes.length > 0 ? nodes : (previous?.get(id) ?? [])]))
}

/**
 * Returns when each service was last backed up, based on its least recently backed up volume. The time is
 * null if any volume has no backup.
 *
 * Local volumes with the same name hold different data on each node, so each node needs its own backup. If a
 * service's nodes are unknown, a backup from any node counts.
 */
export function computeCoverage(
  { services, nodes }: Pick<ClusterState, 'services' | 'nodes'>,
  dataNodes: DataNodes,
  backups: readonly NewestBackup[],
): ServiceBackups {
  const byName = Map.groupBy(
    backups.toSorted((a, b) => b.createdAt.localeCompare(a.createdAt)),
    ({ name }) => name,
  )
  const newest = (name: string, matches: (backup: NewestBackup) => boolean): string | null =>
    byName.get(name)?.find(matches)?.createdAt ?? null
  const newestOnNode = (volume: string, nodeId: string): string | null => {
    const ids = [nodeId, nodes.get(nodeId)?.hostname ?? nodeId].map((node) =>
      dataIdOf({ source: { kind: 'volume', volume, node }, name: volume, share: null }),
    )
    // A volume that looks local in the service spec can be a network share, created with `docker volume
    // create`. A share backup with the same name therefore counts too.
    return newest(volume, ({ dataId }) => ids.includes(dataId) || dataId.startsWith('share:'))
  }
  const found = new Map<string, string | null>()
  for (const { id, name, labels, data, database } of services.values()) {
    if (data.localVolumes.length === 0 || labels[backupLabel] === 'false') continue
    const nodeIds = dataNodes.get(id) ?? []
    const times = data.localVolumes.flatMap((volume) => {
      if (volume === database?.dumpedVolume) return newest(name, ({ kind }) => kind !== 'volume')
      if (nodeIds.length === 0) return newest(volume, ({ kind }) => kind === 'volume')
      return nodeIds.map((nodeId) => newestOnNode(volume, nodeId))
    })
    found.set(
      id,
      times.reduce((a, b) => (a === null || b === null ? null : a < b ? a : b)),
    )
  }
  return found
}

/** Returns the newest backup of each volume or database. Ignores backups that are damaged or failed a test. */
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
  /** Returns true if the connection's backups are kept in `store`. */
  readonly usesStore: (connection: { readonly demo: boolean }) => boolean
}

/** Recomputes coverage whenever services, tasks or backups change. Returns a function that unsubscribes. */
export function publishCoverage({
  clusters,
  destinationStore: records,
  store,
  usesStore,
}: CoverageDeps): () => void {
  const lastRuns = new Map<string, { inputs: readonly unknown[]; dataNodes: DataNodes }>()
  const update = (): void => {
    const backups = store.listCached()
    for (const connection of clusters.all().filter(usesStore)) {
      const { id } = connection
      const state = clusters.snapshot(id)
      if (state === null) continue
      const inputs = [state.services, state.tasks, backups]
      const last = lastRuns.get(id)
      if (inputs.every((input, index) => input === last?.inputs[index])) continue
      const dataNodes = findDataNodes(state, last?.dataNodes)
      lastRuns.set(id, { inputs, dataNodes })
      const found = computeCoverage(state, dataNodes, findNewestBackups(backups, connection))
      clusters.setBackups(id, found.size > 0 ? found : null)
    }
  }
  const disposers = [clusters.onChange(update), records.onChange(update)]
  return () => disposers.forEach((stop) => stop())
}
