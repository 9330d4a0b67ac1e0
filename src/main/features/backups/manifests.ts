// Reads and writes manifests, the JSON files that describe each backup. Manifests are not encrypted, so they
// must not contain user data.
import { basename } from 'node:path/posix'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { backupManifest, type BackupManifest, type RestoreTest } from '#shared/storage/backup.ts'
import type { DefinitionManifest } from '#shared/storage/clusterDefinitionManifest.ts'
import { isContentPath } from './clusterDefinitions/definitionPaths.ts'
import { cryptStream } from './encryption/encryption.ts'
import type { BackupStorage, StoredFile } from './storage/storage.ts'
import { namesOwnSnapshot, opensRepository, snapshotPath } from './restic/repository.ts'
import { blamesPassphrase } from '#shared/state/legacyText.ts'

/**
 * Matches a backup's file name without the extension. The name is a timestamp followed by suffixes that make
 * it unique. Backups from earlier releases may have no suffix.
 */
const STEM = String.raw`\d{4}-\d{2}-\d{2}T\d{6}Z(?:-[a-z0-9]+){0,2}`
const MANIFEST_PATH = new RegExp(String.raw`^[^/]+/[^/]+/${STEM}\.json$`)
const DATA_NAME = new RegExp(String.raw`^${STEM}\.(?:tar|sql|archive|rdb)\.zst(?:\.age)?$`)
const MAX_MANIFEST_BYTES = 1024 * 1024
/** The maximum number of backups to test a passphrase against. Each test runs scrypt for about a second. */
const MAX_PASSPHRASE_TRIES = 8

export const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))
export const dataPath = (path: string, { file, restic, sha256 }: BackupManifest): string =>
  restic === undefined ? `${folderOf(path)}/${file}` : snapshotPath(restic.repository, sha256)
export const isManifestPath = (path: string): boolean => MANIFEST_PATH.test(path)
export const isDataPath = (path: string): boolean => DATA_NAME.test(path.slice(path.lastIndexOf('/') + 1))

export function writeManifest(
  storage: BackupStorage,
  path: string,
  manifest: BackupManifest | DefinitionManifest,
  signal: AbortSignal,
): Promise<void> {
  async function* text(): AsyncIterable<Uint8Array> {
    yield Buffer.from(`${JSON.stringify(manifest, null, 2)}\n`)
  }
  return storage.write(path, text(), signal)
}

/** Throws AppError `backup.notFound` or `backup.damaged`. Errors from the storage are passed on. */
export async function readManifest(
  storage: BackupStorage,
  path: string,
  signal: AbortSignal,
): Promise<BackupManifest> {
  if (!isManifestPath(path) || path.split('/').some((part) => part === '..'))
    throw new AppError('backup.notFound', `${path} is not the manifest of a backup.`)
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of storage.read(path, signal)) {
    bytes += chunk.length
    if (bytes > MAX_MANIFEST_BYTES)
      throw new AppError('backup.damaged', `${path} is too large to be a backup manifest.`)
    chunks.push(chunk)
  }
  try {
    // TextDecoder drops a byte order mark, which some editors add.
    const manifest = backupManifest.parse(JSON.parse(new TextDecoder().decode(Buffer.concat(chunks))))
    const isValid =
      manifest.format === 2
        ? namesOwnSnapshot(folderOf(path), manifest)
        : manifest.restic === undefined && DATA_NAME.test(manifest.file)
    if (isValid) return redactTest(manifest)
    throw new Error('the manifest does not name a valid data file')
  } catch (error) {
    throw new AppError(
      'backup.damaged',
      `${path} is not a manifest that this version of Swarmdeck can read.`,
      {
        cause: error,
      },
    )
  }
}

const LOAD_FAILED = 'The backup could not be loaded.'
/**
 * The errors that count as a failed restore test, and the text to store in the manifest for each. The
 * original message is not stored, because it may contain user data.
 */
const FAILURE_DETAILS: Partial<Record<ErrorCode, string>> = {
  'backup.damaged': 'The backup’s file is damaged.',
  'backup.notFound': 'The backup’s file is missing.',
  'host.commandFailed': LOAD_FAILED,
}

