// Holds the user's filters and applies them to the loaded log lines.
import { useMemo, useState } from 'react'
import type { LogLevel } from '#shared/text/logLevel.ts'
import type { DisplayLine } from './logBuffer.ts'
import { IncrementalView, type LogFilter, type LogRow } from './logView.ts'
import type { LogPosition } from './useLogPosition.ts'
import type { LogQueryState } from './useLogQuery.ts'

const EMPTY_SET: ReadonlySet<never> = new Set()

interface LogFilterOptions extends Pick<LogFilter, 'hits' | 'foldTraces'> {
  readonly query: LogQueryState
  readonly position: LogPosition
}

export function useLogFilter(
  lines: readonly DisplayLine[],
  { hits, foldTraces, query, position }: LogFilterOptions,
) {
  const { search, isHistorySearch } = query
  const { span } = position
  const [wantsOnlyHits, setOnlyHits] = useState(false)
  const [levels, setLevels] = useState<ReadonlySet<LogLevel>>(EMPTY_SET)
  const [hidden, setHidden] = useState<ReadonlySet<string>>(EMPTY_SET)
  const [expandedTraces, setExpandedTraces] = useState<ReadonlySet<number>>(EMPTY_SET)
  const onlyHits = search.text !== '' && (wantsOnlyHits || isHistorySearch)
  const filter = useMemo<LogFilter>(
    () => ({ hits, onlyHits, levels, hidden, foldTraces, opened: expandedTraces, span }),
    [hits, onlyHits, levels, hidden, foldTraces, expandedTraces, span],
  )
  const [incrementalView] = useState(() => new IncrementalView())
  const view = useMemo(() => incrementalView.update(lines, filter), [incrementalView, lines, filter])
  const isFiltered = levels.size > 0 || hidden.size > 0 || span !== null || (onlyHits && !isHistorySearch)
  return {
    filter,
    view,
    isFiltered,
    wantsOnlyHits,
    setOnlyHits,
    setLevels,
    setHidden,
    expandTrace: (row: LogRow) =>
      setExpandedTraces((current) => new Set([...current, findTraceStartKey(view.rows, row)])),
    showAll: () => {
      setLevels(EMPTY_SET)
      setHidden(EMPTY_SET)
      position.clearSpan()
      setOnlyHits(false)
    },
  }
}

/** Finds the stack trace that contains a row, and returns the key of the trace's first line. */
function findTraceStartKey(rows: readonly LogRow[], row: LogRow): number {
  const position = rows.findIndex((each) => each.line.key === row.line.key)
  for (let index = position; index >= 0; index--) {
    const line = rows[index]?.line
    if (line !== undefined && line.taskId === row.line.taskId && !line.frame) return line.key
  }
  return row.line.key
}
