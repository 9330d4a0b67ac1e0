// Tests the parsing of natural-language schedules and the calculation of their run times.
import { describe, expect, it } from 'vitest'
import { lastTimes, getNextTime, nextTimes, readSchedule } from './scheduleRunTimes.ts'

const berlin = 'Europe/Berlin'
/** A Wednesday. */
const now = new Date('2026-01-28T12:00Z')
const monthsLater = new Date('2026-07-03T09:00Z')

const minutes = (times: readonly Date[]): string[] => times.map((time) => time.toISOString().slice(0, 16))
const upcoming = (text: string, from: string, count: number, timeZone = berlin): string[] =>
  minutes(nextTimes(readSchedule(text, timeZone, new Date(from)), new Date(from), count))

const OFFICE_HOURS = '9,10,11,12,13,14,15,16'

it.each([
  ['daily at 3', '0 3 * * *', 'daily at 03:00'],
  ['8:30', '30 8 * * *', 'daily at 08:30'],
  ['daily', '0 0 * * *', 'daily at 00:00'],
  ['nightly', '0 0 * * *', 'daily at 00:00'],
  ['every night', '0 0 * * *', 'daily at 00:00'],
  ['every night at 3', '0 3 * * *', 'daily at 03:00'],
  ['every night at 11:30', '30 23 * * *', 'daily at 23:30'],
  ['nightly at 12', '0 0 * * *', 'daily at 00:00'],
  ['every evening at 7', '0 19 * * *', 'daily at 19:00'],
  ['noon', '0 12 * * *', 'daily at 12:00'],
  ['midnight', '0 0 * * *', 'daily at 00:00'],
  ['3am daily', '0 3 * * *', 'daily at 03:00'],
  ['at 6 and 18', '0 6,18 * * *', 'daily at 06:00 and 18:00'],
  ['at 8, 12 and 4', '0 8,12,16 * * *', 'daily at 08:00, 12:00 and 16:00'],
  ['at 3 and 8pm', '0 15,20 * * *', 'daily at 15:00 and 20:00'],
  ['at 03:00 and 8pm', '0 3,20 * * *', 'daily at 03:00 and 20:00'],
  ['6, 9, 12, 15, 18', '0 6,9,12,15,18 * * *', 'daily at 06:00, 09:00, 12:00, 15:00 and 18:00'],
  ['twice a day', '0 0,12 * * *', 'daily at 00:00 and 12:00'],
  ['Weekdays at 8 am', '0 8 * * 1-5', 'weekdays at 08:00'],
  ['Mon-Fri 9:00', '0 9 * * 1-5', 'weekdays at 09:00'],
  ['monday to friday at 9', '0 9 * * 1-5', 'weekdays at 09:00'],
  ['fri-mon 9:00', '0 9 * * 1,5,6,0', 'Mondays, Fridays, Saturdays, Sundays at 09:00'],
  ['mon,wed,fri 9:00', '0 9 * * 1,3,5', 'Mondays, Wednesdays, Fridays at 09:00'],
  ['weekends 22.15', '15 22 * * 0,6', 'weekends at 22:15'],
  ['mondays at noon', '0 12 * * 1', 'Mondays at 12:00'],
  ['every monday', '0 0 * * 1', 'Mondays at 00:00'],
  ['every sun and wed 8pm', '0 20 * * 3,0', 'Wednesdays, Sundays at 20:00'],
  ['weekly', '0 0 * * 0', 'Sundays at 00:00'],
  ['weekly on tuesday at 4', '0 4 * * 2', 'Tuesdays at 04:00'],
  ['every minute', '* * * * *', 'every 1 min'],
  ['every 15 minutes', '*/15 * * * *', 'every 15 min'],
  ['every half hour', '*/30 * * * *', 'every 30 min'],
  ['every hour', '0 * * * *', 'hourly'],
  ['hourly', '0 * * * *', 'hourly'],
  ['hourly at :30', '30 * * * *', 'hourly at :30'],
  ['every 60 min', '0 * * * *', 'hourly'],
  ['every 2 h', '0 */2 * * *', 'every 2 h'],
  ['every other hour', '0 */2 * * *', 'every 2 h'],
  ['Every 24 hours', '0 0 * * *', 'daily at 00:00'],
  ['every 24 h at 3', '0 3 * * *', 'daily at 03:00'],
  ['weekdays every 15 min', '*/15 * * * 1-5', 'weekdays every 15 min'],
  ['every 15 min between 2 and 5', '*/15 2,3,4 * * *', 'every 15 min from 02:00 to 05:00'],
  ['every 15 min from 9 to 5', `*/15 ${OFFICE_HOURS} * * *`, 'every 15 min from 09:00 to 17:00'],
  ['hourly 9:00-5:00 on weekdays', `0 ${OFFICE_HOURS} * * 1-5`, 'weekdays hourly from 09:00 to 17:00'],
  ['hourly from 1 to 5pm', '0 13,14,15,16 * * *', 'hourly from 13:00 to 17:00'],
  ['every 2 h from 22:00 to 6:00', '0 0,2,4,22 * * *', 'every 2 h from 22:00 to 06:00'],
  ['every 5 h from 8 to 24', '0 8,13,18,23 * * *', 'every 5 h from 08:00 to 00:00'],
  ['monthly', '0 0 1 * *', '1st of the month at 00:00'],
  ['monthly on the 15th', '0 0 15 * *', '15th of the month at 00:00'],
  ['monthly on the 15', '0 0 15 * *', '15th of the month at 00:00'],
  ['every month on the 1st and 15th at 3', '0 3 1,15 * *', '1st and 15th of the month at 03:00'],
  ['1st of the month 03:00', '0 3 1 * *', '1st of the month at 03:00'],
  ['last day of the month', '0 0 L * *', 'last day of the month at 00:00'],
  ['last day of the month at 23:00', '0 23 L * *', 'last day of the month at 23:00'],
  ['2nd tuesday of every month at 4', '0 4 * * 2#2', 'second Tuesday of the month at 04:00'],
  ['last friday of the month', '0 0 * * 5L', 'last Friday of the month at 00:00'],
  ['@hourly', '0 * * * *', 'hourly'],
  ['@daily', '0 0 * * *', 'daily at 00:00'],
  ['@midnight', '0 0 * * *', 'daily at 00:00'],
  ['@weekly', '0 0 * * 0', 'Sundays at 00:00'],
  ['@monthly', '0 0 1 * *', '1st of the month at 00:00'],
  ['@annually', '0 0 1 1 *', 'yearly on January 1 at 00:00'],
  ['@every 10m', '*/10 * * * *', 'every 10 min'],
  ['@every 1h0m0s', '0 * * * *', 'hourly'],
  ['@every 1h30m', '0 0 * * *', 'every 90 min starting 2026-01-28 00:00'],
  ['every 7 h', '0 0 * * *', 'every 7 h starting 2026-01-28 00:00'],
  ['every 2 h starting 2026-02-01 1:30', '30 1 * * *', 'every 2 h starting 2026-02-01 01:30'],
  ['every 2 days', '0 0 * * *', 'every 2 days at 00:00 starting 2026-01-29'],
  ['every 3rd day', '0 0 * * *', 'every 3 days at 00:00 starting 2026-01-29'],
  ['every 48 h', '0 0 * * *', 'every 2 days at 00:00 starting 2026-01-29'],
  ['every other day at 6 and 18', '0 6,18 * * *', 'every 2 days at 06:00 and 18:00 starting 2026-01-28'],
  ['every other monday at 3', '0 3 * * 1', 'every 2 weeks on Monday at 03:00 starting 2026-02-02'],
  ['0 8 * * 1-5', '0 8 * * 1-5', '0 8 * * 1-5'],
  ['0 0 3 * * *', '0 3 * * *', '0 0 3 * * *'],
  ['30 0 3 * * *', '30 0 3 * * *', '30 0 3 * * *'],
  ['0 5/20 3 1 * ?', '5-59/20 3 1 * *', '0 5/20 3 1 * ?'],
])('reads "%s", and reads its words back as the same schedule', (typed, cron, words) => {
  const schedule = readSchedule(typed, berlin, now)
  expect(schedule).toMatchObject({ cron, words, timeZone: berlin })
  expect(readSchedule(words, berlin, monthsLater)).toEqual(schedule)
})

