import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { syncImages } from './syncImages.ts'
import { forEachPeriodically } from './monitorCanaries.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('keeps running periodically after an error', async () => {
  const all = vi
    .fn(() => ['shop'])
    .mockImplementationOnce(() => {
      throw new Error('The database is busy.')
    })
  const work = vi.fn(async () => {}).mockRejectedValueOnce(new Error('node1 is not responding.'))
  const log = vi.fn()
  const stop = forEachPeriodically({ intervalMs: 1000, all, holdsLease: () => true, log }, work)
  await vi.advanceTimersByTimeAsync(3000)
  stop()
  expect(work).toHaveBeenCalledTimes(2)
  expect(log).toHaveBeenCalledTimes(2)
})

it('copies no images on a read-only connection', async () => {
  const reject = () => Promise.reject(new Error('Unexpected call.'))
  const tools = {
    clusterState: reject,
    nodeHost: reject,
    imageRegistry: reject,
    unreachableNodes: () => new Set<string>(),
  }
  const deps = { tools, engine: reject }
  const { signal } = new AbortController()
  await expect(syncImages({ ...deps, readOnly: false }, () => {}, signal)).rejects.toThrow('Unexpected call')
  await syncImages({ ...deps, readOnly: true }, () => {}, signal)
})
