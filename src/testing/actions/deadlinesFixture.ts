import { onTestFinished, vi } from 'vitest'

/** Returns a function that moves `Date.now()` forward. Timers and sockets stay real. */
export function mockClock(): (ms: number) => void {
  const now = Date.now.bind(Date)
  let offsetMs = 0
  const spy = vi.spyOn(Date, 'now').mockImplementation(() => now() + offsetMs)
  onTestFinished(() => spy.mockRestore())
  return (ms) => {
    offsetMs += ms
  }
}

/** Makes `AbortSignal.timeout(timeoutMs)`, which fake timers do not control, expire quickly. */
export function shortenTimeout(timeoutMs: number): void {
  const timeout = AbortSignal.timeout.bind(AbortSignal)
  const spy = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => timeout(ms === timeoutMs ? 50 : ms))
  onTestFinished(() => spy.mockRestore())
}