/**
 * Converts an error to a failed test result. Returns null if the error is not the backup's fault, such as a
 * lost connection, a wrong passphrase or a missing image.
 */
export function toFailedTest(error: unknown, at: string): RestoreTest | null {
  if (!(error instanceof AppError)) return null
  const detail = FAILURE_DETAILS[error.code]
  return detail === undefined ? null : { at, passed: false, detail, code: error.code }
}

/**
 * Cleans up test results that earlier releases stored. Removes raw error text, and discards failures that
 * were caused by a wrong passphrase.
 */
export function redactTest(manifest: BackupManifest): BackupManifest {
  const { tested, ...untested } = manifest
  if (tested === undefined || tested.passed || tested.code !== undefined) return manifest
  if (blamesPassphrase(tested.detail)) return untested
  return { ...untested, tested: { ...tested, detail: LOAD_FAILED } }
}

/**
 * Whether a summary from `loadBackup` reports an empty database, as in `1 database, 0 tables`. A folder with `0 files`
 * may hold links, and whether it is empty is already known from its backup.
 */
export const isEmptySummary = (summary: string): boolean =>
  /(?:^|, )0 (?:tables|documents|keys)\b/.test(summary)

export const isWrongPassphrase = (cause: unknown): boolean => String(cause).includes('no identity matched')

/**
 * Returns true if the passphrase decrypts an existing backup. Also returns true if no encrypted backup is
 * available to test it with.
 */
export async function canDecryptExistingBackups(
  storage: BackupStorage,
  passphrase: string,
  signal: AbortSignal,
): Promise<boolean> {
  const files = await storage.list('', signal)
  let wasRejected = false
  for (const path of sampleFiles(files, isManifestPath)) {
    const restic = (await tryReadManifest(storage, path, signal))?.restic
    if (restic === undefined) continue
    if (await opensRepository(passphrase, restic)) return true
    wasRejected = true
  }
  const isEncrypted = (path: string): boolean =>
    isContentPath(path) || (isDataPath(path) && path.endsWith('.age'))
  for (const path of sampleFiles(files, isEncrypted)) {
    const toDecryptError = (cause: unknown): AppError =>
      new AppError('backup.damaged', `${path} cannot be decrypted.`, { cause })
    try {
      for await (const _ of cryptStream(
        'decrypt',
        storage.read(path, signal),
        passphrase,
        toDecryptError,
        signal,
      ))
        break
      return true
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'backup.damaged') throw error
      wasRejected ||= isWrongPassphrase(error.cause)
    }
  }
  return !wasRejected
}

/** Returns each cluster's newest and oldest file, because passphrases can differ between clusters and over time. */
function sampleFiles(files: readonly StoredFile[], isWanted: (path: string) => boolean): string[] {
  const paths = files
    .filter(({ path }) => isWanted(path))
    .sort((a, b) => b.changedAt.getTime() - a.changedAt.getTime())
    .map(({ path }) => path)
  const byCluster = Map.groupBy(paths, (path) => path.slice(0, path.indexOf('/')))
  const samples = [...byCluster.values()].flatMap((each) => [each[0] ?? [], each.at(-1) ?? []].flat())
  return [...new Set(samples)].slice(0, MAX_PASSPHRASE_TRIES)
}

/** Skips damaged manifests. */
export async function isNewestIncremental(
  storage: BackupStorage,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  // The name of a manifest starts with the time of its backup.
  for (const path of paths.filter(isManifestPath).sort((a, b) => basename(b).localeCompare(basename(a)))) {
    const manifest = await tryReadManifest(storage, path, signal)
    if (manifest !== null) return manifest.restic !== undefined
  }
  return false
}

export const tryReadManifest = (
  storage: BackupStorage,
  path: string,
  signal: AbortSignal,
): Promise<BackupManifest | null> =>
  readManifest(storage, path, signal).catch((error: unknown) => {
    if (error instanceof AppError && ['backup.damaged', 'backup.notFound'].includes(error.code)) return null
    throw error
  })
