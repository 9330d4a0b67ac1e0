// Decides which backups may be deleted, and which are suspiciously small.
// A series is the list of backups of one volume or database at one destination, newest first.
import {
  hasDamagedData,
  isSound,
  isUsable,
  type BackupManifest,
  type RestoreTest,
  type RetentionPolicy,
} from '#shared/storage/backup.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { isLegacy, seriesIdOf } from '../inventory/backupIdentity.ts'

/**
 * A size drop is reported if a backup shrinks below this fraction of its previous size, and by at least
 * `MIN_DROP_BYTES`.
 */
const DROP_RATIO = 0.5
const MIN_DROP_BYTES = 4096

type Series = readonly StoredBackup[]

/** A backup that is empty or much smaller than the one before it. */
export interface SizeDrop {
  /** The last backup before the size dropped. */
  readonly full: StoredBackup
  readonly small: StoredBackup
  /** Set if the size dropped because the service left its data, and the user chose to continue without it. */
  readonly cause?: StoredBackup
}

/**
 * Only a restore test shows that a MySQL or MongoDB dump is empty. An untested dump that was no larger was empty
 * too.
 */
const wasEmptyToo = (before: StoredBackup, after: StoredBackup): boolean =>
  before.empty === true ||
  (['mysql', 'mongodb'].includes(before.kind) &&
    (before.tested === undefined || before.tested.inferred === true) &&
    before.bytes <= after.bytes)

/** A Redis that has lost its mount has lost data. Backups from earlier releases do not say whether it had one. */
const staysCache = (before: StoredBackup, after: StoredBackup): boolean =>
  after.cache === true && before.cache !== false

export const isSizeDrop = (before: StoredBackup, after: StoredBackup): boolean =>
  !staysCache(before, after) &&
  ((after.empty === true && !wasEmptyToo(before, after)) ||
    (after.bytes < before.bytes * DROP_RATIO && before.bytes - after.bytes >= MIN_DROP_BYTES))

const acceptedAt = (series: Series): string | undefined =>
  series
    .map(({ sizeAcceptedAt }) => sizeAcceptedAt)
    .filter((at) => at !== undefined)
    .sort()
    .at(-1)

/**
 * Finds the points at which the backups became much smaller, newest first. Drops that the user has accepted
 * are omitted. A drop is still reported if later backups grow again, because data may still be missing.
 */
export function findSizeDrops(series: Series): SizeDrop[] {
  const since = acceptedAt(series)
  // Include backups that failed a restore test, because such a backup may still be the only copy of the data.
  const compared = series.filter(
    ({ createdAt, fileProblem, withoutData }) =>
      fileProblem === undefined && !withoutData && createdAt >= (since ?? ''),
  )
  const drops: SizeDrop[] = []
  compared.forEach((small, index) => {
    const full = compared[index + 1]
    if (full === undefined || !isSizeDrop(full, small)) return
    const cause = series[series.indexOf(small) + 1]
    drops.push({ full, small, ...(cause?.withoutData === true && cause.node === small.node && { cause }) })
  })
  return drops
}

/** Returns the backups that are still much smaller than the last backup before a drop. */
export function findUndersizedBackups(series: Series): StoredBackup[] {
  const drops = findSizeDrops(series)
  return series.filter(
    (backup) =>
      backup.withoutData === true ||
      drops.some(({ full, small }) => backup.createdAt >= small.createdAt && isSizeDrop(full, backup)),
  )
}

/**
 * Finds drops across nodes. If Swarm restarts a service on another node, the service gets an empty volume with
 * the same name, and the backups of that volume form a new series.
 * @param others other backups at the same destination, newest first
 * @param isInUse whether the volume of such a backup is still in use, for example by another replica
 */
export function findDropsFromOtherNodes(
  series: Series,
  others: Series,
  isInUse: (backup: StoredBackup) => boolean,
): SizeDrop[] {
  const [newest] = series
  if (newest === undefined || newest.dataId?.startsWith('volume:') !== true) return []
  const since = acceptedAt(series) ?? ''
  const candidates = others.filter(
    (each) =>
      each.name === newest.name &&
      each.service === newest.service &&
      each.swarmId === newest.swarmId &&
      each.dataId?.startsWith('volume:') === true &&
      each.dataId !== newest.dataId &&
      !each.withoutData &&
      isUsable(each),
  )
  return [...Map.groupBy(candidates, seriesIdOf).values()].flatMap(([full]) => {
    if (full === undefined || full.createdAt < since || isInUse(full)) return []
    const small = series.findLast(({ createdAt }) => createdAt > full.createdAt)
    return small !== undefined && isSizeDrop(full, small) ? [{ full, small }] : []
  })
}

