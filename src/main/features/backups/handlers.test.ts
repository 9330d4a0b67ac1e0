// Tests the handlers, alerts and stored backups of a catalog that two swarms share, without starting the application.
import { hostname } from 'node:os'
import { buffer } from 'node:stream/consumers'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { isFailure } from '../alerts/workCheck.ts'
import type { Caller } from '#shared/contract/index.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { definitionWith } from '#testing/backups/definitionFixture.ts'
import { FakeDataSwarm } from '#testing/backups/fakeDataSwarm.ts'
import { MemoryStorage } from '#testing/backups/memoryStorage.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import { AppError } from '#shared/errors.ts'
import type { Core } from '#core/core.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import type { StoredBackup } from './backupTypes.ts'
import { openCatalog, type BackupsFeatureDeps } from './catalog.ts'
import { chunksToStream } from './chunksToStream.ts'
import { DEMO_PASSPHRASE } from './encryption/demoEncryption.ts'
import { Destinations } from './storage/destinations.ts'
import { previewRemoval } from './maintenance/removeBackups.ts'

const { signal } = new AbortController()
const admin: Caller = { via: 'rest', user: 'tester' }
const clusters = new Set(['swarm1'])
const restricted: Caller = {
  ...admin,
  access: { id: 't', role: 'operator', clusters, stacks: null, find: () => ({}), checkSource: () => {} },
}
const place = {
  kind: 's3',
  url: 'https://s3.test',
  region: 'a',
  bucket: 'private',
  folder: '',
  accessKey: 'a',
} as const
const FAILED = { tested: { at: '2026-01-03T00:00:00.000Z', passed: false, detail: '' } }

let storage: MemoryStorage
let outdated: unknown
let swarm: FakeDataSwarm
let catalog: ReturnType<typeof openCatalog>
let rules: ReturnType<BackupsFeatureDeps['rules']>
beforeEach(() => {
  storage = new MemoryStorage()
  swarm = new FakeDataSwarm()
  swarm.addService('web', ['uploads:/data'])
  rules = []
  vi.spyOn(Destinations.prototype, 'open').mockResolvedValue(storage)
  const connection = (id: string) => ({ id, name: id, swarmId: id, demo: false, readOnly: id === 'swarm2' })
  const core: unknown = {
    deps: { log: () => {} },
    store: { audit: { add: () => {} }, secrets: { forgetAll: () => {}, get: () => null } },
    work: { signal },
    clusters: {
      connection,
      all: () => [connection('swarm1')],
      snapshot: () => swarm.state(),
      engine: async () => swarm.node1.engine,
      get: () => ({ feed: { synced: async () => swarm.state() } }),
      onChange: () => () => {},
      setDataFacts: () => {},
      setBackups: (_id: string, _times: unknown, ids: unknown) => void (outdated = ids),
    },
  }
  const { tools } = swarm.context()
  const deps = { ...tools, tools: () => tools, rules: () => rules, allRules: () => [] }
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- The catalog uses only this part of the core.
  catalog = openCatalog(core as Core, deps, openMemoryDatabase(), () => true, DEMO_PASSPHRASE)
  catalog.store.save({ name: 'nas', place, encrypted: true, seenAt: null, problem: null })
  onTestFinished(() => catalog.close())
})

const toolsOf = (caller: Caller) =>
  catalog.extendTools(swarm.context({ caller, connection: { id: 'swarm1', name: 'prod' } }).tools)

async function store(day: number, changes: Partial<StoredBackup> = {}): Promise<StoredBackup> {
  const stem = `2026-01-0${day}T000000Z`
  const file = { path: `prod/uploads/${stem}.json`, file: `${stem}.tar.zst` }
  const backup = backupAt(`2026-01-0${day}T00:00:00.000Z`, { ...file, ...changes })
  await storage.write(`prod/uploads/${file.file}`, chunksToStream('x'))
  await storage.write(backup.path, chunksToStream(JSON.stringify(backup)))
  await toolsOf(admin).storedBackups.list('nas', signal)
  return backup
}

