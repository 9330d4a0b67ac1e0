import { expect, test } from 'vitest'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { bind, definitionWith, savedData, savedService } from '#testing/backups/definitionFixture.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { noteGap } from './missingDataWarnings.ts'
import { planDefinitionData } from './planDefinitionData.ts'

const uploads = { Type: 'volume', Source: 'uploads', Target: '/data' }
const backupOf = (name: string, node: string, day: number, bytes = 1_000_000): StoredBackup =>
  backupAt(`2026-01-0${day}T03:00:00.000Z`, {
    name,
    node,
    bytes,
    dataId: `volume:${name}@${node}`,
    path: `${name}@${node}/${day}`,
  })
const [full, small] = [backupOf('uploads', 'a', 1), backupOf('uploads', 'b', 2, 2560)]

function plan(changes: Partial<ClusterDefinition>, backups: StoredBackup[], chosen = {}) {
  const definition = definitionWith(changes)
  const pending = definition.services.map(({ name }) => name)
  return planDefinitionData({ definition, backups, pending, chosen })
}

test.each([
  ['is down', [savedData(small), savedData(full)]],
  ['was removed', [savedData(small)]],
])('gives a service the full volume of a node that %s, and asks', (_, data) => {
  const definition = { services: [savedService('web', ['b'], [uploads])], data }
  expect(plan(definition, [small, full]).items).toMatchObject([
    { from: { id: 'b' }, backup: full, problems: [{ isMissing: false, service: 'web' }] },
  ])
  expect(plan(definition, [small, full], { 'volume:uploads@b': small.path }).items).toMatchObject([
    { backup: small },
  ])
})

test.each([
  ['two replicas', ['a', 'b'], [['web'], ['web']]],
  ['a stopped service', [], [['web'], []]],
])('puts the larger of the volumes of %s first', (_, nodeIds, preferredBy) => {
  const services = [savedService('web', nodeIds, [uploads])]
  const { items } = plan({ services, data: [savedData(small), savedData(full)] }, [small, full])
  expect(items.map((item) => [item.backup, item.problems])).toEqual([
    [full, []],
    [small, []],
  ])
  expect(items.map((item) => item.preferredBy)).toEqual(preferredBy)
})

test('prefers the copy on the pinned node of a service without tasks, and reports an old copy in its place', () => {
  const web = savedService('web', [], [uploads])
  const TaskTemplate = {
    ContainerSpec: { Mounts: [uploads] },
    Placement: { Constraints: ['node.hostname==b'] },
  }
  const services = [{ ...web, spec: { ...web.spec, TaskTemplate } }]
  const live = backupOf('uploads', 'b', 2, 900_000)
  expect(plan({ services, data: [savedData(full), savedData(live)] }, [live, full]).items).toMatchObject([
    { backup: live, preferredBy: ['web'], problems: [] },
    { backup: full, preferredBy: [], problems: [] },
  ])
  expect(plan({ services, data: [savedData(full)] }, [full]).items).toMatchObject([
    { problems: [{ isMissing: true, text: 'The backup of uploads is from a, but its service was on b.' }] },
  ])
})

test('uses the last backup before the definition if the expected backup is gone', () => {
  const [later, gone, last, oldest] = [9, 4, 3, 2].map((day) => backupOf('uploads', 'a', day))
  const definition = { services: [savedService('web', ['a'], [uploads])], data: [savedData(gone ?? full)] }
  expect(
    plan(
      definition,
      [later, last, oldest].flatMap((each) => each ?? []),
    ).items,
  ).toMatchObject([{ backup: last, problems: [{ isMissing: true }] }])
})

test('tries a backup in a damaged repository only if no other backup is usable', () => {
  const failure = { at: full.createdAt, passed: false, detail: '', code: 'backup.damaged' }
  const failed = { ...backupOf('uploads', 'a', 3), tested: failure }
  const marked = { ...backupOf('uploads', 'a', 2), tested: { ...failure, inferred: true } }
  const definition = { services: [savedService('web', ['a'], [uploads])], data: [savedData(failed)] }
  expect(plan(definition, [failed, marked]).items).toMatchObject([{ backup: marked }])
  expect(plan(definition, [failed, marked, full]).items).toMatchObject([{ backup: full }])
})

