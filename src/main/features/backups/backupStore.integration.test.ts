// Tests the backup store with a local folder: file layout, cleanup after interruptions, and retention.
import { randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { Encrypter } from 'age-encryption'
import { pack } from 'tar-stream'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import type { BackupStore, ScopedBackups, StoredBackup, NewBackup } from './backupTypes.ts'
import { createDestinationStore } from './storage/destinationStore.ts'
import { visibleDestination } from './storage/destinationPrivacy.ts'
import { Destinations } from './storage/destinations.ts'
import { createBackupStore } from './backupStore.ts'
import { createScopedBackups } from './scopedBackups.ts'
import { chunksToStream } from './chunksToStream.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { retentionPolicy } from '#shared/storage/backup.ts'
import { chooseBackup } from './restore/chooseBackup.ts'
import { checkStoredBackups } from './inventory/dataChecks.ts'
import { getBackupStatuses } from './inventory/backupStatus.ts'

const { signal } = new AbortController()
const volume: NewBackup = {
  kind: 'volume',
  cluster: 'prod/eu',
  name: 'shop_uploads',
  service: 'shop_web',
  node: 'node4',
  image: null,
  volume: { name: 'shop_uploads', driver: 'local', options: {}, labels: {} },
}

const unexpected = (): never => {
  throw new Error('the test did not expect this')
}

let folder: string
let cluster: ClusterState | null
let now: Date
let store: BackupStore
let openStore: () => BackupStore
let backups: ScopedBackups
let destinations: Destinations
beforeEach(async () => {
  cluster = null
  folder = mkdtempSync(join(tmpdir(), 'copies-'))
  now = new Date('2026-12-23T03:00:00.000Z')
  const database = openMemoryDatabase()
  const destinationStore = createDestinationStore(database)
  const safe = { persistent: false, reason: null, seal: unexpected, open: unexpected }
  const secrets = new Secrets(database, safe, () => {})
  destinations = new Destinations({
    destinationStore,
    secrets,
    openHost: unexpected,
    homeDir: folder,
    fetch: unexpected,
  })
  openStore = () => createBackupStore({ destinationStore, destinations, log: () => {}, now: () => now })
  store = openStore()
  backups = backupsFor('swarm1')
  await destinations.save({ name: 'nas', place: { kind: 'folder', path: folder } }, true, signal)
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const backupsFor = (swarmId: string, caller: Partial<Caller> = {}, name = volume.cluster): ScopedBackups =>
  createScopedBackups(
    {
      store,
      definitions: { listOfSwarm: async () => [] },
      swarm: () => ({ swarmId, name }),
      state: () => cluster,
      pruneRepository: unexpected,
      log: () => {},
      now: () => now,
    },
    { via: 'rest', user: 'test', ...caller },
  )
const dataFile = ({ path, file }: StoredBackup): string => join(folder, path, '..', file)

const files = (): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== '.swarmdeck')
    .map(({ name }) => name)
    .sort()
const makeOld = (file: string): void => utimesSync(file, new Date('2020-01-01'), new Date('2020-01-01'))
const nextDay = (): void => {
  now = new Date(now.getTime() + 24 * 60 * 60_000)
}

test('stores a backup as zstd and reads it back unchanged', async () => {
  const data = randomBytes(5_000_000)
  const backup = await backups.add(
    'nas',
    volume,
    chunksToStream(data.subarray(0, 10), data.subarray(10)),
    signal,
  )

  expect(backup.path).toMatch(/^prod_eu\/shop_uploads\/2026-12-23T030000Z-\w+\.json$/)
  const file = join(folder, 'prod_eu/shop_uploads', backup.file)
  expect(zstdDecompressSync(readFileSync(file)).equals(data)).toBe(true)
  expect((await buffer(backups.read(backup, signal))).equals(data)).toBe(true)
  expect(await backups.list('nas', signal)).toEqual([backup])
  const tested = { at: now.toISOString(), passed: true, detail: '3 files' }
  await backups.recordLoad(backup, { holds: '3 files' })
  expect(await backups.find(backup, signal)).toEqual({ ...backup, tested })
  expect(await backups.list('nas', signal)).toEqual([{ ...backup, tested }])
})

test('encrypts if the destination has a passphrase, and decrypts only with that passphrase', async () => {
  const place = { kind: 'folder', path: folder } as const
  await destinations.save({ name: 'safe', place, passphrase: 'correct horse' }, true, signal)
  await destinations.save({ name: 'other', place, passphrase: 'wrong horse' }, true, signal)
  const backup = await backups.add('safe', volume, chunksToStream('secret data'), signal)
  expect(backup.file).toMatch(/^2026-12-23T030000Z-\w+\.tar\.zst\.age$/)
  const stored = readFileSync(join(folder, 'prod_eu/shop_uploads', backup.file))
  expect(stored.toString('latin1')).toMatch(/^age-encryption\.org\/v1\n-> scrypt \S{22} 18\n/)
  expect((await buffer(backups.read(backup, signal))).toString()).toBe('secret data')

  // Encrypt with a low scrypt work factor to keep the remaining decryption attempts fast.
  const cheap = new Encrypter()
  cheap.setScryptWorkFactor(1)
  cheap.setPassphrase('correct horse')
  writeFileSync(dataFile(backup), await cheap.encrypt('secret data'))
  const error: unknown = await buffer(backups.read({ ...backup, destination: 'other' }, signal)).catch(
    (thrown: unknown) => thrown,
  )
  expect(error).toMatchObject({ code: 'backup.destinationRefused' })
  await backups.recordLoad(backup, { error })
  expect((await backups.find(backup, signal)).tested).toBeUndefined()

  await expect(
    destinations.save({ name: 'again', place, passphrase: 'wrong horse' }, true, signal),
  ).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'passphrase',
  })
  await destinations.save({ name: 'again', place, passphrase: 'correct horse' }, true, signal)
}, 300_000)

