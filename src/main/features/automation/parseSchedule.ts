// Parses natural-language and cron schedules, and rejects ambiguous input. The result includes a normalized
// description in `words`. Parsing that description again always gives the same schedule.
import { AppError } from '#shared/errors.ts'

export interface ParsedSchedule {
  readonly cron: string
  /** The normalized description, such as `every 2 days at 03:00`. It does not include the start date. */
  readonly words: string
  readonly interval?: {
    readonly unit: 'days' | 'minutes'
    readonly count: number
    /** The start date, such as `2026-03-01`, if the text includes one. */
    readonly startDate: string | undefined
  }
}

const MINUTES_PER_DAY = 1440
const MAX_INTERVAL_DAYS = 366
const DAY_NAMES = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday']
const WEEKS_OF_MONTH = ['first', 'second', 'third', 'fourth']
const LIST_SEPARATOR = /,? and |, ?/
const TIME = String.raw`(?:noon|midnight|\d{1,2}(?:[:.]\d{2})?(?: ?[ap]m)?)`
const TIMES = `${TIME}(?:(?:${LIST_SEPARATOR.source})${TIME})*`
const TWICE_A_DAY = '00:00, 12:00'
const HINT = 'For example: daily at 03:00, Mon-Fri 9:00, every 2 h, monthly on the 15th, 0 8 * * 1-5.'

export const invalidSchedule = (message: string, field: 'schedule' | 'timeZone' = 'schedule'): AppError =>
  new AppError('input.invalid', message, { hint: HINT, field })

/** Throws AppError `input.invalid` if the text is not a valid schedule or is ambiguous. */
export function parseSchedule(text: string): ParsedSchedule {
  const input = text.trim().replace(/\s+/g, ' ')
  if (input === '') throw invalidSchedule('Enter a schedule.')
  if (/^[\d*][\d*,/-]*(?<!,) [\d*?][\d*,/-]* [\d*?L]\S*( \S+){2,4}$/i.test(input)) return parseCron(input)
  const [, body = '', startDate, startTime] =
    new RegExp(String.raw`^(.*?)(?:,? starting (?:on )?(\d{4}-\d\d-\d\d)(?: (?:at )?(${TIME}))?)?$`).exec(
      input.toLowerCase().replace(/^@(?=(?:(?:hour|dai|week|month|year|annual)ly|midnight)$|every )/, ''),
    ) ?? []
  const parsed =
    parseRepetition(body, startDate, startTime) ??
    parseTimesOfDay(startTime === undefined ? body : `${body} at ${startTime}`, startDate)
  if (parsed === null) throw invalidSchedule('Swarmdeck does not understand this schedule.')
  if (startDate !== undefined && parsed.interval === undefined)
    throw invalidSchedule('A start date works only with an interval, such as every 2 days.')
  return parsed
}