test('takes host paths from the definition, also for a dump that an earlier release saved', () => {
  const media = { ...full, hostPath: { path: '/etc/cron.d', isFile: false, excluded: [] } }
  const dump = backupAt(full.createdAt, { kind: 'postgres', name: 'db', node: 'a', dataId: 'database:db' })
  const { items, problems } = plan(
    {
      services: [
        savedService('web', ['a'], [uploads]),
        savedService(
          'db',
          ['a'],
          [{ ...bind('/srv/db/'), Target: '/var/lib/postgresql/data' }],
          'postgres:15',
        ),
      ],
      volumes: [
        {
          name: 'uploads',
          nodeId: 'a',
          driver: 'local',
          options: { type: 'none', o: 'bind', device: '/srv/media' },
          labels: {},
        },
      ],
      data: [savedData(media), { ...savedData(dump, ['db']), volume: null }],
    },
    [media, dump],
  )
  expect(items.map(({ volume, hostPath }) => [volume, hostPath])).toEqual([
    ['uploads', '/srv/media'],
    ['/srv/db', '/srv/db'],
  ])
  expect([...problems, ...items.flatMap((item) => item.problems)]).toEqual([])
})

test.each([
  ['a link that an earlier release did not follow', { realPath: '/mnt/media' }, [], true],
  ['a link within the folder', { realPath: '/srv/app/v2' }, [], false],
  ['a link on another node', { realPath: '/mnt/media', nodeId: 'b' }, [], false],
  ['a folder that the backup omits', {}, [{ path: 'media' }], true],
])('checks whether the outer backup has a mount that is %s', (_, media, excluded, isMissing) => {
  const app = { ...backupOf('/srv/app', 'a', 1), hostPath: { path: '/srv/app', isFile: false, excluded } }
  const folder = (path: string) => ({ path, realPath: path, kind: 'folder', fileSystem: null }) as const
  const definition = {
    services: [savedService('web', ['a'], [bind('/srv/app'), bind('/srv/app/media')])],
    hostPaths: [folder('/srv/app'), { ...folder('/srv/app/media'), ...media }],
    data: [savedData(app)],
  }
  const { items, problems } = plan(definition, [app])
  expect(items).toMatchObject([{ backup: app }])
  expect(problems).toMatchObject(isMissing ? [{ volumes: ['/srv/app/media'] }] : [])
})

test('groups overlapping mounts of one node, and reports only data that is missing by accident', () => {
  const app = backupOf('/srv/app', 'a', 1)
  const { items, problems } = plan(
    {
      services: [
        savedService('web', ['a'], [bind('/srv/app'), bind('/srv/media/films'), bind('/var/log/web')]),
        savedService('inner', ['a'], [bind('/srv/app/uploads')]),
        savedService('agent', ['a'], [bind('/')]),
        savedService('elsewhere', ['b'], [bind('/srv', true), bind('/opt/notes')]),
      ],
      data: [savedData(app)],
      gaps: [noteGap('data', '/srv/media', '', '')],
    },
    [app],
  )
  expect(items).toMatchObject([{ services: ['web', 'inner'], isReadOnly: false }])
  expect(problems).toMatchObject([{ service: 'elsewhere', volumes: ['/opt/notes'] }])
})

test.each([
  ['has no usable backup', [], []],
  [
    'was not in a local volume',
    [full],
    [{ name: 'uploads', nodeId: 'a', driver: 'plugin', options: {}, labels: {} }],
  ],
])('reports data as missing if it %s', (text, backups, volumes) => {
  const definition = { services: [savedService('web', ['a'], [uploads])], data: [savedData(full)], volumes }
  expect(plan(definition, backups).items).toMatchObject([
    { backup: undefined, problems: [{ isMissing: true, text: expect.stringContaining(text) }] },
  ])
})

test('does not fall back to the backup of another swarm', () => {
  const definition = { services: [savedService('web', ['a'], [uploads])], data: [savedData(full)] }
  expect(plan(definition, [{ ...full, path: 'other', swarmId: 'other' }]).items).toMatchObject([
    { backup: undefined },
  ])
})

test.each(['nfs', 'cifs'])(
  'treats a volume of the type %s as a share, whose files are never replaced',
  (type) => {
    const volumes = [{ name: 'uploads', nodeId: 'a', driver: 'local', options: { type }, labels: {} }]
    const definition = { services: [savedService('web', ['a'], [uploads])], data: [savedData(full)], volumes }
    expect(plan(definition, [full]).items).toMatchObject([{ isShare: true, backup: full }])
  },
)
