// Notices above the log lines. They show search errors, and the status of a search through older logs on the
// nodes (a history search).
import { Button } from '@mantine/core'
import { formatHistoryRange } from './logRange.ts'
import type { PatternError } from './searchHits.ts'
import type { LineSearchState } from './useLineSearch.ts'
import type { LogQueryState } from './useLogQuery.ts'
import classes from './LogsPane.module.css'

interface LogSearchNoticesProps {
  readonly query: LogQueryState
  readonly searchResult: LineSearchState
  readonly isReading: boolean
}

export function LogSearchNotices({ query, searchResult, isReading }: LogSearchNoticesProps) {
  const { search, range, isHistorySearch } = query
  return (
    <>
      {searchResult.patternError !== null && (
        <PatternErrorNotice pattern={search.text} error={searchResult.patternError} />
      )}
      {searchResult.state === 'stopped' && (
        <div className={classes.strip} role="alert">
          Search stopped: this pattern took too long on some lines. Use a simpler pattern.
        </div>
      )}
      {isHistorySearch && (
        <div className={classes.strip} role="status">
          {isReading
            ? 'Searching the logs on the nodes…'
            : `Matching lines from ${range.since === null ? 'all available logs' : `the ${formatHistoryRange(range.since)}`}.`}
          <Button size="xs" variant="subtle" onClick={query.resetRange}>
            Back to the log
          </Button>
        </div>
      )}
    </>
  )
}

interface PatternErrorNoticeProps {
  readonly pattern: string
  readonly error: PatternError
}

/** Explains why a regular expression is invalid, and highlights the character that caused the error. */
function PatternErrorNotice({ pattern, error: { reason, at: position } }: PatternErrorNoticeProps) {
  return (
    <div className={classes.strip} role="status">
      {reason}
      <code className={classes.pattern}>
        {pattern.slice(0, position)}
        <mark>{pattern.slice(position, position + 1)}</mark>
        {pattern.slice(position + 1)}
      </code>
    </div>
  )
}
