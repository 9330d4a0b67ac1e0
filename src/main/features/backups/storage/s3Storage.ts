// Stores backups in an S3-compatible bucket. Objects appear atomically, and a failed upload is aborted.
import { createHash } from 'node:crypto'
import { S3mini, S3NetworkError, S3ServiceError } from 's3mini'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { REPOSITORIES_FOLDER, type BackupStorage, type StoredFile } from './storage.ts'
import { describeUsageCap } from './usageCap.ts'
import { retry } from '#core/jobs/waitUntil.ts'

type Bucket = Extract<BackupLocation, { kind: 's3' }>

const MAX_PARTS = 10_000
/**
 * S3 allows 10,000 parts per upload, so this part size allows 312 GiB. Only one part at a time is held in
 * memory.
 */
const MIN_PART_BYTES = 32 * MIB
const MAX_PART_BYTES = 512 * MIB
/**
 * An upload can be this many times larger than estimated and still stay within S3's limit on the number of
 * parts.
 */
const GROWTH_FACTOR = 4
/**
 * An unfinished upload counts as abandoned after this time, which matches Cloudflare R2's limit. A more recent
 * upload may still be in progress in another Swarmdeck instance.
 */
const ABANDONED_AFTER_MS = 7 * 24 * 60 * 60_000

/**
 * Chooses the part size before the upload starts. Cloudflare R2 requires all parts except the last to have
 * the same size.
 */
export const choosePartBytes = (expectedBytes: number): number =>
  Math.min(
    MAX_PART_BYTES,
    Math.max(MIN_PART_BYTES, Math.ceil((expectedBytes * GROWTH_FACTOR) / MAX_PARTS / MIB) * MIB),
  )

/** Folders where an upload exceeded the part limit. Later uploads to them use the maximum part size. */
const oversizedFolders = new Set<string>()

/** Objects are deleted individually, because not every server supports batch deletes. */
const PARALLEL_DELETES = 8
const PARALLEL_LISTINGS = 8

interface S3Options {
  readonly send: typeof fetch
  /** Maximum attempts per request after network errors or throttling. */
  readonly maxAttempts: number
  /** The delay before the first retry. Each further delay is four times as long. */
  readonly retryDelayMs?: number
}

