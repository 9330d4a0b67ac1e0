import { afterEach, beforeAll, expect, it } from 'vitest'
import { getPath } from '#shared/util/json.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import {
  fakeEngine,
  type FakeEngine,
  type FakeRequest,
  type FakeResponse,
} from '#testing/engine/fakeEngine.ts'
import { sleep, startFastClock } from '#testing/fastClock.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { runDeploySteps } from './deploySteps.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { parseLiveService } from '../model/readLiveSwarm.ts'

beforeAll(startFastClock)

const spec = (name: string, port: number | null, replicas = 0): Json => ({
  Name: name,
  Labels: { 'com.docker.stack.namespace': 'shop' },
  Mode: { Replicated: { Replicas: replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'nginx' } },
  EndpointSpec: port === null ? {} : { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: port }] },
})
const raw = (name: string, port: number | null, replicas = 0) => ({
  ID: `id-${name}`,
  Version: { Index: 1 },
  Spec: spec(name, port, replicas),
})
const wanted = (name: string, port: number | null, before?: number): DesiredService => ({
  key: name,
  name,
  spec: spec(name, port),
  live: before === undefined ? null : parseLiveService(raw(name, before)),
  changes: true,
  image: 'nginx',
})
const pendingPlan = (services: readonly DesiredService[]): PendingPlan => ({
  plan: {
    id: 'p',
    connectionId: 'c',
    stack: 'shop',
    items: [],
    findings: [],
    blocked: false,
    prune: false,
    resolveImage: 'never',
    commands: [],
    revision: null,
    asOf: '',
  },
  swarmId: 'w',
  source: { files: [], compose: [], env: {}, profiles: [] },
  secretFiles: [],
  networks: [],
  listedNetworks: [],
  objects: [],
  services,
  removed: [],
  removedFirst: new Set(),
  digests: {},
})

const open: FakeEngine[] = []
afterEach(async () => {
  for (const each of open.splice(0)) await each.close()
})

/** @param replicas the replica count that the fake Docker API reports. It never starts any tasks. */
async function deploy(
  services: readonly DesiredService[],
  handlePost: (request: FakeRequest) => FakeResponse | Promise<FakeResponse>,
  replicas = 0,
  listedNetworks: PendingPlan['listedNetworks'] = [],
  folders: PendingPlan['folders'] = [],
): Promise<{
  readonly last: StepStatus
  readonly error: unknown
  readonly fake: FakeEngine
  readonly logins: ReadonlyArray<readonly [string, string]>
}> {
  const fake = await fakeEngine((request) => {
    if (request.method === 'POST') return handlePost(request)
    if (request.path === '/services')
      return { body: services.map(({ name }) => ({ ...raw(name, null, replicas), Version: { Index: 2 } })) }
    return request.path.startsWith('/networks/') ? undefined : { body: [] }
  })
  open.push(fake)
  const tools: StepTools = {
    engine: async () => fake.engine,
    state: () => emptyClusterState({ state: 'idle' }),
  }
  const updates: StepStatus[] = []
  const recordedLogins: Array<readonly [string, string]> = []
  const callbacks = {
    onCredentialsChange: (id: string, login: string) => void recordedLogins.push([id, login]),
  }
  let error: unknown = null
  try {
    const nodeHost = async () => expect.fail('unexpected node request')
    const logins = {
      logins: async () => 'known here',
      nodeHost,
      createMountFolder: () => Promise.reject(new Error('read-only disk')),
    }
    for await (const each of runDeploySteps(
      { ...pendingPlan(services), listedNetworks, folders },
      toolsWith(logins),
      tools,
      new AbortController().signal,
      { callbacks },
    ))
      updates.push(each)
  } catch (thrown) {
    error = thrown
  }
  const last = updates.at(-1)
  if (last === undefined) throw new Error('the deploy reported no progress')
  return { last, error, fake, logins: recordedLogins }
}

it('changes no service if a host folder cannot be created', async () => {
  const folder = { path: '/srv/web', node: { id: 'n1', hostname: 'node1' }, owner: null, shareNodeIds: [] }
  const { error, fake } = await deploy(
    [wanted('web', null)],
    () => ({ body: { ID: 'id-web' } }),
    0,
    [],
    [folder],
  )
  expect(String(error)).toContain('Nothing was applied')
  expect(fake.requests).toEqual([])
})

it('moves a port to another service only after its owner has released it', async () => {
  // Like SwarmKit, accept the update and release the port a moment later.
  let isTaken = true
  const { last, error, fake } = await deploy(
    [wanted('proxy', 80), wanted('web', null, 80)],
    async ({ path }) => {
      if (path === '/services/id-web/update') {
        setTimeout(() => {
          isTaken = false
        }, 100)
        return { body: {} }
      }
      if (!isTaken) return { status: 201, body: { ID: 'id-proxy' } }
      const message =
        "rpc error: code = InvalidArgument desc = port '80' is already in use by service 'web' (id-web) as an ingress port"
      return { status: 400, body: { message } }
    },
  )
  expect(error).toBeNull()
  expect(last.state).toBe('converged')
  const sent = fake.requests.filter(({ method }) => method === 'POST').map(({ path }) => path)
  expect(sent[0]).toBe('/services/id-web/update')
})

