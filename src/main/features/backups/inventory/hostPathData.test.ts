// Tests which host paths a backup plans to copy.
import { describe, expect, it } from 'vitest'
import { backUpData } from '#shared/actions/backups.ts'
import { getAffectedResources } from '#shared/actions/index.ts'
import { inventory, service, volume } from '#testing/backups/servicesAndVolumesFixture.ts'
import { taskOf } from '#testing/services/swarmFixtures.ts'
import { dataIdOf } from './backupIdentity.ts'
import { planBackup, type BackupPlan } from '../create/backupPlan.ts'
import { findPathBackups } from './coverage.ts'
import { findData } from './findClusterData.ts'
import { getBackupStatuses } from './backupStatus.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { noDataFacts } from '#core/state/health/dataFacts.ts'

type Services = Parameters<typeof inventory>[0]
type Conditions = Parameters<typeof inventory>[2]
const everything = { sources: [], meanwhile: 'run' as const }
const shop = { stack: 'shop', labels: { 'com.docker.stack.namespace': 'shop' } }
const runOn = (node: string, services: Services) =>
  services.map(({ model }) => taskOf(`${model.name}.1`, node, { id: `${model.name} ${node}` }))
const plan = (services: Services, action: object = {}, conditions: Conditions = {}): BackupPlan =>
  planBackup(inventory(services, [], { tasks: runOn('node2', services), ...conditions }), {
    ...everything,
    ...action,
  })
const ids = ({ items }: BackupPlan): string[] =>
  items.map((item) => (item.kind === 'missing' ? item.error.message : dataIdOf(item.data)))

describe('a backup of everything', () => {
  it('includes host folders and files, but no system paths, sockets or links to them', () => {
    const mounts = [
      '/srv/docs/:/docs',
      '/etc/web/web.conf:/web.conf:ro',
      '/:/host:ro',
      '/var/log/web:/logs',
      '/srv/control:/control',
      '/srv/link:/link',
    ]
    const onNode = (_: string, path: string) =>
      path === '/srv/control'
        ? { kind: 'special' as const }
        : path === '/srv/link'
          ? { realPath: '/etc' }
          : {}
    const result = plan([service('web', mounts)], {}, { onNode })
    expect(ids(result)).toEqual(['volume:/etc/web/web.conf@node2', 'volume:/srv/docs@node2'])
    expect(result.unsupported).toEqual([])
  })

  it('only names the bind mounts if host folders are not selected', () => {
    const result = plan([service('web', ['/srv/docs:/docs'])], { hostFolders: false })
    expect(result).toMatchObject({ items: [], skippedPaths: ['/srv/docs'] })
  })

  it.each([
    ['nfs4', {}, ['share:/mnt/docs']],
    ['ext4', { 'swarmdeck.data.shared': '/docs' }, ['share:/mnt/docs']],
    ['ext4', { 'swarmdeck.data.disposable': '/docs' }, []],
    [null, {}, ['volume:/mnt/docs@node1', 'volume:/mnt/docs@node2']],
  ])('copies a folder on %s with the labels %j as %j', (fileSystem, labels, expected) => {
    const web = [service('web', ['/mnt/docs:/docs'], { labels })]
    const tasks = [...runOn('node1', web), ...runOn('node2', web)]
    expect(ids(plan(web, {}, { tasks, onNode: () => ({ fileSystem }) }))).toEqual(expected)
  })

  it('copies a volume that binds a shared folder once, and skips a tmpfs volume', () => {
    const options = { type: 'none', o: 'bind', device: '/mnt/docs' }
    const volumes = [
      volume('docs', 'node1', ['web'], { options }),
      volume('docs', 'node2', ['web'], { options }),
      volume('scratch', 'node2', ['web'], { options: { type: 'tmpfs', device: 'tmpfs' } }),
    ]
    const data = inventory([service('web', ['docs:/docs', 'scratch:/tmp'])], volumes, {
      onNode: () => ({ fileSystem: 'fuse.glusterfs' }),
    })
    expect(ids(planBackup(data, everything))).toEqual(['share:/mnt/docs'])
  })

  it('finds the folder of a stopped service on the node that has it', () => {
    const onNode = (node: string) => (node === 'node3' ? {} : { kind: 'missing' as const })
    expect(ids(plan([service('web', ['/srv/docs:/docs'])], {}, { tasks: [], onNode }))).toEqual([
      'volume:/srv/docs@node3',
    ])
  })

  it.each([
    [['node.hostname==node3'], ['volume:/srv/docs@node2', 'volume:/srv/docs@node3']],
    [[], ['volume:/srv/docs@node2']],
  ])(
    'finds the folder of a stopped service with the constraints %j beside a running one',
    (constraints, expected) => {
      const web = service('web', ['/srv/docs:/docs'])
      const stopped = service('wiki', ['/srv/docs:/docs'], { constraints })
      expect(ids(plan([web, stopped], {}, { tasks: runOn('node2', [web]) }))).toEqual(expected)
    },
  )

  it('fails if the node with a folder is down', () => {
    const result = plan([service('web', ['/srv/docs:/docs'])], {}, { down: 'node2' })
    expect(ids(result)).toEqual(['node2 is down, so its volumes cannot be read.'])
  })
})

