import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { backupLocation } from '#shared/model/data/backupDestination.ts'
import { s3Error, startFakeBucket } from '#testing/backups/bucketFixture.ts'
import { choosePartBytes, createS3Storage } from './s3Storage.ts'

const { signal } = new AbortController()
const MIB = 2 ** 20
const GIB = 2 ** 30
const small = () => Readable.from([Buffer.from('data')])

async function open(options: Parameters<typeof startFakeBucket>[0] = {}) {
  const bucket = await startFakeBucket(options)
  onTestFinished(bucket.close)
  return {
    bucket,
    place: createS3Storage(bucket.place, 'secret', { send: fetch, maxAttempts: 2, retryDelayMs: 0 }),
  }
}

test.each([0, 8 * GIB, 300 * GIB, 2000 * GIB])('10,000 parts hold twice the expected %i bytes', (bytes) => {
  expect(choosePartBytes(bytes) * 10_000).toBeGreaterThan(Math.max(2 * bytes, 300 * GIB))
  expect(choosePartBytes(bytes)).toBeLessThanOrEqual(512 * MIB)
})

test('uploads equally sized parts with checksums, and retries a throttled part', async () => {
  const { bucket, place } = await open({ versioned: true, locked: true })
  const data = Buffer.alloc(67 * MIB, 'seven b')
  bucket.failures.push(s3Error(429, 'TooManyRequests'))
  await place.write('a/large', Readable.from([data.subarray(0, 10), data.subarray(10)]), signal, 80 * GIB)
  expect(bucket.completed).toEqual([[33 * MIB, 33 * MIB, MIB]])
  expect((await buffer(place.read('a/large', signal))).equals(data)).toBe(true)
})

test('retries a completion that fails with status 200, and aborts the upload if it keeps failing', async () => {
  const { bucket, place } = await open()
  const write = (path: string) => place.write(path, Readable.from([Buffer.alloc(33 * MIB)]), signal)
  const failure = s3Error(200, 'InternalError')
  bucket.completionFailures.push(failure)
  await write('a/first')
  bucket.completionFailures.push(failure, failure)
  await expect(write('a/second')).rejects.toMatchObject({
    code: 'backup.destinationRefused',
    message: expect.stringContaining('InternalError'),
  })
  expect([...bucket.versions.keys(), ...bucket.uploads.keys()]).toEqual(['deep/down/a/first'])
})

test('aborts the upload if the source fails', async () => {
  const { bucket, place } = await open()
  async function* failing(): AsyncIterable<Uint8Array> {
    yield Buffer.alloc(33 * MIB)
    expect(bucket.uploads.size).toBe(1)
    throw new Error('the source failed')
  }
  await expect(place.write('a/large', failing(), signal)).rejects.toThrow('the source failed')
  expect([bucket.uploads.size, bucket.versions.size]).toEqual([0, 0])
})

test.each([
  [408, 'Timeout'],
  [503, 'SlowDown'],
  [400, 'RequestTimeout'],
])('retries after %i %s', async (status, code) => {
  const { bucket, place } = await open()
  bucket.failures.push(s3Error(status, code))
  await place.write('a/b', small(), signal)
  expect(bucket.versions.size).toBe(1)
})

test.each([
  [400, 'InvalidRequest'],
  [403, 'AccessDenied'],
])("reports the server's message for %i %s, without the access key", async (status, code) => {
  const { bucket, place } = await open()
  bucket.failures.push(s3Error(status, code, 'Uploads are disabled for AKID'))
  await expect(place.write('a/b', small(), signal)).rejects.toMatchObject({
    code: 'backup.destinationRefused',
    message: expect.stringMatching(/Uploads are disabled for (?!AKID)/),
  })
})

test('reports a storage cap without blaming the access key', async () => {
  const { bucket, place } = await open()
  bucket.failures.push(s3Error(403, 'AccessDenied', 'Cannot upload files, storage cap exceeded.'))
  await expect(place.write('a/b', small(), signal)).rejects.toThrow('has reached its storage cap')
})