/**
 * Protects the last backup before each size drop, because a drop suggests data loss. If that backup is
 * unusable, the closest usable backup before it is protected too. So is the last good backup before a service left its
 * data, for as long as a backup without that data exists.
 */
export const findProtectedBackups = (series: Series): Set<StoredBackup> =>
  new Set([
    ...findSizeDrops(series).flatMap(({ full }) => [
      full,
      ...series.slice(series.indexOf(full)).filter(isUsable).slice(0, 1),
    ]),
    ...series
      .filter(({ withoutData }) => withoutData)
      .flatMap((backup) => findLastWithData(backup, series) ?? []),
  ])

/** If `backup` was made without the service's data, returns the last good backup before it. */
export const findLastWithData = (backup: StoredBackup, backups: Series): StoredBackup | undefined =>
  backup.withoutData === true
    ? backups.find((each) => each.createdAt < backup.createdAt && !each.withoutData && isSound(each))
    : undefined

/**
 * Returns the expired backups that the rule `ruleId` created. If `ruleId` is undefined, returns the expired
 * manual backups.
 */
export function findExpiredBackups(
  series: Series,
  ruleId: string | undefined,
  keep: RetentionPolicy,
  now: Date,
): StoredBackup[] {
  // Also keep the first small backup after each drop in size. The drop could no longer be detected without
  // it.
  const protectedBackups = new Set([
    ...findProtectedBackups(series),
    ...findSizeDrops(series).flatMap(({ small, cause = small }) => [small, cause]),
  ])
  const lastPassed = series.find((backup) => isUsable(backup) && backup.tested !== undefined)
  if (lastPassed !== undefined && latestTest(series)?.passed === false) protectedBackups.add(lastPassed)
  // The alert about damage ends with the last damaged backup, which could be deleted by the run that found it.
  const damaged = series.find(hasDamagedData)
  if (damaged?.tested !== undefined && now.getTime() - Date.parse(damaged.tested.at) < DAY_MS)
    protectedBackups.add(damaged)
  const cutoff = now.getTime() - keep.days * DAY_MS
  const expired: StoredBackup[] = []
  let usableCount = 0
  let withDataCount = 0
  for (const backup of series) {
    if (isLegacy(backup) || backup.ruleId !== ruleId) continue
    // Backups without the service's data replace only each other.
    if (series[0]?.withoutData === true && !backup.withoutData) continue
    const newerCount = backup.withoutData ? usableCount : withDataCount
    if (newerCount >= keep.copies && Date.parse(backup.createdAt) <= cutoff && !protectedBackups.has(backup))
      expired.push(backup)
    // Backups dated in the future (clock skew) do not count toward the number to keep.
    if (!isSound(backup) || Date.parse(backup.createdAt) > now.getTime()) continue
    usableCount += 1
    if (!backup.withoutData) withDataCount += 1
  }
  return expired
}

/** Includes the tests of deleted backups. */
const latestTest = (series: Series): RestoreTest | undefined =>
  series
    .flatMap(({ tested, earlierTest }) => [tested ?? [], earlierTest ?? []].flat())
    .sort((a, b) => b.at.localeCompare(a.at))[0]

/**
 * Returns the fields to copy into the next manifest: the last test result, and the time when a size drop was
 * last accepted. Otherwise, these fields would be lost when retention deletes older manifests.
 */
export function getInheritedFields(series: Series): Pick<BackupManifest, 'earlierTest' | 'sizeAcceptedAt'> {
  const earlierTest = latestTest(series)
  const sizeAcceptedAt = acceptedAt(series)
  return {
    ...(earlierTest === undefined ? {} : { earlierTest }),
    ...(sizeAcceptedAt === undefined ? {} : { sizeAcceptedAt }),
  }
}
