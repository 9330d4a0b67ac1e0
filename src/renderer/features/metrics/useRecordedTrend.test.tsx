import { expect, it } from 'vitest'
import { noMetrics } from '#api/metricsStore.ts'
import { splitAtGaps } from '#ui/chart/Sparkline.tsx'
import { toSparkline } from './useRecordedTrend.ts'

function countSegments(recorded: ReadonlyArray<readonly [second: number, value: number | null]>): number {
  const live = [0, 10, 240, 250].map((second) => [second, 5] as const)
  const samples = [...recorded, ...live].map(([second, value]) => ({ at: second * 1000, value }))
  const { points, maxStep } = toSparkline(samples, { ...noMetrics, at: 250_000, paceMs: 10_000 }, () => 100)
  return splitAtGaps(points, maxStep).length
}

it('fills the time on another page with the samples recorded once a minute', () => {
  expect(
    countSegments([
      [60, 5],
      [70, null],
      [120, 5],
      [180, 5],
    ]),
  ).toBe(1)
})

it('leaves a gap if nothing was measured', () => {
  expect(
    countSegments([
      [60, null],
      [120, null],
      [180, null],
    ]),
  ).toBe(2)
})