test.each<[Partial<StoredBackup>, string]>([
  [FAILED, 'could not be restored'],
  [{ storedBytes: 2 }, 'is damaged'],
  [{ inconsistent: true }, 'is damaged'],
  [{ empty: true }, 'is empty or much smaller'],
  [{ file: '../../other' }, 'cannot be read'],
])('raises an alert in its swarm for a backup with %j', async (changes, text) => {
  await store(1)
  expect(catalog.failures('swarm1').filter(isFailure)).toEqual([])
  await store(2, changes)
  expect(catalog.failures('swarm1').filter(isFailure)).toMatchObject([
    { text: expect.stringContaining(text) },
  ])
  expect(catalog.failures('swarm2').filter(isFailure)).toEqual([])
})

test.each([
  [admin, true],
  [restricted, false],
])(
  'shows other swarms’ backups and the bucket only to a caller with all clusters: %#',
  async (caller, isShown) => {
    await store(1, { swarmId: 'foreign' })
    await toolsOf(admin).definitions.add(
      'nas',
      definitionWith({ swarmId: 'foreign' }),
      { secretValues: false },
      signal,
    )
    const request = [{ connectionId: 'swarm1' }, { caller, signal }] as const
    let overview = ''
    for await (const each of catalog.handlers.read(...request)) overview += JSON.stringify(each)
    const definitions = JSON.stringify(await catalog.handlers.definitions(...request))
    const shown = [
      overview.includes('foreign'),
      overview.includes('private'),
      definitions.includes('foreign'),
    ]
    expect(shown).toEqual([isShown, isShown, isShown])
  },
)

test('a token for one cluster cannot find, open or mark the backup of another swarm', async () => {
  const foreign = await store(1, { swarmId: 'foreign' })
  const { storedBackups } = toolsOf(restricted)
  await expect(storedBackups.find(foreign, signal)).rejects.toMatchObject({ code: 'access.denied' })
  await expect(storedBackups.openRepositoryOf(foreign, signal)).rejects.toMatchObject({
    code: 'access.denied',
  })
  await storedBackups.recordLoad(foreign, { holds: '0 tables' })
  expect(await toolsOf(admin).storedBackups.find(foreign, signal)).toEqual(foreign)
})

test('accepts a size only for the swarm’s own backups, and not in a read-only cluster', async () => {
  const { dataId = '' } = await store(1, { swarmId: 'swarm2' })
  await store(2, { swarmId: 'swarm2', empty: true })
  const accept = (connectionId: string) =>
    catalog.handlers.acceptSize({ connectionId, dataId }, { caller: admin, signal })
  await expect(accept('swarm1')).rejects.toMatchObject({ code: 'backup.notFound' })
  await expect(accept('swarm2')).rejects.toMatchObject({ code: 'connection.readOnly' })
})

test('does not remove a destination that a rule uses, and never its backups', async () => {
  await store(1)
  const remove = () => catalog.handlers.removeDestination({ name: 'nas' }, { caller: admin, signal })
  const action = { kind: 'backup.create', destination: 'nas', meanwhile: 'run' } as const
  rules = [
    {
      name: 'nightly',
      actions: [{ ...action, sources: [] }],
      due: [],
      failed: null,
      id: 'r1',
      backup: { state: 'ok' },
    },
  ]
  await expect(remove()).rejects.toMatchObject({ code: 'object.inUse' })
  rules = []
  await remove()
  expect([catalog.store.list(), storage.files.size]).toEqual([[], 2])
})

test('ends the pause of a backup that a crash interrupted', async () => {
  const Labels = {
    'swarmdeck.backup-scratch': `${hostname()} ${process.pid} earlier`,
    'swarmdeck.backup-paused': 'db',
  }
  const paused = swarm.node2.addContainer('db', {}, 'paused')
  swarm.node2.addContainer('helper', { Labels })
  const action = { kind: 'backup.test', destination: 'nas', copy: '', name: '' } as const
  catalog.cutOff([{ operation: sampleOperation({ connectionId: 'swarm1', action }) }])
  await expect.poll(() => paused.state, { interval: 1 }).toBe('running')
})

const upload = () => toolsOf(admin).storedBackups.add('nas', backupAt(''), chunksToStream('data'), signal)
const refuse = (): never => {
  throw new AppError('backup.destinationRefused', 'The request failed.')
}

test('writes nothing if the passphrase of an encrypted destination is missing', async () => {
  vi.spyOn(Destinations.prototype, 'passphrase').mockReturnValue(null)
  await expect(upload()).rejects.toThrow('No passphrase is stored')
  expect(storage.paths()).toEqual([])
})