it.each([
  '',
  'whenever',
  'constructor 3',
  'daily at 25:00',
  'every 15',
  'monthly 15',
  '2 weekdays',
  'every 0 days',
  'every 3 months',
  'every second',
  'every second monday',
  '@every 90s',
  '@reboot',
  'twice a day at 3',
  'at 6:30 and 18:00',
  'hourly from 2:30 to 5',
  'hourly from 10 to 2am',
  'every 90 min from 9 to 5',
  'weekdays every 7 h',
  'weekdays hourly from 22 to 6',
  'every 2 days starting 2026-02-30',
  'daily at 3 starting 2026-02-03',
  '0 3 31 2 *',
  '61 * * * *',
  '*/20 * * * * *',
  '0 3 * * ? *',
  '0 0 3 * * * 2027',
])('refuses "%s"', (typed) => {
  expect(() => readSchedule(typed, berlin, now)).toThrow(
    expect.objectContaining({ code: 'input.invalid', field: 'schedule' }),
  )
})

it('refuses an unknown time zone', () => {
  expect(() => readSchedule('every 2 days', 'Mars/Olympus')).toThrow(
    expect.objectContaining({ field: 'timeZone' }),
  )
})

it('keeps the meaning of every stored time window', () => {
  const clock = (hour: number): string => `${String(hour).padStart(2, '0')}:00`
  for (const from of [0, 1, 9, 10, 11, 12, 13, 23])
    for (const to of [0, 2, 5, 10, 11, 12, 17].filter((hour) => hour !== from)) {
      const words = `hourly from ${clock(from)} to ${clock(to)}`
      expect(readSchedule(words, berlin, now).words).toBe(words)
    }
})