test('rejects a location without encrypted backups if a restore requires them', async () => {
  const draft = { name: 'old', place: { kind: 'folder', path: folder }, requireBackups: true } as const
  await expect(destinations.save(draft, true, signal)).rejects.toMatchObject({ field: 'place.path' })
  expect(() => destinations.find('old')).toThrow('no backup destination')
})

test('leaves no files if the source fails, the backup is canceled or the folder is missing', async () => {
  async function* broken(): AsyncIterable<Uint8Array> {
    yield randomBytes(1_000_000)
    throw new Error('the connection was lost')
  }
  await expect(backups.add('nas', volume, broken(), signal)).rejects.toThrow('the connection was lost')

  const stopping = new AbortController()
  async function* endless(): AsyncIterable<Uint8Array> {
    for (let count = 0; ; count += 1) {
      if (count === 3) stopping.abort(new Error('stopped by the user'))
      yield randomBytes(1_000_000)
    }
  }
  await expect(backups.add('nas', volume, endless(), stopping.signal)).rejects.toThrow('stopped by the user')
  expect(files()).toEqual([])

  rmSync(folder, { recursive: true })
  await expect(backups.add('nas', volume, chunksToStream('a'), signal)).rejects.toMatchObject({
    code: 'backup.destinationRefused',
  })
})

test('reports a damaged backup', async () => {
  const backup = await backups.add('nas', volume, chunksToStream(randomBytes(500_000)), signal)
  const file = join(folder, 'prod_eu/shop_uploads', backup.file)
  const intact = readFileSync(file)
  truncateSync(file, 300_000)
  await expect(buffer(backups.read(backup, signal))).rejects.toMatchObject({ code: 'backup.damaged' })
  intact[250_000] = (intact[250_000] ?? 0) ^ 1
  writeFileSync(file, intact)
  await expect(buffer(backups.read(backup, signal))).rejects.toMatchObject({ code: 'backup.damaged' })
  await expect(
    buffer(backups.read({ ...backup, path: '../x/2026-12-23T030000Z.json' }, signal)),
  ).rejects.toMatchObject({ code: 'backup.notFound' })
})

