import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { ClusterData } from '#shared/storage/backup.ts'
import { findBackupProblems, getBackupStatuses, isInUse, type BackupRule } from './backupStatus.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { backupAt, LEGACY } from '#testing/backups/backupFixture.ts'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { findData } from './findClusterData.ts'
import { inventory, service, volume } from '#testing/backups/servicesAndVolumesFixture.ts'
import { shareOf } from '#shared/storage/shareLocation.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: new Date('2026-12-23T12:00:00Z') }))
afterEach(() => void vi.useRealTimers())

const data: ClusterData = {
  source: { kind: 'volume', volume: 'uploads', node: 'node4' },
  kind: 'volume',
  name: 'uploads',
  services: ['web'],
  stack: null,
  node: 'node4',
  image: null,
  version: null,
  sizeBytes: null,
  excluded: false,
}
const prod = { name: 'prod', swarmId: 'swarm1' }
const other = { name: 'other', swarmId: 'swarm2' }
const nightly: BackupRule = {
  name: 'Nightly',
  sources: [],
  due: [new Date('2026-12-23T03:00:00Z'), new Date('2026-12-22T03:00:00Z')],
  failed: null,
}
const statusesOf = (
  backups: readonly StoredBackup[],
  rules: readonly BackupRule[],
  overrides: Partial<ClusterData> = {},
) =>
  getBackupStatuses(prod, [other], { data: [{ ...data, ...overrides }], nodes: [] }, backups, rules).map(
    ({ state, why, cluster }) => [state, why, cluster],
  )

test('distinguishes missing, outdated and unrestorable backups', () => {
  const today = backupAt('2026-12-23T03:01:00.000Z')
  const yesterday = backupAt('2026-12-22T03:01:00.000Z')
  const older = backupAt('2026-12-20T03:01:00.000Z')
  const failed = { ...nightly, failed: 'nas is full' }
  const tested = { at: '2026-12-23T04:00:00.000Z', passed: false, detail: 'no such table' }

  expect(statusesOf([], [])).toEqual([
    ['none', 'This data exists only on node4. If that node’s disk fails, the data is lost.', null],
  ])
  expect(statusesOf([], [nightly])[0]?.[1]).toContain('on its next run')
  expect(statusesOf([], [{ ...nightly, stack: 'a' }], { stack: 'a' })[0]?.[1]).toContain('on its next run')
  expect(statusesOf([], [{ ...nightly, stack: 'a' }], { stack: 'b' })[0]?.[1]).toContain('exists only on')
  expect(statusesOf([], [], { excluded: true })[0]?.[0]).toBe('excluded')
  expect(statusesOf([today], [nightly])[0]?.[0]).toBe('backedUp')
  // While today's run may still be in progress, yesterday's backup counts as recent enough. After today's run
  // fails, it no longer does.
  expect(statusesOf([yesterday], [nightly])[0]?.[0]).toBe('backedUp')
  expect(statusesOf([yesterday], [failed])).toEqual([['outOfDate', '“Nightly” failed: nas is full', null]])
  expect(statusesOf([older], [nightly])[0]?.[0]).toBe('outOfDate')
  expect(statusesOf([older], [{ ...nightly, sources: [{ kind: 'database', service: 'db' }] }])[0]?.[0]).toBe(
    'backedUp',
  )
  expect(statusesOf([today, { ...yesterday, tested }], [])[0]?.[0]).toBe('untrusted')
})

test('labels the backups of an old copy', () => {
  const backup = backupAt('2026-12-23T03:01:00.000Z')
  const list = (node: string) =>
    getBackupStatuses(
      prod,
      [],
      { data: [], nodes: [], oldCopies: [{ name: backup.name, node }] },
      [backup],
      [],
    )
  expect(list(backup.node)).toMatchObject([{ state: 'unused', isOld: true }])
  expect(list('another')[0]?.isOld).toBeUndefined()
})

