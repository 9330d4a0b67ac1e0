import { expect, it } from 'vitest'
import { backoffMs } from './backoff.ts'

it('doubles from 0.5 s up to a maximum of 5 s', () => {
  const waits = [1, 2, 3, 4, 5, 50, 5000].map((attempt) => backoffMs(attempt, () => 0))
  expect(waits).toEqual([500, 1000, 2000, 4000, 5000, 5000, 5000])
})
it('subtracts up to a third as jitter', () => {
  expect(backoffMs(2, () => 0.999)).toBeGreaterThanOrEqual(666)
  expect(backoffMs(2, () => 0.999)).toBeLessThan(1000)
})
