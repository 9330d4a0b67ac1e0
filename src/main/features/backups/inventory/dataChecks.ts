// Reports to the alerts whether the stored backups of each volume and database can be trusted.
import { isDamaged } from '../../../../shared/storage/backup.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { WorkCheck } from '../../alerts/index.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { dataIdOfBackup } from './backupIdentity.ts'
import { findBackupProblems, isInUse, type BackupProblem } from './backupStatus.ts'

const PROBLEM_TITLES: Readonly<Record<BackupProblem['state'], (name: string) => string>> = {
  damaged: (name) => `A backup of ${name} is damaged`,
  untrusted: (name) => `A backup of ${name} could not be restored`,
  undersized: (name) => `A backup of ${name} is empty or much smaller than before`,
}

export const checkStoredBackups = (
  stored: readonly StoredBackup[],
  cluster: Pick<ClusterState, 'synced' | 'services'> | null,
): WorkCheck[] =>
  [...Map.groupBy(stored, dataIdOfBackup)].flatMap(([dataId, series]) => {
    const target = series[0]?.name ?? ''
    const problems = findBackupProblems(series)
    return Object.entries(PROBLEM_TITLES).flatMap(([state, title]): WorkCheck[] => {
      const about = `backup ${state} ${dataId}`
      const problem = problems.find((each) => each.state === state)
      // A failed test hides damage to older backups, but does not repair it.
      if (problem === undefined)
        return [{ about, state: state === 'damaged' && series.some(isDamaged) ? 'unknown' : 'ok' }]
      if (state === 'undersized' && !isInUse(series, cluster))
        return cluster?.synced === true ? [] : [{ about, state: 'unknown' }]
      return [
        { about, what: 'automation', target, text: title(target), because: problem.why, isBackup: true },
      ]
    })
  })
