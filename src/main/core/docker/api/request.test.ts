import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { orNull } from '../notFound.ts'
import { listContainers } from './containers.ts'
import { inspectRawVolume, removeVolume } from './volumes.ts'

const { signal } = new AbortController()
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

it.each([false, true])('sends only the Docker parameters that are set (noTimeout: %s)', async (noTimeout) => {
  fake = await fakeEngine(() => ({ body: [] }))
  const options = { all: true, size: false, filters: { label: ['a=b'] }, about: 'them', noTimeout }
  await listContainers(fake.engine, signal, options)
  expect(fake.requests.map(({ query }) => Object.fromEntries(query))).toEqual([
    { all: 'true', filters: '{"label":["a=b"]}' },
  ])
})

it('encodes the name of the object', async () => {
  fake = await fakeEngine(() => ({ body: {} }))
  await removeVolume(fake.engine, 'data?force=1', signal)
  expect(fake.requests.map(({ query }) => query.has('force'))).toEqual([false])
})

it('returns null only for a missing object', async () => {
  fake = await fakeEngine(({ path }) => ({
    status: path.endsWith('/gone') ? 404 : 500,
    body: { message: 'no' },
  }))
  expect(await orNull(inspectRawVolume(fake.engine, 'gone', signal))).toBeNull()
  await expect(orNull(inspectRawVolume(fake.engine, 'data', signal))).rejects.toThrow('Volume data: no.')
})
