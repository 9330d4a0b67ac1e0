// Every storage type must read, list and remove its files, and leave nothing behind after a failed write.
// The SSH storage runs its scripts in a local shell. The S3 storage uses a fake in-process server.
import { randomBytes } from 'node:crypto'
import { chmodSync, writeFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { spawnSync } from 'node:child_process'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { startFakeBucket, type FakeBucket } from '#testing/backups/bucketFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { AppError } from '#shared/errors.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { createFolderStorage } from './folderStorage.ts'
import type { BackupStorage } from './storage.ts'
import { createS3Storage } from './s3Storage.ts'
import { createSshStorage } from './sshStorage.ts'

const { signal } = new AbortController()
const folder = mkdtempSync(join(tmpdir(), 'places-'))
const cleanups: (() => unknown)[] = []
afterAll(async () => {
  for (const cleanup of cleanups) await cleanup()
  rmSync(folder, { recursive: true, force: true })
})

const storages: Readonly<Record<string, () => Promise<BackupStorage>>> = {
  folder: async () => {
    mkdirSync(join(folder, 'one'))
    return createFolderStorage(join(folder, 'one'))
  },
  ssh: async () => {
    mkdirSync(join(folder, "it's two"))
    const host = openHost(localDeps(folder))({ kind: 'local', socket: '/none' }, { hops: [] })
    cleanups.push(() => host.close())
    return createSshStorage(host, join(folder, "it's two"))
  },
  s3: async () => createS3Storage(await bucket(), 'secret', { send: fetch, maxAttempts: 2 }),
}

async function bucket(): Promise<FakeBucket['place']> {
  const { place: storage, close } = await startFakeBucket()
  cleanups.push(close)
  return storage
}

for (const [kind, open] of Object.entries(storages)) {
  // The SSH storage runs its scripts in a local shell.
  test(`${kind} writes files atomically`, { tags: kind === 'ssh' ? ['linux'] : [] }, async () =>
    expectAtomicWrites(await open()),
  )
}

async function expectAtomicWrites(storage: BackupStorage): Promise<void> {
  const data = randomBytes(20_000_000)
  async function* chunks(shouldFail: boolean): AsyncIterable<Uint8Array> {
    for (let at = 0; at < data.length; at += 700_000) yield data.subarray(at, at + 700_000)
    if (shouldFail) throw new Error('the source failed')
  }
  const paths = async (): Promise<string[]> => (await storage.list('', signal)).map(({ path }) => path)

  expect(await storage.list('prod eu', signal)).toEqual([])
  await storage.write('prod eu/web/a.zst', chunks(false), signal)
  expect(await storage.list('prod eu', signal)).toMatchObject([
    { path: 'prod eu/web/a.zst', bytes: data.length },
  ])
  expect((await buffer(storage.read('prod eu/web/a.zst', signal))).equals(data)).toBe(true)

  await expect(storage.write('prod eu/web/b.zst', chunks(true), signal)).rejects.toThrow('the source failed')
  expect(await paths()).toEqual(['prod eu/web/a.zst'])
  await storage.remove(['prod eu/web/a.zst', 'prod eu/web/gone.zst'], signal)
  expect(await paths()).toEqual([])
  await expect(buffer(storage.read('prod eu/web/a.zst', signal))).rejects.toMatchObject({
    code: 'backup.notFound',
  })
}

test.each([
  ['ECONNREFUSED', 'is not responding'],
  ['ENOTFOUND', 'was not found in DNS'],
  ['CERT_HAS_EXPIRED', 'has a certificate that is expired or not trusted'],
])('S3 names the address and the reason for %s', async (code, reason) => {
  const storage = await bucket()
  const send = () =>
    Promise.reject(new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) }))
  await expect(
    createS3Storage(storage, 'secret', { send, maxAttempts: 1 }).list('', signal),
  ).rejects.toMatchObject({
    code: 'backup.destinationRefused',
    field: 'place.url',
    message: `${storage.url} ${reason}.`,
  })
})

