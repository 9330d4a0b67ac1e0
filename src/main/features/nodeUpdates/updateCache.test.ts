import { expect, test, vi } from 'vitest'
import { nodeOf } from '#testing/services/swarmFixtures.ts'
import { createUpdateCache } from './updateCache.ts'

test('checks each node once, four nodes at a time', async () => {
  const response = Promise.withResolvers<null>()
  const inspect = vi.fn<() => Promise<null>>(() => response.promise)
  const cache = createUpdateCache(() => ({ inspect }), new AbortController().signal)
  const readAll = () => Promise.all(['a', 'b', 'c', 'd', 'e'].map((name) => cache.read(nodeOf(name))))

  const first = readAll()
  await expect.poll(() => inspect.mock.calls.length).toBe(4)
  response.resolve(null)
  await first
  await readAll()

  expect(inspect).toHaveBeenCalledTimes(5)
})
