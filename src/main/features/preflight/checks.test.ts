// Tests the checks that only warn. See hazards.integration.test.ts for the refusals.
import { describe, expect, it, onTestFinished } from 'vitest'
import { runsServer } from '#shared/databases/databaseCommand.ts'
import { AppError } from '#shared/errors.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { withPath } from '#shared/util/json.ts'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { PreflightContext } from './check.ts'

const node = sampleNode({ id: 'n1', hostname: 'node1', engineVersion: '28.5.1' })
const specOf = (container: object = {}, rest: object = {}) => ({
  Name: 'web',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image: 'web:1', ...container } },
  ...rest,
})
type Spec = ReturnType<typeof specOf>

async function warningsFor(
  after: Spec,
  state: Partial<ClusterState> = {},
  lookup: ResolvedImage | null = null,
) {
  const service = { id: null, name: 'web', before: null, after, restarts: false, lookup }
  const context = { state: { ...sampleState({ nodes: [node] }), ...state } }
  const { problems } = await checkProposal({ services: [service] }, context)
  expect(problems.flatMap(({ harm }) => harm ?? [])).toEqual([])
  return problems.map(({ code, message }) => `${code}: ${message}`)
}

it('warns about ingress ports, but not host ports, if a node lacks ip_vs', async () => {
  const Ports = [
    { PublishedPort: 80, TargetPort: 80 },
    { PublishedPort: 81, TargetPort: 81, PublishMode: 'host' },
  ]
  const spec = specOf({}, { EndpointSpec: { Ports } })
  expect(await warningsFor(spec, { pressures: [{ kind: 'noMesh', id: node.id }] })).toEqual([
    expect.stringMatching(/^plan.noMesh: Port 80\/tcp of web will not respond on node1/),
  ])
  expect(await warningsFor(spec)).toEqual([])
})

describe('the host’s name', () => {
  const { nodes } = sampleState({ nodes: [node, { ...node, id: 'n2', hostname: 'node2' }] })
  const Env = ['API=http://host.docker.internal:8080']
  const spec = specOf({ Env, Hosts: ['host-gateway host.docker.internal'] })

  it('is ambiguous if several nodes can run the service', async () => {
    expect(await warningsFor(spec, { nodes })).toEqual([
      expect.stringMatching(/^plan.hostGateway: .* whichever node/),
    ])
    expect(await warningsFor(specOf({ Env }), { nodes })).toEqual([expect.stringMatching(/does not define/)])
  })

  it.each<[string, Spec]>([
    ['a pin', { ...spec, ...withPath(spec, ['TaskTemplate', 'Placement', 'Constraints'], ['node.id==n1']) }],
    ['a global service', specOf(spec.TaskTemplate.ContainerSpec, { Mode: { Global: {} } })],
    ['an address', specOf({ Env, Hosts: ['10.0.0.1 host.docker.internal'] })],
  ])('is clear with %s', async (_, each) => {
    expect(await warningsFor(each, { nodes })).toEqual([])
  })
})

it.each([
  ['web:2@sha256:a', 'sha256:b', ['plan.staleDigest']],
  ['web:1.0@sha256:a', 'sha256:a', []],
  ['web:2@sha256:b', 'sha256:b', []],
  ['web:1@sha256:a', 'sha256:b', []],
  ['web@sha256:a', 'sha256:b', []],
])('checks a change from web:1@sha256:a to %s, whose tag has %s', async (Image, digest, codes) => {
  const [before, after] = [specOf({ Image: 'web:1@sha256:a' }), specOf({ Image })]
  const { problems } = await checkProposal(
    { services: [{ id: 'web', name: 'web', before, after, restarts: false, lookup: null }] },
    {
      state: sampleState({ nodes: [node] }),
      lookUpImage: async (tag) => ({ image: `${tag}@${digest}`, platforms: null, warning: null }),
    },
  )
  expect(problems.map(({ code }) => code)).toEqual(codes)
})

