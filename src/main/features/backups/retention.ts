// Decides which backups may be deleted, and which are suspiciously small. Pure.
// A series is the backups of one swarm and data id at one destination, newest first.
import {
  isUsable,
  type BackupManifest,
  type RestoreTest,
  type RetentionPolicy,
} from '../../../shared/model/backup.ts'
import type { StoredBackup } from './backupTypes.ts'
import { isLegacy } from './identity.ts'

export const DAY_MS = 24 * 60 * 60_000
/** A backup is much smaller if it has less than this fraction of the previous size, and lost at least `MIN_DROP_BYTES`. */
const DROP_RATIO = 0.5
const MIN_DROP_BYTES = 4096

type Series = readonly StoredBackup[]

/** A backup that is empty or much smaller than the one before it. */
export interface SizeDrop {
  /** Null if the data has been empty since its first backup. */
  readonly full: StoredBackup | null
  readonly small: StoredBackup
}

export const isDrop = (before: StoredBackup, after: StoredBackup): boolean =>
  (after.empty === true && before.empty !== true) ||
  (after.bytes < before.bytes * DROP_RATIO && before.bytes - after.bytes >= MIN_DROP_BYTES)

const acceptedAt = (series: Series): string | undefined =>
  series
    .flatMap(({ sizeAcceptedAt }) => sizeAcceptedAt ?? [])
    .sort()
    .at(-1)

/** The drops that the user has not accepted, newest first. A drop lasts even if the data grows again, because new data is not the lost data. */
export function findSizeDrops(series: Series): SizeDrop[] {
  const since = acceptedAt(series)
  // A full backup that failed a test may still be the only one with the data.
  const compared = series.filter(
    ({ createdAt, fileProblem }) => fileProblem === undefined && createdAt >= (since ?? ''),
  )
  const drops = compared.flatMap((small, index): SizeDrop[] => {
    const full = compared[index + 1]
    return full !== undefined && isDrop(full, small) ? [{ full, small }] : []
  })
  const [newest] = compared
  if (drops.length === 0 && since === undefined && newest?.empty === true)
    return [{ full: null, small: newest }]
  return drops
}

/** The last full backup before each drop and, if it failed a test, the last usable one. */
export const findProtectedBackups = (series: Series): Set<StoredBackup> =>
  new Set(
    findSizeDrops(series).flatMap(({ full }) =>
      full === null ? [] : [full, ...series.slice(series.indexOf(full)).filter(isUsable).slice(0, 1)],
    ),
  )

/** The backups that a rule deletes: only its own. Without `ruleId`, only manual backups are deleted. */
export function findExpiredBackups(
  series: Series,
  ruleId: string | undefined,
  keep: RetentionPolicy,
  now: Date,
): StoredBackup[] {
  // The first small backup is kept too: it is the evidence of the drop.
  const spared = new Set([
    ...findProtectedBackups(series),
    ...findSizeDrops(series).map(({ small }) => small),
  ])
  const lastPassed = series.find((backup) => isUsable(backup) && backup.tested !== undefined)
  if (lastPassed !== undefined && latestTest(series)?.passed === false) spared.add(lastPassed)
  const cutoff = now.getTime() - keep.days * DAY_MS
  const expired: StoredBackup[] = []
  let usable = 0
  for (const backup of series) {
    if (isLegacy(backup) || backup.ruleId !== ruleId) continue
    if (usable >= keep.copies && Date.parse(backup.createdAt) <= cutoff && !spared.has(backup))
      expired.push(backup)
    // Backups from a clock that was ahead must not displace newer ones.
    if (isUsable(backup) && Date.parse(backup.createdAt) <= now.getTime()) usable += 1
  }
  return expired
}

export const latestTest = (series: Series): RestoreTest | undefined =>
  series
    .flatMap(({ tested, earlierTest }) => [tested ?? [], earlierTest ?? []].flat())
    .sort((a, b) => b.at.localeCompare(a.at))[0]

/** Fields that the next manifest of a series inherits, because retention deletes the manifests that hold them. */
export function getInheritedFields(series: Series): Pick<BackupManifest, 'earlierTest' | 'sizeAcceptedAt'> {
  const earlierTest = latestTest(series)
  const sizeAcceptedAt = acceptedAt(series)
  return {
    ...(earlierTest === undefined ? {} : { earlierTest }),
    ...(sizeAcceptedAt === undefined ? {} : { sizeAcceptedAt }),
  }
}
