// Computes the histogram above a log: line counts by time and level.
import { firstIndex } from './firstIndex.ts'
import type { ShownLine } from './logBuffer.ts'
import { droppedSince } from './logView.ts'

type Kind = 'error' | 'warn' | 'hit'
const kinds: readonly Kind[] = ['error', 'warn', 'hit']

export interface HistogramBin {
  readonly from: number
  readonly to: number
  /** With a search, all lines that do not match are `rest`. */
  readonly counts: Readonly<Record<Kind | 'rest', number>>
}

type IsHit = ((line: ShownLine) => boolean) | null

/** Processes only new lines while the search is unchanged. */
export class GrowingHistogram {
  #lines: readonly ShownLine[] = []
  #isHit: IsHit = null
  /** Prefix sums: the number of lines of each kind before each index, with a final entry for the total. */
  #before: Record<Kind, number[]> = { error: [0], warn: [0], hit: [0] }

  /** Divides the time between the first and last line into `bins` equal intervals. Empty if there are no lines. */
  of(lines: readonly ShownLine[], bins: number, isHit: IsHit): readonly HistogramBin[] {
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
          : firstIndex(from, lines.length, (line) => (lines[line]?.ms ?? 0) >= end)
      const of = (kind: Kind): number => (this.#before[kind][to] ?? 0) - (this.#before[kind][from] ?? 0)
      const counts = { error: of('error'), warn: of('warn'), hit: of('hit') }
      const rest = to - from - counts.error - counts.warn - counts.hit
      from = to
      return { from: end - width, to: end, counts: { ...counts, rest } }
    })
  }

  #count(lines: readonly ShownLine[], isHit: IsHit): void {
    const dropped = isHit === this.#isHit ? droppedSince(this.#lines, lines) : null
    if (dropped === null) this.#before = { error: [0], warn: [0], hit: [0] }
    else if (dropped > 0) for (const kind of kinds) this.#before[kind].splice(0, dropped)
    const { error, warn, hit } = this.#before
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

function kindOf(line: ShownLine, isHit: IsHit): Kind | 'rest' {
  if (isHit?.(line) === false) return 'rest'
  if (line.level === 'error' || line.level === 'warn') return line.level
  return isHit === null ? 'rest' : 'hit'
}
