import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { tendImages } from './tendImages.ts'
import { inTurns } from './tendVersions.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

it('keeps running periodically after an error', async () => {
  const all = vi
    .fn(() => ['shop'])
    .mockImplementationOnce(() => {
      throw new Error('The database is busy.')
    })
  const work = vi.fn(async () => {}).mockRejectedValueOnce(new Error('node1 does not answer.'))
  const log = vi.fn()
  const stop = inTurns({ every: 1000, all, isOurs: () => true, log }, work)
  await vi.advanceTimersByTimeAsync(3000)
  stop()
  expect(work).toHaveBeenCalledTimes(2)
  expect(log).toHaveBeenCalledTimes(2)
})

it('copies no images on a read-only connection', async () => {
  const refuse = () => Promise.reject(new Error('It was asked for.'))
  const tools = {
    picture: refuse,
    nodeHost: refuse,
    imageRegistry: refuse,
    unreached: () => new Set<string>(),
  }
  const place = { tools, engine: refuse }
  const { signal } = new AbortController()
  await expect(tendImages({ ...place, readOnly: false }, () => {}, signal)).rejects.toThrow('asked for')
  await tendImages({ ...place, readOnly: true }, () => {}, signal)
})