test('stores an already compressed stream unchanged', async () => {
  const zstd = zstdCompressSync('from the node')
  const backup = await backups.add('nas', volume, { zstd: chunksToStream(zstd), bytes: () => 13 }, signal)
  expect(readFileSync(dataFile(backup))).toEqual(zstd)
  expect((await buffer(backups.read(backup, signal))).toString()).toBe('from the node')
})

test('flags a missing or truncated file until it is repaired', async () => {
  const backup = await backups.add('nas', volume, chunksToStream(randomBytes(5000)), signal)
  const intact = readFileSync(dataFile(backup))
  const problems = async () =>
    [...(await backups.list('nas', signal)), ...store.listCached()].map(({ fileProblem }) => fileProblem)
  truncateSync(dataFile(backup), 2500)
  expect(await problems()).toEqual(['wrongSize', 'wrongSize'])
  rmSync(dataFile(backup))
  expect(await problems()).toEqual(['missing', 'missing'])
  writeFileSync(dataFile(backup), intact)
  expect(await problems()).toEqual([undefined, undefined])
})

test('fails if the destination stores less than it accepted', async () => {
  const open = destinations.open.bind(destinations)
  destinations.open = async (...request) => {
    const place = await open(...request)
    return {
      ...place,
      write: async (path, ...rest) => {
        await place.write(path, ...rest)
        if (path.endsWith('.zst')) truncateSync(join(folder, path), 5)
      },
    }
  }
  await expect(backups.add('nas', volume, chunksToStream('data'), signal)).rejects.toMatchObject({
    code: 'backup.destinationRefused',
  })
  expect([files(), store.listCached()]).toEqual([[], []])
})

test('records a failed restore without its error message, and redacts messages that earlier versions recorded', async () => {
  const backup = await backups.add('nas', volume, chunksToStream('data'), signal)
  const manifest = join(folder, backup.path)
  await backups.recordLoad(backup, { error: new AppError('link.lost', 'The connection was lost.') })
  expect(store.listCached()[0]?.tested).toBeUndefined()
  await backups.recordLoad(backup, { error: new AppError('host.commandFailed', 'INSERT Jane Doe') })
  expect(store.listCached()[0]?.tested?.passed).toBe(false)
  expect(readFileSync(manifest, 'utf8')).not.toContain('Jane')

  const listWith = async (detail: string) => {
    writeFileSync(
      manifest,
      JSON.stringify({ ...backup, tested: { at: backup.createdAt, passed: false, detail } }),
    )
    return (await backups.list('nas', signal))[0]?.tested
  }
  expect(await listWith('INSERT Jane Doe')).toMatchObject({
    passed: false,
    detail: expect.not.stringContaining('Jane'),
  })
  expect(await listWith('The passphrase of nas does not open this backup.')).toBeUndefined()
})

test('recognizes a backup without files, tables or keys', async () => {
  const tar = (...names: string[]): Promise<Buffer> => {
    const archive = pack()
    for (const name of names) archive.entry({ name, type: name.endsWith('/') ? 'directory' : 'file' }, '')
    archive.finalize()
    return buffer(archive)
  }
  const samples = [
    ['volume', await tar('volume/', 'volume/ü/'), await tar('volume/', 'volume/a')],
    ['postgres', 'CREATE ROLE app;\n', 'CREATE ROLE app;\nCREATE TABLE public.a (\n'],
    [
      'redis',
      Buffer.from('REDIS0010\xFF', 'latin1'),
      Buffer.from('REDIS0010\xFE\0\xFB\x01\0\0\x01a\x01b\xFF', 'latin1'),
    ],
  ] as const
  for (const [kind, ...contents] of samples) {
    const found = []
    for (const content of contents)
      found.push((await backups.add('nas', { ...volume, kind }, chunksToStream(content), signal)).empty)
    expect([kind, ...found]).toEqual([kind, true, undefined])
  }
})

