// The same of every place: what is written is read back, listed and removed, and what breaks off leaves nothing. Over SSH by a
// shell of this machine; S3 by a small server in this process.
import { createServer, type IncomingMessage } from 'node:http'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { localDeps } from '../../engine/hosts/hostFixture.ts'
import { openHost } from '../../engine/hosts/openHost.ts'
import { isWindows } from '../../platform/platformFixture.ts'
import { folderPlace } from './folderPlace.ts'
import type { Place } from './place.ts'
import { s3Place } from './s3Place.ts'
import { sshPlace } from './sshPlace.ts'

const { signal } = new AbortController()
const folder = mkdtempSync(join(tmpdir(), 'places-'))
const ends: (() => unknown)[] = []
afterAll(async () => {
  for (const end of ends) await end()
  rmSync(folder, { recursive: true, force: true })
})

const places: Readonly<Record<string, () => Promise<Place>>> = {
  folder: async () => {
    mkdirSync(join(folder, 'one'))
    return folderPlace(join(folder, 'one'))
  },
  ssh: async () => {
    mkdirSync(join(folder, "it's two"))
    const host = openHost(localDeps(folder))({ kind: 'local', socket: '/none' }, { hops: [] })
    ends.push(() => host.close())
    return sshPlace(host, join(folder, "it's two"))
  },
  s3: async () => s3Place(await bucket(), 'secret', { send: fetch, tries: 2 }),
}

/** A bucket as far as backups use one. Its first answer to each upload of a part is that it is busy. */
async function bucket(): Promise<Parameters<typeof s3Place>[0]> {
  const objects = new Map<string, Buffer>()
  const uploads = new Map<string, Map<string, Buffer>>()
  const busy = new Set<string>()
  const server = createServer((request, response) => {
    void answer(request).then(({ status = 200, body = '', headers = {} }) =>
      response.writeHead(status, headers).end(body),
    )
  })
  const answer = async (
    request: IncomingMessage,
  ): Promise<{ status?: number; body?: string | Buffer; headers?: Record<string, string> }> => {
    const { pathname, searchParams: asked } = new URL(request.url ?? '', 'http://s3')
    const key = decodeURIComponent(pathname).replace(/^\/backups\/?/, '')
    const sent = await buffer(request)
    const upload = uploads.get(asked.get('uploadId') ?? '')
    const part = asked.get('partNumber')
    if (asked.has('uploads')) {
      uploads.set('u1', new Map())
      return {
        body: '<InitiateMultipartUploadResult><UploadId>u1</UploadId></InitiateMultipartUploadResult>',
      }
    }
    if (upload !== undefined && part !== null) {
      if (!busy.has(part)) {
        busy.add(part)
        return { status: 503 }
      }
      upload.set(part, sent)
      return { headers: { etag: `"${part}"` } }
    }
    if (upload !== undefined && request.method === 'POST') {
      const numbers = [...sent.toString().matchAll(/<PartNumber>(\d+)/g)].map(([, number = '']) => number)
      objects.set(key, Buffer.concat(numbers.flatMap((number) => upload.get(number) ?? [])))
      return { body: '<CompleteMultipartUploadResult><ETag>"whole"</ETag></CompleteMultipartUploadResult>' }
    }
    if (upload !== undefined) {
      uploads.clear()
      return { status: 204 }
    }
    switch (request.method) {
      case 'PUT':
        objects.set(key, sent)
        return { headers: { etag: '"put"' } }
      case 'DELETE':
        objects.delete(key)
        return { status: 204 }
      default: {
        const found = objects.get(key)
        if (found !== undefined) return { body: found }
        if (!asked.has('list-type')) return { status: 404 }
        const listed = [...objects].filter(([name]) => name.startsWith(asked.get('prefix') ?? ''))
        const items = listed.map(
          ([name, { length }]) =>
            `<Contents><Key>${name}</Key><Size>${length}</Size><LastModified>2026-12-23T03:00:00.000Z</LastModified></Contents>`,
        )
        return {
          body: `<ListBucketResult><IsTruncated>false</IsTruncated>${items.join('')}</ListBucketResult>`,
        }
      }
    }
  }
  await once(server.listen(0, '127.0.0.1'), 'listening')
  ends.push(() => server.close())
  const address = server.address()
  const port = typeof address === 'object' ? (address?.port ?? 0) : 0
  const url = `http://127.0.0.1:${port}`
  return { kind: 's3', url, region: 'us-east-1', bucket: 'backups', folder: 'deep/down', accessKey: 'key' }
}

// The SSH destination runs its scripts in the local shell here.
const runnable = Object.entries(places).filter(([kind]) => kind !== 'ssh' || !isWindows)

test.each(runnable)('%s keeps files whole or not at all', async (_, open) => {
  const place = await open()
  const data = randomBytes(20_000_000)
  async function* pieces(breaks: boolean): AsyncIterable<Uint8Array> {
    for (let at = 0; at < data.length; at += 700_000) yield data.subarray(at, at + 700_000)
    if (breaks) throw new Error('the source broke')
  }
  const paths = async (): Promise<string[]> => (await place.list('', signal)).map(({ path }) => path)

  expect(await place.list('prod eu', signal)).toEqual([])
  await place.write('prod eu/web/a.zst', pieces(false), signal)
  expect(await place.list('prod eu', signal)).toMatchObject([
    { path: 'prod eu/web/a.zst', bytes: data.length },
  ])
  expect((await buffer(place.read('prod eu/web/a.zst', signal))).equals(data)).toBe(true)

  await expect(place.write('prod eu/web/b.zst', pieces(true), signal)).rejects.toThrow('the source broke')
  expect(await paths()).toEqual(['prod eu/web/a.zst'])
  await place.remove(['prod eu/web/a.zst', 'prod eu/web/gone.zst'], signal)
  expect(await paths()).toEqual([])
  await expect(buffer(place.read('prod eu/web/a.zst', signal))).rejects.toMatchObject({
    code: 'backup.notFound',
  })
})

test.each(['ECONNREFUSED', 'ECONNRESET'])('S3 names the address and the reason for %s', async (code) => {
  const place = await bucket()
  const send = () =>
    Promise.reject(new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) }))
  await expect(s3Place(place, 'secret', { send, tries: 1 }).list('', signal)).rejects.toMatchObject({
    code: 'backup.destinationRefused',
    field: 'place.url',
    message: `${place.url} does not answer (${code}).`,
  })
})
