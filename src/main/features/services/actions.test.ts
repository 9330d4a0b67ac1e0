// Checks the requests that each action sends, using a fake engine that stores one service and its version.
import { afterEach, beforeAll, expect, test } from 'vitest'
import { z } from 'zod'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { fakeEngine, type FakeEngine, type FakeRequest } from '#testing/engine/fakeEngine.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { sampleState, sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'

beforeAll(startFastClock)

const digest = `sha256:${'b'.repeat(64)}`
const signal = new AbortController().signal
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const specBody = z.record(z.string(), z.unknown())
interface StoredService {
  version: number
  spec: Record<string, unknown>
  previous?: unknown
}

const startingSpec = () => ({
  Name: 'web',
  Labels: { 'x-unknown': '1' },
  TaskTemplate: {
    ContainerSpec: { Image: 'web:1', Hosts: ['1.2.3.4 a'], FutureField: { deep: [1, null] } },
    ForceUpdate: 7,
    Runtime: 'container',
    LogDriver: null,
  },
  Mode: { Replicated: { Replicas: 2, AlsoNew: true } },
  SomethingNew: 'stays',
})

/** @param beforeUpdate runs when an update arrives, to simulate a concurrent change */
async function serviceEngine(
  stored: StoredService,
  beforeUpdate: (stored: StoredService, request: FakeRequest) => void = () => {},
) {
  fake = await fakeEngine((request) => {
    const { method, path, query, body } = request
    if (path === '/services/web' || path === '/services/id-web') {
      if (method === 'DELETE') return { body: '' }
      return {
        body: {
          ID: 'id-web',
          Version: { Index: stored.version },
          Spec: stored.spec,
          PreviousSpec: stored.previous ?? null,
        },
      }
    }
    if (path === '/services/id-web/update') {
      beforeUpdate(stored, request)
      if (Number(query.get('version')) !== stored.version) {
        return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } }
      }
      stored.version += 1
      stored.spec = specBody.parse(body)
      return { body: { Warnings: null } }
    }
    if (path.startsWith('/distribution/good')) {
      return {
        body: {
          Descriptor: { digest },
          Platforms: [
            { architecture: 'amd64', os: 'linux' },
            { architecture: 'arm', os: 'linux' },
          ],
        },
      }
    }
    if (path.startsWith('/distribution/')) return { status: 403, body: { message: 'denied' } }
    return undefined
  })
  return fake
}

const run = (input: ActionInput, credentials: string | null = null) =>
  runAction(action.parse(input), {
    engine: fake!.engine,
    tools: toolsWith({ logins: async () => credentials }),
    signal,
  })
const updates = () => fake!.requests.filter(({ path }) => path.endsWith('/update'))

test('scaling changes only the replica count and preserves all other fields, including unknown ones', async () => {
  const stored = { version: 5, spec: startingSpec() }
  await serviceEngine(stored)
  const accepted = await run({ kind: 'service.scale', service: 'web', replicas: 4, from: 2 })
  expect(stored.spec).toEqual({ ...startingSpec(), Mode: { Replicated: { Replicas: 4, AlsoNew: true } } })
  expect(updates()[0]?.query.toString()).toBe('version=5&registryAuthFrom=spec')
  expect(accepted.undo).toEqual({ kind: 'service.scale', service: 'web', replicas: 2, from: 4 })
})

test('retries an out-of-sequence update against the latest spec', async () => {
  const stored = { version: 5, spec: startingSpec() }
  let isFirstUpdate = true
  await serviceEngine(stored, (each) => {
    if (!isFirstUpdate) return
    isFirstUpdate = false
    each.version += 1
    each.spec = { ...each.spec, Labels: { other: 'change' } }
  })
  await run({ kind: 'service.scale', service: 'web', replicas: 4 })
  expect(updates().map(({ query }) => query.get('version'))).toEqual(['5', '6'])
  expect(stored.spec).toMatchObject({ Labels: { other: 'change' }, Mode: { Replicated: { Replicas: 4 } } })
})

