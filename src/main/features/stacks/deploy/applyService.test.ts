// Tests updates that Docker rejects as "out of sequence" because someone else updated the service first.
import { afterEach, expect, it } from 'vitest'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { applyService, isNameTaken } from './applyService.ts'
import { CONSTRAINTS, parseLiveService } from '../model/readLiveSwarm.ts'
import { getPath, withPath } from '#shared/util/json.ts'

const spec = (image: string, replicas = 1): Json => ({
  Name: 'shop_web',
  Mode: { Replicated: { Replicas: replicas } },
  TaskTemplate: { ContainerSpec: { Image: image } },
})
const raw = (version: number, current: Json) => ({ ID: 'id-web', Version: { Index: version }, Spec: current })

let fake: FakeEngine | undefined
afterEach(() => fake?.close())

/**
 * Updates a service to `image`. At planning time, the service ran web:1 and its spec version was 1.
 * @param concurrentUpdates the version and spec that someone else writes just before each request arrives
 */
async function update(
  concurrentUpdates: ReadonlyArray<readonly [number, Json]>,
  image = 'web:2',
  replicas = 1,
) {
  const pending = [...concurrentUpdates]
  let [version, current] = [1, spec('web:1')]
  fake = await fakeEngine(({ method, path, query }) => {
    if (method === 'GET') return { body: raw(version, current) }
    if (path !== '/services/id-web/update') return undefined
    const next = pending.shift()
    if (next !== undefined) [version, current] = next
    if (query.get('version') === String(version)) return { body: { Warnings: null } }
    return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } }
  })
  const desired = {
    key: 'web',
    name: 'shop_web',
    spec: spec(image, replicas),
    live: parseLiveService(raw(1, spec('web:1'))),
    changes: true,
    image,
  }
  const options = {
    desired,
    ids: { secrets: {}, configs: {} },
    registryAuth: undefined,
    networks: async () => new Map(),
  }
  const result = await applyService(fake.engine, options, new AbortController().signal).catch(
    (error: unknown) => error,
  )
  const versions = fake.requests.flatMap(({ method, query }) =>
    method === 'POST' ? [query.get('version')] : [],
  )
  return { ended: result, versions }
}

it('retries with the current version while the spec is unchanged', async () => {
  const { ended: result, versions } = await update([
    [2, spec('web:1')],
    [3, spec('web:1')],
  ])
  expect(result).toEqual({ id: 'id-web', warnings: [] })
  expect(versions).toEqual(['1', '2', '3'])
})

it.each([
  ['web:1', ['node.labels.swarmdeck.previous-task!=t1', 'node.id==n1']],
  ['web:2', undefined],
])(
  'keeps the temporary constraints of a failed update only if no task is replaced (%s)',
  async (image, expected) => {
    const pinned = withPath(spec('web:1'), CONSTRAINTS, [
      'node.labels.swarmdeck.previous-task!=t1',
      'node.id==n1',
    ])
    await update([[2, pinned]], image, 3)
    expect(getPath(fake?.requests.at(-1)?.body, ...CONSTRAINTS)).toEqual(expected)
  },
)

it('reports a concurrent change instead of overwriting it', async () => {
  const { ended: result, versions } = await update([[2, spec('web:1', 5)]])
  expect(result).toMatchObject({
    code: 'engine.conflict',
    message: 'shop_web changed after the plan was made: replicas.',
  })
  expect(versions).toEqual(['1'])
})

it('does not retry if the update was applied and only the response was lost', async () => {
  const { ended: result, versions } = await update([[2, spec('web:2')]])
  expect(result).toEqual({ id: 'id-web', warnings: [] })
  expect(versions).toEqual(['1'])
})

it('retries an update with an identical spec, which reruns a job or renews credentials', async () => {
  const { versions } = await update([[2, spec('web:1')]], 'web:1')
  expect(versions).toEqual(['1', '2'])
})

it('gives up if the version changes on every attempt', async () => {
  const { ended: result, versions } = await update(
    Array.from({ length: 20 }, (_, index) => [index + 2, spec('web:1')] as const),
  )
  expect(result).toMatchObject({ code: 'engine.conflict' })
  expect(versions).toHaveLength(6)
})

it.each([
  ['service shop_report already exists', true],
  ['name conflicts with an existing object: service shop_web already exists', true],
  ["port '80' is already in use by service 'shop_web' (id-web) as an ingress port", false],
])('“%s” is a name conflict: %s', (message, taken) => {
  expect(isNameTaken(new Error(`rpc error: code = AlreadyExists desc = ${message}`))).toBe(taken)
})
