// Determines which services have a backup of their local volumes, and adds the result to the cluster state.
// Health warnings and the predicted impact of a node failure are based on this result.
import { isUsable } from '#shared/storage/backup.ts'
import { isOldBackup, type NewestBackup } from '#shared/storage/backupOverview.ts'
import type { ClusterState, ServiceBackups } from '#core/state/clusterState.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { Log } from '#core/deps.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { BackupStore } from '../backupTypes.ts'
import { backupLabel } from '../databases/databaseImages.ts'
import type { DestinationStore } from '../storage/destinationStore.ts'
import { belongsTo, dataIdOf, dataIdOfBackup, type Swarm } from './backupIdentity.ts'
import { cleanSource, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { isInBackup } from '#shared/storage/pathCoverage.ts'
import { localData } from '#shared/model/swarm/service.ts'
import type { Action, ActionOf } from '#shared/actions/index.ts'
import type { HostSummaries } from './hostSummaries.ts'
import type { PathBackup } from '#core/state/health/dataFacts.ts'

/** Rules change and backups age without an event. */
const REFRESH_INTERVAL_MS = 60_000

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
  for (const { id, data } of services.values()) if (localData(data).length > 0) found.set(id, [])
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
 * @param excluded the volumes and host paths that the user left out of a backup rule
 */
export function computeCoverage(
  { services, nodes }: Pick<ClusterState, 'services' | 'nodes'>,
  dataNodes: DataNodes,
  backups: readonly NewestBackup[],
  excluded: readonly string[] = [],
): ServiceBackups {
  const byName = Map.groupBy(backups, ({ name }) => name)
  const folders = backups.filter(({ name }) => isHostPath(name))
  const newest = (source: string, matches: (backup: NewestBackup) => boolean): string | null =>
    (isHostPath(source) ? folders.filter((each) => isInBackup(source, each)) : (byName.get(source) ?? []))
      .filter(matches)
      .map(({ createdAt }) => createdAt)
      .sort()
      .at(-1) ?? null
  const newestOnNode = (source: string, nodeId: string): string | null =>
    // A volume that looks local in the service spec can be a network share, created with `docker volume
    // create`. A share backup with the same name therefore counts too.
    newest(
      source,
      ({ dataId, name }) =>
        dataId.startsWith('share:') ||
        [nodeId, nodes.get(nodeId)?.hostname ?? nodeId].some(
          (node) =>
            dataId === dataIdOf({ source: { kind: 'volume', volume: name, node }, name, share: null }),
        ),
    )
  const found = new Map<string, string | null>()
  for (const { id, name, labels, data, database } of services.values()) {
    const sources = localData(data).filter(
      (source) =>
        source === database?.dumpedVolume ||
        !excluded.some((each) => isInFolder(data.boundFolders?.[source] ?? source, each) || each === source),
    )
    if (sources.length === 0 || labels[backupLabel] === 'false') continue
    const nodeIds = dataNodes.get(id) ?? []
    const times = sources.flatMap((source) => {
      if (source === database?.dumpedVolume) return newest(name, ({ kind }) => kind !== 'volume')
      if (nodeIds.length === 0) return newest(source, ({ kind }) => kind === 'volume')
      return nodeIds.map((nodeId) => newestOnNode(source, nodeId))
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
    const { kind, name, createdAt, hostPath } = backup
    const dataId = dataIdOfBackup(backup)
    if (createdAt > (newest.get(dataId)?.createdAt ?? ''))
      newest.set(dataId, { dataId, kind, name, createdAt, ...(hostPath && { hostPath }) })
  }
  return [...newest.values()]
}

export function findPathBackups(
  backups: ReturnType<BackupStore['listCached']>,
  swarm: Swarm,
): Map<string, PathBackup[]> {
  const all = backups.flatMap((backup) => {
    const { hostPath, node, service, dataId } = backup
    if (hostPath === undefined || !belongsTo(backup, swarm)) return []
    return { path: hostPath.path, node, service, isShare: dataId === `share:${hostPath.path}` }
  })
  return new Map(
    [...Map.groupBy(all, ({ path }) => path)].filter(([, series]) => series.some(({ isShare }) => isShare)),
  )
}

/** Leaves out the old backups of data that no scheduled action covers. */
export function withoutOutdated(
  backups: readonly NewestBackup[],
  scheduled: ReadonlyArray<Pick<ActionOf<'backup.create'>, 'sources' | 'stack' | 'hostFolders'>>,
  { services }: Pick<ClusterState, 'services'>,
): readonly NewestBackup[] {
  if (!backups.some(({ createdAt }) => isOldBackup(createdAt))) return backups
  const names = new Set(
    scheduled.flatMap(({ sources, stack, hostFolders = false }) =>
      sources.length > 0
        ? sources.map((source) => (source.kind === 'volume' ? cleanSource(source.volume) : source.service))
        : [...services.values()]
            .flatMap((service) =>
              stack === undefined || service.stack === stack
                ? [service.name, ...localData(service.data)]
                : [],
            )
            .filter((name) => hostFolders || !isHostPath(name)),
    ),
  )
  return backups.filter(({ name, createdAt }) => names.has(name) || !isOldBackup(createdAt))
}

interface CoverageDeps {
  readonly clusters: Pick<Clusters, 'all' | 'snapshot' | 'setBackups' | 'setDataFacts' | 'onChange'>
  readonly destinationStore: Pick<DestinationStore, 'onChange'>
  readonly store: Pick<BackupStore, 'listCached'>
  readonly log: Log
  readonly hostSummaries: HostSummaries
  readonly rules: (
    connectionId: string,
  ) => ReadonlyArray<{ readonly actions: readonly Action[]; readonly due: readonly Date[] }>
  /** Returns true if the connection's backups are kept in `store`. */
  readonly usesStore: (connection: { readonly demo: boolean }) => boolean
}

const listBackupActions = (rules: ReturnType<CoverageDeps['rules']>) =>
  rules.flatMap(({ actions }) => actions.filter((each) => each.kind === 'backup.create'))

/** Recomputes coverage whenever services, tasks or backups change. Returns a function that unsubscribes. */
export function publishCoverage({
  clusters,
  destinationStore: records,
  store,
  usesStore,
  rules,
  hostSummaries,
  log,
}: CoverageDeps): () => void {
  const lastRuns = new Map<string, { inputs: readonly unknown[]; dataNodes: DataNodes }>()
  let ruleCache = { backups: store.listCached(), byConnection: new Map<string, ReturnType<typeof rules>>() }
  const update = (): void => {
    const backups = store.listCached()
    for (const connection of clusters.all().filter(usesStore)) {
      const { id } = connection
      const state = clusters.snapshot(id)
      if (state === null) continue
      const onHost = hostSummaries.get(id)
      const inputs = [state.services, state.tasks, backups, onHost]
      const last = lastRuns.get(id)
      if (inputs.every((input, index) => input === last?.inputs[index])) continue
      const dataNodes = findDataNodes(state, last?.dataNodes)
      lastRuns.set(id, { inputs, dataNodes })
      if (last?.inputs.includes(backups) !== true || state.dataFacts?.pathBackups === undefined)
        clusters.setDataFacts(id, { pathBackups: findPathBackups(backups, connection) })
      // Rules are read from the database, so read them only once for each list of backups.
      if (ruleCache.backups !== backups) ruleCache = { backups, byConnection: new Map() }
      const active = ruleCache.byConnection.get(id) ?? rules(id)
      ruleCache.byConnection.set(id, active)
      const excluded = [
        ...listBackupActions(active).flatMap(({ exclude = [] }) => exclude),
        ...(onHost?.excluded ?? []),
      ].map(cleanSource)
      const newest = [...findNewestBackups(backups, connection), ...(onHost?.newest ?? [])]
      const found = computeCoverage(state, dataNodes, newest, excluded)
      const scheduled = [
        ...listBackupActions(active.filter(({ due }) => due.length > 0)),
        ...(onHost?.scheduled ?? []),
      ]
      const current = onHost?.newest === null ? newest : withoutOutdated(newest, scheduled, state)
      const covered =
        current.length === newest.length ? found : computeCoverage(state, dataNodes, current, excluded)
      const outdated = [...found].flatMap(([serviceId, at]) =>
        at !== null && covered.get(serviceId) === null ? serviceId : [],
      )
      const known = onHost?.newest === null ? new Map([...found].filter(([, at]) => at !== null)) : found
      clusters.setBackups(id, known.size > 0 ? known : null, outdated.length > 0 ? outdated : undefined)
    }
  }
  const stopRefreshing = startPeriodicJob({
    intervalMs: REFRESH_INTERVAL_MS,
    log,
    failureMessage: 'The backup coverage could not be refreshed',
    run: () => {
      ruleCache.byConnection.clear()
      for (const run of lastRuns.values()) run.inputs = []
      update()
    },
  })
  const disposers = [
    stopRefreshing,
    clusters.onChange(update),
    records.onChange(update),
    hostSummaries.onChange(update),
  ]
  return () => disposers.forEach((stop) => stop())
}
