import { expect, test } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import type { ClusterData } from '../../../shared/model/backup.ts'
import { backedData, type BackupRule } from './backedData.ts'
import type { KeptCopy } from './copies.ts'
import { copyAt, LEGACY } from '../../../testing/backups/copyFixture.ts'
import { shareOf } from './identity.ts'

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
const of = (copies: readonly KeptCopy[], rules: readonly BackupRule[], part: Partial<ClusterData> = {}) =>
  backedData(prod, [other], { data: [{ ...data, ...part }], nodes: [] }, copies, rules).map(
    ({ state, why, cluster }) => [state, why, cluster],
  )

test('distinguishes missing, outdated and unrestorable backups', () => {
  const today = copyAt('2026-12-23T03:01:00.000Z')
  const yesterday = copyAt('2026-12-22T03:01:00.000Z')
  const older = copyAt('2026-12-20T03:01:00.000Z')
  const failed = { ...nightly, failed: 'nas is full' }
  const tested = { at: '2026-12-23T04:00:00.000Z', passed: false, detail: 'no such table' }

  expect(of([], [])).toEqual([
    ['none', 'The only copy is on node4. If its disk fails, the data is lost.', null],
  ])
  expect(of([], [nightly])[0]?.[1]).toContain('on its next run')
  expect(of([], [{ ...nightly, stack: 'a' }], { stack: 'a' })[0]?.[1]).toContain('on its next run')
  expect(of([], [{ ...nightly, stack: 'a' }], { stack: 'b' })[0]?.[1]).toContain('The only copy')
  expect(of([], [], { excluded: true })[0]?.[0]).toBe('excluded')
  expect(of([today], [nightly])[0]?.[0]).toBe('backedUp')
  // Today's run may still be in progress, unless it failed.
  expect(of([yesterday], [nightly])[0]?.[0]).toBe('backedUp')
  expect(of([yesterday], [failed])).toEqual([['outOfDate', '“Nightly” failed: nas is full', null]])
  expect(of([older], [nightly])[0]?.[0]).toBe('outOfDate')
  expect(of([older], [{ ...nightly, sources: [{ kind: 'database', service: 'db' }] }])[0]?.[0]).toBe(
    'backedUp',
  )
  expect(of([today, { ...yesterday, tested }], [])[0]?.[0]).toBe('untrusted')
})

const NOW = '2026-12-23T03:00:00.000Z'
const BEFORE = '2026-12-22T03:00:00.000Z'
const states = (copies: readonly KeptCopy[]) => of(copies, []).map(([state, , cluster]) => [state, cluster])

test('matches backups by swarm id, and legacy backups by cluster name', () => {
  expect(states([copyAt(NOW, { cluster: 'before-rename' })])).toEqual([['backedUp', null]])
  expect(states([copyAt(NOW, LEGACY)])).toEqual([['backedUp', null]])
  expect(
    states([
      copyAt(NOW, { ...LEGACY, node: 'node5' }),
      copyAt(NOW, { swarmId: 'swarm2' }),
      copyAt(NOW, { swarmId: 'same-name' }),
      copyAt(NOW, { ...LEGACY, cluster: 'burnt' }),
    ]),
  ).toEqual([
    ['none', null],
    ['unused', null],
    ['unused', 'prod'],
    ['unused', 'burnt'],
  ])
})

test('does not report data as backed up if its newest backup is damaged or much smaller', () => {
  expect(states([copyAt(NOW, { fileProblem: 'wrongSize' }), copyAt(BEFORE)])).toEqual([['damaged', null]])
  expect(states([copyAt(NOW), copyAt(BEFORE, { fileProblem: 'missing' })])).toEqual([['backedUp', null]])
  const shrunk = [copyAt(NOW, { bytes: 1536 }), copyAt(BEFORE)]
  expect(backedData(prod, [], { data: [data], nodes: [] }, shrunk, [])).toMatchObject([
    { state: 'undersized', copies: [{ undersized: true }, { protected: true }] },
  ])
})

test('a share has one series, whichever node read it and however its address is spelled', () => {
  const nfs = (addr: string, device: string) => ({ type: 'nfs', o: `addr=${addr}`, device })
  const share = shareOf('local', nfs('nas', ':/srv/data'))
  const copies = [nfs('NAS', ':/srv//data/'), nfs('', 'nas:/srv/data')].map((options, index) =>
    copyAt(NOW, {
      ...LEGACY,
      node: `node${index}`,
      volume: { name: 'uploads', driver: 'local', options, labels: {} },
    }),
  )
  const found = backedData(prod, [], { data: [{ ...data, share }], nodes: [] }, copies, [])
  expect(found).toMatchObject([{ state: 'backedUp', dataId: 'share:nas:/srv/data', copies: { length: 2 } }])
  expect(shareOf('local', { type: 'cifs', device: '//NAS/Team/Docs/' })).toBe('//nas/team/Docs')
  expect(shareOf('local', { type: 'none', o: 'bind', device: '/srv' })).toBeNull()

  const why = of([], [], { share })[0]?.[1]
  expect(why).toContain('nas:/srv/data')
  expect(why).not.toContain('node4')
})

const error = new AppError('link.lost', 'node4 is silent.').toData()
const nodes = [
  { nodeId: 'n4', hostname: 'node4', state: 'failed', error },
  { nodeId: 'n5', hostname: 'node5', state: 'read', error: null },
] as const

test('does not report a volume on an unreachable node as unused', () => {
  const copies = ['node4', 'node5'].map((node) => copyAt(NOW, { ...LEGACY, node }))
  const found = backedData(prod, [], { data: [], nodes }, copies, [])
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
  const copy = copyAt(NOW, { kind: 'postgres', dataId: 'database:db', node: backedUpOn })
  expect(backedData(prod, [], { data: [database], nodes }, [copy], [])).toMatchObject([{ state }])
})
