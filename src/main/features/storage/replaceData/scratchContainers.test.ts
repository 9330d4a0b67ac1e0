import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { cleanUpScratch, removeScratch, scratchLabels } from './scratchContainers.ts'

test('the cleanup removes a container that was left during an outage, but not one that is in use', async () => {
  const containers = ['left', 'busy'].map((name) => ({
    Id: `${name}-id`,
    Names: [`/${name}`],
    Created: Date.now() / 1000,
    State: 'running',
    Labels: scratchLabels(),
  }))
  const fake = await fakeEngine(({ method }) => (method === 'GET' ? { body: containers } : { status: 204 }))
  onTestFinished(() => fake.close())

  await removeScratch({ engine: () => Promise.reject(new Error('unreachable')) }, 'left')
  await cleanUpScratch(fake.engine, new AbortController().signal)

  const removed = fake.requests.filter(({ method }) => method === 'DELETE').map(({ path }) => path)
  expect(removed).toEqual([expect.stringContaining('/containers/left-id')])
})