test.each([
  ['a new database with the name of a removed one', '2026-12-23T09:00:00Z', '2026-12-23T09:00:01Z', 'none'],
  [
    'a database that was added again with its data',
    '2026-12-23T09:00:00Z',
    '2026-12-01T00:00:00Z',
    'backedUp',
  ],
  [
    'a database that was upgraded into a new volume',
    '2026-12-01T00:00:00Z',
    '2026-12-23T09:00:00Z',
    'backedUp',
  ],
])('the status of %s, added at %s with a volume from %s, is %s', (_, createdAt, volumeCreatedAt, state) => {
  const labels = databaseLabel({
    engine: 'postgres',
    app: 'shop',
    prefix: 'DB',
    passwordAs: 'file',
    others: [],
  })
  const cluster = inventory(
    [service('db', ['db-17:/var/lib/postgresql/data'], { image: 'postgres:17', labels, createdAt })],
    [volume('db-17', 'node1', ['db'], { createdAt: volumeCreatedAt })],
  )
  const backup = {
    ...backupAt('2026-12-23T03:01:00.000Z'),
    kind: 'postgres',
    name: 'db',
    dataId: 'database:db',
  } as const
  const snapshot = { data: findData(cluster.state, cluster.volumes), nodes: [] }
  expect(getBackupStatuses(prod, [], snapshot, [backup], [])).toMatchObject([
    { state, copies: [{ path: backup.path }] },
  ])
})

const NOW = '2026-12-23T03:00:00.000Z'
const BEFORE = '2026-12-22T03:00:00.000Z'
const states = (backups: readonly StoredBackup[]) =>
  statusesOf(backups, []).map(([state, , cluster]) => [state, cluster])

test('matches backups by swarm id, and legacy backups by cluster name', () => {
  expect(states([backupAt(NOW, { cluster: 'before-rename' })])).toEqual([['backedUp', null]])
  expect(states([backupAt(NOW, LEGACY)])).toEqual([['backedUp', null]])
  expect(
    states([
      backupAt(NOW, { ...LEGACY, node: 'node5' }),
      backupAt(NOW, { swarmId: 'swarm2' }),
      backupAt(NOW, { swarmId: 'same-name' }),
      backupAt(NOW, { ...LEGACY, cluster: 'burnt' }),
    ]),
  ).toEqual([
    ['none', null],
    ['unused', null],
    ['unused', 'prod'],
    ['unused', 'burnt'],
  ])
})

test('does not report data as backed up if its newest backup is damaged or much smaller', () => {
  expect(states([backupAt(NOW, { fileProblem: 'wrongSize' }), backupAt(BEFORE)])).toEqual([['damaged', null]])
  expect(states([backupAt(NOW), backupAt(BEFORE, { fileProblem: 'missing' })])).toEqual([['backedUp', null]])
  expect(states([backupAt(NOW, { inconsistent: true }), backupAt(BEFORE)])).toEqual([['damaged', null]])
  const shrunk = [backupAt(NOW, { bytes: 1536 }), backupAt(BEFORE)]
  expect(getBackupStatuses(prod, [], { data: [data], nodes: [] }, shrunk, [])).toMatchObject([
    { state: 'undersized', copies: [{ undersized: true }, { protected: true }] },
  ])
})

test('reports damage after a good backup, although the data counts as backed up', () => {
  const tested = { at: NOW, passed: false, detail: '', code: 'backup.damaged', inferred: true }
  expect(states([backupAt(BEFORE, { tested })])).toEqual([['damaged', null]])
  for (const damage of [{ tested }, { fileProblem: 'missing' }] as const) {
    const backups = [backupAt(NOW), backupAt(BEFORE, damage)]
    expect(statusesOf(backups, [])).toEqual([
      ['backedUp', expect.stringContaining('1 older backup is damaged'), null],
    ])
    expect(findBackupProblems(backups)).toMatchObject([{ state: 'damaged' }])
  }
})