export function createS3Storage(
  bucket: Bucket,
  secretKey: string,
  { send, maxAttempts, retryDelayMs = 1000 }: S3Options,
): BackupStorage {
  const keyOf = (path: string): string => (bucket.folder === '' ? path : `${bucket.folder}/${path}`)
  /** s3mini's errors omit the headers, in which Amazon S3 names the bucket's region. */
  let bucketRegion: string | null = null
  const client = (signal: AbortSignal): S3mini =>
    createClient({
      accessKeyId: bucket.accessKey,
      secretAccessKey: secretKey,
      endpoint: `${bucket.url.replace(/\/+$/, '')}/${bucket.bucket}`,
      region: bucket.region,
      fetch: async (input, init) => {
        const response = await send(input, { ...init, signal })
        bucketRegion = response.headers.get('x-amz-bucket-region') ?? bucketRegion
        return typeof input === 'string' && /[?&]prefix=/.test(input) ? withNamedEntities(response) : response
      },
    })
  const withRetries = <T>(signal: AbortSignal, work: (s3: S3mini) => Promise<T>): Promise<T> =>
    retry(() => work(client(signal)), {
      isRetryable: isTransient,
      intervalMs: (attempt) => retryDelayMs * 4 ** (attempt - 1),
      maxAttempts,
      signal,
    }).catch((error: unknown) => {
      signal.throwIfAborted()
      throw toStorageError(error, bucket, bucketRegion)
    })
  /**
   * Deletes an object and all its versions. In a versioned bucket, as on Backblaze B2, a plain delete only
   * hides the object and frees no space.
   */
  const removeObject = async (key: string, signal: AbortSignal): Promise<void> => {
    const { deleteMarker } = await withRetries(signal, (s3) => s3.deleteObject(key, { versionInfo: true }))
    if (deleteMarker !== true) return
    try {
      const versions = (await withRetries(signal, (s3) => s3.listObjectVersions(key))) ?? []
      // Remove the delete markers last. Otherwise, an old version that cannot be deleted would reappear as
      // the current object.
      const ordered = versions.toSorted(
        (a, b) => Number(a.IsDeleteMarker === true) - Number(b.IsDeleteMarker === true),
      )
      for (const { VersionId: versionId } of ordered) {
        if (versionId === undefined) return
        await withRetries(signal, (s3) => s3.deleteObject({ key, versionId }))
      }
    } catch {
      // Ignore the failure: Object Lock or a bucket policy can protect old versions. The delete marker hides them.
      signal.throwIfAborted()
    }
  }
  /** Returns null if the request fails, the object has changed, or the server ignores the range. */
  const resumeDownload = async (
    key: string,
    etag: string | null,
    offset: number,
    signal: AbortSignal,
  ): Promise<Response['body']> => {
    if (etag === null) return null
    const response = await withRetries(signal, (s3) => s3.getObjectRaw(key, false, offset)).catch(() => null)
    const isRequestedRange = response?.headers.get('content-range')?.startsWith(`bytes ${offset}-`) === true
    if (isRequestedRange && response.headers.get('etag') === etag) return response.body
    await response?.body?.cancel()
    return null
  }
  /** With `isShallow`, each subfolder is one entry whose path ends with a slash. */
  const listKeys = async (start: string, signal: AbortSignal, isShallow = false): Promise<StoredFile[]> => {
    const options = isShallow ? { delimiter: '/' } : {}
    const found = await withRetries(signal, (s3) => s3.listObjects('/', keyOf(start), undefined, options))
    if (found === null) throw bucketInAddressError(bucket) ?? bucketNotFoundError(bucket)
    const prefix = keyOf('')
    return found.map(({ Key, Size, LastModified }) => ({
      path: Key.slice(prefix.length),
      bytes: Size,
      changedAt: LastModified,
    }))
  }
  return {
    write: async (path, data, signal, expectedBytes = 0) => {
      const key = keyOf(path)
      const folderUrl = `${bucket.url}/${bucket.bucket}/${key.slice(0, key.lastIndexOf('/') + 1)}`
      const partBytes = oversizedFolders.has(folderUrl) ? MAX_PART_BYTES : choosePartBytes(expectedBytes)
      let uploadId: string | null = null
      const uploadedParts: Array<{ readonly partNumber: number; readonly etag: string }> = []
      try {
        for await (const { piece, isLast } of splitIntoParts(data, partBytes)) {
          // Buckets with Object Lock require Content-MD5. The checksum also detects a corrupted body, which
          // the request signature does not cover.
          const headers: Record<string, string> = {
            'content-md5': createHash('md5').update(piece).digest('base64'),
          }
          if (isLast && uploadId === null) {
            await withRetries(signal, (s3) => s3.putObject(key, piece, undefined, undefined, headers))
            return
          }
          if (uploadedParts.length === MAX_PARTS) {
            oversizedFolders.add(folderUrl)
            throw tooLargeError(partBytes)
          }
          uploadId ??= await withRetries(signal, (s3) => s3.getMultipartUploadId(key))
          const id = uploadId
          uploadedParts.push(
            await withRetries(signal, (s3) =>
              s3.uploadPart(key, id, piece, uploadedParts.length + 1, {}, undefined, headers),
            ),
          )
        }
        if (uploadId === null) return
        const id = uploadId
        await withRetries(signal, async (s3) => {
          const completed = await s3.completeMultipartUpload(key, id, uploadedParts)
          // Amazon S3 sends status 200 before the upload is complete, and reports a later failure in the body.
          // Only an ETag confirms that the upload succeeded.
          if (typeof completed.etag === 'string') return
          const code = embeddedError.safeParse(completed).data?.Error.Code
          throw new S3ServiceError('The multipart upload was not completed.', 200, code)
        })
      } catch (error) {
        if (uploadId !== null)
          await client(abortAfter(15_000))
            .abortMultipartUpload(key, uploadId)
            .catch(() => {})
        throw error
      }
    },
    read: async function* (path, signal) {
      const response = await withRetries(signal, (s3) => s3.getObjectResponse(keyOf(path)))
      if (response?.ok !== true || response.body === null) {
        await response?.body?.cancel()
        throw new AppError('backup.notFound', `${path} is no longer in ${bucket.bucket}.`)
      }
      // A server may close a download that pauses, for example while the decryption key is derived.
      let body = response.body
      let offset = 0
      for (;;) {
        const startOffset = offset
        try {
          for await (const chunk of body) {
            offset += chunk.length
            yield chunk
          }
          return
        } catch (error) {
          const canResume = offset > startOffset && isTransient(error)
          const rest = canResume
            ? await resumeDownload(keyOf(path), response.headers.get('etag'), offset, signal)
            : null
          signal.throwIfAborted()
          if (rest === null) throw toStorageError(error, bucket)
          body = rest
        }
      }
    },
    list: async (folder, signal) => {
      if (folder !== '') return listKeys(`${folder}/`, signal)
      const top = await listKeys('', signal, true)
      const others = top.filter(({ path }) => path !== `${REPOSITORIES_FOLDER}/`)
      if (others.length === top.length) return listKeys('', signal)
      const lists: StoredFile[][] = []
      await forEachConcurrent(others, PARALLEL_LISTINGS, async (entry) => {
        lists.push(entry.path.endsWith('/') ? await listKeys(entry.path, signal) : [entry])
      })
      return lists.flat()
    },
    remove: async (paths, signal) => {
      for (let offset = 0; offset < paths.length; offset += PARALLEL_DELETES)
        await Promise.all(
          paths.slice(offset, offset + PARALLEL_DELETES).map((path) => removeObject(keyOf(path), signal)),
        )
    },
    cleanUp: async (folder, signal) => {
      const prefix = keyOf(`${folder}/`)
      try {
        const response = await client(signal).listMultipartUploads('/', '', 'GET', { prefix })
        const uploads = [uploadList.parse(response).ListMultipartUploadsResult.Upload ?? []].flat()
        for (const { Key, UploadId, Initiated = '' } of uploads)
          if (Key.startsWith(prefix) && Date.now() - Date.parse(Initiated) > ABANDONED_AFTER_MS)
            await client(signal).abortMultipartUpload(Key, UploadId)
      } catch {
        // Ignore errors: listing uploads requires an extra permission that the access key may not have.
      }
    },
  }
}

