// After each new backup, runs a restore test if one is due, and then applies the retention policy. The test
// comes first, so that older backups are kept if the new backup cannot be restored.
import { AppError } from '#shared/errors.ts'
import { isDamaged } from '#shared/storage/backup.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { isLowSpaceError } from './guardDiskSpace.ts'
import { findSizeDrops } from './retention.ts'
import { runTest, planTest } from './testBackup.ts'
import type { BackupTools } from '../backupTools.ts'
import { isTestDue, type TestOptions } from './testSchedule.ts'

/** Returns notes to show with the step, such as "deleted 2 older backups". Throws if the restore test fails. */
export async function* testAndPruneBackups(
  backup: StoredBackup,
  options: TestOptions,
  { tools, steps }: { readonly tools: BackupTools; readonly steps: StepTools },
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string[]> {
  const { destination, path, name } = backup
  const notes: string[] = []
  if (backup.onlyDatabase !== undefined)
    notes.push(`only the database ${backup.onlyDatabase}, because the root password is unknown`)
  if (isTestDue(backup, tools.storedBackups.seriesOf(backup), options)) {
    try {
      const engine = await steps.engine(signal)
      const plan = await planTest({ destination, copy: path, name }, { engine, tools, signal })
      notes.push(`restore tested: ${yield* runTest(plan, { tools, isScheduled: true }, signal)}`)
    } catch (thrown) {
      if (signal.aborted) throw thrown
      const error = toAppError(thrown, `Loading ${name}`)
      const message = `The backup of ${name} was written, but its restore test failed, so no older backup was deleted: ${error.message}`
      if (!isLowSpaceError(error)) throw new AppError(error.code, message, { hint: error.hint, cause: error })
      notes.push(`not tested, because ${backup.node} may not have space for a second copy`)
    }
  }
  if (backup.withoutData === true)
    notes.push('the service runs without its data, so its earlier backups are kept')
  else if (backup.empty === true) notes.push('the backup is empty')
  else if (findSizeDrops(tools.storedBackups.seriesOf(backup)).some(({ small }) => small.path === path))
    notes.push('much smaller than the previous backup')
  try {
    const { deleted, notes: spaceNotes } = await tools.storedBackups.prune(backup, options.keep, signal)
    if (deleted.length > 0) notes.push(`deleted ${pluralize(deleted.length, 'older backup')}`, ...spaceNotes)
  } catch (error) {
    if (!(error instanceof AppError) && !signal.aborted) throw error
    // A pruning error does not fail the backup. The next run deletes the remaining expired backups.
    notes.push(`older backups were not deleted${error instanceof AppError ? `: ${error.message}` : ''}`)
  }
  const damaged = tools.storedBackups.seriesOf(backup).filter(isDamaged)
  if (damaged.length > 0)
    notes.push(`${pluralize(damaged.length, 'older backup is', 'older backups are')} damaged`)
  return notes
}
