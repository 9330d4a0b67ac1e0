// The value types of service settings: how each is validated, parsed and formatted.
import { z } from 'zod'
import { formatNanoCpus, memoryFlag } from './flagValues.ts'
import { listOf, numberOf, textOf } from '../util/json.ts'
import { shellLine, shlexJoin } from '../text/shellQuote.ts'
import { shellWords } from '../text/shellWords.ts'
import { formatPreciseBytes, formatDuration, parseBytes, parseCpus, parseDuration } from '../text/units.ts'

/** Either the parsed value (null if not set) or a validation message. */
export type ParseResult = { readonly value: unknown } | { readonly problem: string }

interface SettingKind {
  readonly schema: z.ZodType
  /** Formats the value for the Docker CLI. */
  readonly flag: (value: unknown) => string
  readonly format: (value: unknown) => string
  /** Formats the value for a form field. `parse` is the inverse. */
  readonly toInput: (value: unknown) => string
  readonly parse: (input: string) => ParseResult
}

const numberParser =
  (parse: (text: string) => number | null, problem: string) =>
  (input: string): ParseResult => {
    if (input.trim() === '') return { value: null }
    const value = parse(input)
    return value === null ? { problem } : { value }
  }
const parseInteger = (text: string): number | null => (/^-?\d+$/.test(text.trim()) ? Number(text) : null)
const parsePercent = (text: string): number | null => {
  const number = Number(text)
  return number >= 0 && number <= 100 ? number / 100 : null
}
const parseWords = (input: string): ParseResult => {
  const result = shellWords(input)
  return 'words' in result ? { value: result.words } : { problem: result.problem }
}

const text = z.string().max(65_536)
const nonNegativeInt = z.number().int().min(0)
const toText = (value: unknown): string => (typeof value === 'string' ? value : String(value))

export const settingKinds = {
  text: {
    schema: text,
    flag: textOf,
    format: toText,
    toInput: textOf,
    parse: (input) => ({ value: input.trim() || null }),
  },
  choice: {
    schema: text,
    flag: textOf,
    format: toText,
    toInput: textOf,
    parse: (input) => ({ value: input }),
  },
  switch: {
    schema: z.boolean(),
    flag: (value) => String(value === true),
    format: (value) => (value === true ? 'yes' : 'no'),
    toInput: String,
    parse: (input) => ({ value: input === 'true' }),
  },
  count: {
    schema: nonNegativeInt,
    flag: (value) => String(numberOf(value)),
    format: toText,
    toInput: String,
    parse: numberParser(parseInteger, 'Enter a whole number.'),
  },
  ratio: {
    schema: z.number().min(0).max(1),
    flag: (value) => String(numberOf(value)),
    format: (value) => `${Math.round(numberOf(value) * 100)}%`,
    // Rounds away floating-point error: 0.07 * 100 is slightly more than 7.
    toInput: (value) => String(Number((numberOf(value) * 100).toFixed(6))),
    parse: numberParser(parsePercent, 'Enter a percentage between 0 and 100.'),
  },
  duration: {
    schema: nonNegativeInt,
    flag: (value) => formatDuration(numberOf(value)),
    format: (value) => formatDuration(numberOf(value)),
    toInput: (value) => formatDuration(numberOf(value)),
    parse: numberParser(parseDuration, 'Enter a duration such as 10s or 1m30s.'),
  },
  cores: {
    schema: nonNegativeInt,
    flag: (value) => formatNanoCpus(numberOf(value)),
    format: (value) => formatNanoCpus(numberOf(value)),
    toInput: (value) => formatNanoCpus(numberOf(value)),
    parse: numberParser(parseCpus, 'Enter a number of cores, such as 0.5 or 2.'),
  },
  bytes: {
    schema: nonNegativeInt,
    flag: (value) => memoryFlag(numberOf(value)),
    format: (value) => formatPreciseBytes(numberOf(value)),
    toInput: (value) => formatExactSize(numberOf(value)),
    parse: numberParser(parseBytes, 'Enter a size such as 512MiB or 2GiB.'),
  },
  /** A command line. */
  words: {
    schema: z.array(text).max(1000),
    flag: (value) => shlexJoin(listOf(value).map(textOf)),
    format: (value) => shellLine(listOf(value).map(textOf)),
    toInput: (value) => shellLine(listOf(value).map(textOf)),
    parse: parseWords,
  },
  /** A list of strings. The CLI changes it item by item, with flags such as `--dns-add` and `--dns-rm`. */
  texts: {
    schema: z.array(text).max(1000),
    flag: toText,
    format: (value) => listOf(value).map(textOf).join(', '),
    toInput: (value) => listOf(value).map(textOf).join(', '),
    parse: (input) => ({
      value: input
        .split(',')
        .map((each) => each.trim())
        .filter(Boolean),
    }),
  },
} as const satisfies Record<string, SettingKind>

export type KindName = keyof typeof settingKinds

/** 1073741824 → `1 GiB`. Uses the largest unit that divides evenly, so no precision is lost. */
function formatExactSize(bytes: number): string {
  const units = [
    ['GiB', 1024 ** 3],
    ['MiB', 1024 ** 2],
    ['KiB', 1024],
  ] as const
  const found = units.find(([, size]) => bytes % size === 0)
  return found === undefined ? String(bytes) : `${bytes / found[1]} ${found[0]}`
}