test('marks a backup as empty if a test restore finds no data', async () => {
  const backup = await backups.add(
    'nas',
    { ...volume, kind: 'mysql' },
    chunksToStream('system tables'),
    signal,
  )
  await backups.recordLoad(backup, { holds: '1 database, 10 tables' })
  await backups.recordLoad(backup, { holds: '0 files, 2 KiB' })
  expect(store.listCached()[0]?.empty).toBeUndefined()
  await backups.recordLoad(backup, { holds: '0 databases, 0 tables' })
  expect(store.listCached()[0]?.empty).toBe(true)
})

test('lets two swarms with the same name write concurrently, but not prune or access each other’s backups', async () => {
  const access = {
    id: 't',
    role: 'operator',
    clusters: new Set(['c']),
    stacks: null,
    find: () => ({}),
    checkSource: () => {},
  } as const
  const second = backupsFor('swarm2', { access })
  const [first] = await Promise.all(
    [backups, second].map((each) => each.add('nas', volume, chunksToStream('a'), signal)),
  )
  nextDay()
  const added = await second.add('nas', volume, chunksToStream('b'), signal)
  expect((await second.prune(added, { copies: 1, days: 0 }, signal)).deleted).toMatchObject([
    { swarmId: 'swarm2' },
  ])
  expect(await backups.list('nas', signal)).toEqual([added, first])
  expect(await second.list('nas', signal)).toEqual([added])
  const foreign = { destination: 'nas', path: first?.path ?? '' }
  for (const attempt of [
    () => buffer(second.read(foreign, signal)),
    () => second.remove('nas', [foreign.path], signal),
  ])
    await expect(attempt()).rejects.toMatchObject({ code: 'access.denied' })
})

test('prunes the previewed backups, including those from before a rename, and manual backups only on request', async () => {
  const rule = backupsFor('swarm1', { ruleId: 'nightly' })
  const ruleBackup = await rule.add('nas', volume, chunksToStream('rule'), signal)
  const otherNode = await backups.add('nas', { ...volume, node: 'node5' }, chunksToStream('other'), signal)
  nextDay()
  const manual = await backups.add('nas', volume, chunksToStream('manual'), signal)
  nextDay()
  const renamed = backupsFor('swarm1', {}, 'production')
  const keep = { copies: 1, days: 0 }
  const preview = (retention?: typeof keep) =>
    renamed.wouldDelete('nas', [manual.dataId ?? ''], retention, signal)
  expect([await preview(), await preview(keep)]).toEqual([[], [manual]])
  const added = await renamed.add('nas', { ...volume, cluster: 'production' }, chunksToStream('new'), signal)
  expect((await renamed.prune(added, undefined, signal)).deleted).toEqual([])
  expect((await renamed.prune(added, keep, signal)).deleted).toEqual([manual])
  expect(new Set(await renamed.listOwn('nas', signal))).toEqual(new Set([added, ruleBackup, otherNode]))
})

test('removes the leftovers of an interrupted backup, and no other file', async () => {
  await backups.add('nas', volume, chunksToStream('1'), signal)
  const leftover = join(folder, 'prod_eu/shop_uploads/2026-12-20T030000Z.tar.zst.part')
  writeFileSync(leftover, 'half')
  writeFileSync(join(folder, 'prod_eu/shop_uploads/notes.txt'), 'mine')
  for (const name of files()) makeOld(join(folder, 'prod_eu/shop_uploads', name))
  await backups.add('nas', volume, chunksToStream('2'), signal)
  expect(files()).toHaveLength(5)

  await backups.remove(
    'nas',
    (await backups.list('nas', signal)).map(({ path }) => path),
    signal,
  )
  expect(files()).toEqual(['notes.txt'])
  expect(await backups.list('nas', signal)).toEqual([])
})

