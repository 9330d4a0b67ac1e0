import type { LogQuery } from '#shared/contract/logs.ts'

export interface LogRange {
  readonly tail: LogQuery['tail']
  /** A duration before now, an ISO timestamp, or null for no time limit. */
  readonly since: string | null
  /**
   * Set when the user searches the log history. The nodes return only the lines that contain at least one of
   * the strings in `holds`, and new lines are not streamed.
   */
  readonly search?: { readonly holds: readonly string[]; readonly matchCase: boolean }
}

export const DEFAULT_RANGE: LogRange = { tail: 500, since: null }
/**
 * The default range for the combined log of several services. It limits by time instead of line count,
 * because services log at very different rates.
 */
export const DEFAULT_COMBINED_RANGE: LogRange = { tail: 'all', since: '15m' }
export const allLines: LogRange = { tail: 'all', since: null }

export const rangePresets: readonly { readonly label: string; readonly range: LogRange }[] = [
  { label: 'Last 500 per task', range: DEFAULT_RANGE },
  { label: 'Last 5,000 per task', range: { tail: 5000, since: null } },
  { label: 'Last 15 min', range: DEFAULT_COMBINED_RANGE },
  { label: 'Last hour', range: { tail: 'all', since: '1h' } },
  { label: 'Last 24 h', range: { tail: 'all', since: '24h' } },
  { label: 'Everything', range: allLines },
]

export const historySearchRanges: readonly { readonly label: string; readonly since: string | null }[] = [
  { label: 'Last hour', since: '1h' },
  { label: 'Last 24 h', since: '24h' },
  { label: 'Last 7 days', since: '168h' },
  { label: 'Everything', since: null },
]

/** For example, `last 24 h`. */
export const formatHistoryRange = (since: string | null): string =>
  historySearchRanges.find((each) => each.since === since)?.label.toLowerCase() ?? ''

/** For example, `Last 15 min` or `200 per task since 2h`. */
export function rangeLabel(range: LogRange): string {
  if (range.search !== undefined) return `Matches, ${formatHistoryRange(range.since)}`
  const preset = rangePresets.find(
    ({ range: each }) => each.tail === range.tail && each.since === range.since,
  )
  if (preset !== undefined) return preset.label
  const lines = range.tail === 'all' ? 'All lines' : `${range.tail} per task`
  return range.since === null ? lines : `${lines} since ${range.since}`
}
