// Formats log timestamps and histogram ticks in the user's time zone. Log timestamps are formatted without
// Intl, because Intl is ten times slower than formatting by hand.
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '#shared/util/unitSizes.ts'
import { binarySearch } from './binarySearch.ts'

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const longDate = new Intl.DateTimeFormat('en-GB', { dateStyle: 'full' })
const pad2 = (value: number): string => String(value).padStart(2, '0')

const startOfDay = (ms: number): number => new Date(ms).setHours(0, 0, 0, 0)
const formatHourMinute = (at: Date): string => `${pad2(at.getHours())}:${pad2(at.getMinutes())}`

/** Formats a time as `14:05:01.257`, or as `19 Dec 14:05:01.257` with the date. */
export function formatLineTime(ms: number, withDate: boolean): string {
  const at = new Date(ms)
  if (Number.isNaN(at.getTime())) return ''
  const time = `${formatHourMinute(at)}:${pad2(at.getSeconds())}.${String(at.getMilliseconds()).padStart(3, '0')}`
  return withDate ? `${shortDate(ms)} ${time}` : time
}

/** Formats a date as `19 Dec`. */
function shortDate(ms: number): string {
  const at = new Date(ms)
  return `${at.getDate()} ${months[at.getMonth()] ?? ''}`
}

/** Formats a date as `Saturday 19 December 2026`. */
export const formatFullDate = (ms: number): string => longDate.format(ms)

/** Formats a time as `14:05:01`. The date is included if `ms` and `reference` are on different days. */
export function formatSpanTime(ms: number, reference: number): string {
  const at = new Date(ms)
  const time = `${formatHourMinute(at)}:${pad2(at.getSeconds())}`
  return startOfDay(ms) === startOfDay(reference) ? time : `${shortDate(ms)} ${time}`
}

/** A timestamp for file names: `2026-12-22T0712`. */
export function formatFileTime(ms: number): string {
  const at = new Date(ms)
  return `${at.getFullYear()}-${pad2(at.getMonth() + 1)}-${pad2(at.getDate())}T${pad2(at.getHours())}${pad2(at.getMinutes())}`
}

/**
 * Returns the index of each day's first log line. The set is empty if all lines are from today.
 * @param timeOf returns a line's time in epoch milliseconds. The lines must be sorted.
 */
export function findDayStarts(
  count: number,
  timeOf: (index: number) => number,
  now: number,
): ReadonlySet<number> {
  const starts = new Set<number>()
  let day = 0
  for (let index = 0; index < count;) {
    day = startOfDay(timeOf(index))
    starts.add(index)
    const next = new Date(day).setDate(new Date(day).getDate() + 1)
    index = binarySearch(index + 1, count, (each) => timeOf(each) >= next)
  }
  return starts.size === 1 && day === startOfDay(now) ? new Set() : starts
}

export interface Tick {
  readonly at: number
  readonly label: string
}

const TICK_STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((each) => each * SECOND_MS),
  ...[1, 2, 5, 10, 15, 30].map((each) => each * MINUTE_MS),
  ...[1, 2, 3, 6, 12].map((each) => each * HOUR_MS),
  ...[1, 2, 7, 14, 30, 90, 365].map((each) => each * DAY_MS),
]

/** Returns up to `maxTicks` axis ticks at round times. A label shows the date when the day changes. */
export function axisTicks(from: number, to: number, maxTicks: number, now = Date.now()): readonly Tick[] {
  const step = TICK_STEPS_MS.find((each) => (to - from) / each <= maxTicks) ?? 365 * DAY_MS
  const midnight = startOfDay(from)
  const times: number[] = []
  if (step < DAY_MS) {
    for (let at = midnight + Math.ceil((from - midnight) / step) * step; at <= to; at += step) times.push(at)
  } else {
    for (let at = midnight; at <= to; at = new Date(at).setDate(new Date(at).getDate() + step / DAY_MS))
      if (at >= from) times.push(at)
  }
  if (times.length === 0) times.push(from)
  let previousDay = startOfDay(now)
  return times.map((at) => {
    const isNewDay = startOfDay(at) !== previousDay
    previousDay = startOfDay(at)
    if (step >= DAY_MS) return { at, label: shortDate(at) }
    const time =
      step < MINUTE_MS
        ? `${formatHourMinute(new Date(at))}:${pad2(new Date(at).getSeconds())}`
        : formatHourMinute(new Date(at))
    return { at, label: isNewDay ? `${shortDate(at)} ${time}` : time }
  })
}
