import { describe, expect, it, onTestFinished } from 'vitest'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { inventory, service, volume } from '#testing/backups/servicesAndVolumesFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { taskOf } from '#testing/services/swarmFixtures.ts'
import { sampleState } from '#testing/state/samples.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import type { EngineContainer } from '../../storage/index.ts'
import { findDataBackupsForDefinition } from '../clusterDefinitions/findDataBackupsForDefinition.ts'
import { nameOf, planBackup, type BackupPlan } from '../create/backupPlan.ts'
import { choosePause } from '../create/choosePause.ts'
import { describePlan } from '../create/previewBackup.ts'
import { findContainerFolder } from '../restore/restoreHostPath.ts'
import { dataIdOf } from './backupIdentity.ts'
import { getBackupStatuses } from './backupStatus.ts'
import { classifyContainerMounts, listContainerMounts, markContainerDatabases } from './containerData.ts'
import { findData } from './findClusterData.ts'

const container = (
  name: string,
  mounts: readonly string[],
  more: Partial<EngineContainer> = {},
): EngineContainer => ({
  id: name,
  name,
  service: null,
  running: true,
  ended: false,
  image: 'web',
  imageId: '',
  sizeBytes: 0,
  networks: [],
  volumes: [],
  ports: [],
  binds: mounts.map((each) => {
    const [source = '', target = '/data', mode] = each.split(':')
    return { source, target, readOnly: mode === 'ro' }
  }),
  ...more,
})
const PATHS: Readonly<Record<string, Partial<HostPathInfo>>> = {
  '/opt/control': { kind: 'special' },
  '/opt/link': { realPath: '/etc' },
  '/opt/web.conf': { kind: 'file' },
  '/opt/app.db': { kind: 'file' },
  '/opt/gone': { kind: 'missing' },
  '/opt/blog/linked': { realPath: '/mnt/disk' },
}

/** The containers are on node2. */
function read(
  containers: readonly EngineContainer[],
  services: Parameters<typeof inventory>[0] = [],
  serviceNode = 'node2',
) {
  const volumes = containers.flatMap(({ id, name, running, volumes: names }) =>
    names.map((each) =>
      volume(each, 'node2', [], { users: [{ container: id, name, running, service: null }] }),
    ),
  )
  const base = inventory(services, volumes, {
    tasks: services.map(({ model }) => taskOf(`${model.name}.1`, serviceNode)),
  })
  const nodeId = base.nodes[1]?.nodeId ?? ''
  const byNode = new Map([[nodeId, containers]])
  const mounts = listContainerMounts(byNode, base.state)
  const found = new Map<string, HostPathInfo>(
    mounts.map(({ name }) => [name, { kind: 'folder', realPath: name, fileSystem: 'ext4', ...PATHS[name] }]),
  )
  const folders = classifyContainerMounts(mounts, base.volumes, base.state, new Map([[nodeId, found]]))
  return {
    ...base,
    volumes: markContainerDatabases(base.volumes, byNode),
    containerMounts: markContainerDatabases(folders, byNode),
  }
}
const allData = { sources: [], meanwhile: 'run' as const }
const withFolders = { ...allData, containerFolders: true }
const ids = ({ items }: BackupPlan): string[] =>
  items.map((item) =>
    item.kind === 'missing' ? item.error.message : dataIdOf(item.data).replace('volume:', ''),
  )
const warnings = (plan: BackupPlan, meanwhile: 'run' | 'pause' = 'run'): string[] =>
  describePlan(plan, { meanwhile }).flatMap(({ tone, text }) => (tone === 'warn' ? text : []))
const blog = container('blog', ['/opt/blog/'], { project: 'blog' })

