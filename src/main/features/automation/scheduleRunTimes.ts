// Applies a time zone to a schedule and computes its run times. `parseSchedule.ts` parses the text.
import { Cron } from 'croner'
import type { Schedule } from '#shared/state/automation.ts'
import { DAY_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import { formatTimeOfDay, invalidSchedule, parseSchedule } from './parseSchedule.ts'

type Timing = Omit<Schedule, 'words'>

/**
 * @param now the start date for an interval schedule that does not specify one
 * @throws AppError `input.invalid`, naming the field `schedule` or `timeZone`
 */
export function readSchedule(text: string, timeZone: string, now = new Date()): Schedule {
  const { cron, words, interval } = parseSchedule(text)
  const next = getNextTime({ cron, timeZone }, now)
  if (next === null) throw invalidSchedule('This schedule would never run, because no date matches it.')
  if (interval === undefined) return { cron, words, timeZone }

  const { unit, count } = interval
  const start = firstTimeFrom(
    { cron, timeZone },
    interval.startDate ?? localDate(unit === 'days' ? next : now, timeZone),
  )
  const [minute = 0, hour = 0] = cron.split(' ').map(Number)
  const startTime = unit === 'minutes' ? ` ${formatTimeOfDay({ hour, minute })}` : ''
  return {
    cron,
    // Include the start date in the text. Otherwise editing the rule would restart the interval from the day of
    // the edit.
    words: `${words} starting ${localDate(start, timeZone)}${startTime}`,
    timeZone,
    interval: { unit, count, start: start.toISOString() },
  }
}

/**
 * Returns the first scheduled time after `after`, or null if there is none.
 * @throws the same errors as `readSchedule`
 */
export function getNextTime({ interval, ...timing }: Timing, after: Date): Date | null {
  if (interval === undefined) return nextCronTime(timing, after)
  const startMs = Date.parse(interval.start)
  if (after.getTime() < startMs) return new Date(startMs)
  if (interval.unit === 'minutes') {
    const stepMs = interval.count * MINUTE_MS
    return new Date(startMs + (Math.floor((after.getTime() - startMs) / stepMs) + 1) * stepMs)
  }
  const dayOf = (time: Date): number => Date.parse(localDate(time, timing.timeZone)) / DAY_MS
  const startDay = dayOf(new Date(startMs))
  // Find the next cron time on a scheduled day (every Nth day from the start date). Limit the search, because
  // there may be no such time.
  for (let from = after, tries = 0; tries < 100; tries += 1) {
    const next = nextCronTime(timing, from)
    if (next === null) return null
    const daysPast = (dayOf(next) - startDay) % interval.count
    if (daysPast === 0) return next
    from = new Date(next.getTime() + Math.max(0, interval.count - daysPast - 2) * DAY_MS)
  }
  return null
}

export function nextTimes(schedule: Timing, after: Date, count: number): Date[] {
  const times: Date[] = []
  for (
    let next = getNextTime(schedule, after);
    next !== null && times.length < count;
    next = getNextTime(schedule, next)
  )
    times.push(next)
  return times
}

/** The previous scheduled times, most recent first. */
export function lastTimes(schedule: Timing, count: number, now = new Date()): Date[] {
  const { interval } = schedule
  if (interval === undefined) return cronOf(schedule).previousRuns(count, now)
  const spanMs = (count + 1) * interval.count * (interval.unit === 'days' ? DAY_MS : MINUTE_MS)
  const times: Date[] = []
  let next = getNextTime(schedule, new Date(now.getTime() - spanMs))
  for (; next !== null && next <= now; next = getNextTime(schedule, next)) times.unshift(next)
  return times.slice(0, count)
}

const cronOf = ({ cron, timeZone }: Timing): Cron =>
  new Cron(cron, {
    timezone: timeZone,
    mode: cron.split(' ').length === 6 ? '6-part' : '5-part',
    paused: true,
  })

function nextCronTime(timing: Timing, after: Date): Date | null {
  try {
    return cronOf(timing).nextRun(after)
  } catch (error) {
    const reason = error instanceof Error ? error.message.replace(/^\w+: /, '') : ''
    throw /time ?zone/i.test(reason)
      ? invalidSchedule(`${timing.timeZone} is not a known time zone.`, 'timeZone')
      : invalidSchedule(`This is not a valid cron expression: ${reason}`)
  }
}

/** Returns the first time that matches the cron expression on or after a local date. */
function firstTimeFrom(timing: Timing, date: string): Date {
  const utcMidnight = new Date(date)
  if (Number.isNaN(utcMidnight.getTime()) || !utcMidnight.toISOString().startsWith(date) || date < '2000')
    throw invalidSchedule(`${date} is not a valid start date.`)
  let next = nextCronTime(timing, new Date(utcMidnight.getTime() - DAY_MS))
  while (next !== null && localDate(next, timing.timeZone) < date) next = nextCronTime(timing, next)
  if (next === null) throw invalidSchedule('This schedule would never run, because no date matches it.')
  return next
}

/** Formats the date in the given time zone, such as `2026-03-01`. */
function localDate(time: Date, timeZone: string): string {
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone,
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
  })
  const parts = new Map(format.formatToParts(time).map(({ type, value }) => [type, value]))
  return `${parts.get('year')}-${parts.get('month')}-${parts.get('day')}`
}
