// Checks whether other backups, such as a manual one, have made up for a rule's failed run.
import { isSound } from '#shared/storage/backup.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { BackupTools } from '../backupTools.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { planDefinition } from '../clusterDefinitions/captureDefinition.ts'
import { dataIdOf, dataIdOfBackup } from '../inventory/backupIdentity.ts'
import { readPlan } from '../inventory/readDataInventory.ts'
import type { BackupAction, BackupItem } from './backupPlan.ts'

export interface FailedRun {
  /** When the first attempt started. */
  readonly since: string
  readonly failedAt: string
}

/** @param stored the cluster's backups */
export async function isBackedUp(
  actions: readonly BackupAction[],
  { since, failedAt }: FailedRun,
  stored: readonly StoredBackup[],
  context: ActionContext<BackupTools>,
): Promise<boolean> {
  const good = stored.filter((each) => each.createdAt >= since && isSound(each) && each.withoutData !== true)
  const backupsPerItem: StoredBackup[][] = []
  for (const action of actions) {
    const byDataId = Map.groupBy(
      good.filter(({ destination }) => destination === action.destination),
      dataIdOfBackup,
    )
    for (const item of (await readPlan(action, context)).items) {
      if (item.kind === 'missing') return false
      const backups = byDataId.get(dataIdOf(item.data))?.filter((each) => covers(each, item)) ?? []
      if (backups.length === 0) return false
      backupsPerItem.push(backups)
    }
    if (!(await hasDefinition(action, since, context))) return false
  }
  const isNewer = ({ createdAt }: StoredBackup): boolean => createdAt > failedAt
  // If the run stored all of its data and still failed, it is unknown which item failed.
  return (
    backupsPerItem.some((backups) => backups.every(isNewer)) ||
    (backupsPerItem.length > 0 && backupsPerItem.every((backups) => backups.some(isNewer)))
  )
}

const covers = ({ hostPath }: StoredBackup, item: BackupItem): boolean =>
  item.kind !== 'volume' ||
  (item.abandoned === undefined &&
    (hostPath?.excluded ?? []).every(({ path }) =>
      item.omitted?.some((each) => isInFolder(`${hostPath?.path}/${path}`, each)),
    ))

async function hasDefinition(
  action: BackupAction,
  since: string,
  context: ActionContext<BackupTools>,
): Promise<boolean> {
  const series = await planDefinition(action, context)
  if (series === null) return true
  const all = await context.tools.definitions.listOfSwarm(action.destination, series.swarmId, context.signal)
  return all.some(
    ({ createdAt, stack, fileProblem, secretValues }) =>
      createdAt >= since &&
      fileProblem === undefined &&
      (stack === null || stack === series.stack) &&
      (secretValues || action.secretValues !== true),
  )
}