it('stops sending after an error, and reports the outcome of in-flight requests', async () => {
  let isSent = false
  const many = Array.from({ length: 8 }, (_, index) => wanted(`more${index}`, null))
  const services = [wanted('bad', null), wanted('slow', null), wanted('lost', null), ...many]
  const { error } = await deploy(services, async ({ body }) => {
    const name = /"Name":"(\w+)"/.exec(JSON.stringify(body))?.[1] ?? ''
    if (name === 'lost') return { status: 500, body: { message: 'context deadline exceeded' } }
    await sleep(100)
    if (name === 'bad') return { status: 400, body: { message: 'invalid mount' } }
    // Delay the response for longer than the service poll interval.
    if (name === 'slow') await sleep(1500)
    if (name === 'slow') isSent = true
    return { status: 201, body: { ID: `id-${name}` } }
  })
  expect(isSent).toBe(true)
  expect(String(error)).toMatch(/invalid mount.*Applied: create slow, create more0/)
  expect(String(error)).toContain('Possibly applied: create lost. Not started: create more')
})

it('stops waiting for tasks after an error', async () => {
  const services = [wanted('sick', null), wanted('bad', null)]
  const { last, error } = await deploy(
    services,
    async ({ body }) => {
      if (JSON.stringify(body).includes('"Name":"sick"')) return { status: 201, body: { ID: 'id-sick' } }
      await sleep(100)
      return { status: 400, body: { message: 'invalid mount' } }
    },
    1,
  )
  expect(String(error)).toMatch(/invalid mount.*Applied: create sick\./)
  expect(last.steps).toMatchObject([
    { title: 'Create sick', state: 'done', detail: expect.stringContaining('did not wait') },
    { title: 'Create bad', state: 'failed' },
  ])
})

it('sends saved registry credentials, unless the service should keep its current credentials', async () => {
  const { fake, logins } = await deploy(
    [{ ...wanted('web', null, 80), keepsLogin: true }, wanted('mail', null, 81)],
    () => ({ body: {} }),
  )
  const sent = (name: string) => {
    const request = fake.requests.find(({ path }) => path === `/services/id-${name}/update`)
    return [request?.registryAuth, request?.query.get('registryAuthFrom')]
  }
  expect(sent('web')).toEqual([undefined, 'spec'])
  expect(sent('mail')).toEqual(['known here', null])
  // The deploy records the credentials that it sent, so that the next plan can tell if they have changed.
  expect(logins).toEqual([['id-mail', 'known here']])
})

it('clears a service’s credentials if its image moves to another registry', async () => {
  const { fake, logins } = await deploy(
    [
      {
        ...wanted('web', null, 80),
        spec: {
          ...spec('web', null),
          TaskTemplate: { ContainerSpec: { Image: 'registry.corp:5000/web:1' } },
        },
        image: 'registry.corp:5000/web:1',
        keepsLogin: true,
      },
    ],
    () => ({ body: {} }),
  )
  const update = fake.requests.find(({ path }) => path === '/services/id-web/update')
  expect(update?.query.has('registryAuthFrom')).toBe(false)
  expect(Buffer.from(update?.registryAuth ?? '', 'base64').toString()).toBe('{}')
  expect(logins).toEqual([['id-web', '']])
})

it.each([404, 500])(
  'waits for a removed network that is still listed, and recreates it (%i)',
  async (status) => {
    const network = { name: 'shop_default', key: 'default', body: { Driver: 'overlay' } }
    let attempts = 0
    const { last, error } = await deploy(
      [wanted('web', null)],
      ({ path }) => {
        if (path === '/networks/create')
          return ++attempts < 2
            ? { status: 409, body: { message: 'network with name shop_default already exists' } }
            : { body: {} }
        return attempts < 2
          ? { status, body: { message: 'network shop_default not found' } }
          : { body: { ID: 'id-web' } }
      },
      0,
      [network],
    )
    expect([error, last.state]).toEqual([null, 'converged'])
  },
)

it('fails at once if an external network is gone', async () => {
  const { error } = await deploy([wanted('web', null)], () => ({
    status: 500,
    body: { message: 'network edge not found' },
  }))
  expect(String(error)).toContain('network edge not found. Nothing was applied.')
})

it('reports a failed job while another service is stuck, and fails the deploy with the job’s exit code', async () => {
  const job = {
    ...raw('job', null),
    Spec: {
      Name: 'job',
      Mode: { ReplicatedJob: { TotalCompletions: 1 } },
      TaskTemplate: { RestartPolicy: { Condition: 'none' } },
    },
  }
  const Status = {
    State: 'failed',
    Err: 'task: non-zero exit (7)',
    ContainerStatus: { ContainerID: 'c', ExitCode: 7 },
  }
  const web = {
    ...job,
    ID: 'id-web',
    Spec: { ...job.Spec, Name: 'web', Mode: { Replicated: { Replicas: 1 } } },
  }
  const tasks: object[] = [{ ID: 't', ServiceID: 'id-job', Status }]
  const fake = await fakeEngine(({ method, path, body }) => {
    if (method === 'POST') return { body: { ID: `id-${String(getPath(body, 'Name'))}` } }
    if (path === '/services') return { body: [job, web] }
    if (path === '/tasks') return { body: tasks }
    return { body: Buffer.from('2001-01-01T00:00:00.000000000Z  no table\n') }
  })
  open.push(fake)
  const tools = { engine: async () => fake.engine, state: () => emptyClusterState({ state: 'idle' }) }
  const deps = {
    logins: async () => null,
    createMountFolder: async () => {},
    nodeHost: async () => expect.fail('unexpected node request'),
  }
  const plan = pendingPlan([wanted('job', null), wanted('web', null)])
  let last: StepStatus | undefined
  for await (last of runDeploySteps(plan, toolsWith(deps), tools, new AbortController().signal))
    if (/job: .*code 7.*web: /.test(last.detail))
      tasks[1] = { ID: 'w', ServiceID: 'id-web', Status: { State: 'complete' } }
  expect(last).toMatchObject({
    state: 'failed',
    exitCode: 7,
    steps: [{ state: 'failed', facts: { services: ['job'] } }, { state: 'done' }],
  })
}, 20_000)
