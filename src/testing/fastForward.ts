// Skips the waits of code that does its I/O in this process. For code that uses sockets, see `startFastClock`.
import { setImmediate } from 'node:timers/promises'
import { vi } from 'vitest'

const CLOCK_STEP_MS = 250

/** Advances fake timers until `work` has ended. Start `work` only in the callback, so that all its timers are fake. */
export async function fastForward<T>(work: () => Promise<T>): Promise<T> {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] })
  const ended = new AbortController()
  const result = work().finally(() => ended.abort())
  result.catch(() => {})
  for (await setImmediate(); !ended.signal.aborted; await setImmediate())
    vi.advanceTimersByTime(CLOCK_STEP_MS)
  vi.useRealTimers()
  return result
}
