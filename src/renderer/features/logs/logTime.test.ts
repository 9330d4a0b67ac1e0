import { describe, expect, it } from 'vitest'
import { axisTicks, findDayStarts, formatFileTime, formatLineTime } from './logTime.ts'

/** Returns a timestamp in December 2026, in the local time zone. */
const at = (day: number, hour: number, minute = 0, second = 0): number =>
  new Date(2026, 11, day, hour, minute, second).getTime()

describe('log timestamps', () => {
  it('include the date unless all lines are from today', () => {
    const starts = (of: readonly number[], now: number) => [
      ...findDayStarts(of.length, (index) => of[index] ?? 0, now),
    ]
    const times = [at(19, 10), at(19, 23, 59), at(22, 0), at(22, 10)]
    expect(starts(times, at(22, 12))).toEqual([0, 2])
    expect(starts(times.slice(2), at(22, 12))).toEqual([])
    expect(starts(times.slice(2), at(23, 12))).toEqual([0])
    expect(formatLineTime(at(19, 10) + 7, true)).toBe('19 Dec 10:00:00.007')
    expect(formatLineTime(at(19, 10) + 7, false)).toBe('10:00:00.007')
  })

  it('have minute precision in file names', () =>
    expect(formatFileTime(at(22, 7, 12, 59))).toBe('2026-12-22T0712'))
})

describe('the axis', () => {
  const labels = (from: number, to: number) => axisTicks(from, to, 6, at(22, 12)).map((tick) => tick.label)

  it('places ticks at round times', () => {
    expect(labels(at(22, 10, 4), at(22, 10, 14))).toEqual([
      '10:04',
      '10:06',
      '10:08',
      '10:10',
      '10:12',
      '10:14',
    ])
    expect(labels(at(22, 10, 0, 3), at(22, 10, 0, 14))).toEqual([
      '10:00:04',
      '10:00:06',
      '10:00:08',
      '10:00:10',
      '10:00:12',
      '10:00:14',
    ])
    expect(labels(at(22, 10) + 100, at(22, 10) + 190)).toEqual(['10:00:00'])
  })

  it('shows where the day changes', () => {
    expect(labels(at(21, 22), at(22, 2))).toEqual(['21 Dec 22:00', '23:00', '22 Dec 00:00', '01:00', '02:00'])
    expect(labels(at(19, 10), at(22, 10))).toEqual([
      '19 Dec 12:00',
      '20 Dec 00:00',
      '12:00',
      '21 Dec 00:00',
      '12:00',
      '22 Dec 00:00',
    ])
  })
})
