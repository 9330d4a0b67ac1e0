// A service runs on n1 of two nodes while its registry fails.
import { expect, it, onTestFinished } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { errorResponse, fakeEngine, type FakeHandler } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleState, sampleTask } from '#testing/state/samples.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import type { Host } from '#core/hosts/host.ts'
import { lookUpImage } from '#core/images/resolveImage.ts'

const RUNNING = `web:1@sha256:${'a'.repeat(64)}`
const OTHER = `web:0@sha256:${'b'.repeat(64)}`
const OFFLINE = 'dial tcp: lookup registry-1.docker.io: no such host'
const DENIED = 'unauthorized: authentication required'

interface Scenario {
  readonly from?: string
  readonly to?: string
  /** The running task's image, or null if no task runs. */
  readonly task?: string | null
  readonly endedTask?: string
  /** Null if the registry never responds. */
  readonly error?: string | null
  readonly login?: string
  /** Whether each node has the requested image. Null if it cannot be inspected. */
  readonly has?: readonly [boolean | null, boolean | null]
  readonly spec?: object
  readonly change?: Partial<ProposedService>
}

const specOf = (Image: string) => ({
  Name: 'web',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image } },
})

async function startEngine(handler: FakeHandler) {
  const fake = await fakeEngine(handler)
  onTestFinished(() => fake.close())
  return fake.engine
}

async function check(scenario: Scenario): Promise<string> {
  const { from = RUNNING, to = 'web:2', task = from, endedTask, has = [false, false] } = scenario
  const { error = 'toomanyrequests: You have reached your pull rate limit.', login = null } = scenario
  const engine = await startEngine(({ path }) => {
    if (path === '/tasks')
      return { body: task ? [{ ID: 't1', NodeID: 'n1', Status: { State: 'running' } }] : [] }
    return error === null ? new Promise(() => {}) : errorResponse(500, error)
  })
  const state = sampleState({
    nodes: ['n1', 'n2'].map((id) => sampleNode({ id, hostname: id })),
    tasks: [
      ...(task ? [sampleTask({ id: 't1', serviceId: 's1', nodeId: 'n1', image: task })] : []),
      ...(endedTask ? [sampleTask({ id: 't0', serviceId: 's1', image: endedTask, phase: 'ended' })] : []),
    ],
  })
  const after = { ...specOf(to), ...scenario.spec }
  const { problems } = await checkProposal(
    {
      services: [{ id: 's1', name: 'web', before: specOf(from), after, restarts: true, ...scenario.change }],
    },
    {
      engine,
      state,
      lookUpImage: (image) =>
        lookUpImage(engine, image, login, error === null ? 20 : 10_000, new AbortController().signal),
      nodeHost: async (id) => {
        const hasImage = has[id === 'n1' ? 0 : 1]
        if (hasImage === null) throw new Error('No SSH access.')
        // oxlint-disable-next-line typescript/no-unsafe-type-assertion
        return {
          engine: (_signal: AbortSignal) => startEngine(() => (hasImage ? { body: {} } : undefined)),
        } as Host
      },
    },
  )
  const problem = problems.find(({ code }) => code.startsWith('plan.image'))
  if (problem === undefined) return 'nothing'
  return `${problem.harm ? 'refused' : problem.pin ? 'pinned' : 'warning'}: ${problem.message}`
}

const unknown = [null, null] as const
const kept = { to: RUNNING, change: { reusesImage: true, lookup: null } }
const rollback = { to: OTHER, change: { isRollback: true } }

it('names the cause and the nodes that lack the image', async () => {
  expect(await check({ has: [false, true] })).toBe(
    'refused: web would go down: the registry’s pull limit was reached, and the tag web:2 is not on n1.',
  )
})

it.each<[string, Scenario]>([
  ['the same tag without its digest', { to: 'web:1' }],
  ['a new digest', { to: OTHER, has: unknown }],
  ['a server error', { error: 'received unexpected HTTP status: 500 Internal Server Error' }],
  ['a closed port', { error: 'dial tcp 127.0.0.1:5000: connect: connection refused', has: unknown }],
  ['expired credentials', { error: DENIED, login: 'e30=' }],
  ['nodes that cannot be inspected', { has: unknown }],
  ['an offline swarm that lacks the image', { error: OFFLINE }],
  ['an offline swarm that pulled the tag by digest', { error: OFFLINE, to: 'web:1', has: unknown }],
  ['another update after a paused update', { from: 'web:3', task: RUNNING }],
  ['a global service', { has: [true, false], spec: { Mode: { Global: {} } } }],
  ['a rollback to an image that no node has', rollback],
])('refuses %s', async (_, scenario) => {
  expect(await check(scenario)).toMatch(/^refused/)
})

it.each<[string, Scenario]>([
  ['an image that every node has', { has: [true, true] }],
  ['a service that never had a digest', { from: 'web:1' }],
  ['another registry', { to: 'registry.test/web:2' }],
  ['a private image whose credentials only the service has', { error: DENIED }],
  ['a slow registry', { error: null }],
  ['an image that may have been loaded into an offline swarm', { error: OFFLINE, has: unknown }],
  ['a start-first update', { spec: { UpdateConfig: { Order: 'start-first' } } }],
  ['zero replicas', { spec: { Mode: { Replicated: { Replicas: 0 } } } }],
  ['a service that is down', { task: null }],
  ['a rollback on nodes that cannot be inspected', { ...rollback, has: unknown }],
  [
    'a rollback that cannot be pinned',
    { to: OTHER, has: [true, false], change: { isRollback: true, mayMove: true } },
  ],
  ['an undo', { to: OTHER, endedTask: OTHER, has: unknown }],
  [
    'more replicas than the current node can hold',
    {
      ...kept,
      spec: {
        Mode: { Replicated: { Replicas: 2 } },
        EndpointSpec: { Ports: [{ PublishedPort: 80, TargetPort: 80, PublishMode: 'host' }] },
      },
    },
  ],
])('only warns about %s', async (_, scenario) => {
  expect(await check(scenario)).toMatch(/^warning/)
})

it.each<[string, Scenario]>([
  ['a new image', { has: [true, false] }],
  ['a kept image', { ...kept, has: unknown }],
  ['the previous image', { ...rollback, has: [true, false] }],
])('keeps the service on the node that has %s', async (_, scenario) => {
  expect(await check(scenario)).toMatch(/^pinned: web will restart on n1,/)
})

it('ignores a kept image if every node has it, or if no task restarts', async () => {
  expect(await check({ ...kept, has: [true, true] })).toBe('nothing')
  expect(await check({ ...kept, change: { ...kept.change, restarts: false } })).toBe('nothing')
})