const location = { kind: 's3', region: 'us-east-1', bucket: 'b1', folder: '', accessKey: 'AKID' } as const
const AMAZON = 'https://s3.amazonaws.com'
const redirect = { ...s3Error(301, 'PermanentRedirect'), headers: { 'x-amz-bucket-region': 'eu-west-1' } }
const optInRegion = s3Error(
  400,
  'IllegalLocationConstraintException',
  'The eu-central-2 location constraint is incompatible for the region specific endpoint this request was sent to.',
)
const wrongScope = {
  status: 400,
  body: '<Error><Code>AuthorizationHeaderMalformed</Code><Region>garage</Region></Error>',
}
const forbidden = (reason: string) => s3Error(403, 'AccessDenied', `Forbidden: ${reason}`)

test.each([
  ['place.url', 'Enter https://s3.eu-west-1.amazonaws.com,', AMAZON, redirect],
  ['place.url', 'Enter https://s3.eu-central-2.amazonaws.com,', AMAZON, optInRegion],
  ['place.url', 'eu-west-1. Enter that region’s address', 'https://s3.example', redirect],
  ['place.region', 'This address needs the region garage.', 'https://s3.example', wrongScope],
  ['secretKey', 'does not match', 'https://s3.example', forbidden('Invalid signature')],
  ['place.accessKey', 'does not recognize', 'https://s3.example', forbidden('No such key: AKID')],
])('reports at %s: %s', async (field, message, url, { body, ...init }) => {
  const send = async () => new Response(String(body), init)
  const place = createS3Storage({ ...location, url }, 'secret', { send, maxAttempts: 1 })
  const error = { field, message: expect.stringContaining(message) }
  await expect(place.write('a/b', small(), signal)).rejects.toMatchObject(error)
  await expect(place.list('a', signal)).rejects.toMatchObject(error)
})

test.each([
  ['https://b1.s3.example', 'NoSuchKey', 'place.url'],
  ['https://b10.s3.example', 'NoSuchBucket', 'place.bucket'],
])('if %s responds to a listing with %s, reports at %s', async (url, code, field) => {
  const send = async () => new Response(String(s3Error(404, code).body), { status: 404 })
  const place = createS3Storage({ ...location, url }, 'secret', { send, maxAttempts: 1 })
  await expect(place.list('a', signal)).rejects.toMatchObject({ field })
})

test.each([
  ['s3.example', 'with https:// or http://'],
  ['https://s3.example/b1', 'without a path'],
])('explains why %s is not an address', (url, message) => {
  expect(backupLocation.safeParse({ ...location, url }).error?.issues).toMatchObject([
    { message: expect.stringContaining(message) },
  ])
})

test('deletes all versions of a removed object, and leaves other objects alone', async () => {
  const { bucket, place } = await open({ versioned: true })
  for (const path of ['a/b', 'a/b', 'a/b-2']) await place.write(path, small(), signal)
  await place.remove(['a/b'], signal)
  expect([...bucket.versions.keys()]).toEqual(['deep/down/a/b-2'])
})

test('keeps a locked object hidden after it is removed', async () => {
  const { bucket, place } = await open({ versioned: true, locked: true })
  await place.write('a/b', small(), signal)
  await place.remove(['a/b'], signal)
  expect(await place.list('a', signal)).toEqual([])
  expect(bucket.versions.get('deep/down/a/b')).toHaveLength(2)
})

test('aborts only old uploads in the given folder', async () => {
  const { bucket, place } = await open()
  const add = (id: string, folder: string, initiated: Date) =>
    bucket.uploads.set(id, { key: `deep/down/${folder}/file`, initiated, parts: new Map() })
  add('old', 'a', new Date(0))
  add('recent', 'a', new Date())
  add('foreign', 'ab', new Date(0))
  await place.cleanUp?.('a', signal)
  expect([...bucket.uploads.keys()]).toEqual(['recent', 'foreign'])
})