test('reports a conflict if someone else changed the same field', async () => {
  const stored = { version: 5, spec: startingSpec() }
  let isFirstUpdate = true
  await serviceEngine(stored, (each) => {
    if (!isFirstUpdate) return
    isFirstUpdate = false
    each.version += 1
    each.spec = { ...each.spec, Mode: { Replicated: { Replicas: 9 } } }
  })
  await expect(run({ kind: 'service.scale', service: 'web', replicas: 4, from: 2 })).rejects.toMatchObject({
    code: 'engine.conflict',
    message: 'The replica count of web changed in the meantime: it was 2 and is now 9.',
    details: { was: 2, now: 9 },
  })
  expect(stored.spec['Mode']).toEqual({ Replicated: { Replicas: 9 } })
})

test('gives up after repeated concurrent updates', async () => {
  const stored = { version: 5, spec: startingSpec() }
  await serviceEngine(stored, (each) => {
    each.version += 1
  })
  await expect(run({ kind: 'service.restart', service: 'web' })).rejects.toMatchObject({
    code: 'engine.conflict',
  })
  expect(updates().length).toBe(6)
})

test('pins an image to the digest and platforms that the registry returns', async () => {
  const stored = { version: 5, spec: startingSpec() }
  await serviceEngine(stored)
  const accepted = await run({ kind: 'service.image', service: 'web', image: 'docker.io/library/good' })
  expect(stored.spec['TaskTemplate']).toEqual({
    ...startingSpec().TaskTemplate,
    ContainerSpec: { ...startingSpec().TaskTemplate.ContainerSpec, Image: `good:latest@${digest}` },
    Placement: {
      Platforms: [
        { Architecture: 'amd64', OS: 'linux' },
        { Architecture: '', OS: 'linux' },
      ],
    },
  })
  expect(accepted.warnings).toEqual([])
  expect(accepted.undo).toMatchObject({ image: 'web:1', from: `good:latest@${digest}` })
})

test('looks up the newest version based on the current image', async () => {
  const stored = { version: 5, spec: startingSpec() }
  await serviceEngine(stored)
  const request = action.parse({ kind: 'service.image', service: 'web', image: 'old:0.1', newest: 'patch' })
  const calls: string[] = []
  const newestImage = async (image: string, step: string): Promise<string> => {
    calls.push(`${image} ${step}`)
    return 'good:1.1'
  }
  const tools = toolsWith({ logins: async () => null, newestImage })
  const accepted = await runAction(request, { engine: fake!.engine, tools, signal })
  expect(calls).toEqual(['web:1 patch'])
  expect(stored.spec).toMatchObject({ TaskTemplate: { ContainerSpec: { Image: `good:1.1@${digest}` } } })
  expect(accepted.action).toMatchObject({ image: 'good:1.1' })
})

test('updates without a digest if the registry denies access', async () => {
  const stored = { version: 5, spec: startingSpec() }
  await serviceEngine(stored)
  await run({ kind: 'service.image', service: 'web', image: 'private/app:2' })
  expect(stored.spec).toMatchObject({ TaskTemplate: { ContainerSpec: { Image: 'private/app:2' } } })
  expect(stored.spec['TaskTemplate']).not.toHaveProperty('Placement')
})

test('sends local registry credentials only on request, and otherwise keeps the service’s credentials', async () => {
  await serviceEngine({ version: 5, spec: startingSpec() })
  await run({ kind: 'service.image', service: 'web', image: 'good:1', withRegistryAuth: true }, 'bG9naW4=')
  expect(updates()[0]).toMatchObject({ registryAuth: 'bG9naW4=' })
  expect(updates()[0]?.query.has('registryAuthFrom')).toBe(false)
  await run({ kind: 'service.image', service: 'web', image: 'good:2' }, 'bG9naW4=')
  expect(updates()[1]).toMatchObject({ registryAuth: undefined })
  expect(updates()[1]?.query.get('registryAuthFrom')).toBe('spec')
  const withoutCredentials = await run({
    kind: 'service.image',
    service: 'web',
    image: 'good:3',
    withRegistryAuth: true,
  })
  expect(updates()[2]?.query.get('registryAuthFrom')).toBe('spec')
  expect(withoutCredentials.warnings.join()).toMatch(/no credentials/)
})

