// Finds search matches in a log line. Matching runs in a worker (searchWorker.ts), because a runaway regular
// expression can only be stopped by terminating its thread.
import { RegExpSyntaxError, RegExpValidator } from '@eslint-community/regexpp'

export interface LogSearch {
  readonly text: string
  readonly isRegex: boolean
  readonly matchCase: boolean
}

/**
 * The offsets of the matches in a line, as `[start, end, start, end, …]`. Zero-length matches are omitted, so
 * the array is empty for a pattern such as `^`.
 */
export type Hits = readonly number[]

const MAX_HITS_PER_LINE = 500

/** @throws SyntaxError if the pattern is invalid; check with `findPatternError` first */
export const toRegExp = ({ text, isRegex, matchCase }: LogSearch): RegExp =>
  new RegExp(isRegex ? text : text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), matchCase ? 'g' : 'gi')

/** Returns null if the line does not match. */
export function findHits(expression: RegExp, line: string): Hits | null {
  const hits: number[] = []
  let matchCount = 0
  for (const match of line.matchAll(expression)) {
    matchCount += 1
    if (match[0] !== '') hits.push(match.index, match.index + match[0].length)
    if (matchCount >= MAX_HITS_PER_LINE) break
  }
  return matchCount === 0 ? null : hits
}

export interface PatternError {
  /** For example, `Unterminated group`. */
  readonly reason: string
  /** The zero-based index of the offending character. */
  readonly at: number
}

export function findPatternError(search: LogSearch): PatternError | null {
  if (!search.isRegex) return null
  try {
    toRegExp(search)
    return null
  } catch (error) {
    const reason = error instanceof Error ? error.message.replace(/^.*\/[a-z]*: /s, '') : ''
    return { reason, at: Math.max(0, findErrorIndex(search.text) - 1) }
  }
}

/** The browser's SyntaxError does not say where a pattern is invalid, so a parser library finds the index. */
function findErrorIndex(pattern: string): number {
  try {
    new RegExpValidator().validatePattern(pattern)
  } catch (error) {
    if (error instanceof RegExpSyntaxError) return error.index
  }
  return pattern.length
}
