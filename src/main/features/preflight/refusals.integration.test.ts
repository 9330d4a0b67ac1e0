// Tests the conditions of each refusal. `hazards.integration.test.ts` tests that every action passes the preflight.
import { beforeEach, describe, expect, it } from 'vitest'
import { databaseLabel } from '#shared/databases/databaseStateLabels.ts'
import { folder, MemorySwarm, specOf, volume, type ServiceOptions } from '#testing/engine/memorySwarm.ts'
import type { Proposal, ProposedService } from '#core/actions/proposal.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import { DockerApiError } from '../../../demo/dockerApiError.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { normalizeNode } from '#core/state/records/nodeRecord.ts'
import { toStoppedSpec, withStoppedLocation } from '#core/state/read/stoppedSpec.ts'
import { toSpecChange } from '../services/index.ts'
import { asDataLoss, warning, type PreflightContext } from './check.ts'
import {
  assertAccepted,
  assertNotStopped,
  createPreflightContext,
  getStorageFingerprint,
  runPreflight,
} from './index.ts'

let swarm: MemorySwarm
beforeEach(() => void (swarm = new MemorySwarm()))

const PGDATA = '/var/lib/postgresql/data'
const pinned = { constraints: ['node.hostname==node1'] }
const files = { mounts: [volume('data')] }
const logs = volume('logs', { Target: '/logs' })
const anonymous = { image: 'postgres:17', ...pinned }
const postgres = { ...anonymous, mounts: [volume('data', { Target: PGDATA })] }
const nfs = {
  DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=nas.invalid', device: ':/db' } },
}
const onShare = { image: 'postgres:17', mounts: [volume('data', { Target: PGDATA, VolumeOptions: nfs })] }
const floating = {
  image: 'mariadb:latest',
  mounts: [volume('data', { Target: '/var/lib/mysql' })],
  ...pinned,
}
const record = { engine: 'postgres', app: 'web', prefix: 'DB', passwordAs: 'file', others: [] } as const
const managed = { ...postgres, spec: { Labels: databaseLabel({ ...record, others: [] }) } }
const restart = { container: { Env: ['A=1'] } }
const startFirst = { spec: { UpdateConfig: { Order: 'start-first' } } }
const global = { spec: { Mode: { Global: {} } } }

async function check(proposal: Proposal, overrides: Partial<PreflightContext> = {}) {
  const context = await createPreflightContext(swarm.context())
  return runPreflight(proposal, { ...context, lookUpImage: async () => null, ...overrides })
}

/** Returns who is refused: `everyone`, `rules` or `nobody`. */
async function findRefused(proposal: Proposal, overrides: Partial<PreflightContext> = {}): Promise<string> {
  for (const isUnattended of [false, true]) {
    const { problems } = await check(proposal, { ...overrides, isUnattended })
    if (problems.some(({ harm }) => harm !== undefined)) return isUnattended ? 'rules' : 'everyone'
  }
  return 'nobody'
}

function propose(before: ServiceOptions, changes: ServiceOptions, more: Partial<ProposedService> = {}) {
  const change = toSpecChange(swarm.add('db', before), specOf('db', { ...before, ...changes }))
  return { services: [{ ...change, ...more }] }
}

