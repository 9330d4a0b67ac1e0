import { beforeEach, expect, it, vi } from 'vitest'
import { bindOptions } from '#shared/storage/hostPaths.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { MemorySwarm, specOf, volume, type ServiceOptions } from '#testing/engine/memorySwarm.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { toNewService, toSpecChange } from '../../services/index.ts'
import { createPreflightContext, findReplacedServers, runPreflight, type PreflightContext } from '../index.ts'

let swarm: MemorySwarm
beforeEach(() => void (swarm = new MemorySwarm()))

const PGDATA = '/var/lib/postgresql/data'
const NFS = { type: 'nfs', o: 'addr=nas.invalid', device: ':/db' }
const mounting = (source: string, more = {}) => ({
  mounts: [volume(source, { Target: PGDATA, Type: source.startsWith('/') ? 'bind' : 'volume', ...more })],
})
const withOptions = (source: string, Options: object) =>
  mounting(source, { VolumeOptions: { DriverConfig: { Name: 'local', Options } } })
const on = (hostname: string) => ({ constraints: [`node.hostname==${hostname}`] })
const postgres = { image: 'postgres:17', ...mounting('data'), ...on('node1') }
const newService = (options: ServiceOptions = {}, name = 'db') =>
  toNewService(name, specOf(name, { ...postgres, ...options }))
const create = (options?: ServiceOptions): Proposal => ({ services: [newService(options)] })
const update = (before: ServiceOptions, after: ServiceOptions, node = swarm.node1): Proposal => ({
  services: [
    toSpecChange(swarm.add('db', { ...postgres, ...before }, node), specOf('db', { ...postgres, ...after })),
  ],
})

function addContainer({ mounts = postgres.mounts, state = 'running', restart = 'no', config = {} } = {}) {
  swarm.node1.addContainer('blog-db-1', mounts, state).details = {
    Config: { Image: 'postgres:17', Entrypoint: ['docker-entrypoint.sh'], Cmd: ['postgres'], ...config },
    HostConfig: { RestartPolicy: { Name: restart } },
  }
}

async function findProblem(proposal: Proposal, overrides: Partial<PreflightContext> = {}) {
  const context = await createPreflightContext(swarm.context())
  const { problems } = await runPreflight(proposal, {
    ...context,
    lookUpImage: async () => null,
    ...overrides,
  })
  return problems.find(({ code }) => code === 'plan.databaseInUse')
}

async function check(...args: Parameters<typeof findProblem>) {
  const problem = await findProblem(...args)
  return problem === undefined ? 'ignores' : problem.harm?.kind === 'dataLoss' ? 'refuses' : 'warns about'
}

it('names the container, and advises taking its project down', async () => {
  addContainer({
    config: { Labels: { 'com.docker.compose.project': 'blog', 'com.docker.compose.oneoff': 'False' } },
  })
  const problem = await findProblem(create())
  expect(problem?.message).toBe(
    'db and the container blog-db-1 on node1 would both run a database server on data.',
  )
  expect(problem?.hint).toContain('docker compose -p blog down')
  const replacing = (nodeId: string, name: string) => check(create(), { replacedProject: { nodeId, name } })
  expect(await replacing(swarm.node1.id, 'blog')).toBe('ignores')
  expect(await replacing(swarm.node1.id, 'wiki')).toBe('refuses')
  expect(await replacing(swarm.node2.id, 'blog')).toBe('refuses')
})

it.each<[string, string, Parameters<typeof addContainer>[0], ServiceOptions?]>([
  ['refuses', 'on the same volume', {}],
  ['refuses', 'on one of the eligible nodes', {}, { constraints: [] }],
  ['refuses', 'on the same folder', mounting('/opt/pg'), mounting('/opt/pg/')],
  [
    'refuses',
    'on the folder that the volume binds',
    mounting('/opt/pg'),
    withOptions('new', bindOptions('/opt/pg').options),
  ],
  ['refuses', 'whose volume binds the folder', mounting('bound'), mounting('/opt/pg')],
  ['refuses', 'whose volume is mounted by its path', {}, mounting('/var/lib/docker/volumes/data/_data')],
  [
    'refuses',
    'that mounts the parent folder',
    { ...mounting('/opt'), config: { Env: [`PGDATA=${PGDATA}/pg`] } },
    mounting('/opt/pg'),
  ],
  ['refuses', 'on the same share', mounting('share'), { ...withOptions('new', NFS), ...on('node2') }],
  ['refuses', 'with a built image', { config: { Image: 'blog-db' } }],
  ['warns about', 'that starts after a reboot', { state: 'exited', restart: 'always' }],
  ['warns about', 'with an unknown script', { config: { Cmd: ['/start.sh'] } }],
  ['ignores', 'that stays stopped', { state: 'exited', restart: 'unless-stopped' }],
  ['ignores', 'that runs a client', { config: { Cmd: ['pg_dump', 'blog'] } }],
  ['ignores', 'that archives the files', { config: { Cmd: ['sh', '-c', 'tar czf /b.tgz .; sleep 1d'] } }],
  ['ignores', 'that is not a database', { config: { Image: 'restic/restic', Cmd: ['backup'] } }],
  ['ignores', 'with a read-only mount', mounting('data', { ReadOnly: true })],
  ['ignores', 'in another subfolder', { config: { Env: [`PGDATA=${PGDATA}/old`] } }],
  ['ignores', 'outside the subpath', {}, mounting('data', { VolumeOptions: { Subpath: 'new' } })],
  ['ignores', 'on a node that is not eligible', {}, on('node2')],
  ['ignores', 'if the service has no replicas', {}, { replicas: 0 }],
  ['ignores', 'if the service is a client', {}, { container: { Args: ['psql'] } }],
])('%s a container %s', async (expected, _, container, service) => {
  swarm.node1.addVolume('bound', bindOptions('/opt/pg').options)
  swarm.node1.addVolume('share', NFS)
  addContainer(container)
  expect(await check(create(service))).toBe(expected)
})

