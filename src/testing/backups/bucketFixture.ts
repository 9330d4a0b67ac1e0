// A fake S3 bucket on loopback that enforces the restrictions of real providers:
// - As on Cloudflare R2, all parts of an upload except the last must have the same size.
// - If `versioned` is set, deleting an object only hides it, as on Backblaze B2.
// - If `locked` is set, the bucket behaves like Amazon S3 with Object Lock.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import type { BackupLocation } from '#shared/model/data/backupDestination.ts'

interface Version {
  readonly id: string
  /** Null for a delete marker. */
  readonly data: Buffer | null
  changedAt: Date
}

interface Upload {
  readonly key: string
  readonly initiated: Date
  readonly parts: Map<number, Buffer>
}

interface Reply {
  readonly status?: number
  readonly body?: string | Buffer
  readonly headers?: Record<string, string>
}

export interface FakeBucket {
  readonly place: Extract<BackupLocation, { kind: 's3' }>
  /** The versions of each object key, oldest first. */
  readonly versions: Map<string, Version[]>
  readonly uploads: Map<string, Upload>
  /** The part sizes of each completed upload. */
  readonly completed: number[][]
  /** Error responses to return for the next PUT requests, one response per request. */
  readonly failures: Reply[]
  /** Responses to return for the next requests to complete a multipart upload. */
  readonly completionFailures: Reply[]
  /** Handles a request without a socket. */
  readonly respond: (request: Request) => Promise<Response>
  readonly close: () => void
}

export const s3Error = (status: number, code: string, message = code): Reply => ({
  status,
  body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>`,
})

const xml = (name: string, fields: Record<string, string | number>): string =>
  `<${name}>${Object.entries(fields)
    .map(([field, value]) => `<${field}>${value}</${field}>`)
    .join('')}</${name}>`
const listing = (name: string, items: readonly string[]): Reply => ({
  body: `<${name}><IsTruncated>false</IsTruncated>${items.join('')}</${name}>`,
})

export async function startFakeBucket({ versioned = false, locked = false } = {}): Promise<FakeBucket> {
  const versions: FakeBucket['versions'] = new Map()
  const uploads: FakeBucket['uploads'] = new Map()
  const completed: number[][] = []
  const failures: Reply[] = []
  const completionFailures: Reply[] = []
  let lastId = 0
  const nextId = (): string => `id${(lastId += 1)}`
  const store = (key: string, data: Buffer | null): void =>
    void versions.set(key, [
      ...(versioned ? (versions.get(key) ?? []) : []),
      { id: nextId(), data, changedAt: new Date() },
    ])
  const current = (key: string): Buffer | null => versions.get(key)?.at(-1)?.data ?? null

  function list(query: URLSearchParams): Reply {
    const prefix = query.get('prefix') ?? ''
    const keys = [...versions.keys()].filter((key) => key.startsWith(prefix))
    if (query.has('uploads'))
      return listing(
        'ListMultipartUploadsResult',
        [...uploads]
          .filter(([, { key }]) => key.startsWith(prefix))
          .map(([UploadId, { key, initiated }]) =>
            xml('Upload', { Key: key, UploadId, Initiated: initiated.toISOString() }),
          ),
      )
    if (query.has('versions'))
      return listing(
        'ListVersionsResult',
        keys.flatMap((Key) =>
          (versions.get(Key) ?? []).map(({ id, data }) =>
            xml(data === null ? 'DeleteMarker' : 'Version', { Key, VersionId: id }),
          ),
        ),
      )
    const delimiter = query.get('delimiter')
    const entries = keys.flatMap((Key) => {
      const { data, changedAt } = versions.get(Key)?.at(-1) ?? {}
      if (!data) return []
      const end = delimiter === null ? -1 : Key.indexOf(delimiter, prefix.length)
      return end === -1
        ? xml('Contents', { Key, Size: data.length, LastModified: changedAt?.toISOString() ?? '' })
        : xml('CommonPrefixes', { Prefix: Key.slice(0, end + 1) })
    })
    return listing('ListBucketResult', [...new Set(entries)])
  }

  function remove(key: string, versionId: string | null): Reply {
    if (versioned && versionId === null) {
      store(key, null)
      return { status: 204, headers: { 'x-amz-delete-marker': 'true' } }
    }
    const all = versions.get(key) ?? []
    if (locked && all.some(({ id, data }) => id === versionId && data !== null))
      return s3Error(403, 'AccessDenied')
    const rest = versioned ? all.filter(({ id }) => id !== versionId) : []
    if (rest.length === 0) versions.delete(key)
    else versions.set(key, rest)
    return { status: 204 }
  }

  function complete(id: string, { key, parts }: Upload, body: string): Reply {
    const listed = [...body.matchAll(/<PartNumber>(\d+)/g)].flatMap(([, n]) => parts.get(Number(n)) ?? [])
    const sizes = listed.map(({ length }) => length)
    if (new Set(sizes.slice(0, -1)).size > 1) return s3Error(400, 'InvalidPart')
    store(key, Buffer.concat(listed))
    completed.push(sizes)
    uploads.delete(id)
    return { body: xml('CompleteMultipartUploadResult', { ETag: '"whole"' }) }
  }

  function reply(request: Pick<IncomingMessage, 'url' | 'method' | 'headers'>, body: Buffer): Reply {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://s3')
    const key = decodeURIComponent(pathname).replace(/^\/backups\/?/, '')
    const uploadId = query.get('uploadId') ?? ''
    const upload = uploads.get(uploadId)
    switch (request.method) {
      case 'PUT': {
        const failure = failures.shift()
        if (failure !== undefined) return failure
        const md5 = request.headers['content-md5']
        if (md5 === undefined && locked) return s3Error(400, 'InvalidRequest')
        if (md5 !== undefined && md5 !== createHash('md5').update(body).digest('base64'))
          return s3Error(400, 'BadDigest')
        if (upload === undefined) store(key, body)
        else upload.parts.set(Number(query.get('partNumber')), body)
        return { headers: { etag: '"put"' } }
      }
      case 'POST': {
        if (upload !== undefined)
          return completionFailures.shift() ?? complete(uploadId, upload, body.toString())
        const UploadId = nextId()
        uploads.set(UploadId, { key, initiated: new Date(), parts: new Map() })
        return { body: xml('InitiateMultipartUploadResult', { UploadId }) }
      }
      case 'DELETE':
        return uploads.delete(uploadId) ? { status: 204 } : remove(key, query.get('versionId'))
      default: {
        if (key === '') return list(query)
        const data = current(key)
        return data === null ? { status: 404 } : { body: data }
      }
    }
  }

  const server = createServer((request, response) => {
    void buffer(request)
      .then((body) => reply(request, body))
      .then(({ status = 200, body = '', headers = {} }) => response.writeHead(status, headers).end(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = server.address()
  const url = `http://127.0.0.1:${typeof address === 'object' ? (address?.port ?? 0) : 0}`
  return {
    place: {
      kind: 's3',
      url,
      region: 'us-east-1',
      bucket: 'backups',
      folder: 'deep/down',
      accessKey: 'AKID',
    },
    versions,
    uploads,
    completed,
    failures,
    completionFailures,
    respond: async (request) => {
      const { body, ...init } = reply(
        { url: request.url, method: request.method, headers: Object.fromEntries(request.headers) },
        Buffer.from(await request.arrayBuffer()),
      )
      return new Response(body === undefined ? null : Buffer.from(body), init)
    },
    close: () => void server.close(),
  }
}