it.each<[string, string, ServiceOptions, ServiceOptions, Partial<ProposedService>?]>([
  ['scaling a database in an anonymous volume to 0', 'everyone', anonymous, { replicas: 0 }],
  ['constraining it to another node', 'everyone', anonymous, { constraints: ['node.hostname==node2'] }],
  ['restarting it', 'everyone', anonymous, restart],
  [
    'restarting it with a read-only mount',
    'everyone',
    { image: 'other/postgres:17', mounts: [folder('/srv/init', true)] },
    restart,
  ],
  ['giving it a volume', 'everyone', anonymous, postgres],
  ['scaling it up', 'nobody', anonymous, { replicas: 2 }],
  ['changing it while it is stopped', 'nobody', { ...anonymous, replicas: 0 }, restart],
  [
    'restarting it with a tmpfs elsewhere',
    'everyone',
    { ...anonymous, mounts: [{ Type: 'tmpfs', Target: '/dev/shm' }] },
    restart,
  ],
  [
    'restarting Redis with a volume above its data',
    'everyone',
    {
      image: 'redis:7',
      container: { Args: ['--dir', '/data/db'] },
      mounts: [volume('data', { Target: '/' })],
      ...pinned,
    },
    {},
    { restarts: true },
  ],
  ['restarting Redis without a volume', 'nobody', { image: 'redis:7' }, restart],
  ['scaling a database with a volume to 0', 'nobody', postgres, { replicas: 0 }],
  ['a second PostgreSQL on one node', 'everyone', postgres, { replicas: 2 }],
  ['a second PostgreSQL on a share', 'everyone', onShare, { replicas: 2 }],
  [
    'a second PostgreSQL on a share, one on each node',
    'everyone',
    onShare,
    {
      replicas: 2,
      spec: { TaskTemplate: { ...specOf('db', onShare).TaskTemplate, Placement: { MaxReplicas: 1 } } },
    },
  ],
  ['a global PostgreSQL on a share', 'everyone', onShare, global],
  ['fewer servers on one folder', 'nobody', { ...postgres, replicas: 3 }, { replicas: 2 }],
  ['a start-first update of PostgreSQL', 'everyone', { ...postgres, ...startFirst }, restart],
  [
    'the same if the action stops the task first',
    'nobody',
    { ...postgres, ...startFirst },
    restart,
    { stopsFirst: true },
  ],
  [
    'a start-first rollback',
    'everyone',
    { ...postgres, spec: { RollbackConfig: { Order: 'start-first' } } },
    restart,
    { isRollback: true },
  ],
  ['another major version of a managed database', 'everyone', managed, { image: 'postgres:16' }],
  ['a managed database without a major version', 'everyone', managed, { image: 'postgres:alpine' }],
  [
    'a rollback to another version’s volume',
    'everyone',
    managed,
    { image: 'postgres:16', mounts: [volume('old', { Target: PGDATA })] },
    { isRollback: true, replacedVolumes: ['data'] },
  ],
  ['another major version of any other database', 'rules', postgres, { image: 'postgres:16' }],
  ['restarting a database without a major version', 'rules', floating, restart],
  ['starting it', 'rules', { ...floating, replicas: 0 }, { replicas: 1 }],
  ['stopping it', 'nobody', floating, { replicas: 0 }],
  ['unmounting a database’s volume', 'everyone', postgres, { mounts: [] }],
  ['unmounting another volume', 'rules', files, { mounts: [] }],
  ['replacing a volume', 'everyone', files, { mounts: [volume('other')] }],
  ['replacing it on purpose', 'nobody', files, { mounts: [volume('other')] }, { replacedVolumes: ['data'] }],
  ['replacing it while the service stops', 'everyone', files, { mounts: [volume('other')], replicas: 0 }],
  [
    'replacing the second volume',
    'everyone',
    { mounts: [logs, volume('data')] },
    { mounts: [logs, volume('other')] },
  ],
  ['a constraint for another node', 'everyone', files, { constraints: ['node.hostname==node2'] }],
])('%s refuses %s', async (_, expected, before, changes, more) => {
  expect(await findRefused(propose(before, changes, more))).toBe(expected)
})

it('refuses a rule that replaces a host path whose file system is unknown', async () => {
  swarm.node1.paths.set('/srv/a', { fileSystem: null })
  const mounts = [{ ...folder('/srv/b'), Target: '/srv/a' }]
  expect(await findRefused(propose({ mounts: [folder('/srv/a')] }, { mounts }))).toBe('rules')
})

it('counts a task that is still starting as a running database', async () => {
  const proposal = propose(anonymous, restart)
  for (const { Status } of swarm.tasks) Status.State = 'starting'
  expect(await findRefused(proposal)).toBe('everyone')
})

