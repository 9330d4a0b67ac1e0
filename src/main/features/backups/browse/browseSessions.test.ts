import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { BrowseSessions } from './browseSessions.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function setUp() {
  const close = vi.fn(async () => {})
  const start = vi.fn(async () => ({ run: vi.fn(), stream: vi.fn(), toError: vi.fn(), close }))
  const sessions = new BrowseSessions()
  return { close, start, acquire: () => sessions.acquire('c1', start) }
}

it('shares a container, and removes it only after it has been idle', async () => {
  const { close, start, acquire } = setUp()
  const [listing, download] = await Promise.all([acquire(), acquire()])
  listing.release(true)
  await vi.advanceTimersByTimeAsync(600_000)
  download.release(true)
  await vi.advanceTimersByTimeAsync(60_000)
  ;(await acquire()).release(true)
  await vi.advanceTimersByTimeAsync(119_000)
  expect([start.mock.calls.length, close.mock.calls.length]).toEqual([1, 0])
  await vi.advanceTimersByTimeAsync(1000)
  expect(close).toHaveBeenCalledOnce()
})

it('replaces a container after a failure, without interrupting another download', async () => {
  const { close, start, acquire } = setUp()
  start.mockRejectedValueOnce(new Error('no image'))
  await expect(acquire()).rejects.toThrow('no image')
  const [canceled, running] = await Promise.all([acquire(), acquire()])
  canceled.release(false)
  await acquire()
  expect([start.mock.calls.length, close.mock.calls.length]).toEqual([3, 0])
  running.release(true)
  await vi.advanceTimersByTimeAsync(0)
  expect(close).toHaveBeenCalledOnce()
})