describe('overlapping folders', () => {
  const services = [
    service('web', ['/srv/shop:/app'], shop),
    service('worker', ['/srv/shop/uploads:/uploads'], shop),
    service('proxy', ['/srv/shop/uploads/public:/www:ro'], shop),
    service('db', ['/srv/shop/db:/var/lib/postgresql/data'], { ...shop, image: 'postgres:15' }),
    service('other', ['/srv/shop/reports:/reports']),
  ]

  it('are copied once within a stack, without the files of a dumped database', () => {
    const result = plan(services, { exclude: ['/srv/shop/media/', '/srv/shop/media/films', '/srv/shopping'] })
    expect(ids(result)).toEqual(['database:db', 'volume:/srv/shop@node2', 'volume:/srv/shop/reports@node2'])
    expect(result.items[1]).toMatchObject({
      data: { services: ['web', 'worker', 'proxy'] },
      services: [{ name: 'web' }, { name: 'worker' }],
      omitted: ['/srv/shop/db', '/srv/shop/media'],
    })
  })

  const app = service('web', ['/srv/app:/app'], shop)
  const omissions = ({ items }: BackupPlan) =>
    items.flatMap((item) => (item.kind === 'volume' ? [[item.data.name, ...(item.omitted ?? [])]] : []))

  it.each([
    [
      'a link to another disk',
      { '/srv/app/media': '/mnt/media' },
      [['/srv/app', '/srv/app/media'], ['/srv/app/media']],
    ],
    ['a link within the folder', { '/srv/app/media': '/srv/app/v2' }, [['/srv/app'], ['/srv/app/media']]],
    ['in a linked folder', { '/srv/app': '/mnt/app', '/srv/app/media': '/mnt/app/media' }, [['/srv/app']]],
  ])('handle a mount that is %s', (_, links: Record<string, string>, expected) => {
    const onNode = (__: string, path: string) => ({ realPath: links[path] ?? path })
    const result = plan([app, service('player', ['/srv/app/media:/media'], shop)], {}, { onNode })
    expect(omissions(result)).toEqual(expected)
  })

  it.each(['unknown', 'missing'] as const)('are copied separately if a path is %s', (kind) => {
    const onNode = (_: string, path: string) => (path === '/srv/app' ? {} : { kind })
    const result = plan([app, service('player', ['/srv/app/media:/media'], shop)], {}, { onNode })
    expect(omissions(result)).toEqual([['/srv/app'], ['/srv/app/media']])
  })

  it('omit the folder of a dumped database that mounts it through a link', () => {
    const db = service('db', ['/data/db:/var/lib/postgresql/data'], { image: 'postgres:15' })
    const onNode = (_: string, path: string) => ({ realPath: path.replace('/data', '/srv/app') })
    expect(omissions(plan([app, db], {}, { onNode }))).toEqual([['/srv/app', '/srv/app/db']])
  })

  it.each([
    ['', ':ro', []],
    ['', '', []],
    [':ro', ':ro', []],
    [':ro', '', ['/srv/blog/uploads']],
  ])('follow another service’s label only for its own data: outer%s, inner%s', (outer, inner, omitted) => {
    const labels = { 'swarmdeck.backup': 'false' }
    const cdn = service('cdn', [`/srv/blog/uploads:/www${inner}`], { labels })
    const result = plan([service('blog', [`/srv/blog:/blog${outer}`]), cdn])
    expect(omissions(result)).toEqual([['/srv/blog', ...omitted]])
  })

  it('omit a folder that their own service marks as disposable', () => {
    const labels = { ...shop.labels, 'swarmdeck.data.disposable': '/cache' }
    const web = service('web', ['/srv/app:/app', '/srv/app/cache:/cache'], { ...shop, labels })
    const worker = service('worker', ['/srv/app/uploads:/uploads'], shop)
    expect(omissions(plan([web, worker]))).toEqual([['/srv/app', '/srv/app/cache']])
  })

  it('are left out together, but a dump is not', () => {
    const result = plan(services, { exclude: ['/srv/shop'] })
    expect(ids(result)).toEqual(['database:db'])
    expect(result.excluded).toEqual(['/srv/shop', '/srv/shop/reports'])
  })
})