it.each<[string, string, ServiceOptions, ServiceOptions?]>([
  ['refuses', 'on the same volume', {}],
  ['refuses', 'on the same share', withOptions('a', NFS), { ...withOptions('b', NFS), ...on('node2') }],
  ['ignores', 'on another share', withOptions('a', NFS), withOptions('b', { ...NFS, device: ':/db2' })],
  ['ignores', 'on another node', { constraints: [] }, on('node2')],
  ['ignores', 'that is stopped', { replicas: 0 }],
  ['ignores', 'with a volume per service', mounting('{{.Service.Name}}'), mounting('{{.Service.Name}}')],
])('%s a service %s, also without access to its node', async (expected, _, other, service) => {
  swarm.add('other', { ...postgres, ...other })
  swarm.node1.isReachable = false
  expect(await check(create(service))).toBe(expected)
})

it.each([
  ['refuses', 'nfs4'],
  ['ignores', 'ext4'],
])('%s the same folder of another node on %s', async (expected, fileSystem) => {
  for (const node of swarm.nodes) node.paths.set('/mnt/pg', { fileSystem })
  addContainer(mounting('/mnt/pg'))
  expect(await check(create({ ...mounting('/mnt/pg'), ...on('node2') }))).toBe(expected)
})

it('compares the services of one plan', async () => {
  expect(await check({ services: [newService(), newService({}, 'db2')] })).toBe('refuses')
  expect(await check({ services: [newService(), newService(on('node2'), 'db2')] })).toBe('ignores')
})

it.each([
  ['warns about', 'postgres:17', PGDATA, { Command: ['/scripts/backup-entrypoint.sh'] }],
  ['warns about', 'postgres:17', PGDATA, { Command: ['/backup/entrypoint.sh'] }],
  ['refuses', 'postgres:17', PGDATA, { Command: ['docker-entrypoint.sh', 'postgres'] }],
  ['refuses', 'postgres:17', PGDATA, { Args: ['-c', 'config_file=/etc/a.conf'] }],
  ['warns about', 'mongo:8', '/data/db', { Args: ['--config', '/etc/a.yml'] }],
  ['warns about', 'mariadb:11', '/var/lib/mysql', { Args: ['--defaults-file=/etc/a.cnf'] }],
  ['warns about', 'redis:8', '/data', { Args: ['redis-server', '--save', ''] }],
  ['refuses', 'redis:8', '/data', { Args: ['redis-server', '--save', '', '--appendonly', 'yes'] }],
])('%s a second %s on %s with %j', async (expected, image, Target, container) => {
  const server = { image, ...mounting('data', { Target }) }
  expect(
    await check({ services: [newService(server), newService({ ...server, container }, 'second')] }),
  ).toBe(expected)
})

it('ignores a service that the deploy removes first', async () => {
  const old = { spec: swarm.add('old', postgres).Spec }
  addContainer({ config: { Labels: { [SERVICE_ID_LABEL]: 'id-old' } } })
  expect(await check({ ...create(), removedIds: ['id-old'] })).toBe('ignores')
  const removed = [old, { spec: specOf('web') }]
  expect(findReplacedServers(removed, [{ spec: newService().after, changes: true }])).toEqual([old])
  expect(findReplacedServers(removed, [{ spec: specOf('api'), changes: true }])).toEqual([])
})

it.each<[string, string, ServiceOptions, ServiceOptions]>([
  ['refuses', 'a start', { replicas: 0 }, {}],
  ['refuses', 'a new mount', mounting('old'), {}],
  ['refuses', 'a new node', on('node2'), {}],
  ['warns about', 'a removed constraint', on('node2'), { constraints: [] }],
])('%s %s', async (expected, _, before, after) => {
  addContainer()
  expect(await check(update(before, after, swarm.node2))).toBe(expected)
})

it('ignores the service’s own task', async () => {
  addContainer({ config: { Labels: { [SERVICE_ID_LABEL]: 'id-db' } } })
  expect(await check(update({ replicas: 0 }, {}))).toBe('ignores')
})

it.each([{}, { container: { Env: ['A=1'] } }])('contacts no node for the update %j', async (change) => {
  const nodeHost = vi.fn<PreflightContext['nodeHost']>()
  await check(update({}, change), { nodeHost })
  expect(nodeHost).not.toHaveBeenCalled()
})
