import { Readable } from 'node:stream'
import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { loadDatabase } from '../backups/index.ts'
import { createVolume } from '../storage/index.ts'

/** Creates a fake engine, and a signal that aborts while the engine is handling a create request. */
async function cancelDuringCreate() {
  const cancel = new AbortController()
  const fake = await fakeEngine(({ method, path }) => {
    if (method === 'GET') return { status: 404, body: { message: 'not found' } }
    if (path.endsWith('/create')) cancel.abort()
    return { body: { Id: 'server' } }
  })
  onTestFinished(() => fake.close())
  return { engine: fake.engine, requests: fake.requests, signal: cancel.signal }
}

it('removes a temporary server if the copy is canceled while the server is being created', async () => {
  const { engine, requests, signal } = await cancelDuringCreate()
  const volume = { name: 'cache-8', folder: '/data' }
  const server = { kind: 'redis', image: 'redis:8', volume, env: [], args: [], user: null } as const
  const dump = { data: Readable.from([]), bytes: 0 }
  await expect(loadDatabase(engine, server, dump, () => Promise.resolve(null), signal)).rejects.toThrow(
    /cancel/i,
  )
  expect(requests.at(-1)).toMatchObject({ method: 'DELETE', path: '/containers/server' })
})

it('reports a volume as created if the copy is canceled while the volume is being created', async () => {
  const { engine, signal } = await cancelDuringCreate()
  expect(
    await createVolume(engine, { name: 'cache-8', driver: 'local', options: {}, labels: {} }, signal),
  ).toBe(true)
})