it('allows removing a constraint if another node has a copy that no recorded move left', async () => {
  swarm.node2.addVolume('data')
  expect(await findRefused(propose({ ...files, ...pinned }, { constraints: [] }))).toBe('nobody')
})

describe('a node change', () => {
  const changeNode = (changes: object, more: object = {}) => ({
    node: { after: { ...normalizeNode(swarm.node1.raw), ...changes }, ...more },
  })
  const drain = { availability: 'drain' }

  it.each<[string, string, ServiceOptions, object, object?]>([
    ['draining a service with a volume', 'everyone', files, drain],
    ['draining a service with a host folder', 'everyone', { mounts: [folder('/srv/a')] }, drain],
    ['draining a database in an anonymous volume', 'everyone', anonymous, drain],
    ['draining a database without a major version', 'rules', floating, drain],
    ['draining a pinned service', 'nobody', { ...files, ...pinned }, drain],
    ['draining all nodes', 'nobody', files, drain, { alsoDrained: ['node2', 'id-node3'] }],
    ['draining two of three nodes', 'everyone', files, drain, { alsoDrained: ['node2'] }],
    [
      'removing a label that a service needs',
      'everyone',
      { ...files, constraints: ['node.labels.kept==yes'] },
      { labels: {} },
    ],
  ])('%s refuses %s', async (_, expected, service, changes, more) => {
    swarm.add('db', service)
    expect(await findRefused(changeNode(changes, more))).toBe(expected)
  })

  it.each<[string, object, () => unknown]>([
    ['a single file', folder('/srv/a'), () => swarm.node1.paths.set('/srv/a', { kind: 'file' })],
    ['an external share', logs, () => swarm.node1.addVolume('logs', nfs.DriverConfig.Options)],
  ])('refuses to drain a service with a volume next to %s', async (_, mount, arrange) => {
    arrange()
    swarm.add('db', { mounts: [mount, volume('data')] })
    expect(await findRefused(changeNode(drain))).toBe('everyone')
  })

  it.each([
    ['a database in an anonymous volume', { image: 'postgres:17' }],
    ['a volume', files],
    ['a host folder', { mounts: [folder('/srv/a')] }],
  ])('refuses to drain one of two replicas with %s', async (_, service) => {
    swarm.add('db', { ...service, replicas: 2 })
    swarm.tasks.unshift(...swarm.tasks.map((task) => ({ ...task, Slot: 2, NodeID: 'id-node2' })))
    expect(await findRefused(changeNode(drain))).toBe('everyone')
  })

  it('refuses a label that lets a service start away from its data on a node that is down', async () => {
    swarm.add('db', { ...files, constraints: ['node.labels.db==1'] }, swarm.node2)
    Object.assign(swarm.node2.raw, { Status: { State: 'down' }, Spec: { Labels: { db: '1' } } })
    expect(await findRefused(changeNode({ labels: { db: '1' } }))).toBe('everyone')
  })

  it('locates the data of a waiting service before its node is removed', async () => {
    swarm.add('db', { ...files, ...pinned })
    for (const task of swarm.tasks)
      Object.assign(task, { DesiredState: 'shutdown', Status: { ...task.Status, State: 'failed' } })
    const { assessments } = await check(changeNode(drain, { isRemoved: true }))
    expect(assessments).toMatchObject([{ location: { nodes: ['id-node1'] } }])
  })

  it('uses the last known file system of a host path on a node that does not respond', async () => {
    swarm.add('db', { mounts: [folder('/srv/a')] })
    swarm.node1.isReachable = false
    const known = new Map([['/srv/a', { kind: 'folder', realPath: '/srv/a', fileSystem: 'ext4' } as const]])
    const dataFacts = { moves: [], volumes: new Map(), hostPaths: new Map([['id-node1', known]]) }
    expect(await findRefused(changeNode(drain), { state: { ...swarm.state(), dataFacts } })).toBe('everyone')
  })
})

