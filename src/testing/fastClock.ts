// Fake timers that advance automatically, for tests that use real sockets. If such a test advanced the clock
// manually, a timeout could fire before the socket's data had arrived.
import { performance } from 'node:perf_hooks'
import { setTimeout as realSleep } from 'node:timers/promises'
import { onTestFinished, vi } from 'vitest'

const IDLE_STEP_MS = 25
/**
 * `vi.dynamicImportSettled` scans all loaded modules, so it is too slow to call on every tick. Between two calls,
 * the fake clock can advance by up to half a second during an import.
 */
const TICKS_PER_IMPORT_CHECK = 20
/** The clock does not skip ahead while I/O of these types is pending, even if the event loop looks idle. */
const EXTERNAL_WORK = /^(?:Process|FSReq|FileHandle|CloseReq|GetAddrInfo|Connect)/

let isRunning = false

export const isFastClockRunning = (): boolean => isRunning

/** Unlike `setTimeout` from `node:timers/promises`, this function is controlled by fake timers. */
export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/**
 * Fast-forwards time while the process is idle. The clock barely moves while code runs, so a busy machine
 * does not cause timeouts.
 *
 * Timers from `node:timers/promises` still use real time. Waiting for another thread counts as idle, so the
 * clock skips ahead during that wait.
 *
 * Returns a function that stops the clock. Use `beforeAll(startFastClock)` before any hook that starts
 * timers, or `onTestFinished(startFastClock())` in a single test.
 */
export function startFastClock(): () => Promise<void> {
  vi.useFakeTimers({
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  })
  // Fake timers do not control `AbortSignal.timeout`.
  const realTimeout = AbortSignal.timeout.bind(AbortSignal)
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController()
    setTimeout(
      () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
      ms,
    )
    return controller.signal
  }
  isRunning = true
  const ticking = tickUntilStopped()
  return async () => {
    isRunning = false
    await ticking
    AbortSignal.timeout = realTimeout
    vi.useRealTimers()
  }
}

async function tickUntilStopped(): Promise<void> {
  for (let tick = 0; isFastClockRunning(); tick++) {
    const { idleTime } = performance.nodeTiming
    // Wait at least one real millisecond, so that pending I/O can run. On some ticks, also wait until Vite has
    // compiled any dynamic import, so that a slow import does not trigger the test's timeouts.
    await (tick % TICKS_PER_IMPORT_CHECK === 0 ? vi.dynamicImportSettled() : realSleep(1))
    const isIdle =
      performance.nodeTiming.idleTime > idleTime &&
      !process.getActiveResourcesInfo().some((name) => EXTERNAL_WORK.test(name))
    vi.advanceTimersByTime(isIdle ? IDLE_STEP_MS : 1)
  }
}

/** Returns a function that moves `Date.now()` forward without firing timers. Use it to skip a long timeout. */
export function mockClock(): (ms: number) => void {
  const now = Date.now.bind(Date)
  let offsetMs = 0
  const spy = vi.spyOn(Date, 'now').mockImplementation(() => now() + offsetMs)
  onTestFinished(() => spy.mockRestore())
  return (ms) => {
    offsetMs += ms
  }
}
