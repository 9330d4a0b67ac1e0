// Tests which host paths a backup plans to copy.
import { describe, expect, it } from 'vitest'
import { backUpData } from '../../../../shared/actions/backups.ts'
import { getAffectedResources } from '../../../../shared/actions/index.ts'
import { inventory, service, volume } from '../../../../testing/backups/servicesAndVolumesFixture.ts'
import { taskOf } from '../../../../testing/services/swarmFixtures.ts'
import { dataIdOf } from './backupIdentity.ts'
import { planBackup, type BackupPlan } from '../create/backupPlan.ts'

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