it('warns if a new network has too few addresses for the tasks, the virtual IP and the node', async () => {
  const newNetworks = [
    { id: 'back', name: 'back', driver: 'overlay', subnets: ['10.61.0.0/29'], ingress: false },
  ]
  const check = async (Replicas: number, Mode: string) => {
    const after = specOf(
      {},
      { Mode: { Replicated: { Replicas } }, Networks: [{ Target: 'back' }], EndpointSpec: { Mode } },
    )
    const services = [{ id: null, name: 'web', before: null, after, restarts: false, lookup: null }]
    const { problems } = await checkProposal(
      { services },
      { state: sampleState({ nodes: [node] }), newNetworks },
    )
    return problems.map(({ message }) => message)
  }
  expect(await check(4, 'vip')).toEqual([expect.stringContaining('back (10.61.0.0/29) has 5 addresses')])
  expect(await check(3, 'vip')).toEqual([])
  expect(await check(4, 'dnsrr')).toEqual([])
})

it('warns if an old Docker version delays the first health check', async () => {
  const spec = specOf({ Healthcheck: { Test: ['CMD', 'true'], Interval: 300e9, StartInterval: 5e9 } })
  const nodes = new Map([[node.id, { ...node, engineVersion: '20.10.24' }]])
  expect(await warningsFor(spec, { nodes })).toEqual([
    expect.stringMatching(/runs Docker 20\.10\.24, .* will wait 5m/),
  ])
  expect(await warningsFor(spec)).toEqual([])
})

it('warns about a port that another service publishes', async () => {
  const other = sampleService({
    name: 'api',
    ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'ingress' }],
  })
  const spec = specOf({}, { EndpointSpec: { Ports: [{ PublishedPort: 80, TargetPort: 80 }] } })
  expect(await warningsFor(spec, { services: new Map([[other.id, other]]) })).toEqual([
    'plan.portTaken: web’s port 80/tcp is already used by api.',
  ])
})

it('warns if a start-first update needs a host port that the old task holds', async () => {
  const Ports = [{ PublishedPort: 80, TargetPort: 80, PublishMode: 'host' }]
  const spec = specOf({}, { EndpointSpec: { Ports }, UpdateConfig: { Order: 'start-first' } })
  const web = sampleService({
    id: 's1',
    name: 'web',
    ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }],
  })
  const state = sampleState({
    nodes: [node],
    services: [web],
    tasks: [sampleTask({ serviceId: web.id, nodeId: node.id })],
  })
  const check = async (restarts: boolean) => {
    const services = [{ id: web.id, name: web.name, before: spec, after: spec, restarts }]
    return (await checkProposal({ services }, { state })).problems.map(({ code }) => code)
  }
  expect([await check(true), await check(false)]).toEqual([['plan.startFirst'], []])
})

it('only warns if the registry is unreachable', async () => {
  const failure = { kind: 'unreachable', reason: 'timeout' } as const
  const lookup = { image: 'web:1', platforms: null, warning: 'No response.', failure }
  expect(await warningsFor(specOf(), {}, lookup)).toEqual(['plan.imageUnresolved: No response.'])
})

it('separates the problems that a change causes from those that the service already has', async () => {
  const before = specOf({ Image: 'postgres:17' })
  const after = { ...before, EndpointSpec: { Ports: [{ PublishedPort: 5432, TargetPort: 5432 }] } }
  const engine = await fakeEngine(() => ({ body: [] }))
  onTestFinished(() => engine.close())
  const services = [{ id: 's1', name: 'web', before, after, restarts: true }]
  expect(await checkProposal({ services }, { engine: engine.engine })).toMatchObject({
    problems: [{ code: 'plan.databasePort' }],
    existingProblems: [{ code: 'plan.databaseMount' }],
  })
})

