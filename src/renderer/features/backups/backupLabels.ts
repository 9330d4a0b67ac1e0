// Labels and formatting for backups and the data they cover.
import { isSound, type DataKind, type DataSource } from '#shared/storage/backup.ts'
import type { DataWithBackups, BackupSummary, DestinationState } from '#shared/storage/backupOverview.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

const states: Readonly<Record<DataWithBackups['state'], LabeledStatus>> = {
  untrusted: { status: 'bad', word: 'Test failed' },
  damaged: { status: 'bad', word: 'Damaged' },
  none: { status: 'warn', word: 'No backup' },
  undersized: { status: 'warn', word: 'Size dropped' },
  unreached: { status: 'warn', word: 'Unreachable' },
  outOfDate: { status: 'warn', word: 'Out of date' },
  unknown: { status: 'idle', word: 'Unknown' },
  backedUp: { status: 'ok', word: 'Backed up' },
  excluded: { status: 'idle', word: 'Excluded' },
  unused: { status: 'idle', word: 'Not in use' },
}
const OTHER_SWARM: LabeledStatus = { status: 'idle', word: 'Other swarm' }
const SCHEDULED: LabeledStatus = { status: 'idle', word: 'Scheduled' }
const OLD_COPY: LabeledStatus = { status: 'idle', word: 'Old copy' }
export const getDataStatus = ({
  state,
  cluster,
  isScheduled,
  isOld,
}: Pick<DataWithBackups, 'state' | 'cluster' | 'isScheduled' | 'isOld'>): LabeledStatus =>
  cluster !== null
    ? OTHER_SWARM
    : isScheduled === true
      ? SCHEDULED
      : isOld === true
        ? OLD_COPY
        : states[state]
/** The status labels in sort order, most urgent first. */
export const stateOrder = [...Object.values(states), SCHEDULED, OLD_COPY, OTHER_SWARM].map(({ word }) => word)

/** Returns null for an untested backup with no known problems. */
export function getBackupStatus(backup: BackupSummary): LabeledStatus | null {
  if (backup.fileProblem !== undefined)
    return { status: 'bad', word: backup.fileProblem === 'missing' ? 'File missing' : 'Wrong size' }
  if (backup.tested?.inferred === true) return { status: 'bad', word: 'Damaged' }
  if (backup.tested?.passed === false) return { status: 'bad', word: 'Test failed' }
  if (backup.inconsistent === true) return { status: 'bad', word: 'May be corrupt' }
  if (backup.withoutData === true) return { status: 'warn', word: 'Without its data' }
  if (backup.empty === true) return { status: 'warn', word: 'Empty' }
  if (backup.undersized === true) return { status: 'warn', word: 'Unusually small' }
  if (backup.protected === true) return { status: 'ok', word: 'Last full-size backup' }
  return backup.tested === undefined ? null : { status: 'ok', word: 'Tested' }
}

export const findLastGoodBackup = ({ copies }: Pick<DataWithBackups, 'copies'>): BackupSummary | undefined =>
  copies.find((backup) => isSound(backup) && backup.undersized !== true && backup.withoutData !== true)

export const hasSizeWarning = ({ cluster, copies }: DataWithBackups): boolean =>
  cluster === null && copies.some(({ undersized }) => undersized === true)

const kinds: Readonly<Record<DataKind, string>> = {
  volume: 'Volume',
  postgres: 'PostgreSQL',
  mysql: 'MySQL',
  mongodb: 'MongoDB',
  redis: 'Redis',
}
/** Describes the type of the backed-up data, such as `Volume on node4` or `PostgreSQL 17`. */
export function formatDataKind(data: DataWithBackups): string {
  const { kind, node, image, version, share } = data
  if (data.databaseContainers !== undefined) return `Database files on ${node}`
  if (isHostPath(data.name)) {
    const type = data.isFile === true ? 'file' : 'folder'
    return typeof share === 'string'
      ? `Shared host ${type}`
      : `Host ${type}${node === null ? '' : ` on ${node}`}`
  }
  if (typeof share === 'string') return `Share ${share}`
  if (kind === 'volume') return node === null ? kinds.volume : `Volume on ${node}`
  const name = kind === 'mysql' && image?.includes('mariadb') === true ? 'MariaDB' : kinds[kind]
  const [number] = /^\d+(?:\.\d+)?/.exec(version ?? '') ?? []
  return number === undefined ? name : `${name} ${number}`
}

export const idOf = ({ cluster, otherSwarmId, dataId, name }: DataWithBackups): string =>
  JSON.stringify([otherSwarmId ?? cluster, dataId, name])

export const backupKey = ({ destination, path }: BackupSummary): string => `${destination} ${path}`

export const formatDestinations = ({ copies }: DataWithBackups): string =>
  [...new Set(copies.map(({ destination }) => destination))].sort().join(', ')

/** @param ownName the name of the machine that runs this Swarmdeck */
export function formatLocation(
  { place, host }: Pick<DestinationState, 'place' | 'host'>,
  ownName: string,
): string {
  if (place.kind === 'folder') return `${place.path} on ${host ?? ownName}`
  if (place.kind === 's3')
    return `${[place.bucket, place.folder].filter(Boolean).join('/')} at ${place.url.replace(/^https?:\/\//, '')}`
  return place.endpoint.kind === 'ssh' ? `${place.path} on ${place.endpoint.user}@${place.endpoint.host}` : ''
}

export const sourceName = (source: DataSource): string =>
  source.kind === 'volume' ? source.volume : source.service
