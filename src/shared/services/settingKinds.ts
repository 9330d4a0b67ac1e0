// The value types of service settings: how each is validated, parsed and formatted.
import { z } from 'zod'
import { cores, memory } from './flagWords.ts'
import { listOf, numberOf, textOf } from '../util/json.ts'
import { shellLine, shlexJoin } from '../text/shellQuote.ts'
import { shellWords } from '../text/shellWords.ts'
import { preciseBytes, formatDuration, parseBytes, parseCpus, parseDuration } from '../text/units.ts'

/** Either the parsed value (null if not set) or a validation message. */
export type Read = { readonly value: unknown } | { readonly problem: string }

interface Kind {
  readonly schema: z.ZodType
  /** Formats the value for the Docker CLI. */
  readonly flag: (value: unknown) => string
  /** Formats the value for display. */
  readonly shown: (value: unknown) => string
  /** Formats the value for a form field. `parse` is the inverse. */
  readonly typed: (value: unknown) => string
  readonly read: (typed: string) => Read
}

const amount =
  (parse: (text: string) => number | null, problem: string) =>
  (typed: string): Read => {
    if (typed.trim() === '') return { value: null }
    const value = parse(typed)
    return value === null ? { problem } : { value }
  }
const parseWhole = (text: string): number | null => (/^-?\d+$/.test(text.trim()) ? Number(text) : null)
const parsePercent = (text: string): number | null => {
  const number = Number(text)
  return number >= 0 && number <= 100 ? number / 100 : null
}
const words = (typed: string): Read => {
  const result = shellWords(typed)
  return 'words' in result ? { value: result.words } : { problem: result.problem }
}

const text = z.string().max(65_536)
const whole = z.number().int().min(0)
const plain = (value: unknown): string => (typeof value === 'string' ? value : String(value))

export const kinds = {
  text: {
    schema: text,
    flag: textOf,
    shown: plain,
    typed: textOf,
    read: (typed) => ({ value: typed.trim() || null }),
  },
  choice: { schema: text, flag: textOf, shown: plain, typed: textOf, read: (typed) => ({ value: typed }) },
  switch: {
    schema: z.boolean(),
    flag: (value) => String(value === true),
    shown: (value) => (value === true ? 'yes' : 'no'),
    typed: String,
    read: (typed) => ({ value: typed === 'true' }),
  },
  count: {
    schema: whole,
    flag: (value) => String(numberOf(value)),
    shown: plain,
    typed: String,
    read: amount(parseWhole, 'Enter a whole number.'),
  },
  ratio: {
    schema: z.number().min(0).max(1),
    flag: (value) => String(numberOf(value)),
    shown: (value) => `${Math.round(numberOf(value) * 100)}%`,
    // Rounds away floating-point error: 0.07 * 100 is slightly more than 7.
    typed: (value) => String(Number((numberOf(value) * 100).toFixed(6))),
    read: amount(parsePercent, 'Enter a percentage between 0 and 100.'),
  },
  duration: {
    schema: whole,
    flag: (value) => formatDuration(numberOf(value)),
    shown: (value) => formatDuration(numberOf(value)),
    typed: (value) => formatDuration(numberOf(value)),
    read: amount(parseDuration, 'Enter a duration such as 10s or 1m30s.'),
  },
  cores: {
    schema: whole,
    flag: (value) => cores(numberOf(value)),
    shown: (value) => cores(numberOf(value)),
    typed: (value) => cores(numberOf(value)),
    read: amount(parseCpus, 'Enter a number of cores, such as 0.5 or 2.'),
  },
  bytes: {
    schema: whole,
    flag: (value) => memory(numberOf(value)),
    shown: (value) => preciseBytes(numberOf(value)),
    typed: (value) => wholeSize(numberOf(value)),
    read: amount(parseBytes, 'Enter a size such as 512MiB or 2GiB.'),
  },
  /** A command line. */
  words: {
    schema: z.array(text).max(1000),
    flag: (value) => shlexJoin(listOf(value).map(textOf)),
    shown: (value) => shellLine(listOf(value).map(textOf)),
    typed: (value) => shellLine(listOf(value).map(textOf)),
    read: words,
  },
  /** A list whose items are added and removed with separate flags. */
  texts: {
    schema: z.array(text).max(1000),
    flag: plain,
    shown: (value) => listOf(value).map(textOf).join(', '),
    typed: (value) => listOf(value).map(textOf).join(', '),
    read: (typed) => ({
      value: typed
        .split(',')
        .map((each) => each.trim())
        .filter(Boolean),
    }),
  },
} as const satisfies Record<string, Kind>

export type KindName = keyof typeof kinds

/** 1073741824 → `1 GiB`. Uses the largest unit that divides evenly, so no precision is lost. */
function wholeSize(bytes: number): string {
  const units = [
    ['GiB', 1024 ** 3],
    ['MiB', 1024 ** 2],
    ['KiB', 1024],
  ] as const
  const found = units.find(([, size]) => bytes % size === 0)
  return found === undefined ? String(bytes) : `${bytes / found[1]} ${found[0]}`
}