it.each([
  [[], true],
  [['-c', 'max_connections=200'], true],
  [['postgres', '-c', 'fsync=off'], true],
  [['/etc/redis.conf'], true],
  [['sh', '-c', 'sleep 1 && exec docker-entrypoint.sh postgres'], true],
  [['sh', '-c', 'TZ=UTC redis-server --save 60 1'], true],
  [['pg_dump', '-U', 'postgres'], false],
  [['bash', '-c', 'while true; do pg_dump -U postgres; sleep 1d; done'], false],
  [['redis-server', '/sentinel.conf', '--sentinel'], false],
])('tells whether the command %j starts a database server', (command, isServer) => {
  expect(runsServer(command)).toBe(isServer)
})

it.each([
  ['a user', {}, 'outage'],
  ['a move or restore', { managesData: true }, undefined],
  ['a rule’s backup', { managesData: true, isUnattended: true }, 'outage'],
])('reports a restart on a stale mount by %s', async (_, options, harm) => {
  const { managesData, isUnattended } = { managesData: false, isUnattended: false, ...options }
  const VolumeOptions = {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', device: ':/files', o: 'addr=127.0.0.1' } },
  }
  const spec = specOf({ Mounts: [{ Type: 'volume', Source: 'files', Target: '/files', VolumeOptions }] })
  const fake = await fakeEngine(() => ({ body: [] }))
  onTestFinished(fake.close)
  const data = { written: ['files'], localVolumes: ['files'], hostPaths: [] }
  const service = { ...sampleService({ data }), reason: { plain: '', engine: null, staleVolume: 'files' } }
  const { problems } = await checkProposal(
    {
      services: [{ id: service.id, name: 'web', before: spec, after: spec, restarts: true }],
      managesData,
    },
    { state: sampleState({ nodes: [node], services: [service] }), isUnattended, engine: fake.engine },
  )
  expect(problems.map((each) => [each.code, each.harm?.kind])).toEqual([['plan.shareStale', harm]])
})

it.each([
  ['traefik:v3.0', '29.7.2', 'swarm', true],
  ['traefik:v3.0', '29.7.2', 'file', false],
  ['traefik:v3.0', '28.5.1', 'swarm', false],
  ['traefik:v3.7', '29.7.2', 'swarm', false],
])('for %s on Docker %s with the %s provider, warns: %s', async (Image, engineVersion, provider, warns) => {
  const nodes = new Map([[node.id, { ...node, engineVersion }]])
  const warnings = await warningsFor(specOf({ Image, Args: [`--providers.${provider}=true`] }), { nodes })
  expect(warnings.join().includes('plan.traefikTooOld')).toBe(warns)
})

it('warns in a preview that a new service would take a container’s port', async () => {
  const container = {
    Id: 'c1',
    Names: ['/nginx'],
    Image: 'nginx',
    State: 'running',
    Ports: ['0.0.0.0', '::'].map((IP) => ({ IP, PublicPort: 8080, PrivatePort: 80, Type: 'tcp' })),
  }
  const fake = await fakeEngine(() => ({ body: [container] }))
  onTestFinished(fake.close)
  const check = async (PublishedPort: number) => {
    const after = specOf({}, { EndpointSpec: { Ports: [{ PublishedPort, TargetPort: 80 }] } })
    const { problems } = await checkProposal(
      { services: [{ id: null, name: 'web', before: null, after, restarts: false, lookup: null }] },
      {
        state: sampleState({ nodes: [node] }),
        isPreview: true,
        nodeHost: async () => fakeHost({ engine: fake.engine }),
      },
    )
    return problems.map(({ message }) => message)
  }
  expect(await check(8080)).toEqual([
    expect.stringContaining('Port 8080/tcp on node1 is taken by the container nginx'),
  ])
  expect(await check(8081)).toEqual([])
})

