// Parses durations and sizes exactly as Go's time package and Docker's go-units do.

const units: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
}

/** Parses `1h2m3.5s`, `-1s` or `0` to nanoseconds. Returns null if invalid. */
export function parseGoDuration(text: string): number | null {
  if (/^[-+]?0$/.test(text)) return 0
  if (!/^[-+]?(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+$/.test(text)) return null
  let total = 0n
  for (const [, whole = '', fraction = '', unit = ''] of text.matchAll(
    /(\d*)\.?(\d*)(ns|us|µs|μs|ms|s|m|h)/g,
  )) {
    const size = units[unit] ?? 0n
    total += BigInt(whole === '' ? '0' : whole) * size
    const digits = fraction.slice(0, 18)
    if (digits !== '') total += (BigInt(digits) * size) / 10n ** BigInt(digits.length)
  }
  if (total >= 2n ** 63n) return null
  return Number(text.startsWith('-') ? -total : total)
}

const sizes: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  k: 2 ** 10,
  m: 2 ** 20,
  g: 2 ** 30,
  t: 2 ** 40,
  p: 2 ** 50,
}

/**
 * Parses sizes such as `512m`, `1.5GiB` and `64 MB`. Also accepts `512Mi`, which Docker CLI 28+ rejects.
 * Returns null if the size is invalid.
 */
export function ramInBytes(text: string): number | null {
  const [, numberText = '', suffix = ''] = /^(.*[\d.]) ?(b|[kmgtp]i?b?)?$/i.exec(text) ?? []
  const amount = parseDecimal(numberText)
  if (amount === null || amount < 0) return null
  const bytes = amount * (sizes[suffix.charAt(0).toLowerCase()] ?? 1)
  return Number.isFinite(bytes) ? Math.trunc(bytes) : null
}

/** Parses numbers such as `2`, `-0.5` and `1e3`. Returns null if the text is not a decimal number. */
export const parseDecimal = (text: string): number | null =>
  /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d{1,2})?$/i.test(text) ? Number(text) : null