test('does not report the test of a deleted backup', () => {
  const tested = { at: BEFORE, passed: true, detail: '' }
  const rowOf = (...backups: StoredBackup[]) =>
    getBackupStatuses(prod, [], { data: [data], nodes: [] }, backups, [])[0]
  const newest = backupAt(NOW, { earlierTest: tested })
  expect(rowOf(newest, backupAt(BEFORE, { tested }))).toMatchObject({
    lastTest: tested,
    copies: [{ earlierTest: tested }, {}],
  })
  expect(JSON.stringify(rowOf(newest))).not.toContain('passed')
})

test('does not report data that has always been empty', () =>
  expect(states([backupAt(NOW, { empty: true }), backupAt(BEFORE, { empty: true })])).toEqual([
    ['backedUp', null],
  ]))

test.each([
  [{ name: 'uploads' }, true],
  [{ name: '/srv/media' }, true],
  [{ name: 'removed' }, false],
  [{ name: 'removed', service: null }, true],
  [{ kind: 'postgres', name: 'web' }, true],
  [{ kind: 'postgres', name: 'uploads' }, false],
] as const)('the data of the backup %j is in use: %s', (backup, expected) => {
  const { model } = service('web', ['uploads:/data', '/srv/media:/media'])
  expect(isInUse([backupAt(NOW, backup)], { services: new Map([[model.id, model]]) })).toBe(expected)
})

test('groups the backups of a network share, regardless of the node that read it or the form of its address', () => {
  const nfs = (addr: string, device: string) => ({ type: 'nfs', o: `addr=${addr}`, device })
  const share = shareOf('local', nfs('nas', ':/srv/data'))
  const backups = [nfs('NAS', ':/srv//data/'), nfs('', 'nas:/srv/data')].map((options, index) =>
    backupAt(NOW, {
      ...LEGACY,
      node: `node${index}`,
      volume: { name: 'uploads', driver: 'local', options, labels: {} },
    }),
  )
  const found = getBackupStatuses(prod, [], { data: [{ ...data, share }], nodes: [] }, backups, [])
  expect(found).toMatchObject([{ state: 'backedUp', dataId: 'share:nas:/srv/data', copies: { length: 2 } }])
  expect(shareOf('local', { type: 'cifs', device: '//NAS/Team/Docs/' })).toBe('//nas/team/Docs')
  expect(shareOf('local', { type: 'none', o: 'bind', device: '/srv' })).toBeNull()

  const why = statusesOf([], [], { share })[0]?.[1]
  expect(why).toContain('nas:/srv/data')
  expect(why).not.toContain('node4')
})

const error = new AppError('link.lost', 'node4 is silent.').toData()
const nodes = [
  { nodeId: 'n4', hostname: 'node4', state: 'failed', error },
  { nodeId: 'n5', hostname: 'node5', state: 'read', error: null },
] as const

test('does not report a volume as unused while nodes are still being read', () => {
  expect(getBackupStatuses(prod, [], { data: [], nodes: [], ended: false }, [backupAt(NOW)], [])).toEqual([])
})

test('does not report a volume on an unreachable node as unused', () => {
  const backups = ['node4', 'node5'].map((node) => backupAt(NOW, { ...LEGACY, node }))
  const found = getBackupStatuses(prod, [], { data: [], nodes }, backups, [])
  expect(found.map(({ state }) => state)).toEqual(['unreached', 'unused'])
})

test.each([
  ['node4', 'node4', 'unreached'],
  [null, 'node4', 'unreached'],
  [null, 'removed', 'unreached'],
  ['node5', 'node4', 'outOfDate'],
  [null, 'node5', 'backedUp'],
])('a database that runs on %s and was backed up on %s is %s', (node, backedUpOn, state) => {
  const database: ClusterData = {
    ...data,
    source: { kind: 'database', service: 'db' },
    kind: 'postgres',
    name: 'db',
    node,
  }
  const backup = backupAt(NOW, { kind: 'postgres', dataId: 'database:db', node: backedUpOn })
  expect(getBackupStatuses(prod, [], { data: [database], nodes }, [backup], [])).toMatchObject([{ state }])
})