/**
 * s3mini does not escape `!'()*` in a query string, so the server computes a different signature for a folder
 * such as `prod (eu)`. The library has no option for this, so its private method is replaced.
 */
const createClient = (config: ConstructorParameters<typeof S3mini>[0]): S3mini =>
  Object.defineProperty(new S3mini(config), '_buildCanonicalQueryString', {
    value: (query: Readonly<Record<string, unknown>>): string =>
      Object.keys(query)
        .sort()
        .map((name) => `${name}=${escapeQueryValue(String(query[name]))}`)
        .join('&'),
  })

const escapeQueryValue = (value: string): string =>
  encodeURIComponent(value).replaceAll(
    /[!'()*]/g,
    (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`,
  )

/** Servers such as SeaweedFS write quotes in a listing as numeric XML entities, which s3mini does not decode. */
async function withNamedEntities(listing: Response): Promise<Response> {
  if (!listing.ok) return listing
  const xml = await listing.text()
  return new Response(xml.replaceAll('&#39;', '&apos;').replaceAll('&#34;', '&quot;'), listing)
}

const embeddedError = z.object({ Error: z.object({ Code: z.string() }) })
const pendingUpload = z.object({ Key: z.string(), UploadId: z.string(), Initiated: z.string().optional() })
const uploadList = z.object({
  ListMultipartUploadsResult: z.object({
    Upload: z.union([pendingUpload, z.array(pendingUpload)]).optional(),
  }),
})

/** Splits the data into parts. They share one buffer, so a part is valid only until the next one is requested. */
async function* splitIntoParts(
  data: AsyncIterable<Uint8Array>,
  partBytes: number,
): AsyncIterable<{ readonly piece: Uint8Array<ArrayBuffer>; readonly isLast: boolean }> {
  // Start small, because allocating a whole part for each manifest causes a full garbage collection.
  let partBuffer = new Uint8Array(2 ** 16)
  let filled = 0
  for await (const chunk of data) {
    if (partBuffer.length < partBytes && filled + chunk.length > partBuffer.length) {
      const start = partBuffer
      partBuffer = new Uint8Array(partBytes)
      partBuffer.set(start)
    }
    let rest = chunk
    while (rest.length > 0) {
      // Do not yield a full part until more data arrives, because `isLast` is not known before then.
      if (filled === partBuffer.length) {
        yield { piece: partBuffer, isLast: false }
        filled = 0
      }
      const slice = rest.subarray(0, partBuffer.length - filled)
      partBuffer.set(slice, filled)
      filled += slice.length
      rest = rest.subarray(slice.length)
    }
  }
  yield { piece: partBuffer.subarray(0, filled), isLast: true }
}

const destinationError = (message: string, hint?: string, cause?: unknown): AppError =>
  new AppError('backup.destinationRefused', message, { cause, ...(hint === undefined ? {} : { hint }) })
const bucketNotFoundError = ({ bucket, url }: Bucket): AppError =>
  new AppError('backup.destinationRefused', `There is no bucket named ${bucket} at ${url}.`, {
    field: 'place.bucket',
  })

/** If the host also names the bucket, the server takes a listing for a request for a missing object. */
const bucketInAddressError = ({ bucket, url }: Bucket): AppError | null =>
  new URL(url).hostname.startsWith(`${bucket}.`)
    ? new AppError(
        'backup.destinationRefused',
        `The address starts with the bucket’s name. Remove “${bucket}.” from it.`,
        {
          field: 'place.url',
          hint: 'If that is part of the server’s own name, check that the bucket exists.',
        },
      )
    : null

const tooLargeError = (partBytes: number): AppError =>
  destinationError(
    `This backup is too large to upload in ${MAX_PARTS} parts of ${partBytes / MIB} MiB. S3 does not allow more parts.`,
    partBytes < MAX_PART_BYTES
      ? 'Run the backup again without restarting Swarmdeck. The next attempt will use larger parts.'
      : 'Use a folder or an SSH host as the destination.',
  )

const readXmlField = (error: S3ServiceError, name: string): string | undefined =>
  new RegExp(`<${name}>([^<]+)</${name}>`).exec(error.body ?? '')?.[1]

/**
 * `RequestTimeout` (a stalled upload) and `BadDigest` (a corrupted upload) are transient, even though Amazon
 * S3 returns them with status 400. An error with status 200 is a multipart upload that could not be completed.
 */
const isTransient = (error: unknown): boolean =>
  error instanceof S3ServiceError
    ? (error.status >= 500 && error.status !== 507) ||
      [200, 408, 429].includes(error.status) ||
      ['RequestTimeout', 'BadDigest'].includes(readXmlField(error, 'Code') ?? '')
    : error instanceof S3NetworkError || error instanceof TypeError

/** Garage reports wrong keys as `AccessDenied`. Returns the code that Amazon S3 would use. */
function refineAccessDenied(message: string): string {
  if (message.includes('Invalid signature')) return 'SignatureDoesNotMatch'
  return message.includes('No such key') ? 'InvalidAccessKeyId' : 'AccessDenied'
}

/** Converts S3 errors to an `AppError` that names the field to correct, and returns other errors unchanged. */
function toStorageError(error: unknown, bucket: Bucket, bucketRegion: string | null = null): unknown {
  const fieldError = (field: string, message: string, hint?: string): AppError =>
    new AppError('backup.destinationRefused', message, {
      field,
      cause: error,
      ...(hint === undefined ? {} : { hint }),
    })
  if (error instanceof S3NetworkError || error instanceof TypeError)
    return fieldError(
      'place.url',
      `${bucket.url} ${describeNetworkError(error)}.`,
      'Check the address and the firewall.',
    )
  if (!(error instanceof S3ServiceError)) return error
  const code = readXmlField(error, 'Code') ?? error.serviceCode ?? ''
  const region = readXmlField(error, 'Region')
  const message = readXmlField(error, 'Message')?.replaceAll(bucket.accessKey, '…').slice(0, 300).trim()
  const reason = message === undefined ? '' : ` The server reports: ${message.replace(/\.$/, '')}.`
  const cap = describeUsageCap(message ?? '', bucket.bucket)
  if (cap !== null) return destinationError(cap.message, cap.hint, error)
  switch (code === 'AccessDenied' ? refineAccessDenied(message ?? '') : code) {
    case 'NoSuchBucket':
      return bucketNotFoundError(bucket)
    case 'InvalidAccessKeyId':
      return fieldError('place.accessKey', `${bucket.url} does not recognize this access key.`)
    case 'SignatureDoesNotMatch':
      return fieldError('secretKey', 'The secret key does not match this access key.')
    case 'RequestTimeTooSkewed':
      return fieldError(
        'place.url',
        `The clocks on this computer and ${bucket.url} differ by more than 15 minutes.`,
        'Correct the clock on this computer.',
      )
    case 'AuthorizationHeaderMalformed':
      return fieldError(
        'place.region',
        region === undefined
          ? `This address needs another region.${reason}`
          : `This address needs the region ${region}.`,
      )
    // With path-style requests, only the address of the bucket's region serves the bucket.
    case 'PermanentRedirect':
    case 'IllegalLocationConstraintException': {
      const actual = bucketRegion ?? /^The (\S+-\d+) location/.exec(message ?? '')?.[1]
      const address =
        actual !== undefined && /\.amazonaws\.com\/?$/.test(bucket.url)
          ? `https://s3.${actual}.amazonaws.com`
          : 'that region’s address'
      return fieldError(
        'place.url',
        `The bucket ${bucket.bucket} is in ${actual === undefined ? 'another region' : `the region ${actual}`}. Enter ${address}, and change the region to match.`,
      )
    }
    case 'AccessDenied':
      return fieldError(
        'place.accessKey',
        `This access key needs read, write and delete permissions for ${bucket.bucket}.${reason}`,
      )
    case 'XMinioStorageFull':
    case 'QuotaExceeded':
    case 'InsufficientStorage':
      return new AppError('backup.destinationFull', `There is no space left in ${bucket.bucket}.`, {
        cause: error,
      })
    default:
      return error.status === 507
        ? new AppError('backup.destinationFull', `There is no space left in ${bucket.bucket}.`, {
            cause: error,
          })
        : destinationError(
            `${bucket.url} rejected the request: ${code === '' ? '' : `${code}, `}status ${error.status}.${reason}`,
            undefined,
            error,
          )
  }
}

/** `fetch` hides the error code in `cause`. */
function describeNetworkError(error: Error): string {
  const inner = error instanceof S3NetworkError ? error : error.cause
  const code = inner instanceof Error && 'code' in inner ? String(inner.code) : ''
  if (code === 'ENOTFOUND') return 'was not found in DNS'
  if (/CERT|SIGNATURE/.test(code)) return 'has a certificate that is expired or not trusted'
  return code.startsWith('ERR_SSL') ? 'did not accept an HTTPS connection' : 'is not responding'
}