/** Checks a change of `web`, whose only task runs on node1 in the container abcdef012345…. */
async function checkRunning(
  before: ServiceSpec,
  after: ServiceSpec,
  context: Partial<PreflightContext> = {},
) {
  const Status = { State: 'running', ContainerStatus: { ContainerID: 'abcdef0123456789' } }
  const task = { ID: 't', ServiceID: 'web', NodeID: node.id, DesiredState: 'running', Status }
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [task] : [] }))
  onTestFinished(() => fake.close())
  const services = [{ id: 'web', name: 'web', before, after, restarts: true, lookup: null }]
  const state = sampleState({ nodes: [node] })
  const nodeHost = () => Promise.reject(new AppError('link.lost', 'Unreachable.'))
  const proposal = { services, hasUntestedShares: true }
  return (await checkProposal(proposal, { state, engine: fake.engine, nodeHost, ...context })).problems
}

it.each([
  [{}, { Hostname: 'mq' }, ['plan.queuesLost "abcdef012345"']],
  [{ Hostname: 'old' }, { Hostname: 'mq' }, ['plan.queuesLost "old"']],
  [{}, {}, ['plan.hostnameKept "abcdef012345"']],
  [{ Hostname: 'old' }, {}, ['plan.hostnameKept "old"']],
  [{}, { Hostname: 'abcdef012345' }, ['plan.hostnameKept "abcdef012345"']],
  [{ Hostname: 'mq' }, { Hostname: 'mq' }, []],
  [{}, { Env: ['RABBITMQ_NODENAME=rabbit@localhost'] }, []],
  [{ Mounts: [] }, { Mounts: [] }, []],
])(
  'names the hostname that keeps RabbitMQ’s queues in a restart from %j to %j',
  async (before, after, names) => {
    const Mounts = [{ Type: 'volume', Source: 'queues', Target: '/var/lib/rabbitmq' }]
    const problems = await checkRunning(specOf({ Mounts, ...before }), specOf({ Mounts, ...after }))
    expect(
      problems.flatMap(({ code, hint }) => /".*"/.exec(hint)?.map((name) => `${code} ${name}`) ?? []),
    ).toEqual(names)
  },
)

describe('a deploy that adds a share to a running service', () => {
  const Options = { type: 'nfs', o: 'addr=nas', device: ':/data' }
  const VolumeOptions = { DriverConfig: { Name: 'local', Options } }
  const withShare = specOf({ Mounts: [{ Type: 'volume', Source: 'files', Target: '/files', VolumeOptions }] })
  const elsewhere = withPath(
    withShare,
    ['TaskTemplate', 'Placement', 'Constraints'],
    ['node.hostname==node2'],
  )
  const fail = () => Promise.reject(new AppError('volume.mountFailed', 'nas:/data cannot be mounted.'))
  const pass = async () => ({ noCopy: false, warnings: [] })
  const untested = async () => ({ noCopy: false, warnings: ['files could not be tested on node1.'] })
  const unusable = async () => ({ noCopy: false, warnings: ['files does not work.'], unusableOn: [node.id] })

  it.each([
    ['is refused if the mount fails', specOf(), withShare, { checkNewMount: fail }, ['outage']],
    ['passes if the mount works', specOf(), withShare, { checkNewMount: pass }, []],
    ['only warns about an unreachable node', specOf(), withShare, { checkNewMount: untested }, [undefined]],
    ['tests a node that the service gains', elsewhere, withShare, { checkNewMount: untested }, [undefined]],
    [
      'is refused if no allowed node can mount it',
      elsewhere,
      withShare,
      { checkNewMount: unusable },
      ['outage'],
    ],
    ['tests nothing in a preview', specOf(), withShare, { checkNewMount: fail, isPreview: true }, []],
    ['does not test a share twice', withShare, { ...withShare }, { checkNewMount: fail }, []],
    ['does not test a node that the service leaves', specOf(), elsewhere, { checkNewMount: fail }, []],
  ])('%s', async (_, before, after, context, kinds) => {
    const problems = (await checkRunning(before, after, context)).filter(
      ({ code }) => code === 'plan.shareUnusable',
    )
    expect(problems.map(({ harm }) => harm?.kind)).toEqual(kinds)
  })
})