test('does not mistake backups for leftovers if the name of their folder contains .part', async () => {
  const partners = { ...volume, name: 'shop.partners' }
  const first = await backups.add('nas', partners, chunksToStream('1'), signal)
  makeOld(dataFile(first))
  await backups.add('nas', partners, chunksToStream('2'), signal)
  nextDay()
  await backups.add('nas', partners, chunksToStream('3'), signal)
  expect((await buffer(backups.read(first, signal))).toString()).toBe('1')
  expect(files()).toHaveLength(6)
})

test('counts each backup once if a rename changed only the case and the file system ignores case', async () => {
  const before = await backups.add('nas', { ...volume, cluster: 'prod' }, chunksToStream('1'), signal)
  // Simulate a case-insensitive file system with a symlink.
  if (!existsSync(join(folder, 'Prod'))) symlinkSync('prod', join(folder, 'Prod'))
  nextDay()
  const added = await backups.add('nas', { ...volume, cluster: 'Prod' }, chunksToStream('2'), signal)
  await backups.prune(added, { copies: 2, days: 0 }, signal)
  expect([before, added].map((backup) => existsSync(dataFile(backup)))).toEqual([true, true])
  await backups.prune(added, { copies: 1, days: 0 }, signal)
  expect([before, added].map((backup) => existsSync(dataFile(backup)))).toEqual([false, true])
})

test('lists a manifest that an editor saved with a byte order mark', async () => {
  const backup = await backups.add('nas', volume, chunksToStream('data'), signal)
  const manifest = join(folder, backup.path)
  writeFileSync(manifest, `\uFEFF${readFileSync(manifest, 'utf8')}`)
  expect(await backups.list('nas', signal)).toEqual([backup])
})

test('reports an unreadable manifest until it is repaired, keeps its data, and continues to back up', async () => {
  const backup = await backups.add('nas', volume, chunksToStream('1'), signal)
  const manifest = join(folder, backup.path)
  const intact = readFileSync(manifest)
  truncateSync(manifest, 20)
  makeOld(dataFile(backup))
  await backups.list('nas', signal)
  await backups.add('nas', volume, chunksToStream('2'), signal)
  const saved = destinations.find('nas')
  expect(saved.problem).toMatchObject({ code: 'backup.damaged', hint: expect.stringContaining(backup.path) })
  const access = {
    id: 't',
    role: 'admin',
    clusters: new Set(['c']),
    stacks: null,
    find: () => ({}),
    checkSource: () => {},
  } as const
  const visible = visibleDestination(
    { ...saved, copies: 1, storedBytes: 1 },
    { via: 'rest', user: 't', access },
  )
  expect(JSON.stringify(visible)).not.toContain(backup.name)

  writeFileSync(manifest, intact)
  await backups.list('nas', signal)
  expect(destinations.find('nas').problem).toBeNull()
  expect((await buffer(backups.read(backup, signal))).toString()).toBe('1')
})

test('does not report a JSON file that has no matching data file', async () => {
  await backups.add('nas', volume, chunksToStream('1'), signal)
  for (const name of ['notes.json', '2026-01-01T030000Z.json'])
    writeFileSync(join(folder, 'prod_eu/shop_uploads', name), '{}')
  expect(await backups.list('nas', signal)).toHaveLength(1)
  expect(destinations.find('nas').problem).toBeNull()
})

test.each([
  ['a volume and a database with the same name', () => store, 'postgres'],
  ['two processes', () => openStore(), 'volume'],
] as const)('keeps both backups that %s start in the same second', async (_, otherStore, kind) => {
  const backup = { ...volume, swarmId: 'swarm1', dataId: 'first' }
  await Promise.all([
    store.add('nas', backup, chunksToStream('first'), signal),
    otherStore().add('nas', { ...backup, kind, dataId: 'second' }, chunksToStream('second'), signal),
  ])
  const stored = await store.list('nas', signal)
  const contents = await Promise.all(
    stored.map(async (each) => String(await buffer(store.read(each, signal)))),
  )
  expect(contents.sort()).toEqual(['first', 'second'])
})

