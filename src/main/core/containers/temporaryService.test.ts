import { expect, onTestFinished, test, vi } from 'vitest'
import { errorResponse, fakeEngine, type FakeHandler } from '#testing/engine/fakeEngine.ts'
import { runTemporaryService, runTemporaryServiceWithProgress } from './temporaryService.ts'

const CREATE = 'POST /services/create'

async function setUp(intercept: FakeHandler = () => undefined) {
  const fake = await fakeEngine(({ method }) => ({ body: method === 'POST' ? { ID: 'id' } : [] }))
  fake.intercept = intercept
  onTestFinished(() => fake.close())
  const stop = new AbortController()
  const options = { engine: fake.engine, spec: { Name: 'job' }, about: 'the job' }
  const run = (work = async (): Promise<unknown> => 'done') => runTemporaryService(options, work, stop.signal)
  return { fake, stop, options, run }
}

test('removes the service after the work succeeds or fails', async () => {
  const { fake, run } = await setUp()
  expect(await run()).toBe('done')
  await expect(run(() => Promise.reject(new Error('broken')))).rejects.toThrow('broken')
  expect(fake.changes()).toEqual([CREATE, 'DELETE /services/id', CREATE, 'DELETE /services/id'])
})

test('removes the service if the consumer stops iterating', async () => {
  const { fake, stop, options } = await setUp()
  async function* work() {
    yield 'started'
  }
  for await (const _ of runTemporaryServiceWithProgress(options, work, stop.signal)) break
  expect(fake.changes()).toEqual([CREATE, 'DELETE /services/id'])
})

test('waits for the ID if the run is canceled while Docker creates the service', async () => {
  const { fake, stop, options } = await setUp(({ method }) => void (method === 'POST' && stop.abort()))
  const running = runTemporaryService(options, (service) => service.readTasks(), stop.signal)
  await expect(running).rejects.toMatchObject({ code: 'cancelled' })
  expect(fake.changes()).toEqual([CREATE, 'DELETE /services/id'])
})

test.each([
  ['removes the service by name if the response is lost', 'job-2', { disconnect: true }, true],
  ['keeps a service that had the name before', 'job', { disconnect: true }, false],
  ['keeps a service that took the name in the meantime', 'job-2', errorResponse(409, 'conflict'), false],
])('%s', async (_, Name, response, isRemoved) => {
  const { fake, run } = await setUp()
  fake.stub('/services', { body: [{ ID: 'other', Spec: { Name } }] })
  fake.stub('/services/create', response)
  await expect(run()).rejects.toMatchObject({ code: 'status' in response ? 'engine.conflict' : 'link.lost' })
  expect(fake.changes()).toEqual(isRemoved ? [CREATE, 'DELETE /services/job'] : [CREATE])
})

test('reports a failed removal, unless the service is already gone', async () => {
  const { fake, stop, options, run } = await setUp()
  fake.stub('/services/id', errorResponse(404, 'not found'))
  expect(await run()).toBe('done')
  fake.stub('/services/id', errorResponse(500, 'disk full'))
  await expect(run()).rejects.toThrow('disk full')
  const onRemoveError = vi.fn<(error: unknown) => void>()
  expect(await runTemporaryService({ ...options, onRemoveError }, async () => 1, stop.signal)).toBe(1)
  expect(onRemoveError).toHaveBeenCalledOnce()
})