describe('the folder of a standalone container', () => {
  it.each([
    [{}, [], ['1 folder of a standalone container is not included: /opt/blog.']],
    [{ hostFolders: false, containerFolders: false }, [], []],
    [{ exclude: ['/opt'] }, [], []],
    [{ stack: 'shop', containerFolders: true }, [], []],
    [{ containerFolders: true }, ['/opt/blog@node2'], []],
    [{ sources: [{ kind: 'volume' as const, volume: '/opt/blog', node: 'node2' }] }, ['/opt/blog@node2'], []],
  ])('with %j is saved as %j', (action, saved, expected) => {
    const plan = planBackup(read([blog]), { ...allData, ...action })
    expect([ids(plan), warnings(plan)]).toEqual([saved, expected])
  })

  it('is listed only if it holds data', () => {
    const data = read([
      container('web', [
        '/',
        '/var/run/docker.sock',
        '/opt/control',
        '/opt/link',
        '/opt/web.conf',
        '/opt/theme:/theme:ro',
        '/opt/app.db',
      ]),
      container('stopped', ['/opt/gone', '/opt/kept'], { running: false }),
      container('swarmdeck-move-1', ['/opt/moved']),
      container('files', ['/opt/browsed'], { labels: { 'swarmdeck.files': 'write' } }),
      container('media', ['/opt/media'], { labels: { 'swarmdeck.backup': 'false' } }),
      container('task', ['/opt/task'], { service: 'old' }),
    ])
    expect(planBackup(data, allData).skippedContainerPaths).toEqual(['/opt/app.db', '/opt/kept'])
  })

  it.each([
    ['/opt/blog', 'node2', ['/opt/blog@node2']],
    ['/opt', 'node2', ['/opt@node2']],
    ['/opt/blog', 'node1', ['/opt/blog@node1', '/opt/blog@node2']],
    ['/opt/blog/files', 'node2', ['/opt/blog@node2', '/opt/blog/files@node2']],
  ])('does not change the backup of a service with %s on %s', (path, node, expected) => {
    const services = [service('web', [`${path}:/data`])]
    const data = read([blog], services, node)
    expect(planBackup(data, allData).items).toEqual(planBackup(read([], services, node), allData).items)
    expect(ids(planBackup(data, withFolders))).toEqual(expected)
  })

  it('includes the subfolders of its own project, unless they are links', () => {
    const worker = container('worker', ['/opt/blog/files', '/opt/blog/linked'], { project: 'blog' })
    const plan = planBackup(read([blog, worker, container('other', ['/opt/blog/other'])]), allData)
    expect(plan.skippedContainerPaths).toEqual(['/opt/blog', '/opt/blog/linked', '/opt/blog/other'])
  })

  it('omits the folder of a dumped database', () => {
    const db = service('db', ['/opt/blog/db:/var/lib/postgresql/data'], { image: 'postgres:15' })
    expect(planBackup(read([blog], [db]), withFolders).items).toMatchObject([
      { kind: 'database' },
      { omitted: ['/opt/blog/db'] },
    ])
  })

  it.each([allData, withFolders])('is not part of the cluster definition of %j', (action) => {
    const plan = planBackup(read([blog]), action)
    expect(
      findDataBackupsForDefinition({ plan, services: [], nodes: [], written: new Set(), backups: [] }),
    ).toEqual({ data: [], gaps: [] })
  })

  it.each([
    [undefined, 'none', 'No rule covers this data of the standalone container blog.'],
    [true, 'none', 'The rule “All” will back up this data on its next run.'],
    [false, 'excluded', null],
  ])('with containerFolders %s in a rule has the state %s', (containerFolders, state, why) => {
    const found = read([blog])
    const rule = { name: 'All', sources: [], hostFolders: true, containerFolders, due: [], failed: null }
    const snapshot = { nodes: found.nodes, data: findData(found.state, found.containerMounts) }
    expect(getBackupStatuses({ name: 'prod', swarmId: 'swarm' }, [], snapshot, [], [rule])).toMatchObject([
      { state, why },
    ])
  })

  it.each([
    ['/opt/blog', null, 'node2'],
    ['/opt/blog', 'web', undefined],
    ['/opt/theme', null, undefined],
    ['/opt/other', null, undefined],
    ['/etc', null, undefined],
  ])('is the restore target for %s of the service %s on %s', async (path, owner, hostname) => {
    const Mounts = ['/opt/blog', '/opt/theme', '/etc'].map((Source) => ({
      Type: 'bind',
      Source,
      RW: Source !== '/opt/theme',
    }))
    const docker = await fakeEngine(
      bodiesByPath({ '/containers/json': [{ Id: 'blog', State: 'exited', Mounts }] }),
    )
    onTestFinished(() => docker.close())
    const context = {
      state: { ...sampleState({}), ...read([]).state },
      tools: toolsWith({ nodeHost: async () => fakeHost({ engine: docker.engine }) }),
      signal: new AbortController().signal,
    }
    expect((await findContainerFolder(path, { node: 'node2', service: owner }, context))?.node.hostname).toBe(
      hostname,
    )
  })
})

it('pauses the running database of a standalone container, but not for its dumps', () => {
  const image = 'postgres:15'
  const writtenVolumes = [
    { name: 'blog_db', target: '/var/lib/postgresql/data' },
    { name: 'blog_dumps', target: '/backups' },
  ]
  const found = read([
    container('blog-db', [], { image, volumes: ['blog_db', 'blog_dumps'], writtenVolumes }),
    container('wiki-db', ['/opt/wiki:/var/lib/postgresql/data'], { image }),
    container('stopped', ['/opt/old'], { image, running: false }),
    container('sidecar', ['/opt/dumps:/backups'], { image }),
  ])
  const plan = planBackup(found, withFolders)
  const paused = plan.items.filter((item) => item.kind === 'volume' && choosePause(item, 'run') !== null)
  expect(paused.map(nameOf)).toEqual(['/opt/wiki', 'blog_db'])
  expect(warnings(plan)).toEqual(['wiki-db and blog-db will be paused while their volumes are copied.'])
  expect(warnings(plan, 'pause')).toEqual([
    'sidecar, wiki-db and blog-db will be paused while their volumes are copied.',
  ])
})
