// The options of a backup that the backup dialog and the setup dialog share.
import type { ActionOf } from '#shared/actions/index.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'

export type BackupAction = ActionOf<'backup.create'>

export interface BackupOptions {
  readonly exclude: readonly string[]
  readonly containerFolders: boolean | undefined
  readonly meanwhile: BackupAction['meanwhile']
  readonly secretValues: boolean
  readonly images: boolean
  readonly copies: string | number
  readonly days: string | number
  readonly testsRestore: boolean
  readonly testEveryDays: string | number
}

const DEFAULT_TEST_EVERY_DAYS = 7

/** A new backup includes secrets and images. A saved rule, which already has a destination, keeps its choice. */
export function initialOptions(action: BackupAction | undefined): BackupOptions {
  const isNew = !action?.destination
  return {
    exclude: action?.exclude?.map(cleanSource) ?? [],
    containerFolders: action?.containerFolders,
    meanwhile: action?.meanwhile ?? 'run',
    secretValues: action?.secretValues ?? isNew,
    images: action?.images ?? isNew,
    copies: action?.keep?.copies ?? 7,
    days: action?.keep?.days ?? 0,
    testsRestore: action?.testEveryDays !== 0,
    testEveryDays: action?.testEveryDays || DEFAULT_TEST_EVERY_DAYS,
  }
}

export const isIntegerInRange = (value: string | number, min: number, max: number): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max

/** Undefined while a field is invalid. */
export const toRetention = ({ copies, days }: Pick<BackupOptions, 'copies' | 'days'>): BackupAction['keep'] =>
  isIntegerInRange(copies, 1, 1000) && isIntegerInRange(days, 0, 3650) ? { copies, days } : undefined

/** Undefined while the field is invalid. */
export const toTestInterval = ({ testsRestore, testEveryDays }: BackupOptions): number | undefined =>
  !testsRestore ? 0 : isIntegerInRange(testEveryDays, 1, 365) ? testEveryDays : undefined
