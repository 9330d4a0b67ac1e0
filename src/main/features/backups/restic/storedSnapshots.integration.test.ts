// Tests how the store lists, continues, marks and deletes incremental backups. Snapshots are plain files here.
import { hash, randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { startFakeBucket, type FakeBucket } from '#testing/backups/bucketFixture.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import { createBackupStore } from '../backupStore.ts'
import type { BackupStore, IdentifiedBackup, Pruner, ScopedBackups, StoredBackup } from '../backupTypes.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { DEMO_PASSPHRASE } from '../encryption/demoEncryption.ts'
import * as scryptKeys from '../encryption/scryptKeys.ts'
import { findPruneFailures } from '../maintenance/pruneFailures.ts'
import { createScopedBackups } from '../scopedBackups.ts'
import { Destinations } from '../storage/destinations.ts'
import { createDestinationStore, type DestinationStore } from '../storage/destinationStore.ts'
import type { BackupStorage } from '../storage/storage.ts'
import { prepareRepository } from './prepareRepository.ts'
import { toResticError, type ResticFailure } from './resticErrors.ts'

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
let destinationStore: DestinationStore
let nowMs: number
/** Each call advances the time, so that backups and tests have an order. */
const now = (): Date => new Date((nowMs += 1000))
const pruneRepository = vi.fn<Pruner['prune']>()
beforeEach(async () => {
  nowMs = Date.now()
  pruneRepository.mockReset()
  // Deriving a real password takes about a second for each repository.
  vi.spyOn(scryptKeys, 'deriveKey').mockImplementation(async (...request) =>
    hash('sha256', JSON.stringify(request), 'buffer'),
  )
  bucket = await startFakeBucket()
  const database = openMemoryDatabase()
  destinationStore = createDestinationStore(database)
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
    passphrase: DEMO_PASSPHRASE,
    incremental: true,
  }
  await destinations.save(draft, true, signal)
  store = createBackupStore({ destinationStore, destinations, log: () => {}, now })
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

const backupsFor = (swarmId = 'swarm1'): ScopedBackups =>
  createScopedBackups(
    {
      store,
      definitions: { listOfSwarm: async () => [] },
      swarm: () => ({ swarmId, name: 'prod' }),
      pruneRepository,
      log: () => {},
      now,
    },
    { via: 'rest', user: 'test' },
  )
const remove = (...backups: StoredBackup[]) =>
  backupsFor().remove(
    's3',
    backups.map(({ path }) => path),
    signal,
  )
const repositoryOf = ({ restic }: StoredBackup): string => restic?.repository ?? ''

async function backUp({ isStored = true, node = 'node1' } = {}): Promise<StoredBackup> {
  const data = { ...volume, node, dataId: `volume:uploads@${node}` }
  const repository = await store.openRepository(
    's3',
    await store.chooseRepository('s3', data, signal),
    signal,
  )
  const createSnapshot = async () => {
    const id = randomBytes(32).toString('hex')
    for (const file of isStored ? ['config', 'keys/a', 'data/aa/a', `snapshots/${id}`] : [])
      await write(`${repository.path}/${file}`)
    return { id, bytes: 1000, addedBytes: 10, isEmpty: false }
  }
  return store.add('s3', data, { repository, createSnapshot }, signal)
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
  await expect(backUp({ isStored: false })).rejects.toMatchObject({ code: 'backup.destinationRefused' })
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
  await remove(first)
  expect(await list(`${repository}/snapshots`)).toEqual([snapshotOf(second)])
  if (obstacle !== null) await write(obstacle === 'manifest' ? first.path : `${repository}/${obstacle}`)
  await remove(second)
  expect((await list(repository)).includes(`${repository}/data/aa/a`)).toBe(isKept)
})

test('does not report a backup as missing if it is deleted during a listing', async () => {
  const backup = await backUp()
  const open = destinations.open.bind(destinations)
  destinations.open = async (...request) => ({
    ...(await open(...request)),
    list: async (folder) => {
      if (folder.endsWith('/snapshots')) await storage.remove([backup.path, snapshotOf(backup)], signal)
      return storage.list(folder, signal)
    },
  })
  expect(await store.list('s3', signal)).toEqual([])
})

describe('freeing space', () => {
  const locked = new AppError('backup.destinationRefused', 'The data is locked.')

  test('is part of retention', async () => {
    await backUp()
    const added = await backUp()
    await backupsFor().prune(added, { copies: 1, days: 0 }, signal)
    expect(pruneRepository.mock.calls).toMatchObject([[{ path: repositoryOf(added) }, 'node1', {}]])
    expect(destinationStore.listPendingPrunes()).toEqual([])
  })

  test('is repeated after a failure, but not at once or in another swarm', async () => {
    const [first] = [await backUp(), await backUp()]
    pruneRepository.mockRejectedValueOnce(locked)
    expect((await remove(first)).notes).toEqual(['their space was not freed: The data is locked.'])
    await remove()
    nowMs += 3_600_000
    await backupsFor('swarm2').remove('s3', [], signal)
    expect(pruneRepository).toHaveBeenCalledOnce()
    await remove()
    await remove()
    expect(pruneRepository).toHaveBeenCalledTimes(2)
  })

  test('raises an alert in its swarm after the second failure', async () => {
    const [first, second] = [await backUp(), await backUp(), await backUp()]
    pruneRepository.mockRejectedValue(locked)
    const alertsOf = (swarmId: string) => findPruneFailures(destinationStore.listPendingPrunes(), swarmId)
    await remove(first)
    expect(alertsOf('swarm1')).toEqual([])
    await remove(second)
    expect([alertsOf('swarm1'), alertsOf('swarm2')]).toMatchObject([[{ because: locked.message }], []])
    await destinations.remove('s3')
    expect(alertsOf('swarm1')).toEqual([])
  })

  test('is repeated after an interruption', async () => {
    const [first] = [await backUp(), await backUp()]
    const stopping = new AbortController()
    pruneRepository.mockImplementationOnce(async () => {
      stopping.abort()
      stopping.signal.throwIfAborted()
    })
    await backupsFor().remove('s3', [first.path], stopping.signal)
    await remove()
    expect(pruneRepository).toHaveBeenCalledTimes(2)
  })

  test('deletes a damaged repository that has no backups', async () => {
    const path = '.restic/prod/uploads/00000000-1'
    await write(`${path}/data/aa/a`)
    await backupsFor().recordDamage({ destination: 's3', path }, signal)
    await remove()
    expect(await list('.restic')).toEqual([])
  })
})

describe('damage', () => {
  const damage = { error: new AppError('backup.damaged', 'The data is damaged.') }
  /** Oldest first. */
  const listMarks = (): string[] =>
    store
      .listCached()
      .map(({ tested }) =>
        tested === undefined ? 'none' : tested.passed ? 'passed' : tested.inferred ? 'marked' : 'failed',
      )
      .toReversed()

  test('marks the backups of one repository, which is not continued or pruned', async () => {
    const [passed, failed] = [await backUp(), await backUp(), await backUp({ node: 'node2' })]
    await backupsFor().recordLoad(passed, { holds: '1 file' })
    await backupsFor().recordLoad(failed, damage)
    expect(listMarks()).toEqual(['marked', 'failed', 'none'])
    await remove(failed)
    expect(pruneRepository).not.toHaveBeenCalled()
    expect(repositoryOf(await backUp())).not.toBe(repositoryOf(failed))
  })

  test('does not mark a backup again that passed a test after the damage was found', async () => {
    const [intact, second, third] = [await backUp(), await backUp(), await backUp()]
    await backupsFor().recordLoad(third, damage)
    await backupsFor().recordLoad(intact, { holds: '1 file' })
    await backupsFor().recordLoad(second, damage)
    expect(listMarks()).toEqual(['passed', 'failed', 'failed'])
  })

  test('is not inferred from a dump that does not load, or from another passphrase', async () => {
    const [first, second] = [await backUp(), await backUp()]
    await backupsFor().recordLoad(second, { error: new AppError('host.commandFailed', 'Syntax error.') })
    destinations.passphrase = () => 'another passphrase'
    await backupsFor().recordDamage({ destination: 's3', path: repositoryOf(first) }, signal)
    expect(listMarks()).toEqual(['none', 'failed'])
  })

  test.each([
    [1, 'none'],
    [2, 'marked'],
  ])('after %i failed checks before a backup, the mark is: %s', async (failures, mark) => {
    const path = repositoryOf(await backUp())
    let checks = 0
    const container = {
      run: async () => ({ code: (checks += 1) <= failures ? 1 : 0, stderr: 'repository contains errors' }),
      toError: (_: unknown, failure: ResticFailure) =>
        toResticError(failure, { destination: 's3', node: 'node1' }),
    }
    const open = (each: string) => store.openRepository('s3', each, signal)
    const tools = { ...toolsWith({ storedBackups: backupsFor() }), open }
    const prepared = await prepareRepository(container, await open(path), tools, signal)
    expect([listMarks(), prepared.path === path]).toEqual([[mark], mark === 'none'])
  })
})

describe('the repository of a volume', () => {
  const move = (from: string, to: string): void => {
    const at = (node: string) => ({ volume: 'uploads', hostname: node, reference: node })
    destinationStore.addMove({
      swarmId: 'swarm1',
      at: now().toISOString(),
      services: ['web'],
      source: at(from),
      target: at(to),
    })
  }

  test('is continued after each move, and after a move back', async () => {
    const backups = [await backUp()]
    for (const [from, node] of [
      ['node1', 'node2'],
      ['node2', 'node3'],
      ['node3', 'node1'],
    ] as const) {
      move(from, node)
      backups.push(await backUp({ node }))
    }
    expect(new Set(backups.map(repositoryOf)).size).toBe(1)
  })

  test('is not the repository of other data, even if a manifest says so', async () => {
    const other = await backUp({ node: 'node2' })
    await write(other.path, JSON.stringify({ ...other, dataId: volume.dataId, node: 'node1' }, null, 1))
    expect(repositoryOf(await backUp())).not.toBe(repositoryOf(other))
  })

  test('is not a damaged repository that moved away with its data', async () => {
    const moved = await backUp()
    move('node1', 'node2')
    await backupsFor().recordDamage({ destination: 's3', path: repositoryOf(moved) }, signal)
    expect(repositoryOf(await backUp())).not.toBe(repositoryOf(moved))
  })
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

test('gives a node only the password of one repository, and only with the right passphrase', async () => {
  const backups = [await backUp(), await backUp({ node: 'node2' })] as const
  const envs = await Promise.all(
    backups.map(async (each) => (await store.openRepositoryOf(each, signal)).env),
  )
  const passwords = envs.map((env) => env['RESTIC_PASSWORD'] ?? '')
  expect(new Set([...passwords, DEMO_PASSPHRASE]).size).toBe(3)
  expect(JSON.stringify(backups)).not.toContain(passwords[0])
  await write(
    backups[0].path,
    JSON.stringify({ ...backups[0], restic: { ...backups[0].restic, passwordHash: '' } }),
  )
  await expect(store.openRepositoryOf(backups[0], signal)).rejects.toThrow('does not decrypt')
})

test('keeps a repository whose last backup is removed while the next one is written', async () => {
  const first = await backUp()
  const repository = await store.openRepositoryOf(first, signal)
  const createSnapshot = async () => {
    await remove(first)
    await write(snapshotOf(first))
    return { id: first.sha256, bytes: 1, addedBytes: 1, isEmpty: true }
  }
  expect(await store.add('s3', volume, { repository, createSnapshot }, signal)).toMatchObject({ empty: true })
})

test('fails if the repository has lost its key during the backup', async () => {
  const { sha256: id, ...first } = await backUp()
  const repository = await store.openRepositoryOf(first, signal)
  await storage.remove([`${repository.path}/keys/a`], signal)
  const createSnapshot = async () => ({ id, bytes: 1, addedBytes: 1, isEmpty: false })
  await expect(store.add('s3', volume, { repository, createSnapshot }, signal)).rejects.toThrow(
    'is not at s3',
  )
})
