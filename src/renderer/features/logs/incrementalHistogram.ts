// Computes the histogram above a log: line counts by time and level.
import { binarySearch } from './binarySearch.ts'
import type { DisplayLine } from './logBuffer.ts'
import { countDroppedLines } from './logView.ts'

type Kind = 'error' | 'warn' | 'hit'
const kinds: readonly Kind[] = ['error', 'warn', 'hit']

export interface HistogramBin {
  readonly from: number
  readonly to: number
  /** Line counts by category. During a search, non-matching lines count as `rest`. */
  readonly counts: Readonly<Record<Kind | 'rest', number>>
}

type IsHit = ((line: DisplayLine) => boolean) | null

/**
 * Caches its counts between calls, so that only new log lines have to be counted. All lines are recounted
 * when the search changes.
 */
export class IncrementalHistogram {
  #lines: readonly DisplayLine[] = []
  #isHit: IsHit = null
  /**
   * Running totals for each kind of line. The number of such lines in the index range [a, b) is
   * `sums[b] - sums[a]`.
   */
  #prefixSums: Record<Kind, number[]> = { error: [0], warn: [0], hit: [0] }

  /** Divides the time between the first and last line into `bins` equal intervals. Empty if there are no lines. */
  of(lines: readonly DisplayLine[], bins: number, isHit: IsHit): readonly HistogramBin[] {
    this.#count(lines, isHit)
    const first = lines[0]
    const last = lines.at(-1)
    if (first === undefined || last === undefined) return []
    const width = Math.max(1, (last.ms - first.ms + 1) / bins)
    let from = 0
    return Array.from({ length: bins }, (_, index) => {
      const end = first.ms + (index + 1) * width
      const to =
        index === bins - 1
          ? lines.length
          : binarySearch(from, lines.length, (line) => (lines[line]?.ms ?? 0) >= end)
      const countOf = (kind: Kind): number =>
        (this.#prefixSums[kind][to] ?? 0) - (this.#prefixSums[kind][from] ?? 0)
      const counts = { error: countOf('error'), warn: countOf('warn'), hit: countOf('hit') }
      const rest = to - from - counts.error - counts.warn - counts.hit
      from = to
      return { from: end - width, to: end, counts: { ...counts, rest } }
    })
  }

  #count(lines: readonly DisplayLine[], isHit: IsHit): void {
    const dropped = isHit === this.#isHit ? countDroppedLines(this.#lines, lines) : null
    if (dropped === null) this.#prefixSums = { error: [0], warn: [0], hit: [0] }
    else if (dropped > 0) for (const kind of kinds) this.#prefixSums[kind].splice(0, dropped)
    const { error, warn, hit } = this.#prefixSums
    for (let index = error.length - 1; index < lines.length; index++) {
      const line = lines[index]
      const kind = line === undefined ? 'rest' : kindOf(line, isHit)
      error.push((error[index] ?? 0) + (kind === 'error' ? 1 : 0))
      warn.push((warn[index] ?? 0) + (kind === 'warn' ? 1 : 0))
      hit.push((hit[index] ?? 0) + (kind === 'hit' ? 1 : 0))
    }
    this.#lines = lines
    this.#isHit = isHit
  }
}

function kindOf(line: DisplayLine, isHit: IsHit): Kind | 'rest' {
  if (isHit?.(line) === false) return 'rest'
  if (line.level === 'error' || line.level === 'warn') return line.level
  return isHit === null ? 'rest' : 'hit'
}
