// After each new backup, runs a restore test if one is due, and then applies the retention policy. The test
// comes first, so that older backups are kept if the new backup cannot be restored.
import type { ActionOf } from '../../../../shared/actions/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import { DAY_MS } from '../../../../shared/util/unitSizes.ts'
import type { StepTools } from '../../../core/actions/acceptedAction.ts'
import { pluralize } from '../../../core/actions/previewText.ts'
import type { StepProgress } from '../../../core/actions/steps.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { getFreeDiskBytes } from '../diskSpace.ts'
import { latestTest, findSizeDrops } from './retention.ts'
import { runTest, planTest } from './testBackup.ts'
import type { BackupTools } from '../backupTools.ts'
import { folderOf } from '../manifests.ts'
import { freeSpace } from '../restic/freeSpace.ts'

const DEFAULT_TEST_EVERY_DAYS = 7
/**
 * Makes a restore test due slightly early. A test that finished on Monday at 02:10 is less than a week old at
 * next Monday's 02:00 backup, so a weekly test would otherwise run every eight days.
 */
const TEST_MARGIN_MS = DAY_MS / 4

/** The largest volume to test on a node whose free disk space is unknown. */
const MAX_UNCHECKED_TEST_BYTES = 256 * 1024 ** 2

type TestOptions = Pick<ActionOf<'backup.create'>, 'testEveryDays' | 'testVolumes'>

/** After a failed test, every new backup is tested until one passes. A volume is not tested again after that. */
export function isTestDue(
  backup: StoredBackup,
  series: readonly StoredBackup[],
  { testEveryDays = DEFAULT_TEST_EVERY_DAYS, testVolumes = false }: TestOptions,
): boolean {
  if (backup.ruleId === undefined || testEveryDays === 0) return false
  const last = latestTest(series)
  if (backup.kind === 'volume') return testVolumes && last?.passed !== true
  if (last?.passed !== true) return true
  return Date.parse(backup.createdAt) - Date.parse(last.at) >= testEveryDays * DAY_MS - TEST_MARGIN_MS
}

/** A test unpacks a second copy of the files on a node that runs services, so it may use half of the free space. */
export const fitsOnDisk = (bytes: number, freeBytes: number | undefined): boolean =>
  bytes <= (freeBytes === undefined ? MAX_UNCHECKED_TEST_BYTES : freeBytes / 2)

function replacesRepository({ path, restic }: StoredBackup, series: readonly StoredBackup[]): boolean {
  const previous = series.find((each) => each.path !== path && folderOf(each.path) === folderOf(path))?.restic
  return restic !== undefined && previous !== undefined && previous.repository !== restic.repository
}

/** Returns notes to show with the step, such as "deleted 2 older backups". Throws if the restore test fails. */
export async function* testAndPruneBackups(
  backup: StoredBackup,
  { keep, ...testOptions }: TestOptions & Pick<ActionOf<'backup.create'>, 'keep'>,
  { tools, steps }: { readonly tools: BackupTools; readonly steps: StepTools },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string[]> {
  const { destination, path, name } = backup
  const notes: string[] = []
  if (isTestDue(backup, tools.copies.seriesOf(backup), testOptions)) {
    try {
      const engine = await steps.engine(signal)
      const plan = await planTest({ destination, copy: path, name }, { engine, tools, signal })
      if (backup.kind !== 'volume' || fitsOnDisk(backup.bytes, getFreeDiskBytes(tools).get(plan.node.id)))
        notes.push(`restore tested: ${yield* runTest(plan, tools, signal)}`)
      else notes.push(`not tested, because ${plan.node.hostname} may not have space for a second copy`)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      const message = `The backup of ${name} was written, but its restore test failed, so no older backup was deleted: ${error.message}`
      throw new AppError(error.code, message, { hint: error.hint, cause: error })
    }
  }
  if (replacesRepository(backup, tools.copies.seriesOf(backup)))
    notes.push('stored in full, because the data of earlier backups is damaged')
  if (backup.empty === true) notes.push('the backup is empty')
  else if (findSizeDrops(tools.copies.seriesOf(backup)).some(({ small }) => small.path === path))
    notes.push('much smaller than the previous backup')
  try {
    const deleted = await tools.copies.prune(backup, keep, signal)
    if (deleted.length > 0) notes.push(`deleted ${pluralize(deleted.length, 'older backup')}`)
    notes.push(...(await freeSpace(deleted, tools, signal)))
  } catch (error) {
    if (!(error instanceof AppError) && !signal.aborted) throw error
    // A pruning error does not fail the backup. The next run deletes the remaining expired backups.
    notes.push(`older backups were not deleted${error instanceof AppError ? `: ${error.message}` : ''}`)
  }
  return notes
}