test('does not mistake a backup for a leftover if its manifest arrives during another backup', async () => {
  const other = await backups.add('nas', volume, chunksToStream('1'), signal)
  makeOld(dataFile(other))
  const manifest = join(folder, other.path)
  renameSync(manifest, `${manifest}.part`)
  async function* slow(): AsyncIterable<Uint8Array> {
    renameSync(`${manifest}.part`, manifest)
    yield Buffer.from('2')
  }
  nextDay()
  await backups.add('nas', volume, slow(), signal)
  expect(existsSync(dataFile(other))).toBe(true)
})

test('keeps another process’s upload if the local clock is ahead of the destination’s clock', async () => {
  const backup = await backups.add('nas', volume, chunksToStream('1'), signal)
  const upload = join(folder, backup.path, '../2026-12-23T040000Z-other.tar.zst.part')
  writeFileSync(upload, 'half')
  now = new Date('2099-01-01')
  await backups.add('nas', volume, chunksToStream('2'), signal)
  expect(existsSync(upload)).toBe(true)
})

test('listing an unchanged destination keeps the cached list', async () => {
  await backups.add('nas', volume, chunksToStream('1'), signal)
  await store.list('nas', signal)
  const cached = store.listCached()
  await store.list('nas', signal)
  expect(store.listCached()).toBe(cached)
})

test('keeps data that was moved to a subfolder, or whose manifest was renamed', async () => {
  const backup = await backups.add('nas', volume, chunksToStream('1'), signal)
  const own = join(folder, backup.path, '..')
  renameSync(join(folder, backup.path), join(own, '2026-12-23T030000Z-good.json'))
  mkdirSync(join(own, 'keep'))
  const moved = join(own, 'keep/2020-01-01T030000Z.tar.zst')
  writeFileSync(moved, 'data')
  for (const file of [moved, dataFile(backup)]) makeOld(file)
  await backups.add('nas', volume, chunksToStream('2'), signal)
  expect([moved, dataFile(backup)].map((file) => existsSync(file))).toEqual([true, true])
})

test('keeps the backup history after the clock is set back to the correct time', async () => {
  const keep = { copies: 2, days: 0 }
  const deleted: StoredBackup[] = []
  for (const day of ['2099-01-01', '2099-01-02', '2026-12-23', '2026-12-24', '2026-12-25']) {
    now = new Date(day)
    deleted.push(
      ...(await backups.prune(await backups.add('nas', volume, chunksToStream(day), signal), keep, signal))
        .deleted,
    )
    if (day === '2026-12-24') expect(deleted).toEqual([])
  }
  expect(deleted).toMatchObject([{ createdAt: '2026-12-23T00:00:00.000Z' }])
})

test('records in the manifest that the data was inconsistent, which is known only after the read', async () => {
  let hasRead = false
  async function* zstd() {
    yield zstdCompressSync(Buffer.alloc(1024))
    hasRead = true
  }
  const data = { zstd: zstd(), bytes: () => 1024, isInconsistent: () => hasRead }
  expect(await backups.add('nas', volume, data, signal)).toMatchObject({ inconsistent: true })
})

const dump: NewBackup = { ...volume, kind: 'mysql', name: 'shop_web', volume: null }

