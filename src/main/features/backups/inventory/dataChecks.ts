// Reports to the alerts whether the stored backups of each volume and database can be trusted.
import { isDamaged } from '#shared/storage/backup.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { WorkCheck } from '../../alerts/index.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { dataIdOfBackup } from './backupIdentity.ts'
import { findBackupProblems, findDropAcrossNodes, isInUse, type BackupProblem } from './backupStatus.ts'
import { matchLeftData } from './leftData.ts'
import { needsPin } from '#shared/swarm/dataPin.ts'
import { localData } from '#shared/model/swarm/service.ts'

const PROBLEM_TITLES: Readonly<Record<BackupProblem['state'], (name: string) => string>> = {
  damaged: (name) => `A backup of ${name} is damaged`,
  untrusted: (name) => `A backup of ${name} could not be restored`,
  undersized: (name) => `A backup of ${name} is empty or much smaller than before`,
}

type Cluster = Pick<ClusterState, 'synced' | 'services' | 'tasks' | 'nodes'>

/** Catches a move that health did not see. If the service is pinned, a person has chosen its node. */
function findUnnoticedMove(
  series: readonly StoredBackup[],
  sameName: readonly StoredBackup[],
  cluster: Cluster | null,
): BackupProblem[] {
  const drop = sameName[0] === series[0] ? findDropAcrossNodes(series, sameName, () => false) : null
  if (drop === null) return []
  if (cluster?.synced !== true) return [drop]
  const users = [...cluster.services.values()].filter(({ data }) =>
    localData(data).includes(series[0]?.name ?? ''),
  )
  return users.length === 1 && users.every((each) => needsPin(each, cluster.nodes)) ? [drop] : []
}

export function checkStoredBackups(stored: readonly StoredBackup[], cluster: Cluster | null): WorkCheck[] {
  const byName = Map.groupBy(stored, ({ name }) => name)
  return [...Map.groupBy(stored, dataIdOfBackup)].flatMap(([dataId, series]) => {
    const [newest] = series
    if (newest === undefined) return []
    const target = newest.name
    const problems = [
      ...findBackupProblems(series),
      ...findUnnoticedMove(series, byName.get(target) ?? [], cluster),
    ]
    return Object.entries(PROBLEM_TITLES).flatMap(([state, title]): WorkCheck[] => {
      const about = `backup ${state} ${dataId}`
      const problem = problems.find((each) => each.state === state)
      // A failed test hides damage to older backups, but does not repair it.
      if (problem === undefined)
        return [{ about, state: state === 'damaged' && series.some(isDamaged) ? 'unknown' : 'ok' }]
      if (state === 'undersized' && (problem.isReported === true || matchLeftData(newest, cluster) !== null))
        return [{ about, state: 'unknown' }]
      if (state === 'undersized' && !isInUse(series, cluster))
        return cluster?.synced === true ? [] : [{ about, state: 'unknown' }]
      return [
        { about, what: 'automation', target, text: title(target), because: problem.why, isBackup: true },
      ]
    })
  })
}
