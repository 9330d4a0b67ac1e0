// Tests how the store lists and deletes incremental backups. Snapshots are plain files here.
import { randomBytes } from 'node:crypto'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { startFakeBucket, type FakeBucket } from '../../../../testing/backups/bucketFixture.ts'
import { openMemoryDatabase } from '../../../core/store/database.ts'
import { Secrets } from '../../../core/store/secrets.ts'
import { createBackupStore } from '../backupStore.ts'
import type { BackupStore, IdentifiedBackup, StoredBackup } from '../backupTypes.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { Destinations } from '../storage/destinations.ts'
import { createDestinationStore } from '../storage/destinationStore.ts'
import type { BackupStorage } from '../storage/storage.ts'

const { signal } = new AbortController()
const volume: IdentifiedBackup = {
  kind: 'volume',
  cluster: 'prod',
  swarmId: 'swarm1',
  dataId: 'volume:uploads@node1',
  name: 'uploads',
  service: 'web',
  node: 'node1',
  image: null,
  volume: null,
}
const unexpected = (): never => {
  throw new Error('the test did not expect this')
}

let bucket: FakeBucket
let store: BackupStore
let storage: BackupStorage
let destinations: Destinations
beforeEach(async () => {
  bucket = await startFakeBucket()
  const database = openMemoryDatabase()
  const destinationStore = createDestinationStore(database)
  const secrets = new Secrets(
    database,
    { persistent: false, reason: null, seal: unexpected, open: unexpected },
    () => {},
  )
  destinations = new Destinations({ destinationStore, secrets, openHost: unexpected, homeDir: '', fetch })
  const draft = {
    name: 's3',
    place: bucket.place,
    secretKey: 'key',
    passphrase: 'passphrase',
    incremental: true,
  }
  await destinations.save(draft, true, signal)
  store = createBackupStore({ destinationStore, destinations, log: () => {} })
  storage = await store.open('s3', signal)
})
afterEach(() => bucket.close())

const write = (path: string, text = 'data'): Promise<void> =>
  storage.write(path, chunksToStream(text), signal)
const list = async (folder: string): Promise<string[]> =>
  (await storage.list(folder, signal)).map(({ path }) => path)
const snapshotOf = ({ restic, sha256 }: StoredBackup): string => `${restic?.repository}/snapshots/${sha256}`
const makeEverythingOld = (): void => {
  for (const version of [...bucket.versions.values()].flat()) version.changedAt = new Date('2020-01-01')
}

async function backUp(isStored = true): Promise<StoredBackup> {
  const repository = await store.openRepository(
    's3',
    await store.chooseRepository('s3', volume, signal),
    signal,
  )
  const createSnapshot = async () => {
    const id = randomBytes(32).toString('hex')
    for (const file of isStored ? ['config', 'keys/a', 'data/aa/a', `snapshots/${id}`] : [])
      await write(`${repository.path}/${file}`)
    return { id, bytes: 1000, addedBytes: 10, isEmpty: false }
  }
  return store.add('s3', volume, { repository, createSnapshot }, signal)
}

test('reports a missing or truncated snapshot, without listing the data of repositories', async () => {
  const [intact, missing, truncated] = [await backUp(), await backUp(), await backUp()]
  await storage.remove([snapshotOf(missing)], signal)
  await write(snapshotOf(truncated), 'd')
  const problems = new Map(
    (await store.list('s3', signal)).map(({ path, fileProblem }) => [path, fileProblem]),
  )
  expect([intact, missing, truncated].map(({ path }) => problems.get(path))).toEqual([
    undefined,
    'missing',
    'wrongSize',
  ])
  expect((await list('')).toSorted()).toEqual([intact.path, missing.path, truncated.path].toSorted())
})

test('fails if the node’s snapshot is not in this bucket', async () => {
  await expect(backUp(false)).rejects.toMatchObject({ code: 'backup.destinationRefused' })
  expect(await list('')).toEqual([])
})

test('deletes an old snapshot without a manifest, but not while a manifest is unreadable', async () => {
  const [kept, orphan, unreadable] = [await backUp(), await backUp(), await backUp()]
  await storage.remove([orphan.path], signal)
  await backUp()
  expect(await list('.restic')).toContain(snapshotOf(orphan))

  await write(unreadable.path, '{')
  makeEverythingOld()
  await backUp()
  expect(await list('.restic')).toEqual(expect.arrayContaining([orphan, unreadable].map(snapshotOf)))

  await storage.remove([unreadable.path], signal)
  await backUp()
  expect(await list('.restic')).toContain(snapshotOf(kept))
  expect(await list('.restic')).not.toContain(snapshotOf(orphan))
})

test.each([
  ['nothing uses it', null, false],
  ['restic holds a lock', 'locks/a', true],
  ['a manifest is unreadable', 'manifest', true],
])('removing the last backup, if %s', async (_, obstacle, isKept) => {
  const [first, second] = [await backUp(), await backUp()]
  const repository = first.restic?.repository ?? ''
  await store.remove([first], signal)
  expect(await list(`${repository}/snapshots`)).toEqual([snapshotOf(second)])
  if (obstacle !== null) await write(obstacle === 'manifest' ? first.path : `${repository}/${obstacle}`)
  await store.remove([second], signal)
  expect((await list(repository)).includes(`${repository}/data/aa/a`)).toBe(isKept)
})

test.each([
  { restic: { repository: '.restic/prod/other/00000000-1', passwordHash: '', snapshotBytes: 4 } },
  { restic: { repository: '.restic/prod/uploads/../other/00000000-1', passwordHash: '', snapshotBytes: 4 } },
  { sha256: 'latest; true' },
  { format: 1, file: '2026-12-23T030000Z.tar.zst' },
])('rejects a manifest that was changed to %j', async (change) => {
  const backup = await backUp()
  await write(backup.path, JSON.stringify({ ...backup, ...change }))
  await expect(store.openRepositoryOf(backup, signal)).rejects.toMatchObject({ code: 'backup.damaged' })
  expect(await store.list('s3', signal)).toEqual([])
  expect(destinations.find('s3').problem?.code).toBe('backup.damaged')
})