test('never sends a service’s credentials to another registry, and restores them when the image is reverted', async () => {
  const stored: StoredService = { version: 5, spec: startingSpec() }
  await serviceEngine(stored, (each) => {
    each.previous = each.spec
  })
  const sent = () => [updates().at(-1)?.registryAuth, updates().at(-1)?.query.get('registryAuthFrom')]
  const moved = await run({ kind: 'service.image', service: 'web', image: 'registry.corp:5000/web:1' })
  expect(sent()).toEqual([Buffer.from('{}').toString('base64'), null])
  expect(moved.undo).toMatchObject({ image: 'web:1', withRegistryAuth: true })
  await run({ kind: 'service.image', service: 'web', image: 'web:1' })
  expect(sent()).toEqual([undefined, 'previous-spec'])
  const withoutCredentials = await run({
    kind: 'service.image',
    service: 'web',
    image: 'ghcr.io/shop/web:1',
    withRegistryAuth: true,
  })
  expect(withoutCredentials.warnings.join()).toMatch(
    /no credentials for that registry\. The nodes will pull anonymously/,
  )
})

test('an update never removes the Placement field, because removing it makes managers crash repeatedly', async () => {
  const placed = {
    ...startingSpec(),
    TaskTemplate: { ...startingSpec().TaskTemplate, Placement: { Constraints: ['node.role==worker'] } },
  }
  const stored = { version: 1, spec: placed, previous: startingSpec() }
  await serviceEngine(stored)
  await run({ kind: 'service.edit', service: 'web', changes: [{ field: 'constraints', to: [] }] })
  expect(stored.spec).toMatchObject({ TaskTemplate: { Placement: {} } })
  stored.spec = placed
  await run({ kind: 'service.rollback', service: 'web' })
  expect(updates().at(-1)?.query.has('rollback')).toBe(false)
  expect(stored.spec).toEqual({
    ...startingSpec(),
    TaskTemplate: { ...startingSpec().TaskTemplate, Placement: {} },
  })
})

test('a restart increments ForceUpdate, and a rollback uses Docker’s previous spec', async () => {
  const stored: StoredService = { version: 5, spec: startingSpec() }
  await serviceEngine(stored)
  await run({ kind: 'service.restart', service: 'web' })
  expect(stored.spec).toMatchObject({ TaskTemplate: { ForceUpdate: 8 } })
  await expect(run({ kind: 'service.rollback', service: 'web' })).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'service',
  })
  stored.previous = startingSpec()
  await run({ kind: 'service.rollback', service: 'web' })
  expect(updates().at(-1)?.query.get('rollback')).toBe('previous')
})

test('global services and jobs cannot be scaled', async () => {
  const stored: StoredService = { version: 5, spec: { ...startingSpec(), Mode: { Global: {} } } }
  await serviceEngine(stored)
  await expect(run({ kind: 'service.scale', service: 'web', replicas: 4 })).rejects.toMatchObject({
    code: 'input.invalid',
    field: 'replicas',
  })
  expect(updates()).toEqual([])
})

test('the error for a missing service includes its name', async () => {
  await serviceEngine({ version: 5, spec: startingSpec() })
  await expect(run({ kind: 'service.remove', service: 'nope' })).rejects.toMatchObject({
    code: 'engine.notFound',
    message: expect.stringContaining('nope'),
  })
})

test('node labels: merges concurrent changes, and reports a conflict if both change the same label', async () => {
  let labels: Record<string, string> = { zone: 'a', theirs: 'new' }
  fake = await fakeEngine(({ path, body }) => {
    if (path === '/nodes') return { body: [] }
    if (path === '/nodes/n1/update') {
      labels = z.object({ Labels: z.record(z.string(), z.string()) }).parse(body).Labels
      expect(body).toMatchObject({ Role: 'worker', Future: 1 })
      return { body: '' }
    }
    return {
      body: {
        ID: 'n1',
        Version: { Index: 3 },
        Spec: { Labels: labels, Role: 'worker', Availability: 'active', Future: 1 },
        Description: { Hostname: 'node1' },
        Status: { State: 'ready' },
      },
    }
  })
  await run({ kind: 'node.labels', node: 'node1', labels: { zone: 'b', mine: '1' }, from: { zone: 'a' } })
  expect(labels).toEqual({ zone: 'b', mine: '1', theirs: 'new' })
  await expect(
    run({ kind: 'node.labels', node: 'node1', labels: { zone: 'c' }, from: { zone: 'a' } }),
  ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'a', now: 'b' } })
  await run({ kind: 'node.labels', node: 'node1', labels: { constructor: 'x' }, from: {} })
  const { action: recorded } = await run({
    kind: 'node.labels',
    node: 'node1',
    labels: {},
    from: { constructor: 'x' },
  })
  const remaining = { zone: 'b', mine: '1', theirs: 'new' }
  expect([labels, 'labels' in recorded && recorded.labels]).toEqual([remaining, remaining])
  await expect(
    run({ kind: 'node.availability', node: 'node1', availability: 'drain', from: 'pause' }),
  ).rejects.toMatchObject({ code: 'engine.conflict', details: { was: 'pause', now: 'active' } })
})

