import type { RetentionPolicy } from '#shared/storage/backup.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { seriesIdOf } from '../inventory/backupIdentity.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findProtectedBackups } from '../maintenance/retention.ts'
import type { StoredDefinition } from './definitionStore.ts'

const missingCountOf = ({ tested, missingCount }: StoredDefinition): number =>
  tested?.missingCount ?? missingCount

/**
 * Returns the cluster definitions that expire once `added` is stored. The definition with the fewest missing
 * items is always kept, so that incomplete backups cannot push out the last complete backup. So is the
 * definition of a data backup that is protected after a size drop.
 * @param earlier the other definitions of the same swarm, stack and backup rule, newest first
 * @param backups the swarm's data backups at the destination, newest first
 * @param retryingSince the start of the backup that `added` retries. It replaces the definitions of the earlier attempts.
 */
export function findExpiredDefinitions(
  earlier: readonly StoredDefinition[],
  added: Pick<StoredDefinition, 'createdAt' | 'missingCount'>,
  keep: RetentionPolicy,
  backups: readonly StoredBackup[],
  retryingSince?: string,
): StoredDefinition[] {
  const candidates = earlier.filter(({ format, createdAt }) => format === 1 && createdAt <= added.createdAt)
  const intact = candidates.filter(
    (each) => each.fileProblem === undefined && missingCountOf(each) <= each.missingCount,
  )
  const [mostComplete] = intact
    .filter(({ missingCount }) => missingCount < added.missingCount)
    .sort((a, b) => a.missingCount - b.missingCount)
  const protectedDefinitions = new Set([
    mostComplete,
    ...[...Map.groupBy(backups, seriesIdOf).values()]
      .flatMap((series) => [...findProtectedBackups(series)])
      .map(({ path }) =>
        candidates.find((each) => each.fileProblem === undefined && each.backups.includes(path)),
      ),
  ])
  const cutoff = Date.parse(added.createdAt) - keep.days * DAY_MS
  let keptCount = 1
  return candidates.filter((each) => {
    if (retryingSince !== undefined && each.createdAt >= retryingSince) return !protectedDefinitions.has(each)
    const isExpired =
      keptCount >= keep.copies && Date.parse(each.createdAt) <= cutoff && !protectedDefinitions.has(each)
    if (intact.includes(each)) keptCount += 1
    return isExpired
  })
}
