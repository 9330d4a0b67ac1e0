import { afterEach, expect, test, vi } from 'vitest'
import { runInSlices, type SliceableWork } from './runInSlices.ts'

afterEach(() => vi.restoreAllMocks())

test.each([
  { stepMs: 1, order: ['work', 'work', 'work', 'other'] },
  { stepMs: 6, order: ['work', 'work', 'other', 'work'] },
])('yields to the event loop only after a full slice (steps of $stepMs ms)', async ({ stepMs, order }) => {
  let now = 0
  vi.spyOn(performance, 'now').mockImplementation(() => now)
  const done: string[] = []
  function* work(): SliceableWork<string> {
    for (let step = 0; step < 3; step++) {
      now += stepMs
      done.push('work')
      yield
    }
    return 'result'
  }
  const other = new Promise((resolve) => setImmediate(() => resolve(done.push('other'))))
  expect(await runInSlices(work())).toBe('result')
  await other
  expect(done).toEqual(order)
})