describe('access to a node’s files', () => {
  it.each(['/srv/private', '/srv/docs/../private', '/etc'])(
    'refuses %s, which holds no data of a service',
    (path) => {
      const sources = [{ kind: 'volume', volume: path, node: 'node2' }]
      const { items } = plan([service('web', ['/srv/docs:/docs', '/etc:/host/etc:ro'])], { sources })
      expect(items).toMatchObject([{ kind: 'missing', error: { code: 'engine.notFound' } }])
    },
  )

  it('is not open to a token that is limited to a stack', () => {
    const action = backUpData.schema.parse({
      kind: 'backup.create',
      sources: [],
      stack: 'shop',
      destination: 'disk',
    })
    expect(getAffectedResources([action])).toBeNull()
  })
})

describe('a mount point without its share or disk', () => {
  const web = [service('web', ['/mnt/nas:/nas', '/srv/docs:/docs'])]
  const swarm = { name: 'prod', swarmId: 'swarm1' }
  const NOT_MOUNTED = '/mnt/nas is not mounted on node2.'
  const without = (type: string) => (node: string, path: string) =>
    !path.startsWith('/mnt/nas')
      ? {}
      : node === 'node2'
        ? { unmounted: { point: '/mnt/nas', type } }
        : { fileSystem: type }
  const backupOf = (dataId: string, node = 'node2') =>
    backupAt(new Date().toISOString(), {
      name: '/mnt/nas',
      dataId,
      node,
      hostPath: { path: '/mnt/nas', isFile: false, excluded: [] },
    })

  it.each([
    ['nfs', 'share:/mnt/nas'],
    ['ext4', 'volume:/mnt/nas@node2'],
  ])('fails alone, and keeps its row (%s)', (type, dataId) => {
    const found = inventory(web, [], { tasks: runOn('node2', web), onNode: without(type) })
    expect(ids(planBackup(found, everything))).toEqual([NOT_MOUNTED, 'volume:/srv/docs@node2'])
    const snapshot = { nodes: found.nodes, data: findData(found.state, found.volumes) }
    expect(getBackupStatuses(swarm, [], snapshot, [backupOf(dataId)], [])).toMatchObject([
      { dataId, state: 'outOfDate', why: expect.stringContaining(NOT_MOUNTED) },
      { name: '/srv/docs' },
    ])
  })

  it('is read on a node that has the share', () => {
    const tasks = [...runOn('node2', web), ...runOn('node3', web)]
    expect(plan(web, {}, { tasks, onNode: without('nfs') }).items[0]).toMatchObject({
      readers: [{ hostname: 'node3' }],
    })
  })

  it('fails if the service cannot start, because its folder is on the missing disk', () => {
    const onNode = (node: string, path: string) => ({
      ...without('ext4')(node, path),
      kind: 'missing' as const,
    })
    expect(ids(plan([service('web', ['/mnt/nas/a:/a'])], {}, { tasks: [], onNode }))).toEqual([NOT_MOUNTED])
  })

  it.each([
    ['inside another folder', service('web', ['/mnt:/all', '/mnt/nas:/nas'])],
    ['as a database', service('db', ['/mnt/nas:/var/lib/postgresql/data'], { image: 'postgres:16' })],
  ])('fails %s', (_, user) => {
    expect(ids(plan([user], {}, { onNode: without('ext4') }))).toContain(NOT_MOUNTED)
  })

  it('is recognized by its last backup, unless the user has moved the data', () => {
    const planAfter = (backups: Array<ReturnType<typeof backupOf>>, labels = {}) => {
      const dataFacts = { ...noDataFacts, pathBackups: findPathBackups(backups, swarm) }
      return ids(plan([service('web', ['/mnt/nas:/nas'], { labels })], {}, { dataFacts })).join()
    }
    const [share, local] = ['share:/mnt/nas', 'volume:/mnt/nas@node2']
    for (const node of ['node1', 'node2'])
      expect(planAfter([backupOf(share, node)])).toContain('was on a network share')
    expect(planAfter([backupOf(share)], { 'swarmdeck.data.local': 'true' })).toBe(local)
    expect(planAfter([backupOf(share)], { 'swarmdeck.data.shared': '/nas' })).toBe(share)
    expect(planAfter([backupOf(share, 'node1'), backupOf(local), backupOf(share)])).toBe(local)
  })
})
