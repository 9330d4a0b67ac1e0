import { expect, it, onTestFinished } from 'vitest'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleState } from '#testing/state/samples.ts'
import { createPullStep } from '../build/pullStep.ts'
import { runToEnd } from '#core/actions/steps.ts'
import { readImageFacts } from './readImageFacts.ts'

const node = sampleNode({ id: 'n1' })
const { signal } = new AbortController()
const toSpec = (Image: string) => ({
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image } },
  EndpointSpec: { Ports: [{ TargetPort: 80 }] },
})

/** The node has the running image, which has no shell, and an image with a health check. */
async function start() {
  const configs = new Map([
    ['/images/old/json', { Healthcheck: { Test: ['NONE'] } }],
    ['/images/checked/json', { Healthcheck: { Test: ['CMD', 'true'] } }],
  ])
  const fake = await fakeEngine(({ method, path }) => {
    if (configs.has(path)) return { body: { Config: configs.get(path) } }
    if (path === '/containers/create') return { status: 201, body: { Id: 'probe' } }
    if (path === '/images/create') return errorResponse(429, 'toomanyrequests')
    return method === 'DELETE' ? { status: 204 } : undefined
  })
  onTestFinished(() => fake.close())
  const nodeHost = async () => ({ engine: async () => fake.engine })
  const listWrites = () => fake.requests.flatMap(({ method }) => (/POST|DELETE/.test(method) ? method : []))
  const read = async (image: string, options = {}, overrides = {}) => {
    const state = sampleState({ nodes: [node] })
    const service = {
      key: 'web',
      name: 'shop_web',
      spec: toSpec(image),
      live: { spec: toSpec('old') },
      item: { restarts: true },
      ...overrides,
    }
    const record = { builds: {}, upstreams: {}, builtBrokers: [], imageChecks: [] }
    const observed = {
      record,
      state,
      nodes: [node],
      built: { builds: [] },
      requests: { services: [service] },
    }
    // @ts-expect-error The fixtures have only the fields that are read.
    const { images, pulls } = await readImageFacts([service], observed, { state, nodeHost, signal }, options)
    return { facts: images.get('shop_web'), pulls: pulls.map((each) => each.image) }
  }
  return { read, nodeHost, listWrites, requests: fake.requests }
}

it('reads a health check without a container, and removes the container that tests for a shell', async () => {
  const { read, listWrites } = await start()
  expect((await read('checked')).facts?.check).toBeDefined()
  expect(listWrites()).toEqual([])
  expect(await read('old')).toMatchObject({ facts: { check: undefined, hasShell: false }, pulls: [] })
  expect(listWrites()).toEqual(['POST', 'DELETE'])
})

it('predicts a missing image from the running one, and plans to pull it', async () => {
  const { read } = await start()
  expect(await read('new')).toMatchObject({ facts: { hasShell: false }, pulls: ['new'] })
  expect((await read('new', {}, { live: null })).facts).toEqual({ hasShell: true, isAssumed: true })
})

it.each([
  ['after the pull', { isPrepared: true }, {}],
  ['in a rollback', { rollbackTarget: {} }, {}],
  ['if the registry fails', {}, { lookup: { failure: {} } }],
])('neither predicts nor pulls a missing image %s', async (_, options, service) => {
  expect(await (await start()).read('new', options, service)).toEqual({ pulls: [] })
})

it('sends no request for a service that keeps running, and no write on a read-only connection', async () => {
  const { read, requests, listWrites } = await start()
  await read('old', {}, { item: { restarts: false } })
  expect(requests).toEqual([])
  await read('old', { connection: { readOnly: true } })
  expect([requests.length, listWrites()]).toEqual([1, []])
})

it('continues the deploy after a failed pull, because another node may have the image', async () => {
  const tools = { nodeHost: (await start()).nodeHost, logins: async () => null }
  // @ts-expect-error The step uses only these tools.
  const step = createPullStep({ service: 'shop_web', image: 'new', node }, tools)
  // @ts-expect-error It uses none of the step tools.
  const result = await runToEnd(step.run({}, signal))
  expect(result).toMatchObject({ state: 'done', detail: expect.stringContaining('toomanyrequests') })
})
