// Decides whether the writers of a volume are paused during its copy, for both the preview and the backup.
import { AppError } from '#shared/errors.ts'
import type { BackupAction, VolumeItem } from './backupPlan.ts'

export interface Pause {
  /** If set, the node ends the pause after this time, even if Swarmdeck has lost the connection. */
  readonly limitMs?: number
}

export const MAX_DATABASE_PAUSE_MINUTES = 10

/** Returns null if the writers keep running. A pause that no option, image or label of a service asks for has a limit. */
export function choosePause(item: VolumeItem, meanwhile: BackupAction['meanwhile']): Pause | null {
  if (meanwhile !== 'run' || item.databases.length > 0) return {}
  return listOtherDatabases(item).length > 0 ? { limitMs: MAX_DATABASE_PAUSE_MINUTES * 60_000 } : null
}

/** Returns the standalone containers and unrecognized services that run a database on the volume. */
export const listOtherDatabases = ({ readers, uses, unknownDatabases = [] }: VolumeItem): string[] => [
  ...new Set([
    ...[readers[0], ...uses.map(({ on }) => on)].flatMap((on) => on.databaseContainers ?? []),
    ...unknownDatabases.map(({ name }) => name),
  ]),
]

export const pauseLimitError = (volume: string): AppError =>
  new AppError(
    'engine.conflict',
    `${volume} was not backed up, because its database may be paused for only ${MAX_DATABASE_PAUSE_MINUTES} minutes, and the copy took longer.`,
    {
      hint: 'Use an incremental destination, or run the database as a service that Swarmdeck can dump. To allow a longer pause, choose to pause containers during the backup.',
      details: { isPauseTooLong: true },
    },
  )

export const isPauseTooLong = (error: unknown): error is AppError =>
  error instanceof AppError && error.details?.['isPauseTooLong'] === true