describe('the start of a stopped service', () => {
  const stopped = { ...files, replicas: 0 }
  const locate = async (proposal: Proposal, overrides: Partial<PreflightContext> = {}) =>
    (await check(proposal, overrides)).assessments.map(({ location, needsPin }) => [location.nodes, needsPin])

  it('is pinned to the node with its volume', async () => {
    swarm.node2.addVolume('data')
    expect(await locate(propose(stopped, { replicas: 1 }))).toEqual([[['id-node2'], true]])
  })

  it('prefers the location in its label to the one that this installation saved', async () => {
    const proposal = propose(stopped, { replicas: 1 })
    const stoppedWith = getStorageFingerprint(swarm.spec('db'))
    const before = withStoppedLocation(toStoppedSpec(swarm.spec('db'), 1), {
      serviceId: 'id-db',
      nodes: ['id-node2'],
      stoppedWith,
    })
    const lastLocation = () => ({ nodes: ['id-node3'], stoppedWith })
    const services = proposal.services.map((each) => ({ ...each, before }))
    expect(await locate({ services }, { lastLocation })).toEqual([[['id-node2'], true]])
  })

  it('is pinned to its saved node if that node does not respond', async () => {
    swarm.node2.isReachable = false
    const lastLocation = () => ({ nodes: ['id-node2'] })
    expect(await locate(propose(stopped, { replicas: 1 }), { lastLocation })).toEqual([[['id-node2'], true]])
  })

  it('can be located later, because a stop is assessed too', async () => {
    expect(await locate(propose(files, { replicas: 0 }))).toEqual([[['id-node1'], false]])
  })
})

it.each<[string, string, Partial<ResolvedImage>, ServiceOptions, boolean?]>([
  ['a missing image', 'everyone', {}, {}],
  ['a missing image that a node has', 'nobody', {}, {}, true],
  ['a missing image for a stopped service', 'nobody', {}, { replicas: 0 }],
  ['an image that may be private', 'nobody', { failure: { kind: 'refused', reason: '' } }, {}],
])('%s refuses %s', async (_, expected, result, before, isOnNode = false) => {
  swarm.onRequest = ({ path }) => {
    if (path.startsWith('/images') && !isOnNode) throw new DockerApiError(404, 'no such image')
  }
  const failure = { kind: 'missing', reason: '' } as const
  const lookup = {
    image: 'web:2',
    platforms: null,
    warning: 'Missing.',
    missing: 'missing',
    failure,
    ...result,
  }
  expect(await findRefused(propose(before, { image: 'web:2' }), { lookUpImage: async () => lookup })).toBe(
    expected,
  )
})

it.each<[string, string, string, ServiceOptions, Partial<ProposedService>?]>([
  ['no node has', 'everyone', 's390x', {}],
  ['one node has', 'nobody', 'arm64', {}],
  ['only an excluded node has', 'everyone', 'arm64', pinned],
  ['no node has, for a stopped service,', 'nobody', 's390x', { replicas: 0 }],
  ['no node has, for a new service,', 'nobody', 's390x', {}, { id: null, before: null }],
  ['a rollback does not record', 'nobody', 's390x', {}, { isRollback: true }],
])('a platform that %s refuses %s', async (_, expected, Architecture, before, more) => {
  Object.assign(swarm.node3.raw.Description, { Platform: { OS: 'linux', Architecture: 'aarch64' } })
  const lookUpImage = async () => ({
    image: 'web:2',
    platforms: [{ OS: 'linux', Architecture }],
    warning: null,
  })
  expect(await findRefused(propose(before, { image: 'web:2' }, more), { lookUpImage })).toBe(expected)
})

