// Test files share a process, so fake timers must not outlive their test. The fast clock is stopped by its owner.
import { afterEach, vi } from 'vitest'
import { isFastClockRunning } from './fastClock.ts'

afterEach(() => {
  if (!isFastClockRunning()) vi.useRealTimers()
})
