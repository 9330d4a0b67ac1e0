// Gives one caller access to the stored backups. New backups are tagged with the swarm and the automation
// rule. If the caller's token is limited to this cluster, only this swarm's backups are available.
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { hasDamagedData, retentionPolicy, type RetentionPolicy } from '#shared/storage/backup.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import type {
  BackupStore,
  ScopedBackups,
  BackupRef,
  IdentifiedBackup,
  NewBackup,
  Pruner,
  StoredBackup,
} from './backupTypes.ts'
import { belongsTo, dataIdOfBackup, type Swarm } from './inventory/backupIdentity.ts'
import type { DefinitionStore } from './clusterDefinitions/definitionStore.ts'
import { toFailedTest, folderOf, isEmptySummary } from './manifests.ts'
import { findExpiredBackups } from './maintenance/retention.ts'
import { matchLeftData } from './inventory/leftData.ts'
import type { SwarmObjects } from './inventory/findClusterData.ts'

interface Deps {
  readonly store: BackupStore
  readonly definitions: Pick<DefinitionStore, 'listOfSwarm'>
  /** Read on each use, because the swarm ID is unknown until the cluster is connected. */
  readonly swarm: () => Swarm
  readonly state?: () => SwarmObjects | null
  readonly pruneRepository: Pruner['prune']
  readonly log: Log
  readonly now?: () => Date
}

const RECORD_TIMEOUT_MS = 30_000

