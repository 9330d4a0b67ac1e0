// Restore real timers after each test, because test files share a process. Callers of `startFastClock` stop it
// themselves.
import { afterEach, vi } from 'vitest'
import { isFastClockRunning } from './fastClock.ts'

afterEach(() => {
  if (!isFastClockRunning()) vi.useRealTimers()
})