test('counts a backup of a stopped database’s files as recent', () => {
  const dump = backupAt('2026-12-01T03:00:00.000Z', {
    kind: 'postgres',
    dataId: 'database:db',
    service: 'db',
  })
  const files = backupAt(NOW, { service: 'db' })
  const stopped = {
    source: { kind: 'database', service: 'db' },
    kind: 'postgres',
    name: 'db',
    node: null,
  } as const
  expect(statusesOf([dump], [nightly], stopped)[0]?.[0]).toBe('outOfDate')
  expect(statusesOf([files, dump], [nightly], stopped)[0]?.[0]).toBe('backedUp')
})

test('warns about a nearly empty volume whose service left its data on another node', () => {
  const left = backupAt('2026-12-22T03:01:00.000Z', { node: 'node2', dataId: 'volume:uploads@node2' })
  const small = backupAt('2026-12-23T03:01:00.000Z', { bytes: 2560 })
  expect(statusesOf([small, left], [])[0]).toEqual([
    'undersized',
    expect.stringContaining('was only 2.5 KiB, but had 976.6 KiB on node2'),
    null,
  ])
  expect(statusesOf([{ ...small, sizeAcceptedAt: small.createdAt }, left], [])[0]?.[0]).toBe('backedUp')
  const replica: ClusterData = { ...data, source: { kind: 'volume', volume: 'uploads', node: 'node2' } }
  const statuses = getBackupStatuses(prod, [], { data: [data, replica], nodes: [] }, [small, left], [])
  expect(statuses.map(({ state }) => state)).toEqual(['backedUp', 'backedUp'])
})

test('a rule covers a bind mount only if it includes host folders and does not leave the path out', () => {
  const folder = { name: '/srv/media', hostPath: '/srv/media' }
  const statusWith = (rule: Partial<BackupRule>) => statusesOf([], [{ ...nightly, ...rule }], folder)[0]
  expect(statusWith({})?.[1]).toContain('exists only on')
  expect(statusWith({ hostFolders: true })?.[1]).toContain('on its next run')
  expect(statusWith({ hostFolders: true, exclude: ['/srv/'] })?.[0]).toBe('excluded')
})

test('an old backup is out of date unless a schedule allows its age', () => {
  const monthly = { ...nightly, due: [new Date('2026-12-01'), new Date('2026-11-01')] }
  const stateWith = (rules: BackupRule[]) => statusesOf([backupAt('2026-12-01T00:01:00.000Z')], rules)[0]?.[0]
  expect([[], [{ ...nightly, due: [] }], [monthly]].map(stateWith)).toEqual([
    'outOfDate',
    'outOfDate',
    'backedUp',
  ])
})

test.each([
  [[], true],
  [['node.hostname==node4'], false],
])(
  'a database that left a lost node, with the constraints %j, is advised a restore: %s',
  (constraints, isAdvised) => {
    const database = {
      ...data,
      source: { kind: 'database', service: 'db' },
      kind: 'postgres',
      name: 'db',
    } as const
    const [row] = getBackupStatuses(
      prod,
      [],
      { data: [database], nodes: [{ nodeId: 'n4', hostname: 'node4', state: 'read', error: null }] },
      [backupAt(NOW, { kind: 'postgres', name: 'db', dataId: 'database:db', node: 'lost' })],
      [],
      sampleState({ services: [sampleService({ name: 'db', constraints })] }),
    )
    expect([row?.state, row?.why?.includes('restore the backup')]).toEqual(['outOfDate', isAdvised])
  },
)

test('keeps the database version of each backup after an upgrade', () => {
  const backup = { ...backupAt('2026-12-23T03:01:00.000Z'), kind: 'postgres', image: 'postgres:15' } as const
  const statuses = getBackupStatuses(prod, [], { data: [], nodes: [] }, [backup], [])
  expect(statuses.flatMap(({ copies }) => copies)).toMatchObject([{ version: '15' }])
})
