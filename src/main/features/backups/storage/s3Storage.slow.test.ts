// Runs against a real S3 server, to test request signatures and the format of version and upload lists. The
// fake server cannot verify these.
import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { BackupStorage } from './storage.ts'
import { hasS3Server, startS3Server, type S3Server } from '#testing/backups/s3Fixture.ts'
import { createS3Storage } from './s3Storage.ts'
import { needs } from '#testing/platform/needs.ts'

const { signal } = new AbortController()

describe('a versioned bucket on SeaweedFS', needs('SeaweedFS', hasS3Server), () => {
  let server: S3Server
  let place: BackupStorage
  beforeAll(async () => {
    server = await startS3Server()
    await server.client.setBucketVersioning('Enabled')
    place = createS3Storage(server.place, server.secretKey, { send: fetch, maxAttempts: 4 })
  }, 300_000)
  afterAll(() => server.stop())

  test('accepts parts with checksums, and frees every version of a removed object', async () => {
    const data = randomBytes(40_000_000)
    await place.write('prod eu/web/a.zst', Readable.from([Buffer.from('first')]), signal)
    await place.write('prod eu/web/a.zst', Readable.from([data]), signal)
    expect((await buffer(place.read('prod eu/web/a.zst', signal))).equals(data)).toBe(true)
    const versions = () => server.client.listObjectVersions('swarms/prod eu/web/a.zst')
    expect(await versions()).toHaveLength(2)
    await place.remove(['prod eu/web/a.zst'], signal)
    expect(await versions()).toEqual([])
  })

  test.each(['prod (eu)', "team's", '"a!b*c"', 'ü & +'])(
    'writes, lists and removes files in the folder %s',
    async (folder) => {
      const storage = createS3Storage({ ...server.place, folder }, server.secretKey, {
        send: fetch,
        maxAttempts: 4,
      })
      await storage.write('web/a.zst', Readable.from([Buffer.from('data')]), signal)
      expect(await storage.list('web', signal)).toMatchObject([{ path: 'web/a.zst', bytes: 4 }])
      await storage.remove(['web/a.zst'], signal)
      expect(await storage.list('', signal)).toEqual([])
    },
  )

  /** Downloads over a connection that closes after `limit` bytes of each response. */
  function readWithInterruptions(
    path: string,
    limit: number,
    { onClose = async () => {}, request = fetch, cancel = signal } = {},
  ) {
    const send: typeof fetch = async (input, init) => {
      const response = await request(input, init)
      const bytes = await response.bytes()
      const body = new ReadableStream({
        start: (controller) => controller.enqueue(bytes.subarray(0, limit)),
        pull: async (controller) => {
          if (bytes.length <= limit) return controller.close()
          await onClose()
          controller.error(new TypeError('terminated'))
        },
      })
      return new Response(body, response)
    }
    return buffer(
      createS3Storage(server.place, server.secretKey, { send, maxAttempts: 4 }).read(path, cancel),
    )
  }

  test('resumes an interrupted download, unless it makes no progress or the object changes', async () => {
    const data = randomBytes(2500)
    const write = (content: Buffer) => place.write('prod eu/b.zst', Readable.from([content]), signal)
    const failure = { code: 'backup.destinationRefused' }
    await write(data)
    expect(await readWithInterruptions('prod eu/b.zst', 1000)).toEqual(data)
    await expect(readWithInterruptions('prod eu/b.zst', 0)).rejects.toMatchObject(failure)
    await expect(
      readWithInterruptions('prod eu/b.zst', 1000, { onClose: () => write(randomBytes(2500)) }),
    ).rejects.toMatchObject(failure)
  })

  test('does not resume if the server ignores the range or the user cancels', async () => {
    const path = 'prod eu/c.zst'
    await place.write(path, Readable.from([randomBytes(2500)]), signal)
    let firstRequest: Parameters<typeof fetch> | undefined
    const ignoreRange: typeof fetch = (...args) => fetch(...(firstRequest ??= args))
    await expect(readWithInterruptions(path, 1000, { request: ignoreRange })).rejects.toMatchObject({
      code: 'backup.destinationRefused',
    })

    const controller = new AbortController()
    const cancelOnResume: typeof fetch = (input, init) => {
      if (new Headers(init?.headers).has('range')) controller.abort()
      return fetch(input, init)
    }
    await expect(
      readWithInterruptions(path, 1000, { request: cancelOnResume, cancel: controller.signal }),
    ).rejects.toMatchObject({ name: 'AbortError' })
  })

  test('keeps an upload that may still be running', async () => {
    const id = await server.client.getMultipartUploadId('swarms/prod/db/a.zst')
    await place.cleanUp?.('prod/db', signal)
    expect(JSON.stringify(await server.client.listMultipartUploads())).toContain(id)
  })
})
