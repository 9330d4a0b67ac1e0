export interface Stats {
  readonly count: number
  readonly median: number
  readonly p95: number
}

/** Computes the median and the 95th percentile by the nearest-rank method. Both are NaN without samples. */
export function computeStats(samples: readonly number[]): Stats {
  const sorted = [...samples].sort((a, b) => a - b)
  const quantile = (fraction: number): number =>
    sorted[Math.max(0, Math.ceil(sorted.length * fraction) - 1)] ?? Number.NaN
  return { count: sorted.length, median: quantile(0.5), p95: quantile(0.95) }
}

export const formatMs = (value: number): string => `${value < 10 ? value.toFixed(2) : value.toFixed(1)} ms`

/** Pads the columns so that the Markdown is also readable in a terminal. */
export function formatTable(head: readonly string[], rows: ReadonlyArray<readonly string[]>): string {
  const widths = head.map((cell, column) =>
    Math.max(cell.length, ...rows.map((row) => row[column]?.length ?? 0)),
  )
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' | ')} |`
  return [line(head), line(widths.map((width) => '-'.repeat(width))), ...rows.map(line)].join('\n')
}