export function createScopedBackups(
  { store, definitions, swarm, state = () => null, pruneRepository, log, now = () => new Date() }: Deps,
  { access, ruleId }: Caller,
): ScopedBackups {
  const isRestricted = (access?.clusters ?? null) !== null
  const filterBySwarm = (backups: readonly StoredBackup[]): StoredBackup[] => {
    const current = swarm()
    return backups.filter((backup) => belongsTo(backup, current))
  }
  const isOwn: ScopedBackups['isOwn'] = (backup) => belongsTo(backup, swarm())
  const listOwn: ScopedBackups['listOwn'] = async (destination, signal) =>
    filterBySwarm(await store.list(destination, signal))
  const find: ScopedBackups['find'] = async (backup, signal) => {
    const found = await store.find(backup, signal)
    if (!isRestricted || isOwn(found)) return found
    throw new AppError(
      'access.denied',
      `Your token is limited to specific clusters, and this backup does not belong to ${swarm().name}.`,
    )
  }
  const checkAccess = async (backup: BackupRef, signal: AbortSignal): Promise<void> => {
    if (isRestricted) await find(backup, signal)
  }
  const identify = (backup: NewBackup): IdentifiedBackup => {
    const { swarmId, name } = swarm()
    if (swarmId === undefined)
      throw new AppError('connection.notConnected', `The swarm ID of ${name} is not known yet.`)
    return { ...backup, swarmId, dataId: dataIdOfBackup(backup), ...(ruleId === undefined ? {} : { ruleId }) }
  }
  const selectSeries = (backups: readonly StoredBackup[], backup: StoredBackup): StoredBackup[] =>
    filterBySwarm(backups).filter(
      (each) => each.destination === backup.destination && dataIdOfBackup(each) === dataIdOfBackup(backup),
    )
  const isWithoutData = (backup: NewBackup): boolean => matchLeftData(backup, state())?.isSubstitute === true
  const findExpired = (series: readonly StoredBackup[], keep: RetentionPolicy): StoredBackup[] => {
    // A rule that names the old node keeps backing up the data that the service left there.
    const left = series[0] && matchLeftData(series[0], state())
    return findExpiredBackups(series, ruleId, keep, now()).filter(
      ({ createdAt }) => left?.isSubstitute !== false || (left.since !== undefined && createdAt > left.since),
    )
  }
  const getEffectiveRetention = (keep: RetentionPolicy | undefined): RetentionPolicy | undefined =>
    keep ?? (ruleId === undefined ? undefined : retentionPolicy.parse({}))
  const withoutReferenced = async (
    expired: readonly StoredBackup[],
    signal: AbortSignal,
    expiredDefinitions: readonly string[] = [],
  ): Promise<StoredBackup[]> => {
    const [first] = expired
    if (first?.swarmId === undefined) return []
    const referenced = new Set(
      (await definitions.listOfSwarm(first.destination, first.swarmId, signal)).flatMap(
        ({ path, fileProblem, backups }) =>
          fileProblem !== undefined || expiredDefinitions.includes(path) ? [] : backups,
      ),
    )
    return expired.filter(({ path }) => !referenced.has(path))
  }
  const getPruner = (): Pruner => ({ swarmId: swarm().swarmId, prune: pruneRepository })
  const recordDamage: ScopedBackups['recordDamage'] = (repository, signal) =>
    store.recordDamage(repository, swarm().swarmId, signal)

  return {
    recordDamage,
    isOwn,
    find: async (backup, signal) => {
      const found = await find(backup, signal)
      // The callers read the backup later, so their previews must already refuse.
      if (found.encrypted) store.passphraseOf(found.destination)
      return found
    },
    listOwn,
    list: (destination, signal) =>
      isRestricted ? listOwn(destination, signal) : store.list(destination, signal),
    listWrittenSince: (destination, since) =>
      filterBySwarm(store.listCached()).filter(
        (each) =>
          each.createdAt >= since &&
          each.createdAt <= now().toISOString() &&
          each.destination === destination &&
          each.ruleId === ruleId,
      ),
    seriesOf: (backup) => selectSeries(store.listCached(), backup),
    add: async (destination, backup, data, signal) =>
      store.add(
        destination,
        { ...identify(backup), ...(isWithoutData(backup) && { withoutData: true }) },
        data,
        signal,
      ),
    chooseRepository: async (destination, backup, signal) =>
      store.chooseRepository(destination, identify(backup), signal),
    isIncremental: (destination) => store.isIncremental(destination),
    openRepository: (destination, path, signal) => store.openRepository(destination, path, signal),
    openRepositoryOf: async (backup, signal) => {
      await checkAccess(backup, signal)
      return store.openRepositoryOf(backup, signal)
    },
    async *read(backup, signal) {
      await checkAccess(backup, signal)
      yield* store.read(backup, signal)
    },
    remove: async (destination, paths, signal) => {
      for (const path of paths) await checkAccess({ destination, path }, signal)
      return store.remove(destination, paths, getPruner(), signal)
    },
    wouldDelete: async (destination, dataIds, requested, signal, expiredDefinitions) => {
      const keep = getEffectiveRetention(requested)
      if (keep === undefined) return []
      const byData = Map.groupBy(await listOwn(destination, signal), dataIdOfBackup)
      const expired = [...new Set(dataIds)].flatMap((dataId) => {
        const series = byData.get(dataId) ?? []
        if (series[0] === undefined) return []
        // Assume that the next backup is healthy and as large as the newest backup. That is the worst case,
        // because retention then deletes the most backups.
        const { tested: _, fileProblem: __, empty: ___, ...newest } = series[0]
        const next = {
          ...newest,
          dataId,
          ruleId,
          createdAt: now().toISOString(),
          withoutData: isWithoutData(newest),
        }
        return findExpired([next, ...series], keep)
      })
      return withoutReferenced(expired, signal, expiredDefinitions)
    },
    prune: async (added, requested, signal) => {
      const keep = getEffectiveRetention(requested)
      if (keep === undefined) return { deleted: [], notes: [] }
      // Backups of the same data can be in several folders, for example if the connection was renamed, or if
      // a network share's volume was renamed.
      const folders = [added, ...selectSeries(store.listCached(), added)].map(({ path }) => folderOf(path))
      const series = selectSeries(await store.listFolders(added.destination, folders, signal), added)
      // Never delete the backup that was just added, even if a concurrent run created a newer one.
      const expired = await withoutReferenced(
        findExpired(series, keep).filter(({ path }) => path !== added.path),
        signal,
      )
      const paths = expired.map(({ path }) => path)
      return store.remove(added.destination, paths, getPruner(), signal)
    },
    recordLoad: async (backup, result) => {
      const at = now().toISOString()
      const tested =
        'holds' in result ? { at, passed: true, detail: result.holds } : toFailedTest(result.error, at)
      if (tested === null) return
      const signal = abortAfter(RECORD_TIMEOUT_MS)
      try {
        await checkAccess(backup, signal)
        const { restic } = await store.updateManifest(
          backup,
          { tested, ...(isEmptySummary(tested.detail) ? { empty: true } : {}) },
          signal,
        )
        if (restic !== undefined && hasDamagedData({ tested }))
          await recordDamage({ destination: backup.destination, path: restic.repository }, signal)
      } catch (error) {
        log('warn', 'The result of a restore could not be recorded', {
          path: backup.path,
          error: String(error),
        })
      }
    },
  }
}
