// Formatters for numbers, times and names.
import { joinNames } from '#shared/text/strings.ts'

// Intl formatters are reused, because creating one is about 100 times slower than formatting a value.
const countFormat = new Intl.NumberFormat('en-US')
const clockFormat = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' })
const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })
const exactFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })

const binaryUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const

/** Formats a size as `18 GiB`, `1.5 MiB` or `0 B`. Values under 10 keep one decimal. */
export function formatBytes(bytes: number): string {
  let value = bytes
  let unit = 0
  while (value >= 1024 && unit < binaryUnits.length - 1) {
    value /= 1024
    unit += 1
  }
  return `${oneDecimal(value, unit > 0)} ${binaryUnits[unit] ?? 'B'}`
}

/** Formats NanoCPUs as `4 cores`, `1 core` or `0.5 cores`. */
export function formatCores(nanoCpus: number): string {
  const cores = Math.round((nanoCpus / 1e9) * 100) / 100
  return `${formatCount(cores)} ${cores === 1 ? 'core' : 'cores'}`
}

/** Formats a duration as `500 ms`, `10 s` or `1 min 30 s`. */
export function formatNanoseconds(nanoseconds: number): string {
  const ms = nanoseconds / 1e6
  if (ms < 1000) return `${formatCount(Math.round(ms))} ms`
  return formatSeconds(ms / 1000)
}

/** Formats a duration with at most two units, such as `38 s`, `1 min 12 s` or `2 h 5 min`. */
export function formatSeconds(seconds: number): string {
  const whole = Math.round(seconds)
  if (whole < 60) return `${whole} s`
  if (whole < 3600) return twoUnits(whole, 60, 'min', 1, 's')
  if (whole < 86_400) return twoUnits(whole, 3600, 'h', 60, 'min')
  return twoUnits(whole, 86_400, 'd', 3600, 'h')
}

/**
 * Formats the time since `iso` with a single unit, such as `18 min` or `6 d`. Returns a dash for an invalid date.
 * @param now the current time in epoch milliseconds
 */
export function formatAge(iso: string, now: number): string {
  const at = Date.parse(iso)
  if (Number.isNaN(at)) return '–'
  const seconds = Math.max(0, Math.floor((now - at) / 1000))
  if (seconds < 5) return 'now'
  if (seconds < 60) return `${seconds} s`
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)} h`
  return `${formatCount(Math.floor(seconds / 86_400))} d`
}

/** Formats the time remaining until a timestamp, such as `in 15 h`. */
export function formatTimeUntil(iso: string, now: number): string {
  const minutes = Math.round((Date.parse(iso) - now) / 60_000)
  if (minutes < 1) return 'now'
  if (minutes < 60) return `in ${minutes} min`
  return minutes < 48 * 60 ? `in ${Math.round(minutes / 60)} h` : `in ${Math.round(minutes / 1440)} d`
}

/** The exact local time, as in `20 Nov 2026, 14:04:11`. */
export function formatExact(iso: string): string {
  const at = new Date(iso)
  if (Number.isNaN(at.getTime())) return iso
  return exactFormat.format(at)
}

/** The local time, such as `14:02`, preceded by the date if it is not today. */
export function formatClock(iso: string): string {
  const at = new Date(iso)
  const isToday = at.toDateString() === new Date().toDateString()
  return isToday ? clockFormat.format(at) : `${dayFormat.format(at)}, ${clockFormat.format(at)}`
}

/** Adds thousands separators, as in `1,284,112`. */
export const formatCount = (value: number): string => countFormat.format(value)

/** Formats a count with its noun, such as `1 task` or `4 tasks`. Pass `plural` for irregular nouns. */
export const formatPlural = (count: number, singular: string, plural = `${singular}s`): string =>
  `${formatCount(count)} ${count === 1 ? singular : plural}`

export const formatList = joinNames

/** Shortens an ID to 12 characters, as the Docker CLI does. */
export const shortId = (id: string): string => id.slice(0, 12)

/** The initials of the first two words, or the first two letters of a single word. */
export function clusterInitials(name: string): string {
  // IP addresses are best distinguished by their last octet.
  const last = /^(?:\d{1,3}\.){3}(\d{1,3})$/.exec(name)?.[1]
  if (last !== undefined) return last.slice(-2)
  const words = name.split(/[^\p{L}\p{N}]+/u).filter((word) => word !== '')
  const [first = '', second = ''] = words
  const letters = second === '' ? first.slice(0, 2) : first.slice(0, 1) + second.slice(0, 1)
  return letters.toUpperCase()
}

export { imageParts } from '#shared/text/imageParts.ts'

function oneDecimal(value: number, allowed: boolean): string {
  if (!allowed || value >= 10 || Number.isInteger(value)) return formatCount(Math.round(value))
  return (Math.round(value * 10) / 10).toString()
}

function twoUnits(value: number, size: number, unit: string, smallerSize: number, smaller: string): string {
  const rest = Math.floor((value % size) / smallerSize)
  return `${formatCount(Math.floor(value / size))} ${unit}${rest === 0 ? '' : ` ${rest} ${smaller}`}`
}
