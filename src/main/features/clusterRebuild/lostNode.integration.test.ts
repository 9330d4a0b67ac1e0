import { expect, onTestFinished, test, vi } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isWaitingForNode } from '#shared/swarm/lostNode.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { keychain } from '#testing/appFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { movedData } from '#testing/backups/servicesAndVolumesFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { rawService } from '#testing/engine/swarmObjects.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import type { StoredBackup } from '../backups/index.ts'
import { findLostData } from './findLostData.ts'
import { applyChoices, proposeMapping } from './nodeMapping.ts'
import { readLostNodeSource } from './planLostNodeRestore.ts'
import { createRebuildJournal } from './rebuildJournal.ts'

const PINNED = 'node.hostname==lost'
const lost = sampleNode({ id: 'lost', state: 'down' })
const live = [
  sampleNode({ id: 'manager', role: 'manager' }),
  sampleNode({ id: 'spare' }),
  sampleNode({ id: 'worker', labels: { pool: 'db' } }),
]
const service = (name: string, sources: string[], constraints: string[], changes: Partial<Service> = {}) =>
  sampleService({
    name,
    stack: 'shop',
    constraints,
    data: {
      written: sources,
      localVolumes: sources.filter((each) => !each.startsWith('/')),
      hostPaths: sources.filter((each) => each.startsWith('/')),
    },
    ...changes,
  })
const backup = (name: string, day = 1, changes: Partial<StoredBackup> = {}) =>
  backupAt(`2026-01-0${day}T03:00:00.000Z`, {
    name,
    node: 'lost',
    dataId: `volume:${name}@lost`,
    path: `${name} day${day}`,
    ...changes,
  })
const findData = (services: Service[], backups: StoredBackup[]) =>
  findLostData('lost', sampleState({ nodes: [...live, lost], services }), backups).data.map(
    ({ source, path, choice }) => [source, path, choice?.backup.path],
  )

interface Scenario {
  readonly services: Service[]
  readonly backups: StoredBackup[]
  readonly nodes?: SwarmNode[]
  readonly tasks?: Task[]
  /** The file system type of each path that exists on the replacement. */
  readonly paths?: Readonly<Record<string, string>>
  readonly to?: string
}

async function plan({ services, backups, nodes = [...live, lost], tasks = [], paths = {}, to }: Scenario) {
  const specs = services.map(({ id, name, constraints }) => {
    const raw = rawService(name, 1)
    const TaskTemplate = { ContainerSpec: { Image: 'web:1' }, Placement: { Constraints: constraints } }
    return [`/services/${id}`, { ...raw, Spec: { ...raw.Spec, TaskTemplate } }] as const
  })
  const { engine, close } = await fakeEngine(
    bodiesByPath({
      ...Object.fromEntries(specs),
      '/containers/json': [],
      '/volumes': { Volumes: [] },
    }),
  )
  onTestFinished(close)
  const inspect = (script: string): string[] => [
    ...[...script.matchAll(/ sh (\d+) '?(\/[\w/.]+)'? &/g)].map(
      ([, index, path = '']) =>
        `path ${index} ${path in paths ? '41ed 0:0 755' : 'No such file or directory'}|${path}`,
    ),
    ...Object.entries(paths).map(([path, type]) => `1 1 0:1 / ${path} rw - ${type} source rw`),
  ]
  const { storedBackups, stacks } = toolsWith({})
  const database = openMemoryDatabase()
  const secrets = new Secrets(database, keychain, () => {})
  const tools = toolsWith({
    clusterState: async () => sampleState({ nodes, services, tasks }),
    destinationNames: () => ['nas'],
    storedBackups: { ...storedBackups, list: async () => backups, isOwn: () => true },
    stacks: { ...stacks, revisions: { ...stacks.revisions, list: () => [] } },
    nodeHost: async () => fakeHost({ engine, run: (script) => ({ stdout: inspect(script).join('\n') }) }),
    rebuildJournal: () => createRebuildJournal({ database, secrets }, 'c1'),
  })
  const source = await readLostNodeSource('lost', {}, { engine, tools, signal: new AbortController().signal })
  const mapping = applyChoices(proposeMapping(source.nodes, nodes, {}), to ? { lost: to } : {}, nodes)
  const { steps, consequences, ...rest } = await source.plan(mapping, {})
  return {
    ...rest,
    steps: steps.map(({ title }) => title),
    text: consequences.map(({ text, detail }) => `${text} ${detail}`).join('\n'),
  }
}

