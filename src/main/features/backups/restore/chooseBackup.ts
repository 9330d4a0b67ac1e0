// Decides which backup a restore of a cluster, stack or lost node loads, if the expected backup is suspiciously
// small.
import { AppError } from '#shared/errors.ts'
import { isUsable } from '#shared/storage/backup.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { dataIdOfBackup, seriesIdOf } from '../inventory/backupIdentity.ts'
import type { StoredBackup } from '../backupTypes.ts'
import {
  findDropsFromOtherNodes,
  findLastWithData,
  findSizeDrops,
  isSizeDrop,
} from '../maintenance/retention.ts'

export interface BackupChoice {
  /** The data ID. The `backups` field of `cluster.rebuild` uses it as a key. */
  readonly key: string
  /** The backup to restore. */
  readonly backup: StoredBackup
  /** The expected backup, then the fuller ones. If there are several, the user must confirm `risk`. */
  readonly options: readonly StoredBackup[]
  readonly risk: Pick<DataRisk, 'text' | 'detail'> | null
}

interface ChoiceOptions {
  /** Backup paths by data ID, from the `backups` field of `cluster.rebuild`. */
  readonly chosen?: Readonly<Record<string, string>> | undefined
  /** Whether a volume of the same name on another node is separate data. By default, it is. */
  readonly isInUse?: (backup: StoredBackup) => boolean
}

export const describeBackup = ({ empty, bytes, node, createdAt }: StoredBackup): string =>
  `${empty === true ? 'empty' : formatPreciseBytes(bytes)}, from ${node} at ${formatUtcTime(createdAt)}`

/**
 * Proposes an earlier full backup if `expected` is empty or much smaller, unless the user accepted its size.
 * @param backups newest first. Backups of other data, swarms and destinations are ignored.
 * @throws AppError `input.invalid` if the chosen backup is not one of the options
 */
export function chooseBackup(
  expected: StoredBackup,
  backups: readonly StoredBackup[],
  { chosen, isInUse = () => true }: ChoiceOptions = {},
): BackupChoice {
  const key = dataIdOfBackup(expected)
  const { series = [], others = [] } = Object.groupBy(
    backups.filter(
      ({ destination, name, dataId }) =>
        destination === expected.destination && (name === expected.name || dataId === key),
    ),
    (each) => (seriesIdOf(each) === seriesIdOf(expected) ? 'series' : 'others'),
  )
  const fuller = [...findSizeDrops(series), ...findDropsFromOtherNodes(series, others, isInUse)]
    .flatMap(({ full, small }) => {
      if (small.createdAt > expected.createdAt) return []
      return isUsable(full) ? full : (series.slice(series.indexOf(full)).find(isUsable) ?? [])
    })
    .filter((full) => full.empty !== true && (full.bytes > expected.bytes || expected.empty === true))
  const ofService = others.filter(
    (each) => each.service === expected.service && each.swarmId === expected.swarmId && !isInUse(each),
  )
  const withData = findLastWithData(
    expected,
    [...series, ...ofService].sort((a, b) => b.createdAt.localeCompare(a.createdAt)),
  )
  const options = [...new Set([expected, withData ?? expected, ...fuller])]
  const path = chosen?.[key]
  const backup = options.find((option) =>
    path === undefined
      ? (withData === undefined || option !== expected) && !fuller.some((full) => isSizeDrop(full, option))
      : option.path === path,
  )
  if (backup === undefined)
    throw new AppError('input.invalid', `The chosen backup of ${expected.name} cannot be used.`, {
      field: 'backups',
      hint: 'Choose one of the backups that the restore proposes.',
    })
  const unused = options.filter((option) => option !== backup)
  const risk = {
    text: withData
      ? `${expected.name} was last backed up while its service ran without its data. ${backup === expected ? 'That' : 'An earlier'} backup will be restored.`
      : `The backups of ${expected.name} dropped in size. The ${backup === expected ? 'later, smaller' : 'earlier, larger'} backup will be restored.`,
    detail: `Restored: ${describeBackup(backup)}. Not restored: ${unused.map(describeBackup).join('; ')}.`,
  }
  return { key, backup, options, risk: unused.length === 0 ? null : risk }
}
