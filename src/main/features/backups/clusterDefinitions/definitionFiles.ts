// Reads, encrypts and decrypts the files of a cluster definition, which is a backup of a swarm's
// configuration.
import { AppError } from '#shared/errors.ts'
import { definitionManifest, type DefinitionManifest } from '#shared/storage/clusterDefinitionManifest.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { compressStream, decompressStream } from '#core/transfer/compression.ts'
import { cryptStream } from '../encryption/encryption.ts'
import { isWrongPassphrase } from '../manifests.ts'
import type { BackupStorage } from '../storage/storage.ts'
import { isDefinitionPath } from './definitionPaths.ts'

type Bytes = AsyncIterable<Uint8Array>

export const MAX_DEFINITION_BYTES = 256 * 2 ** 20
const MAX_MANIFEST_BYTES = 8 * 2 ** 20

export const damagedError = (cause?: unknown): AppError =>
  new AppError('backup.damaged', 'A cluster definition file is damaged.', {
    hint: 'Use another backup, or back up again.',
    cause,
  })

export async function readAll(data: Bytes, maxBytes = MAX_DEFINITION_BYTES): Promise<Buffer> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of data) {
    bytes += chunk.length
    if (bytes > maxBytes) throw damagedError()
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}

export async function readDefinitionManifest(
  storage: BackupStorage,
  path: string,
  signal: AbortSignal,
): Promise<DefinitionManifest> {
  if (!isDefinitionPath(path))
    throw new AppError('backup.notFound', `${path} is not the manifest of a cluster definition.`)
  const text = new TextDecoder().decode(await readAll(storage.read(path, signal), MAX_MANIFEST_BYTES))
  const { data } = definitionManifest.safeParse(tryParseJson(text))
  if (data === undefined) throw damagedError()
  return data
}

export const encrypt = (data: Bytes, passphrase: string, signal: AbortSignal): Bytes =>
  cryptStream(
    'encrypt',
    compressStream(data, signal),
    passphrase,
    (cause) => new Error(String(cause)),
    signal,
  )

const toDecryptError = (cause: unknown): AppError =>
  isWrongPassphrase(cause)
    ? new AppError('backup.destinationRefused', 'The passphrase does not decrypt this cluster definition.', {
        hint: 'Add a new destination for the same location, and enter the passphrase that was used for this backup.',
      })
    : damagedError(cause)

/** Throws if the file was modified or truncated, which the `age` encryption format detects. */
export const decrypt = (data: Bytes, passphrase: string, signal: AbortSignal): Bytes =>
  decompressStream(cryptStream('decrypt', data, passphrase, toDecryptError, signal), signal)
