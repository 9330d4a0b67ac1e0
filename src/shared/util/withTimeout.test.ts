import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { collectGarbage } from '#testing/platform/collectGarbage.ts'
import { runWithTimeout, waitAtMost, withTimeout } from './withTimeout.ts'

const interrupted = new Error('interrupted')
const hang = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(interrupted)))

describe('withTimeout after a garbage collection', () => {
  const { signal } = new AbortController()

  it('has timed out even without a listener', async () => {
    const deadline = withTimeout(signal, 1)
    await collectGarbage(10)
    expect(deadline.reason).toMatchObject({ name: 'TimeoutError' })
  })

  it('still times out after a derived signal has aborted', async () => {
    const deadline = withTimeout(signal, 200)
    const hasTimedOut = hang(deadline).catch(() => true)
    AbortSignal.any([deadline, AbortSignal.abort()])
    await collectGarbage()
    expect(await waitAtMost(hasTimedOut, 1000)).toBe(true)
  })

  it('releases an expired signal from which another was derived', async () => {
    const deadline = new WeakRef(withTimeout(signal, 1))
    AbortSignal.any([deadline.deref()!, signal])
    await collectGarbage(10)
    expect(deadline.deref()).toBeUndefined()
  })

  it('releases a signal between a timeout and another derived signal', async () => {
    const derived = new WeakRef(AbortSignal.any([withTimeout(signal, 1), signal]))
    AbortSignal.any([derived.deref()!, signal])
    await collectGarbage(10)
    expect(derived.deref()).toBeUndefined()
  })
})

describe('runWithTimeout', () => {
  it('returns the fallback after a timeout, or throws without a fallback', async () => {
    expect(await runWithTimeout(undefined, 1, hang, (cause) => ({ cause }))).toEqual({ cause: interrupted })
    await expect(runWithTimeout(new AbortController().signal, 1, hang)).rejects.toMatchObject({
      code: 'timeout',
      message: 'No response within 0.001 s.',
    })
  })

  it('does not mistake a failure or a cancellation for a timeout', async () => {
    const stop = new AbortController()
    const failing = runWithTimeout(stop.signal, 60_000, () => Promise.reject(new Error('failed')), String)
    await expect(failing).rejects.toThrow('failed')
    const canceled = runWithTimeout(stop.signal, 60_000, hang, String)
    stop.abort()
    await expect(canceled).rejects.toBe(interrupted)
  })
})

it('waitAtMost ends with the result, the timeout or the signal, and leaves no timer', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const pending = new Promise<string>(() => {})
  expect(await waitAtMost(Promise.resolve('done'), 100)).toBe('done')
  expect(await waitAtMost(pending, 100, AbortSignal.abort())).toBeUndefined()
  expect(vi.getTimerCount()).toBe(0)
  const waiting = waitAtMost(pending, 100)
  vi.advanceTimersByTime(100)
  expect(await waiting).toBeUndefined()
})
