import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { pause } from '#shared/util/pause.ts'
import type { Log } from '../deps.ts'
import { startPeriodicJob, type PeriodicJob } from './periodicJob.ts'

beforeEach(() => void vi.useFakeTimers({ now: 0 }))
afterEach(() => void vi.useRealTimers())

function start(job: Partial<PeriodicJob> = {}) {
  const log = vi.fn<Log>()
  const runs: number[] = []
  const run: PeriodicJob['run'] = (signal) => {
    runs.push(Date.now())
    return job.run?.(signal)
  }
  return {
    log,
    runs,
    stop: startPeriodicJob({ intervalMs: 100, log, failureMessage: 'Failed', ...job, run }),
  }
}

it('runs after each interval until it is stopped', () => {
  const { runs, stop } = start()
  vi.advanceTimersByTime(250)
  stop()
  vi.advanceTimersByTime(250)
  expect(runs).toEqual([100, 200])
})

it('skips runs while the previous run has not finished', async () => {
  const { runs } = start({ run: (signal) => pause(250, signal) })
  await vi.advanceTimersByTimeAsync(750)
  expect(runs).toEqual([100, 400, 700])
})

it('runs only while it holds the lease', () => {
  const { runs } = start({ holdsLease: () => Date.now() !== 200 })
  vi.advanceTimersByTime(300)
  expect(runs).toEqual([100, 300])
})

it('logs thrown errors and rejections, and continues', async () => {
  const { log } = start({
    run: () => {
      if (Date.now() === 100) throw new Error('thrown')
      return Promise.reject(new Error('rejected'))
    },
  })
  await vi.advanceTimersByTimeAsync(200)
  expect(log.mock.calls).toEqual([
    ['error', 'Failed', { error: 'Error: thrown' }],
    ['error', 'Failed', { error: 'Error: rejected' }],
  ])
})

it('aborts the current run when it is stopped, and does not log that', async () => {
  const { log, stop } = start({ run: (signal) => pause(500, signal).then(() => signal.throwIfAborted()) })
  await vi.advanceTimersByTimeAsync(100)
  stop()
  await vi.advanceTimersByTimeAsync(0)
  expect(vi.getTimerCount()).toBe(0)
  expect(log).not.toHaveBeenCalled()
})

it('does not keep the process alive', () => {
  vi.useRealTimers()
  const before = process.getActiveResourcesInfo()
  const { stop } = start()
  const after = process.getActiveResourcesInfo()
  stop()
  expect(after).toEqual(before)
})
