import { expect, it, onTestFinished, vi } from 'vitest'
import { WakeDetector } from './wakeDetector.ts'

it('notifies once after the clock jumps, and once after the computer comes back online', () => {
  vi.useFakeTimers()
  let isOnline = true
  const watch = new WakeDetector(
    () => isOnline,
    () => {},
  )
  onTestFinished(() => {
    watch.close()
    vi.useRealTimers()
  })
  const resumed = vi.fn<() => void>()
  watch.onResume(resumed)
  isOnline = false
  vi.advanceTimersByTime(600_000)
  expect(resumed).toHaveBeenCalledTimes(0)
  isOnline = true
  vi.advanceTimersByTime(60_000)
  expect(resumed).toHaveBeenCalledTimes(1)
  vi.setSystemTime(Date.now() + 3_600_000)
  expect(watch.isSettling()).toBe(true)
  vi.advanceTimersByTime(60_000)
  expect(watch.isSettling()).toBe(false)
  expect(resumed).toHaveBeenCalledTimes(2)
})