it.each<[string, string, string, ServiceOptions]>([
  ['no node has', 'everyone', 'loki', {}],
  ['one node has', 'nobody', 'gelf', {}],
  ['only an excluded node has', 'everyone', 'gelf', pinned],
  ['no node has, for a stopped service,', 'nobody', 'loki', { replicas: 0 }],
])('a log driver that %s refuses %s', async (_, expected, Name, before) => {
  for (const node of [swarm.node1, swarm.node2, swarm.node3]) {
    const Plugins = [{ Type: 'Log', Name: node === swarm.node3 ? 'gelf' : 'json-file' }]
    Object.assign(node.raw.Description, { Engine: { Plugins } })
  }
  const TaskTemplate = { ...specOf('db', before).TaskTemplate, LogDriver: { Name } }
  expect(await findRefused(propose(before, { spec: { TaskTemplate } }))).toBe(expected)
})

it.each([
  [['node.hostname == x'], 'Change the constraint'],
  [['node.hostname == x', 'node.labels.disk == ssd'], 'Change the constraint'],
  [['node.role == manager', 'node.labels.disk == ssd'], 'Add a matching label'],
])('advises for the unmet constraints %j: %s', async (constraints, hint) => {
  expect((await check(propose({}, { constraints }))).problems[0]?.hint).toContain(hint)
})

describe('another host folder at the same path', () => {
  const switchFolder = (hasContent: boolean, image = 'web:1') => {
    swarm.node1.paths.set('/srv/42', { hasContent })
    const mount = (path: string) => ({ image, mounts: [{ ...folder(path), Target: PGDATA }] })
    return propose(mount('/srv/41'), mount('/srv/42'))
  }

  it('is allowed without a warning if it has content, and keeps the service on that node', async () => {
    expect(await check(switchFolder(true), { isUnattended: true })).toMatchObject({
      problems: [],
      assessments: [{ needsPin: true }],
    })
  })

  it('is refused if it is empty', async () => {
    expect(await findRefused(switchFolder(false))).toBe('everyone')
  })

  it('is refused if the node of another replica lacks it', async () => {
    const proposal = switchFolder(true)
    swarm.tasks.push(...swarm.tasks.map((task) => ({ ...task, Slot: 2, NodeID: 'id-node2' })))
    expect(await findRefused(proposal)).toBe('everyone')
  })

  it('is refused for a database', async () => {
    expect(await findRefused(switchFolder(true, 'postgres:17'))).toBe('everyone')
  })
})

it('does not let a rule start or change a service of a stopped stack', async () => {
  const service = swarm.add('db', { spec: { Labels: { 'com.docker.stack.namespace': 'shop' } } })
  const after = service.Spec
  swarm.update('db', (spec) => rawSpec.parse(toStoppedSpec(spec, 1)))
  const proposal = { services: [toSpecChange(service, after)] }
  await expect(check(proposal, { isUnattended: true })).rejects.toThrow('shop is stopped')
  for (const resource of [
    { kind: 'stack', id: 'shop' },
    { kind: 'service', id: 'db' },
  ] as const)
    expect(() => assertNotStopped([resource], swarm.state())).toThrow('shop is stopped')
})

it('treats the actions of a rule as unattended', async () => {
  const context = swarm.context({ caller: { via: 'rest', user: 'rule', ruleId: 'rule' } })
  expect(await createPreflightContext(context)).toMatchObject({ isUnattended: true })
})

describe('consent', () => {
  const loss = asDataLoss(warning('loss', 'db', 'Data loss.', ''))
  const outage = {
    ...warning('outage', 'db', 'Outage.', ''),
    harm: { kind: 'outage', code: 'engine.conflict' },
  } as const

  it.each([
    [{ acceptOutage: true }, 'Data loss.'],
    [{ acceptDataLoss: true }, 'Outage.'],
    [{ acceptDataLoss: true, acceptOutage: true, isRule: true }, 'Data loss.'],
  ])('with %j still refuses: %s', (consent, message) => {
    const problems = [warning('note', 'db', 'Note.', ''), loss, outage]
    expect(() => assertAccepted(problems, { isRule: false, ...consent })).toThrow(message)
  })
})
