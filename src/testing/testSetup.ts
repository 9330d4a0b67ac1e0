// Restore real timers after each test, because test files share a process.
// A test that calls `startFastClock` must stop that clock itself.
import { afterEach, vi } from 'vitest'
import { isFastClockRunning } from './fastClock.ts'

afterEach(() => {
  if (!isFastClockRunning()) vi.useRealTimers()
})