test('ignores the backups of a copy that a move left behind', () => {
  const onSpare = backup('uploads', 2, { node: 'spare', dataId: 'volume:uploads@spare' })
  const find = (from: string, to: string, backups: StoredBackup[], constraints: string[] = []) => {
    const web = service('web', ['uploads'], constraints, {
      mode: { kind: 'replicated', replicas: 1 },
      running: 0,
      desired: 1,
    })
    const state = {
      ...sampleState({ nodes: [...live, lost], services: [web] }),
      dataFacts: movedData('web', 'uploads', from, to),
    }
    return findLostData('lost', state, backups).data.map(({ choice }) => choice?.backup.path)
  }
  expect(find('spare', 'lost', [backup('uploads'), onSpare])).toEqual(['uploads day1'])
  expect(find('spare', 'lost', [onSpare], [PINNED])).toEqual([undefined])
  expect(() => find('lost', 'spare', [backup('uploads', 3), onSpare])).toThrow('nothing to restore')
  // The user has returned the service to that copy.
  expect(find('lost', 'spare', [backup('uploads', 3), onSpare], [PINNED])).toEqual(['uploads day3'])
})

test('refuses to restore a node that is running', async () => {
  const scenario = { services: [service('web', ['uploads'], [PINNED])], backups: [backup('uploads')] }
  const nodes = [...live, { ...lost, state: 'ready' as const }]
  await expect(plan({ ...scenario, nodes })).rejects.toThrow('lost is still running')
})

test('reads the shared history of the affected stacks', async () => {
  const sync = vi.spyOn(toolsWith({}).stacks.history, 'sync')
  await plan({
    services: [{ ...service('web', ['uploads'], [PINNED]), stack: 'shop' }],
    backups: [backup('uploads')],
  })
  expect(sync.mock.calls.map(([, stack]) => stack)).toEqual(['shop'])
})

test('restores the newest usable backup from the lost node', () => {
  const backups = [
    backup('uploads', 1),
    backup('uploads', 3),
    backup('uploads', 2),
    backup('uploads', 4, { fileProblem: 'missing' }),
    backup('uploads', 5, { node: 'worker', dataId: 'volume:uploads@worker' }),
  ]
  expect(findData([service('web', ['uploads'], [PINNED])], backups)).toEqual([
    ['uploads', null, 'uploads day3'],
  ])
})

test('proposes the full backup before a size drop, and asks', async () => {
  const backups = [backup('uploads', 2, { bytes: 2560 }), backup('uploads', 1)]
  const { risks, text } = await plan({ services: [service('web', ['uploads'], [PINNED])], backups })
  expect(risks).toMatchObject([{ text: expect.stringContaining('dropped in size') }])
  expect(text).toContain('Backed up on lost at 2026-01-01')
})

test('gives the age of the oldest restored backup in the main text', async () => {
  const backups = Object.entries({ uploads: 2, pages: 5 }).map(([name, hours]) =>
    backup(name, 1, { createdAt: new Date(Date.now() - hours * 3_600_000).toISOString() }),
  )
  const { intro } = await plan({ services: [service('web', ['uploads', 'pages'], [PINNED])], backups })
  expect(intro).toContain('is 5 hours old.')
})

