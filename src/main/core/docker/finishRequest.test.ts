import { expect, it, onTestFinished, vi } from 'vitest'
import { finishRequest } from './finishRequest.ts'

it('does not start a request after a cancel', async () => {
  expect(await finishRequest(AbortSignal.abort(), (signal) => Promise.resolve(signal.aborted))).toBe(true)
})

it('aborts a request 30 seconds after a cancel', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const cancel = new AbortController()
  await finishRequest(cancel.signal, async (signal) => {
    cancel.abort()
    await vi.advanceTimersByTimeAsync(29_999)
    expect(signal.aborted).toBe(false)
    await vi.advanceTimersByTimeAsync(1)
    expect(signal.aborted).toBe(true)
  })
})
