// Chart layout calculations: axis ranges, sample lookup, data gaps and label placement.
import type { Values } from './LinePlot.tsx'

const roundSteps = [1, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10]

/** Rounds `highest` up to an axis maximum, such that the top and middle labels are both round numbers. */
export function roundAxisMax(highest: number): number {
  if (highest <= 0) return 1
  const power = 10 ** Math.floor(Math.log10(highest / 2))
  const step = roundSteps.find((each) => each * power >= highest / 2 - power / 1e9) ?? 10
  // Removes floating-point noise.
  return Number((step * power * 2).toPrecision(6))
}

/** Rounds `highest` up to a round size in binary units, such as 768 MiB or 1.5 GiB. The minimum is 1 KiB. */
export function roundBytesAxisMax(highest: number): number {
  if (highest <= 1024) return 1024
  const power = 2 ** Math.floor(Math.log2(highest))
  return highest <= power ? power : highest <= power * 1.5 ? power * 1.5 : power * 2
}

/** Returns 0 if there are no values. */
export const highestOf = (lines: readonly Values[]): number =>
  lines.reduce(
    (overall, values) => values.reduce<number>((max, value) => Math.max(max, value ?? 0), overall),
    0,
  )

/** Returns the index of the time that is nearest to `at`. The times must be evenly spaced. */
export function nearestIndex(times: readonly number[], at: number): number {
  const first = times[0] ?? 0
  const step = ((times.at(-1) ?? 0) - first) / Math.max(1, times.length - 1)
  return step <= 0 ? 0 : Math.max(0, Math.min(times.length - 1, Math.round((at - first) / step)))
}

export interface Gap {
  readonly from: number
  readonly to: number
}

/** Finds the ranges in which no line has data. A single missing sample does not count. */
export function findGaps(times: readonly number[], lines: readonly Values[]): readonly Gap[] {
  const gaps: Gap[] = []
  let start: number | null = null
  for (const [index, time] of times.entries()) {
    const isEmpty = lines.every((values) => (values[index] ?? null) === null)
    if (isEmpty) start ??= index
    const isEnd = index === times.length - 1
    if (start === null || (isEmpty && !isEnd)) continue
    const missing = index - start + (isEmpty ? 1 : 0)
    // Draw the gap between the known samples on either side.
    if (missing > 1) gaps.push({ from: times[Math.max(0, start - 1)] ?? time, to: time })
    start = null
  }
  return gaps
}

export interface SeriesStats {
  readonly last: number | null
  readonly lowest: number
  readonly mean: number
  readonly highest: number
}

/** Returns null if the series has no values. */
export function getSeriesStats(values: Values): SeriesStats | null {
  const measuredValues = values.filter((value) => value !== null)
  if (measuredValues.length === 0) return null
  return {
    last: values.at(-1) ?? null,
    lowest: Math.min(...measuredValues),
    mean: measuredValues.reduce((sum, value) => sum + value, 0) / measuredValues.length,
    highest: Math.max(...measuredValues),
  }
}

/**
 * Moves labels so that they are at least `minGap` apart and stay within `height`. Positions are measured from
 * the bottom of the chart.
 */
export function spreadOut(positions: readonly number[], minGap: number, height: number): readonly number[] {
  const order = positions.map((_, index) => index).sort((a, b) => (positions[a] ?? 0) - (positions[b] ?? 0))
  const spread = [...positions]
  let lowest = 0
  for (const index of order) {
    spread[index] = Math.max(lowest, positions[index] ?? 0)
    lowest = (spread[index] ?? 0) + minGap
  }
  let highest = height
  for (const index of order.toReversed()) {
    spread[index] = Math.min(highest, spread[index] ?? 0)
    highest = (spread[index] ?? 0) - minGap
  }
  return spread
}

/**
 * True if the values near sample `index` are mostly in the lower half of the chart. The tooltip then goes in
 * the upper half, where it covers less data.
 */
export function isUpperHalfFree(
  lines: readonly { readonly values: Values }[],
  index: number,
  top: number,
): boolean {
  const reach = Math.ceil((lines[0]?.values.length ?? 0) / 4)
  const nearbyValues = lines.flatMap(({ values }) =>
    values.slice(Math.max(0, index - reach), index + reach).filter((value) => value !== null),
  )
  return nearbyValues.filter((value) => value > top / 2).length <= nearbyValues.length / 2
}

const MERGE_DISTANCE_PERCENT = 2.5

interface PositionedMarker {
  readonly xPercent: number
  readonly label: string
  readonly text: string
}

/** Merges markers for nearly simultaneous events, such as a deploy of several services. */
export function mergeMarks<Mark extends PositionedMarker>(marks: readonly Mark[]): readonly Mark[] {
  const groups: [Mark, ...Mark[]][] = []
  for (const mark of marks.toSorted((a, b) => a.xPercent - b.xPercent)) {
    const last = groups.at(-1)
    if (last !== undefined && mark.xPercent - last[0].xPercent < MERGE_DISTANCE_PERCENT) last.push(mark)
    else groups.push([mark])
  }
  return groups.map((group) => {
    const [first] = group
    if (group.length === 1) return first
    const isSame = group.every(({ label }) => label === first.label)
    return {
      ...first,
      label: isSame ? first.label : `${group.length} changes`,
      text: group.map(({ text }) => text).join('; '),
    }
  })
}

/** Estimated text widths, as percentages of the width of a small chart. */
const CHAR_WIDTH_PERCENT = 1.6
const MAX_LABEL_WIDTH_PERCENT = 26

/**
 * Assigns each label to a row so that no labels overlap.
 * @param marks the labels. `xPercent` is an X position in percent. A label is drawn to the right of that position
 * if `isAfter` is set, and to the left otherwise.
 */
export function labelRows(
  marks: readonly { readonly xPercent: number; readonly label: string; readonly isAfter: boolean }[],
): readonly number[] {
  const occupiedRanges: { readonly from: number; readonly until: number }[][] = []
  return marks.map(({ xPercent, label, isAfter }) => {
    const width = Math.min(MAX_LABEL_WIDTH_PERCENT, (label.length + 2) * CHAR_WIDTH_PERCENT)
    const from = isAfter ? xPercent : xPercent - width
    const until = from + width
    const freeRow = occupiedRanges.findIndex((row) =>
      row.every((each) => each.until <= from || each.from >= until),
    )
    const row = freeRow === -1 ? occupiedRanges.length : freeRow
    ;(occupiedRanges[row] ??= []).push({ from, until })
    return row
  })
}