/** Parses a cron expression with five fields, or six if the first is seconds. */
function parseCron(input: string): ParsedSchedule {
  const fields = input.split(' ')
  if (fields.length > 6)
    throw invalidSchedule('A cron expression has five fields, or six with seconds first.')
  const seconds = fields.length === 6 ? fields.shift() : '0'
  if (!/^[0-5]?\d$/.test(seconds ?? ''))
    throw invalidSchedule(
      'A rule runs at most once a minute. In the seconds field, use a single number from 0 to 59.',
    )
  // Reject cron dialects whose sixth field is a year, such as `0 3 * * ? 2026`. This parser takes the first
  // of six fields as seconds, so the `?` would land in the hour or month field.
  if (fields[1] === '?' || fields[3] === '?')
    throw invalidSchedule(
      'Use “?” only in the day-of-month or day-of-week field. With six fields, the first field is the seconds.',
    )
  const maxima = [59, 23, 31, 12, 6]
  const standard = fields.map((field, index) =>
    // Work around two limits of the cron library. It misreads `0 3 1 * ?` as daily, so replace `?` with `*`.
    // It rejects steps such as `5/15`, so expand them to a range such as `5-59/15`.
    field === '?' ? '*' : field.replace(/(?<=^|,)(\d+)\//g, `$1-${maxima[index]}/`),
  )
  return { cron: [...(Number(seconds) === 0 ? [] : [seconds]), ...standard].join(' '), words: input }
}

const DURATION_PART = String.raw`(\d+(?:\.\d+)?) ?(hours?|hrs?|h|minutes?|mins?|m|seconds?|secs?|s)`
const REPETITION = new RegExp(
  String.raw`(?:^|,? )(?:hourly|(?:once an|every) hour|every (?<duration>minute|min|m|h|second|half(?: an)? hour|other (?:hour|minute)|(?:${DURATION_PART} ?)*${DURATION_PART}))(?: at :(?<minute>[0-5]\d))?(?=$|,? )`,
)
const WINDOW = new RegExp(
  `(?:^|,? )(?:only )?(?:from |between )?(${TIME})(?: (?:to|and|until) | ?[-–] ?)(${TIME})(?=$|,? )`,
)

function minutesOf(duration = 'h'): number {
  if (duration.startsWith('half')) return 30
  const text = /^\d/.test(duration) ? duration : `1 ${duration}`.replace('1 other', '2')
  return [...text.matchAll(new RegExp(DURATION_PART, 'g'))].reduce(
    (sum, [, count, unit = '']) =>
      sum + (Number(count) * (unit.startsWith('h') ? 3600 : unit.startsWith('m') ? 60 : 1)) / 60,
    0,
  )
}

/** Parses text such as `every 15 min`, `hourly at :30`, `every 1h30m` or `weekdays every 2 h from 9 to 5`. */
function parseRepetition(text: string, startDate?: string, startTime?: string): ParsedSchedule | null {
  const found = REPETITION.exec(text)
  // Do not read `every second day` as an interval in seconds. It means every other day.
  if (found === null || text.startsWith('every second ')) return null
  const minutes = minutesOf(found.groups?.['duration'])
  if (minutes < 1 || !Number.isInteger(minutes))
    throw invalidSchedule('The interval must be a whole number of minutes.')
  if (minutes > MAX_INTERVAL_DAYS * MINUTES_PER_DAY)
    throw invalidSchedule('Use an interval of at most a year.')
  const rest = text.replace(found[0], '')
  const offset = found.groups?.['minute']
  if (minutes % MINUTES_PER_DAY === 0 && offset === undefined) {
    const time = startTime === undefined ? '' : ` at ${startTime}`
    return parseTimesOfDay(`every ${minutes / MINUTES_PER_DAY} days${rest}${time}`, startDate)
  }
  const window = WINDOW.exec(rest)
  const days = parseWeekdays(rest.replace(WINDOW, '').replace(/^,? /, ''))
  const hours = minutes % 60 === 0 ? minutes / 60 : null
  if (days === null || (offset !== undefined && hours === null)) return null
  const words = hours === null ? `every ${minutes} min` : hours === 1 ? 'hourly' : `every ${hours} h`
  const fitsClock = hours === null ? 60 % minutes === 0 : 24 % hours === 0 || window !== null
  if (!fitsClock || startDate !== undefined) {
    if (window !== null || days.field !== '*' || offset !== undefined)
      throw invalidSchedule(
        'To limit a schedule to certain days or hours, omit the start date and use an interval that divides evenly into an hour or a day, such as 15 minutes or 6 hours.',
      )
    const { hour, minute } = parseTime(startTime ?? '00:00')
    return {
      cron: `${minute} ${hour} * * *`,
      words,
      interval: { unit: 'minutes', count: minutes, startDate },
    }
  }
  const hourWindow = window === null ? null : parseWindow(window.slice(1), hours ?? 1, days.field !== '*')
  const minuteField = hours !== null ? Number(offset ?? 0) : minutes === 1 ? '*' : `*/${minutes}`
  const hourField = hourWindow?.field ?? (hours !== null && hours > 1 ? `*/${hours}` : '*')
  return {
    cron: `${minuteField} ${hourField} * * ${days.field}`,
    words: [days.field !== '*' && days.words, words, Number(offset) > 0 && `at :${offset}`, hourWindow?.words]
      .filter(Boolean)
      .join(' '),
  }
}

interface CronField {
  readonly field: string
  readonly words: string
}

/** Parses a time window such as `9 to 5`. The end hour is exclusive. */
function parseWindow(texts: readonly string[], stepHours: number, hasDays: boolean): CronField {
  const input = texts.map((text) => parseTime(text.replace(/^24(?::00)?$/, '00:00')))
  const [from, to] = resolveHours(input)
  if (!from || !to || from.minute !== 0 || to.minute !== 0 || from.hour === to.hour)
    throw invalidSchedule('A time window must start and end on the hour, such as “from 2:00 to 5:00”.')
  const passesMidnight = to.hour !== 0 && to.hour < from.hour
  if (passesMidnight && from.mayBePm && texts[1]?.endsWith('am') === true)
    throw invalidSchedule('The start time is ambiguous. Add “am” or “pm”.')
  if (passesMidnight && hasDays)
    throw invalidSchedule(
      'A time window cannot cross midnight if the schedule is limited to certain days. Split it into two rules, one before midnight and one after.',
    )
  const length = Math.ceil(((to.hour - from.hour + 24) % 24) / stepHours)
  const hours = Array.from({ length }, (_, index) => (from.hour + index * stepHours) % 24)
  return {
    field: sortedUnique(hours).join(),
    words: `from ${formatTimeOfDay(from)} to ${formatTimeOfDay(to)}`,
  }
}

interface Days {
  /** The last three cron fields: day of the month, month and day of the week. */
  readonly fields: string
  readonly words: string
  readonly everyDays?: number
  /** Converts an hour to 24-hour time. For example, with `every evening`, 7 becomes 19. */
  readonly toHour?: (hour: number) => number
  readonly defaultTimes?: string
}

const TRAILING_TIMES = new RegExp(`^(?<days>.*?)(?:^|,? )(?:at )?(?<times>${TIMES})$`)
/**
 * Matches a schedule in which the times come before the days, such as `3am on sundays`. Does not match text
 * such as `3 days`, because a plain number at the start is more likely a count than an hour.
 */
const LEADING_TIMES = new RegExp(String.raw`^(?:at |(?!\d+ (?![ap]m)))(?<times>${TIMES}),? (?<days>.+)$`)

/** Parses text such as `daily at 3`, `Mon-Fri 9:00`, `3am on sundays`, `every 2 days` or `monthly on the 15th`. */
function parseTimesOfDay(text: string, startDate?: string): ParsedSchedule | null {
  // Reject text such as `monthly 5`, because the number could be a day or an hour.
  if (/^(?:monthly|every month),? \d+$/.test(text)) return null
  const splits: (Partial<Record<string, string>> | undefined)[] = [
    TRAILING_TIMES.exec(text)?.groups,
    LEADING_TIMES.exec(text)?.groups,
    { days: text },
  ]
  for (const split of splits) {
    const days = split === undefined ? null : parseDays(split['days'] ?? '')
    if (split === undefined || days === null) continue
    const { toHour, everyDays, defaultTimes = '00:00' } = days
    const input = (split['times'] ?? defaultTimes).split(LIST_SEPARATOR).map(parseTime)
    const times =
      toHour === undefined
        ? resolveHours(input)
        : input.map((time) => (time.mayBePm ? { ...time, hour: toHour(time.hour) } : time))
    const [minute = 0, ...otherMinutes] = sortedUnique(times.map((time) => time.minute))
    if (otherMinutes.length > 0)
      throw invalidSchedule(
        'All times in a schedule must be the same number of minutes past the hour, such as 6:30 and 18:30. For other times, create separate rules.',
      )
    const hours = sortedUnique(times.map(({ hour }) => hour))
    if (defaultTimes === TWICE_A_DAY && hours.length !== 2)
      throw invalidSchedule('Enter two different times of day, such as “twice a day at 6 and 18”.')
    return {
      cron: `${minute} ${hours.join()} ${days.fields}`,
      words: `${days.words} at ${formatList(hours.map((hour) => formatTimeOfDay({ hour, minute })))}`,
      ...(everyDays !== undefined && { interval: { unit: 'days', count: everyDays, startDate } }),
    }
  }
  return null
}

function parseDays(text: string): Days | null {
  const daily = { fields: '* * *', words: 'daily' }
  if (/^(?:nightly|(?:every|each) night)$/.test(text))
    return { ...daily, toHour: (hour) => (hour < 6 ? hour : (hour + 12) % 24) }
  if (text === 'every morning') return { ...daily, toHour: (hour) => hour % 12, defaultTimes: '06:00' }
  if (text === 'every evening') return { ...daily, toHour: (hour) => (hour + 12) % 24, defaultTimes: '18:00' }
  if (/^twice (?:a day|daily)$/.test(text)) return { ...daily, defaultTimes: TWICE_A_DAY }
  if (/^(?:yearly|annually|(?:every|once a) year)(?: on january 1)?$/.test(text))
    return { fields: '1 1 *', words: 'yearly on January 1' }
  const weekdays = parseWeekdays(text)
  if (weekdays !== null) return { fields: `* * ${weekdays.field}`, words: weekdays.words }
  return parseDayInterval(text) ?? parseDaysOfMonth(text)
}

/** Parses text such as `every 3 days`, `every other day`, `every 2 weeks on monday` or `every other friday`. */
function parseDayInterval(text: string): Days | null {
  const found = /^every (?:(\d+|other|second)(?:nd|rd|th)? (days?|weeks?)(?: on (\S+))?|other (\S+))$/.exec(
    text,
  )
  if (found === null) return null
  const [, input = 'other', unit = 'weeks', dayName = found[4]] = found
  const count = /^\d/.test(input) ? Number(input) : 2
  const everyDays = unit.startsWith('week') ? count * 7 : count
  if (everyDays < 1 || everyDays > MAX_INTERVAL_DAYS)
    throw invalidSchedule(`Use an interval of 1 to ${MAX_INTERVAL_DAYS} days.`)
  if (dayName === undefined)
    return everyDays === 1 ? parseDays('') : { fields: '* * *', words: `every ${everyDays} days`, everyDays }
  const day = dayNumber(dayName)
  if (day === -1 || !unit.startsWith('week')) return null
  if (count === 1) return parseDays(dayName)
  return { fields: `* * ${day}`, words: `every ${count} weeks on ${DAY_NAMES[day]}`, everyDays }
}

/** Parses text such as `monthly on the 1st and 15th`, `last day of the month` or `first monday of every month`. */
function parseDaysOfMonth(text: string): Days | null {
  const monthly = '(?:monthly|(?:every|each|once a) month)'
  const daysText = new RegExp(`^${monthly}$`).test(text)
    ? '1st'
    : (
        new RegExp(`^(?:monthly )?(?:on |every )?(?:the )?(.+) of (?:the|each|every) month$`).exec(text) ??
        new RegExp(`^${monthly},? on (?:the |day )?(.+)$`).exec(text)
      )?.[1]
  if (daysText === undefined) return null
  if (/^last(?: day)?$/.test(daysText)) return { fields: 'L * *', words: 'last day of the month' }
  const [, week = '', dayName = ''] = /^(\w+) (\w+)$/.exec(daysText) ?? []
  const day = dayNumber(dayName)
  if (day !== -1) {
    const nth = WEEKS_OF_MONTH.findIndex((word, index) => week === word || week === ordinal(index + 1)) + 1
    if (nth === 0 && week !== 'last') return null
    const words = `${WEEKS_OF_MONTH[nth - 1] ?? 'last'} ${DAY_NAMES[day]} of the month`
    return { fields: `* * ${day}${nth === 0 ? 'L' : `#${nth}`}`, words }
  }
  const days = daysText
    .replace(/ day$/, '')
    .split(LIST_SEPARATOR)
    .map((word) => (word === 'first' ? 1 : Number(/^(?:the )?(\d{1,2})(?:st|nd|rd|th)?$/.exec(word)?.[1])))
  if (!days.every((each) => each >= 1 && each <= 31)) return null
  const sorted = sortedUnique(days)
  return { fields: `${sorted.join()} * *`, words: `${formatList(sorted.map(ordinal))} of the month` }
}

/** Parses text such as `weekdays`, `mon,wed,fri` or `monday to friday`. Empty text means every day. */
function parseWeekdays(text: string): CronField | null {
  if (/^(?:|daily|(?:every ?|each |once a )day)$/.test(text)) return { field: '*', words: 'daily' }
  const list = text
    .replace(/^(?:weekly|(?:every|each|once a) week)(?:$| on )/, (prefix) => (prefix === text ? 'sun' : ''))
    .replace(/^(?:every|each|on|from) /, '')
    .replace(/\b(?:week|work)days?\b/, 'mon-fri')
    .replace(/\bweekends?\b/, 'sat-sun')
    .replace(/ (?:to|through|thru) | ?[-–] ?/g, '-')
  const days = new Set<number>()
  for (const range of list.split(/,? and |, ?| /)) {
    const [first = -1, last = first, ...extra] = range.split('-').map(dayNumber)
    if (first === -1 || last === -1 || extra.length > 0) return null
    for (let step = 0; step <= (last - first + 7) % 7; step += 1) days.add((first + step) % 7)
  }
  const fromMonday = [1, 2, 3, 4, 5, 6, 0].filter((day) => days.has(day))
  const field = fromMonday.join()
  if (days.size === 7) return { field: '*', words: 'daily' }
  if (field === '1,2,3,4,5') return { field: '1-5', words: 'weekdays' }
  if (field === '6,0') return { field: '0,6', words: 'weekends' }
  return { field, words: fromMonday.map((day) => `${DAY_NAMES[day]}s`).join(', ') }
}

/** Returns the cron number of a weekday, such as 1 for `mon`, `monday` or `mondays`. Returns -1 for other words. */
const dayNumber = (word: string): number =>
  word.length < 3 ? -1 : DAY_NAMES.findIndex((name) => `${name.toLowerCase()}s`.startsWith(word))

interface Time {
  readonly hour: number
  readonly minute: number
  /**
   * True if the time could be am or pm, as with `5`, `5:00` or `11`. Times such as `05:00` and `11:00` count
   * as 24-hour format.
   */
  readonly isAmbiguous: boolean
  /**
   * True if a phrase such as `every night` can make this a pm time. Unlike `isAmbiguous`, this includes
   * `11:00`, because `every night at 11:00` means 23:00.
   */
  readonly mayBePm: boolean
  readonly isPm: boolean
}

/** Parses text such as `8`, `08:00`, `8.30`, `8 pm` or `noon`. */
function parseTime(text: string): Time {
  if (text === 'noon' || text === 'midnight') return parseTime(text === 'noon' ? '12 pm' : '12 am')
  const [, digits = '', minutes = '0', meridiem] = /^(\d+)(?:[:.](\d+))? ?(am|pm)?$/.exec(text) ?? []
  const [input, minute] = [Number(digits), Number(minutes)]
  if (minute > 59 || (meridiem === undefined ? input > 23 : input < 1 || input > 12))
    throw invalidSchedule(`${text} is not a time of day.`)
  const hour = meridiem === undefined ? input : (input % 12) + (meridiem === 'pm' ? 12 : 0)
  const mayBePm = meridiem === undefined && input <= 12 && !digits.startsWith('0')
  return { hour, minute, mayBePm, isAmbiguous: mayBePm && !/^\d\d[:.]/.test(text), isPm: meridiem === 'pm' }
}

/**
 * Infers am or pm by assuming that the times are in ascending order: `9 to 5` ends at 17:00, and `1 to 5 pm`
 * starts at 13:00. After a time in 24-hour format, the next hour is taken literally, so `22 to 11` ends at
 * 11:00.
 */
function resolveHours(times: readonly Time[]): Time[] {
  const resolved: Time[] = []
  for (const [index, time] of times.entries()) {
    const afternoon = time.hour + 12
    const previous = resolved.at(-1)?.hour ?? -1
    const wouldGoBack = time.hour <= previous && afternoon > previous && (times[index - 1]?.hour ?? 0) <= 12
    const precedesPm =
      time.hour < 6 && times.slice(index + 1).some(({ isPm, hour }) => isPm && afternoon < hour)
    resolved.push(time.isAmbiguous && (wouldGoBack || precedesPm) ? { ...time, hour: afternoon % 24 } : time)
  }
  return resolved
}

export const formatTimeOfDay = ({ hour, minute }: Pick<Time, 'hour' | 'minute'>): string =>
  `${String(hour).padStart(2, '0')}:${String(minute).padStart(2, '0')}`

const formatList = (items: readonly string[]): string => items.join(', ').replace(/, (?=[^,]*$)/, ' and ')

const sortedUnique = (numbers: readonly number[]): number[] => [...new Set(numbers)].sort((a, b) => a - b)

const ordinal = (day: number): string =>
  `${day}${day > 10 && day < 20 ? 'th' : (['th', 'st', 'nd', 'rd'][day % 10] ?? 'th')}`
