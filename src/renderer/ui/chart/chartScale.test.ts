import { describe, expect, it } from 'vitest'
import {
  findGaps,
  isUpperHalfFree,
  labelRows,
  mergeMarks,
  nearestIndex,
  roundBytesAxisMax,
  roundAxisMax,
  getSeriesStats,
  spreadOut,
} from './chartScale.ts'

const mib = 2 ** 20

describe('the axis maximum', () => {
  it('is rounded up so that the top and middle labels are round numbers', () => {
    expect([0, 0.55, 2, 5.3, 63, 1234].map(roundAxisMax)).toEqual([1, 0.6, 2, 6, 80, 1600])
  })
  it('is round in binary units for bytes', () => {
    expect([10, 700 * mib, 1100 * mib, 5.3 * mib].map(roundBytesAxisMax)).toEqual([
      1024,
      768 * mib,
      1536 * mib,
      6 * mib,
    ])
  })
})

describe('findGaps', () => {
  const times = [0, 10, 20, 30, 40, 50]
  it('finds ranges without data, bounded by the neighboring values', () => {
    const lines = [
      [null, null, 1, null, null, 1],
      [null, null, null, null, null, 2],
    ]
    expect(findGaps(times, lines)).toEqual([
      { from: 0, to: 20 },
      { from: 20, to: 50 },
    ])
  })
  it('finds a trailing gap and ignores a single missing sample', () => {
    expect(findGaps(times, [[1, null, 1, 1, null, null]])).toEqual([{ from: 30, to: 50 }])
  })
})

it('finds the nearest sample and clamps times outside the range', () => {
  expect([-5, 14, 16, 99].map((at) => nearestIndex([0, 10, 20], at))).toEqual([0, 1, 2, 2])
})

it('summarizes a series, or returns null if it has no values', () => {
  expect(getSeriesStats([1, null, 3, 5])).toEqual({ last: 5, lowest: 1, mean: 3, highest: 5 })
  expect(getSeriesStats([null, null])).toBeNull()
})

it('separates labels and keeps them within the chart', () => {
  expect(spreadOut([50, 50, 99], 10, 100)).toEqual([50, 60, 99])
  expect(spreadOut([98, 99], 10, 100)).toEqual([90, 100])
})

it('puts the tooltip in the half with fewer points', () => {
  const high = [{ values: [9, 9, 9, 9] }]
  const low = [{ values: [1, 1, 1, 1] }]
  expect([isUpperHalfFree(high, 2, 10), isUpperHalfFree(low, 2, 10)]).toEqual([false, true])
})

it('puts overlapping marker labels in separate rows', () => {
  const mark = (xPercent: number, label: string) => ({ xPercent, label, isAfter: xPercent < 25 })
  expect(labelRows([mark(2, '1.0'), mark(70, '2.0'), mark(88, 'Settings changed'), mark(92, '3.0')])).toEqual(
    [0, 0, 1, 0],
  )
})

it('merges markers for nearly simultaneous changes', () => {
  const mark = (xPercent: number, label: string) => ({ xPercent, label, text: `web ${label}` })
  expect(mergeMarks([mark(50, '2.0'), mark(51, '2.0'), mark(80, '3.0'), mark(81, 'Scale to 2')])).toEqual([
    { xPercent: 50, label: '2.0', text: 'web 2.0; web 2.0' },
    { xPercent: 80, label: '2 changes', text: 'web 3.0; web Scale to 2' },
  ])
})