/** @param runsOn the hostname on which the service runs without the data that it had on node4 */
function placeService(runsOn: string | null, constraints: string[] = []): void {
  const sources = ['shop_uploads', '/srv/shop/files']
  const left = { task: 't', node: 'removed', hostname: 'node4', runsOn: 'new', empty: true, sources }
  const service = sampleService({
    name: 'shop_web',
    constraints,
    data: { written: sources, localVolumes: ['shop_uploads'], hostPaths: ['/srv/shop/files'] },
    database: stub({ dumpedVolume: 'shop_uploads' }),
    withoutData: runsOn === null ? [] : [left],
  })
  cluster = sampleState({
    nodes: [sampleNode({ id: 'new', hostname: runsOn ?? 'node1' })],
    services: [service],
  })
}

/** Returns the paths of the new backups, newest first. */
async function runRule(
  days: number,
  backup: NewBackup,
  { bytes = 50_000, keep = retentionPolicy.parse({}) } = {},
) {
  const scheduled = backupsFor('swarm1', { ruleId: 'daily' })
  const paths: string[] = []
  for (let day = 0; day < days; day += 1) {
    nextDay()
    const added = await scheduled.add('nas', backup, chunksToStream('a'.repeat(bytes)), signal)
    await scheduled.prune(added, keep, signal)
    paths.unshift(added.path)
  }
  return paths
}
const listPaths = async () => (await backups.list('nas', signal)).map(({ path }) => path)
const listAlerts = () => checkStoredBackups(store.listCached(), cluster).filter((check) => 'text' in check)

test.each([
  ['a dump on another node', dump, 'node1'],
  ['a volume on another node', volume, 'node1'],
  ['a volume on a reinstalled server', volume, 'node4'],
  ['a host folder on a reinstalled server', { ...volume, name: '/srv/shop' }, 'node4'],
])('the empty copy of %s never replaces the good backups, even at the same size', async (_, data, node) => {
  const good = await runRule(7, data)
  placeService(node)
  const empty = await runRule(10, { ...data, node })
  expect(await listPaths()).toEqual([...empty.slice(0, 7), ...good])
  const all = store.listCached()
  expect(chooseBackup(stub(all[0]), all, { isInUse: () => false }).backup.path).toBe(good[0])

  placeService(null)
  await runRule(1, { ...data, node })
  expect(await listPaths()).toEqual(expect.arrayContaining(good.slice(0, 6)))
})

test('good backups outlast their days while the service is without its data, and the last one outlasts the decision', async () => {
  const keep = { copies: 1, days: 2 }
  const good = await runRule(2, dump, { keep })
  placeService('node4')
  await runRule(3, dump, { keep })
  expect(await listPaths()).toEqual(expect.arrayContaining(good))
  placeService(null)
  await runRule(1, dump, { keep })
  expect(await listPaths()).toContain(good[0])
  await runRule(3, dump, { keep })
  expect(await listPaths()).toHaveLength(2)
})

test('the data that a service left is not listed as unused, and a rule for its node keeps its history', async () => {
  const good = await runRule(7, volume)
  placeService('node1')
  await runRule(2, volume)
  expect(await listPaths()).toEqual(expect.arrayContaining(good))
  const swarm = { swarmId: 'swarm1', name: '' }
  expect(
    getBackupStatuses(swarm, [], { data: [], nodes: [] }, store.listCached(), [], cluster),
  ).toMatchObject([{ state: 'outOfDate' }])
})

test.each([dump, volume])(
  'a $kind without its data raises no second alert, also after it stays',
  async (data) => {
    const [good] = await runRule(1, data)
    placeService('node1')
    await runRule(1, { ...data, node: 'node1' }, { bytes: 1000 })
    expect(listAlerts()).toEqual([])
    placeService(null, ['node.hostname==node1'])
    await runRule(9, { ...data, node: 'node1' }, { bytes: 1000 })
    expect(listAlerts()).toEqual([])
    expect(await listPaths()).toContain(good)
  },
)

test('a size drop across nodes raises an alert if health did not see the move', async () => {
  placeService(null)
  await runRule(1, volume)
  await runRule(1, { ...volume, node: 'node1' }, { bytes: 1000 })
  expect(listAlerts()).toHaveLength(1)
})
