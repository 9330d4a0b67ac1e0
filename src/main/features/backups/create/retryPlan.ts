// Finds the work that is left when a rule retries a backup. Copying finished data again would interrupt its
// services again, and push older backups out of the retention policy.
import { AppError } from '#shared/errors.ts'
import { isSound } from '#shared/storage/backup.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { checkReachability } from '../../nodes/index.ts'
import type { BackupTools } from '../backupTools.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { dataIdOf, dataIdOfBackup } from '../inventory/backupIdentity.ts'
import { readPlan } from '../inventory/readDataInventory.ts'
import type { BackupAction, BackupItem, VolumeItem } from './backupPlan.ts'
import { isPauseTooLong } from './choosePause.ts'

/** If this many new backups of the same data are faulty, another copy will not help. */
const MAX_FAULTY_BACKUPS = 2

/** The latest copy that exceeded its pause, by rule and data. A retry would only pause the database again. */
const slowCopies = new Map<string, { readonly at: string; readonly error: AppError }>()

export function recordFailure(
  { data }: Pick<VolumeItem, 'data'>,
  error: unknown,
  { caller }: BackupTools,
): void {
  if (isPauseTooLong(error))
    slowCopies.set(`${caller.ruleId} ${dataIdOf(data)}`, { at: new Date().toISOString(), error })
}

/**
 * Returns the item's backup from an earlier attempt, an error if the item cannot be backed up, or undefined if it
 * still has to be copied.
 */
export function findKnownResult(
  item: BackupItem,
  { destination }: BackupAction,
  { caller: { ruleId, retryingSince }, storedBackups }: BackupTools,
): StoredBackup | AppError | undefined {
  if (item.kind === 'missing') return item.error
  // Fail a scheduled backup of a volume that the service no longer uses. Otherwise the rule would report
  // success while the service's current data has no backup.
  if (item.kind === 'volume' && item.abandoned !== undefined && ruleId !== undefined) return item.abandoned
  if (retryingSince === undefined) return undefined
  const slow = slowCopies.get(`${ruleId} ${dataIdOf(item.data)}`)
  if (slow !== undefined && slow.at >= retryingSince) return slow.error
  const written = storedBackups
    .listWrittenSince(destination, retryingSince)
    .filter((backup) => dataIdOfBackup(backup) === dataIdOf(item.data))
  if (written.some(isSound) || written.length < MAX_FAULTY_BACKUPS) return written.find(isSound)
  return new AppError('backup.damaged', `The new backups of ${item.data.name} did not pass their checks.`, {
    hint: 'See the cause on the Backups page, then run the rule again.',
  })
}

/**
 * Returns why a retry could not back up any of the remaining data, or null.
 * @param probeDestination throws if the destination cannot store a file
 */
export async function findObstacle(
  actions: readonly BackupAction[],
  context: ActionContext<BackupTools>,
  probeDestination: (name: string) => Promise<void>,
): Promise<string | null> {
  let obstacle: string | null = null
  for (const action of actions)
    try {
      const hasWork = await hasReadableData(action, context)
      await probeDestination(action.destination)
      if (hasWork) return null
    } catch (error) {
      if (!(error instanceof AppError) || context.signal.aborted) throw error
      obstacle ??= error.message
    }
  return obstacle
}

/** Returns false if no data remains. Throws if none of the remaining data can be read. */
async function hasReadableData(action: BackupAction, context: ActionContext<BackupTools>): Promise<boolean> {
  const { tools, signal } = context
  const nodes = [...(await tools.clusterState(signal)).nodes.values()]
  let error: AppError | undefined
  for (const item of (await readPlan(action, context)).items) {
    const known = findKnownResult(item, action, tools)
    if (known instanceof AppError) error ??= known
    if (known !== undefined) continue
    // The plan has a volume only if its node responded, but it learns about databases from the manager.
    const node = nodes.find(
      ({ hostname, state }) => item.kind === 'database' && hostname === item.data.node && state === 'ready',
    )
    if (
      item.kind !== 'database' ||
      (node && (await checkReachability(tools, node.id, signal)).kind === 'reached')
    )
      return true
    error ??= new AppError(
      'engine.conflict',
      `${item.data.node} cannot be reached, so ${item.data.name} cannot be backed up.`,
    )
  }
  if (error !== undefined) throw error
  return false
}
