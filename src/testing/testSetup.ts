// Restores real timers after each test, because test files share a process. The exception is the clock from
// `startFastClock`, which its caller must stop.
import { afterEach, vi } from 'vitest'
import { isFastClockRunning } from './fastClock.ts'

afterEach(() => {
  if (!isFastClockRunning()) vi.useRealTimers()
})