it('runs at the second that a six-field expression names', () => {
  expect(getNextTime(readSchedule('30 0 3 * * *', 'UTC'), now)).toEqual(new Date('2026-01-29T03:00:30Z'))
})

describe('intervals', () => {
  it('counts days across the end of a month', () => {
    expect(upcoming('every 2 days at 3', '2026-01-28T12:00Z', 4, 'UTC')).toEqual([
      '2026-01-29T03:00',
      '2026-01-31T03:00',
      '2026-02-02T03:00',
      '2026-02-04T03:00',
    ])
  })

  it('counts local days across a clock change', () => {
    expect(upcoming('every 10 days at 0:30 and 23:30', '2026-03-19T22:45Z', 4)).toEqual([
      '2026-03-19T23:30',
      '2026-03-20T22:30',
      '2026-03-29T22:30',
      '2026-03-30T21:30',
    ])
  })

  it('counts minutes across midnight', () => {
    expect(upcoming('every 7 h', '2026-01-28T12:00Z', 3, 'UTC')).toEqual([
      '2026-01-28T14:00',
      '2026-01-28T21:00',
      '2026-01-29T04:00',
    ])
  })

  it('waits for a start date in the future', () => {
    expect(upcoming('every other monday starting 2026-03-01', '2026-01-28T12:00Z', 2, 'UTC')).toEqual([
      '2026-03-02T00:00',
      '2026-03-16T00:00',
    ])
  })

  it('lists past times, but none before the start', () => {
    const schedule = readSchedule('every 3 days at 3 starting 2026-01-20', 'UTC')
    expect(minutes(lastTimes(schedule, 2, now))).toEqual(['2026-01-26T03:00', '2026-01-23T03:00'])
    expect(minutes(lastTimes(schedule, 2, new Date('2026-01-21')))).toEqual(['2026-01-20T03:00'])
  })
})

describe('daylight saving time', () => {
  it.each([
    [
      'daily at 2:30',
      berlin,
      '2026-03-28T00:00Z',
      ['2026-03-28T01:30', '2026-03-29T01:00', '2026-03-30T00:30'],
    ],
    ['daily at 2:30', berlin, '2026-10-24T12:00Z', ['2026-10-25T00:30', '2026-10-26T01:30']],
    ['daily', 'America/Santiago', '2026-09-05T12:00Z', ['2026-09-06T04:00', '2026-09-07T03:00']],
    ['every 2 days at 2:30', berlin, '2026-03-28T12:00Z', ['2026-03-29T01:00', '2026-03-31T00:30']],
  ])('neither skips nor repeats "%s" in %s after %s', (typed, timeZone, from, expected) => {
    expect(upcoming(typed, from, expected.length, timeZone)).toEqual(expected)
  })

  it('is not due again during the repeated hour', () => {
    expect(upcoming('daily at 2:30', '2026-10-25T01:15Z', 1)).toEqual(['2026-10-26T01:30'])
  })
})
