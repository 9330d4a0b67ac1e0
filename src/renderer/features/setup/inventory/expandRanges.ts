// Expands the ranges in an Ansible host pattern, such as `node[01:03]`, `db-[a:c]` or `node[1:9:2]`.
import { MAX_SETUP_SERVERS, TOO_MANY_SERVERS } from '#shared/model/setup/setupChoices.ts'

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ'
/** Does not match an IPv6 address in brackets, which has `::` or more than two colons. */
const RANGE = /\[(\w*):(\w+)(?::(\d+))?\]/

export const hasRange = (pattern: string): boolean => RANGE.test(pattern)

/** Returns an error message if a range is invalid or too large. */
export function expandRanges(pattern: string): readonly string[] | string {
  let names = [pattern]
  for (const [range, from = '', to = '', stepText = '1'] of pattern.matchAll(new RegExp(RANGE, 'g'))) {
    const isAlphabetic = /^[a-z]:[a-z]$/i.test(`${from}:${to}`)
    const toNumber = (bound: string) => (isAlphabetic ? LETTERS.indexOf(bound) : Number(bound))
    const step = Number(stepText)
    const length = Math.floor((toNumber(to) - toNumber(from)) / step) + 1
    if (!Number.isFinite(length) || length < 1) return 'Use an ascending range, such as [1:3] or [a:c].'
    if (names.length * length > MAX_SETUP_SERVERS) return TOO_MANY_SERVERS
    const values = Array.from({ length }, (_, index) => toNumber(from) + index * step).map((value) =>
      isAlphabetic ? LETTERS.charAt(value) : String(value).padStart(from.length, '0'),
    )
    names = names.flatMap((name) => values.map((value) => name.replace(range, value)))
  }
  return names
}