test('trusts the backups of a removed node, and names a service that it cannot attribute', async () => {
  const { result, text } = await plan({
    nodes: live,
    services: [service('db', ['pg'], ['node.labels.pool==db']), service('gpu', [], ['node.labels.gpu==1'])],
    backups: [backup('pg')],
  })
  expect(result).toBe('Restored 1 service and 1 volume on worker; skipped gpu')
  expect(text).toContain('set “name: pg-restored” on the volume pg')
})

test('restores the services of a removed manager only on a manager', async () => {
  const constraints = ['node.role==manager', PINNED]
  const services = [service('proxy', ['certs'], constraints), service('agent', [], constraints)]
  const scenario = { nodes: live, services, backups: [backup('certs')] }
  expect((await plan(scenario)).result).toBe('Restored 2 services and 1 volume on manager')
  await expect(plan({ ...scenario, to: 'worker' })).rejects.toMatchObject({
    field: 'nodes',
    hint: expect.stringContaining('worker does not meet node.role==manager'),
  })
})

test('takes paths from the specs, and covers a nested path with the backup of the outer path', () => {
  const hostPath = { path: '/etc/elsewhere', isFile: false, excluded: [{ path: 'media' }] }
  const files = service('files', ['bound'], [PINNED])
  const services = [
    service('web', ['/srv/shop/uploads', '/srv/shop/media', '/opt/db'], [PINNED]),
    service('admin', ['/srv/shop'], [PINNED]),
    { ...files, data: { ...files.data, boundFolders: { bound: '/b' } } },
  ]
  const backups = ['/srv/shop', '/opt', 'bound'].map((name) => backup(name, 1, { hostPath }))
  expect(findData(services, backups)).toEqual([
    ['bound', '/b', 'bound day1'],
    ['/opt/db', '/opt/db', undefined],
    ['/srv/shop', '/srv/shop', '/srv/shop day1'],
    ['/srv/shop/media', '/srv/shop/media', undefined],
  ])
})

test('stops a service that may run on the replacement before its folder is swapped', async () => {
  const { steps } = await plan({
    services: [service('web', ['/srv/web'], []), service('db', ['/srv/db'], [PINNED])],
    tasks: [sampleTask({ nodeId: 'spare' })],
    backups: [backup('/srv/web'), backup('/srv/db')],
    paths: { '/srv/web': 'ext4' },
  })
  expect(steps.slice(0, 4)).toEqual([
    'Stop web',
    'Restore /srv/db on spare',
    'Restore /srv/web on spare',
    'Move web',
  ])
})

test('never overwrites a folder that others use or that is shared, and skips a service without its path', async () => {
  const { result, risks, text } = await plan({
    services: [
      service('web', ['/srv/web'], [PINNED]),
      service('other', ['/srv/web/uploads'], ['node.hostname==spare']),
      service('nas', ['/mnt/nas'], [PINNED]),
      service('cache', ['/srv/cache'], [PINNED]),
    ],
    backups: [backup('/srv/web'), backup('/mnt/nas', 1, { dataId: 'share:/mnt/nas' })],
    paths: { '/srv/web': 'ext4', '/mnt/nas': 'nfs4' },
  })
  expect([result, risks]).toEqual(['Restored 1 service and 0 volumes on spare; skipped web and cache', []])
  expect(text).toContain('/srv/web on spare is in use by other')
  expect(text).toContain('/srv/cache has no backup and is missing on spare')
})

test('offers the restore for a service that waits for a host path', () => {
  const reason = {
    plain: '',
    engine: 'invalid mount config for type "bind": bind source path does not exist: /srv',
  }
  const waiting = [
    service('pinned', ['/srv'], [PINNED], { running: 0 }),
    service('rejected', ['/srv'], [], { running: 0, reason }),
    service('crashing', ['/srv'], [], { running: 0 }),
  ].filter((each) => isWaitingForNode(each, lost))
  expect(waiting.map(({ name }) => name)).toEqual(['pinned', 'rejected'])
})
