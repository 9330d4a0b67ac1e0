// Every storage type must read, list and remove its files, and leave nothing behind after a failed write.
// SSH runs in a local shell, and S3 against a fake in-process server.
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, expect, test } from 'vitest'
import { localDeps } from '../../../../testing/docker/hostFixture.ts'
import { openHost } from '../../../core/hosts/openHost.ts'
import { isWindows } from '../../../../testing/platform/platformFixture.ts'
import { startFakeBucket, type FakeBucket } from '../../../../testing/backups/bucketFixture.ts'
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

async function bucket(): Promise<FakeBucket['place']> {
  const { place, close } = await startFakeBucket()
  ends.push(close)
  return place
}

// The SSH destination runs its scripts in the local shell here.
const runnable = Object.entries(places).filter(([kind]) => kind !== 'ssh' || !isWindows)

test.each(runnable)('%s writes files atomically', async (_, open) => {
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
    message: `${place.url} is not responding (${code}).`,
  })
})
