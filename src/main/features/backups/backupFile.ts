// Writes and reads the data file of a full backup: compressed with zstd, and optionally encrypted with age.
import { createHash } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { BackupManifest, DataKind } from '#shared/storage/backup.ts'
import { withPeriodicGc } from '#core/platform/garbageCollector.ts'
import { compressStream, decompressStream, StreamMonitor } from '#core/transfer/compression.ts'
import type { StreamedData } from './backupTypes.ts'
import { EmptinessCheck } from './create/emptyBackupCheck.ts'
import { cryptStream } from './encryption/encryption.ts'
import { isWrongPassphrase } from './manifests.ts'
import type { BackupStorage } from './storage/storage.ts'

/** The manifest fields that are known once the data is stored. */
export type WrittenData = Pick<
  BackupManifest,
  'format' | 'bytes' | 'file' | 'storedBytes' | 'sha256' | 'restic' | 'encrypted' | 'empty'
>

interface BackupFile {
  readonly storage: BackupStorage
  readonly path: string
  /** Null if the file is not encrypted. */
  readonly passphrase: string | null
}

export async function writeBackupFile(
  {
    storage,
    path,
    passphrase,
    kind,
    expectedBytes,
  }: BackupFile & { readonly kind: DataKind; readonly expectedBytes: number | undefined },
  data: StreamedData,
  signal: AbortSignal,
): Promise<WrittenData> {
  const plain = new StreamMonitor()
  const hash = createHash('sha256')
  const stored = new StreamMonitor(hash)
  const emptiness = new EmptinessCheck(kind)
  const compressed = emptiness.tap('zstd' in data ? data.zstd : compressStream(plain.tap(data), signal))
  const written =
    passphrase === null ? compressed : cryptStream('encrypt', compressed, passphrase, toError, signal)
  await storage.write(path, withPeriodicGc(stored.tap(written)), signal, expectedBytes)
  const bytes = 'zstd' in data ? data.bytes() : plain.bytes
  return {
    format: 1,
    bytes,
    file: path.slice(path.lastIndexOf('/') + 1),
    storedBytes: stored.bytes,
    sha256: hash.digest('hex'),
    encrypted: passphrase !== null,
    ...(emptiness.isEmpty(bytes) ? { empty: true } : {}),
  }
}

/** Throws AppError `backup.damaged` at the end if the size or the checksum is wrong. */
export async function* readBackupFile(
  { storage, path, passphrase, destination }: BackupFile & { readonly destination: string },
  manifest: BackupManifest,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  const plain = new StreamMonitor()
  const damaged = (cause?: unknown): AppError =>
    new AppError('backup.damaged', `${path} is damaged: its contents have changed since it was written.`, {
      cause,
    })
  const toDecryptError = (cause: unknown): AppError =>
    isWrongPassphrase(cause) ? wrongPassphraseError(destination) : damaged(cause)
  try {
    const written = new StreamMonitor(hash).tap(storage.read(path, signal))
    const compressed =
      passphrase === null ? written : cryptStream('decrypt', written, passphrase, toDecryptError, signal)
    yield* plain.tap(decompressStream(compressed, signal))
  } catch (error) {
    throw isZstdError(error) ? damaged(error) : error
  }
  if (plain.bytes !== manifest.bytes || hash.digest('hex') !== manifest.sha256) throw damaged()
}

export const wrongPassphraseError = (destination: string): AppError =>
  new AppError(
    'backup.destinationRefused',
    `The passphrase saved for ${destination} does not decrypt this backup.`,
    {
      hint: 'Add a new destination for the same location, and enter the passphrase that was used for this backup.',
    },
  )

const toError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)))

const isZstdError = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && /^(?:ZSTD_error|Z_BUF_ERROR)/.test(String(error.code))
