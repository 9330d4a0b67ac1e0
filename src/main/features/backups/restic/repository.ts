// Names restic repositories and derives their passwords. Each volume and database has a repository of its own, so
// that a lock or damage affects no other data.
import { hash } from 'node:crypto'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'
import { hasDamagedData, type BackupManifest, type DataKind } from '#shared/storage/backup.ts'
import { deriveKey } from '../encryption/scryptKeys.ts'
import { REPOSITORIES_FOLDER, type BackupStorage } from '../storage/storage.ts'

export interface Repository {
  readonly destination: string
  /** For example, `.restic/prod/uploads/1f0c39ab-1`. The last number grows when a damaged repository is replaced. */
  readonly path: string
  readonly storage: BackupStorage
  /** restic's environment variables, which include the S3 key and the password. */
  readonly env: Promise<Readonly<Record<string, string>>>
}

export interface Snapshot {
  readonly id: string
  /** The size of the data. For files, it approximates a tar archive, so that full backups are comparable. */
  readonly bytes: number
  readonly addedBytes: number
  readonly isEmpty: boolean
}

/** The same cost as the `age` files at the destination, so that a password is no shortcut to the passphrase. */
const WORK_FACTOR = 18
const REPOSITORY_NAME = /^[0-9a-f]{8}-\d{1,6}$/
const SNAPSHOT_ID = /^[0-9a-f]{64}$/

export const FILE_EXTENSIONS: Readonly<Record<DataKind, string>> = {
  volume: 'tar',
  postgres: 'sql',
  mysql: 'sql',
  mongodb: 'archive',
  redis: 'rdb',
}

/** The path of the backup's folder or dump inside its snapshot. */
export const contentPath = (kind: DataKind): string =>
  kind === 'volume' ? '/volume' : `/dump.${FILE_EXTENSIONS[kind]}`

export const snapshotPath = (repository: string, id: string): string => `${repository}/snapshots/${id}`

/** The folder with the manifests of a repository's backups. */
export const manifestFolderOf = (repository: string): string =>
  repository.slice(REPOSITORIES_FOLDER.length + 1, repository.lastIndexOf('/'))

/**
 * Continues the repository of the newest earlier backup, unless it is known to be damaged. The check before a
 * backup reads no file data, so the backup would reuse the damaged data.
 *
 * The repository must be named after one of `dataIds`. Nodes can write manifests, and must not be able to direct
 * other data to a repository whose password they know.
 * @param dataIds the current ID, then the IDs from before moves
 * @param earlier the backups of this data, newest first
 * @param inFolder the backups of all data in `folder`
 */
export function chooseRepository(
  folder: string,
  { swarmId, dataIds }: { readonly swarmId: string; readonly dataIds: readonly string[] },
  earlier: readonly BackupManifest[],
  inFolder: readonly BackupManifest[],
): string {
  const stems = dataIds.map(
    (dataId) => `${REPOSITORIES_FOLDER}/${folder}/${hash('sha256', `${swarmId} ${dataId}`).slice(0, 8)}-`,
  )
  const damaged = new Set(inFolder.filter(hasDamagedData).map(({ restic }) => restic?.repository))
  let chosen =
    earlier
      .flatMap(({ restic }) => restic?.repository ?? [])
      .find((path) => stems.some((stem) => path.startsWith(stem))) ?? `${stems[0]}1`
  while (damaged.has(chosen)) chosen = nextRepository(chosen)
  return chosen
}

export const nextRepository = (path: string): string =>
  path.replace(/\d+$/, (number) => String(Number(number) + 1))

/** Nodes can write to the bucket. A manifest must not make Swarmdeck reveal the password of other data. */
export function namesOwnSnapshot(folder: string, { restic, sha256 }: BackupManifest): boolean {
  const prefix = `${REPOSITORIES_FOLDER}/${folder}/`
  return (
    restic?.repository.startsWith(prefix) === true &&
    REPOSITORY_NAME.test(restic.repository.slice(prefix.length)) &&
    SNAPSHOT_ID.test(sha256)
  )
}

/**
 * Nodes never get the passphrase, because it also opens the secrets in cluster definitions. The password has the
 * format that `openssl kdf` prints, so that users can derive it without Swarmdeck.
 */
export async function derivePassword(passphrase: string, repository: string): Promise<string> {
  const key = await deriveKey(passphrase, { salt: Buffer.from(repository), workFactor: WORK_FACTOR }, '')
  return [...key].map((byte) => byte.toString(16).toUpperCase().padStart(2, '0')).join(':')
}

export const hashPassword = async (passphrase: string, repository: string): Promise<string> =>
  hash('sha256', await derivePassword(passphrase, repository))

/** Checks a passphrase without a node. */
export const opensRepository = async (
  passphrase: string,
  { repository, passwordHash }: NonNullable<BackupManifest['restic']>,
): Promise<boolean> => (await hashPassword(passphrase, repository)) === passwordHash

export async function createResticEnv(
  { url, bucket, folder, region, accessKey }: Extract<BackupLocation, { kind: 's3' }>,
  { secretKey, passphrase }: { readonly secretKey: string; readonly passphrase: string },
  repository: string,
): Promise<Record<string, string>> {
  const segments = [bucket, folder, repository].flatMap((part) => (part === '' ? [] : part.split('/')))
  return {
    RESTIC_REPOSITORY: `s3:${url.replace(/\/$/, '')}/${segments.map(encodeURIComponent).join('/')}`,
    RESTIC_PASSWORD: await derivePassword(passphrase, repository),
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_DEFAULT_REGION: region,
  }
}