/** Each script runs in the parent of the destination's folder, and gets only the first `limit` bytes of its input. */
function openOverSsh(limit: number) {
  const cwd = mkdtempSync(join(folder, 'home-'))
  const host = fakeHost({
    run: (script, _, { input }) => {
      const { status, stdout } = spawnSync('sh', ['-c', script], { cwd, input: input.slice(0, limit) })
      return { code: status ?? 1, stdout: String(stdout) }
    },
  })
  const root = join(cwd, 'disk')
  return { cwd, root, storage: createSshStorage(host, root) }
}

test(
  'SSH keeps no file whose upload was cut off, and others cannot read a file',
  { tags: 'linux' },
  async () => {
    const { root, storage } = openOverSsh(2)
    mkdirSync(root)
    await storage.write('whole', chunksToStream('ab'), signal)
    await expect(storage.write('cut', chunksToStream('abc'), signal)).rejects.toThrow('exited with status 1')
    expect([readdirSync(root), statSync(join(root, 'whole')).mode & 0o077]).toEqual([['whole'], 0])
  },
)

test.each(['folder', 'ssh'])(
  '%s does not take a missing root folder for an empty one',
  { tags: 'linux' },
  async (kind) => {
    const { cwd, root, storage: overSsh } = openOverSsh(Infinity)
    const storage = kind === 'ssh' ? overSsh : createFolderStorage(root)
    for (const attempt of [
      () => storage.list('', signal),
      () => buffer(storage.read('a', signal)),
      () => storage.write('a/b', chunksToStream('a'), signal),
    ])
      await expect(attempt()).rejects.toMatchObject({ code: 'backup.destinationRefused' })
    expect(readdirSync(cwd)).toEqual([])
  },
)

test.each([
  ['continues the same object', 'a', 'bytes 2-3/4', 'abcd'],
  ['has another object', 'b', 'bytes 2-3/4', 'backup.destinationRefused'],
  ['ignores the range', 'a', '', 'backup.destinationRefused'],
])('S3 resumes a download only if the server continues it: the server %s', async (_, etag, range, result) => {
  const interrupted = new ReadableStream({
    start: (controller) => controller.enqueue(Buffer.from('ab')),
    pull: (controller) => controller.error(new TypeError('terminated')),
  })
  const responses = [
    new Response(interrupted, { headers: { etag: 'a' } }),
    new Response('cd', { headers: { etag, 'content-range': range } }),
  ]
  const send = async () => responses.shift() ?? Response.error()
  const storage = createS3Storage(await bucket(), 'secret', { send, maxAttempts: 1 })
  expect(await buffer(storage.read('a', signal)).then(String, (error: AppError) => error.code)).toBe(result)
})

test.for(['folder', 'ssh'])(
  '%s skips the system folders of a disk, and names any other unreadable folder',
  { tags: 'linux' },
  async (kind) => {
    const root = mkdtempSync(join(tmpdir(), 'disk-'))
    const unreadable = ['lost+found', '.Trashes', '$RECYCLE.BIN', 'System Volume Information']
    onTestFinished(() => {
      for (const name of [...unreadable, 'prod/web']) chmodSync(join(root, name), 0o700)
      rmSync(root, { recursive: true })
    })
    for (const name of unreadable) mkdirSync(join(root, name), 0)
    mkdirSync(join(root, 'prod/web'), { recursive: true })
    writeFileSync(join(root, 'prod/web/a.json'), '')
    for (const name of ['', 'prod', 'prod/web']) chmodSync(join(root, name), 0o755)
    const isRoot = process.getuid?.() === 0
    const host = fakeHost({
      run: (script) => {
        const { status, stdout, stderr } = spawnSync('sh', ['-c', script], {
          encoding: 'utf8',
          ...(isRoot && { uid: 65_534 }),
        })
        return { code: status, stdout, stderr }
      },
    })
    const list = async () => {
      if (kind === 'ssh') return createSshStorage(host, root).list('', signal)
      if (isRoot) process.seteuid?.(65_534)
      return createFolderStorage(root)
        .list('', signal)
        .finally(() => isRoot && process.seteuid?.(0))
    }
    expect(await list()).toMatchObject([{ path: 'prod/web/a.json' }])
    chmodSync(join(root, 'prod/web'), 0)
    await expect(list()).rejects.toMatchObject({ hint: expect.stringMatching(/^prod.web cannot be read/) })
  },
)