test('retries a node update against the latest version after a manager timeout', async () => {
  let version = 3
  let calls = 0
  fake = await fakeEngine(({ path, query }) => {
    if (path === '/nodes') return { body: [] }
    if (path !== '/nodes/n1/update') {
      const spec = { Role: 'worker', Availability: 'active' }
      return {
        body: { ID: 'n1', Version: { Index: version }, Spec: spec, Description: { Hostname: 'node1' } },
      }
    }
    calls += 1
    if (calls === 1) {
      version += 1
      const message = 'rpc error: code = DeadlineExceeded desc = context deadline exceeded'
      return { status: 500, body: { message } }
    }
    return Number(query.get('version')) === version
      ? { body: '' }
      : { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } }
  })
  await run({ kind: 'node.availability', node: 'node1', availability: 'drain' })
  expect(calls).toBe(2)
})

test('a label named __proto__ survives every change of its node', async () => {
  const label = (name: string): unknown => JSON.parse(`{"${name}":"1","zone":"a"}`)
  const spec = { Role: 'worker', Availability: 'active', Labels: label('__proto__') }
  const node = { ID: 'n1', Version: { Index: 3 }, Spec: spec, Description: { Hostname: 'node1' } }
  fake = await fakeEngine(({ path }) => {
    if (path === '/nodes') return { body: [node] }
    return { body: path === '/nodes/n1/update' ? '' : node }
  })
  await run({ kind: 'node.availability', node: 'node1', availability: 'drain' })
  const { action: recorded } = await run({
    kind: 'node.labels',
    node: 'node1',
    labels: { zone: 'b' },
    from: { zone: 'a' },
  })
  const sent = fake.requests.filter(({ path }) => path === '/nodes/n1/update')
  expect(sent.map(({ body }) => JSON.stringify(body))).toEqual([
    '{"Availability":"drain","Labels":{"__proto__":"1","zone":"a"},"Role":"worker"}',
    '{"Availability":"active","Labels":{"__proto__":"1","zone":"b"},"Role":"worker"}',
  ])
  // The recorded action must still be valid.
  expect(action.safeParse(recorded).success).toBe(true)
})

test.each([
  [2, 0],
  [3, 1],
])('a rule that scales from 2 to %i sends %i updates', async (replicas, count) => {
  const { engine } = await serviceEngine({ version: 5, spec: startingSpec() })
  const tools = toolsWith({ caller: { via: 'rest', user: 'rule', ruleId: 'rule' } })
  await runAction(action.parse({ kind: 'service.scale', service: 'web', replicas }), {
    engine,
    tools,
    signal,
  })
  expect(updates()).toHaveLength(count)
})

// New credentials make Swarm replace a task whose constraints are outdated. An explicit restart lets the
// preflight keep that task on the node with its data.
test.each([
  [['node.id==a'], 8],
  [[], 7],
])(
  'sending credentials restarts a task only if its constraints are outdated: %j',
  async (constraints, ForceUpdate) => {
    const image = `good:1@${digest}`
    const ContainerSpec = { Image: image, Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] }
    const stored = {
      version: 5,
      spec: { ...startingSpec(), TaskTemplate: { ContainerSpec, ForceUpdate: 7 } },
    }
    await serviceEngine(stored)
    if (fake === undefined) throw new Error('The engine did not start.')
    const state = sampleState({
      tasks: [sampleTask({ serviceId: 'id-web', storage: stub({ constraints }) })],
    })
    const tools = toolsWith({ logins: async () => 'bG9naW4=', clusterState: async () => state })
    const input = action.parse({ kind: 'service.image', service: 'web', image, withRegistryAuth: true })
    await runAction(input, { engine: fake.engine, tools, signal })
    expect(updates()).toMatchObject([{ registryAuth: 'bG9naW4=', body: { TaskTemplate: { ForceUpdate } } }])
  },
)
