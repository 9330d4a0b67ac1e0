// Finds the test that the status “Restore tested” refers to, and decides when a rule must run the next test.
import type { ActionOf } from '#shared/actions/index.ts'
import { isSound, retentionPolicy, type RestoreTest } from '#shared/storage/backup.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findExpiredBackups } from './retention.ts'

const DEFAULT_TEST_EVERY_DAYS = 7
/**
 * Makes a restore test due slightly early. A test that finished on Monday at 02:10 is less than a week old at
 * next Monday's 02:00 backup, so a weekly test would otherwise run every eight days. Likewise, a backup can expire
 * between this decision and the end of a long run.
 */
const TEST_MARGIN_MS = DAY_MS / 4

export type TestOptions = Pick<ActionOf<'backup.create'>, 'testEveryDays' | 'testVolumes' | 'keep'>

/**
 * Returns the latest test of a backup that is stored in the same destination and repository as the newest backup.
 * A passed test does not count if the backup's file has been lost since, or if it has an inconsistent database.
 * @param series the backups of one volume or database, newest first
 */
export function findCurrentTest(series: readonly StoredBackup[]): RestoreTest | undefined {
  const [newest] = series
  return series
    .filter(
      ({ destination, restic, tested }) =>
        tested !== undefined &&
        destination === newest?.destination &&
        restic?.repository === newest.restic?.repository,
    )
    .flatMap((backup) => (backup.tested?.passed === true && !isSound(backup) ? [] : (backup.tested ?? [])))
    .sort((a, b) => b.at.localeCompare(a.at))[0]
}

/** A test is due unless a recent one passed, and retention will keep the backup that passed it. */
export function isTestDue(
  backup: StoredBackup,
  series: readonly StoredBackup[],
  { testEveryDays = DEFAULT_TEST_EVERY_DAYS, testVolumes = false, keep }: TestOptions,
): boolean {
  const { ruleId, kind, createdAt, path } = backup
  if (ruleId === undefined || testEveryDays === 0 || (kind === 'volume' && !testVolumes)) return false
  const soon = new Date(Date.parse(createdAt) + TEST_MARGIN_MS)
  const all = [backup, ...series.filter((each) => each.path !== path)]
  const expired = findExpiredBackups(all, ruleId, retentionPolicy.parse(keep ?? {}), soon)
  return [all, all.filter((each) => !expired.includes(each))]
    .map(findCurrentTest)
    .some((test) => test?.passed !== true || soon.getTime() - Date.parse(test.at) >= testEveryDays * DAY_MS)
}