test('a missing passphrase is a problem while a rule needs it, and refuses a restore’s plan', async () => {
  const backup = await upload()
  const listFailures = () => catalog.failures('swarm1').filter(isFailure)
  const listDestinations = (caller: Caller) => catalog.handlers.destinations(undefined, { caller, signal })
  vi.spyOn(Destinations.prototype, 'passphrase').mockReturnValue(null)
  expect(listFailures()).toEqual([])
  const action = { kind: 'backup.create', sources: [], destination: 'nas', meanwhile: 'run' } as const
  rules = [
    {
      id: 'r',
      name: 'Nightly',
      due: [],
      failed: null,
      backup: { state: 'ok' },
      actions: [{ ...action, sources: [] }],
    },
  ]
  expect(listFailures()).toMatchObject([{ text: 'The backup passphrase of nas is missing' }])
  expect(await listDestinations(admin)).toMatchObject([{ lacksPassphrase: true, rules: ['Nightly'] }])
  expect(await listDestinations(restricted)).toMatchObject([{ rules: undefined }])
  await expect(toolsOf(admin).storedBackups.find(backup, signal)).rejects.toThrow('No passphrase is stored')
})

test.each([{ bytes: 3 }, { sha256: '0' }])(
  'rejects data that does not match %j in its manifest',
  async (change) => {
    const backup = await upload()
    await storage.write(backup.path, chunksToStream(JSON.stringify({ ...backup, ...change })))
    await expect(buffer(toolsOf(admin).storedBackups.read(backup, signal))).rejects.toMatchObject({
      code: 'backup.damaged',
    })
  },
)

test('does not take a manifest that cannot be fetched for a deleted one', async () => {
  await store(1)
  await storage.write('prod/uploads/2026-01-02T000000Z.json', chunksToStream(''))
  vi.spyOn(storage, 'read').mockImplementation(refuse)
  await expect(toolsOf(admin).storedBackups.list('nas', signal)).rejects.toThrow('The request failed')
})

test('keeps the data of a backup whose manifest cannot be deleted', async () => {
  const { path } = await store(1)
  const remove = storage.remove.bind(storage)
  vi.spyOn(storage, 'remove').mockImplementation((paths) => (paths.includes(path) ? refuse() : remove(paths)))
  await expect(toolsOf(admin).storedBackups.remove('nas', [path], signal)).rejects.toThrow(
    'The request failed',
  )
  expect(storage.files.size).toBe(2)
})

test('does not take the file of a running backup for a leftover, however old it is', async () => {
  const write = storage.write.bind(storage)
  vi.spyOn(storage, 'write').mockImplementationOnce(async (path, data) => {
    await write(path, data)
    for (const file of storage.files.values()) file.changedAt = new Date(0)
    await upload()
  })
  await upload()
  expect(storage.files.size).toBe(4)
})

test('retention keeps the new backup if another run has written a newer one', async () => {
  const [added] = [await store(1), await store(2)]
  expect((await toolsOf(admin).storedBackups.prune(added, { copies: 1, days: 0 }, signal)).deleted).toEqual(
    [],
  )
})

test('warns before it deletes the backup of another swarm', async () => {
  const copies = [
    { destination: 'nas', copy: (await store(1, { swarmId: 'foreign' })).path, name: 'uploads' },
  ]
  const context = { ...swarm.context(), tools: toolsOf(admin) }
  expect(JSON.stringify(await previewRemoval({ kind: 'backup.remove', copies }, context))).toContain(
    'another swarm',
  )
})

test('leaves the alerts of a shared destination to the always-on host', async () => {
  await store(1, FAILED)
  expect(catalog.failures('swarm1').filter(isFailure)).toHaveLength(1)
  catalog.hostSummaries.set('swarm1', { newest: [], excluded: [], shared: ['nas'] })
  expect(catalog.failures('swarm1').filter(isFailure)).toEqual([])
})

test('reports a service with an old backup to the Overview, unless the always-on host schedules it', async () => {
  await store(1, { dataId: 'volume:uploads@node1' })
  expect(outdated).toEqual([...swarm.services.keys()])
  catalog.hostSummaries.set('swarm1', {
    newest: [],
    excluded: [],
    shared: [],
    scheduled: [{ kind: 'backup.create', sources: [], destination: 'nas', meanwhile: 'run' }],
  })
  expect(outdated).toBeUndefined()
})
