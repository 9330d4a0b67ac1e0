// Shows the logs of a task, service, stack or node, with follow mode, search, filters and download.
import { Box, Button } from '@mantine/core'
import { useHotkeys } from '@mantine/hooks'
import { IconArrowDown } from '@tabler/icons-react'
import { useMemo, useRef } from 'react'
import { useCluster } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { saveFile } from '#ui/download/saveFile.ts'
import { describeFilter } from './describeFilter.ts'
import { EmptyLog } from './EmptyLog.tsx'
import type { DisplayLine } from './logBuffer.ts'
import { LogHistogram } from './LogHistogram.tsx'
import { LogLegend } from './LogLegend.tsx'
import { LogLines } from './LogLines.tsx'
import { LogSearchNotices } from './LogSearchNotices.tsx'
import type { LogTarget } from './logSource.ts'
import { formatFileTime } from './logTime.ts'
import { LogToolbar } from './LogToolbar.tsx'
import { formatLogDownload } from './logView.ts'
import { useBufferedLines } from './useBufferedLines.ts'
import { useLineSearch } from './useLineSearch.ts'
import { useLogColumns } from './useLogColumns.ts'
import { useLogDisplay } from './useLogDisplay.ts'
import { useLogFilter } from './useLogFilter.ts'
import { useLogLabels } from './useLogLabels.ts'
import { useLogPosition } from './useLogPosition.ts'
import { useLogQuery } from './useLogQuery.ts'
import { useLogStream } from './useLogStream.ts'
import classes from './LogsPane.module.css'

export interface LogsPaneProps {
  /** Memoize this object. Passing a new object resets the position in the log. */
  readonly target: LogTarget
}

/**
 * While the view follows a log that grows very quickly, only this many of the newest rows are shown. Computing
 * the layout of all rows would allocate megabytes on every render.
 */
const MAX_TAIL_ROWS = 1_000

export function LogsPane({ target }: LogsPaneProps) {
  const { connection } = useCluster()
  const position = useLogPosition(target)
  const { following, follow, hit, span } = position
  const query = useLogQuery(target, position)
  const { search, range } = query
  const [display, setDisplay] = useLogDisplay()
  const searchInput = useRef<HTMLInputElement>(null)
  const pane = useRef<HTMLElement>(null)
  const focusSearch = () => searchInput.current?.select()
  // Replace the browser's Ctrl+F search, which would miss the rows that are scrolled out of view and not rendered.
  useHotkeys([
    ['/', focusSearch],
    ['mod+F', focusSearch],
  ])

  const stream = useLogStream(connection.id, target, range)
  const { lines, waiting, isFlood } = useBufferedLines(stream.buffer, !following)
  const searchResult = useLineSearch(stream.buffer, lines, search)
  const isSearch = search.text !== ''
  const filters = useLogFilter(lines, { hits: searchResult.hits, foldTraces: display.fold, query, position })
  const { filter, view } = filters
  const isAtEnd = following && span === null
  const isTail = isAtEnd && isFlood
  const rows = useMemo(() => (isTail ? view.rows.slice(-MAX_TAIL_ROWS) : view.rows), [isTail, view])
  const hits = useMemo(() => view.hits.map((index) => view.rows[index]?.line.key), [view])
  const hitIndex = hit === null ? -1 : hits.indexOf(hit)
  const { isMultiService, targetServices, targetName, legend, taskName, taskNameLength, colorOf } =
    useLogLabels(target, stream)
  const columns = useLogColumns(target, targetServices, lines)
  const isHit = useMemo(
    () => (isSearch ? (line: DisplayLine) => filter.hits.has(line.key) : null),
    [isSearch, filter],
  )

  const goToAdjacentHit = (direction: 1 | -1) => {
    const next = hits.at(hitIndex === -1 ? (direction === 1 ? 0 : -1) : (hitIndex + direction) % hits.length)
    if (next !== undefined) position.showHit(next)
  }
  const isEmpty = lines.length === 0
  const { late, dropped } = stream.buffer
  const notes = [
    ...stream.notes,
    ...stream.unreadable.map((each) => each.text),
    ...(dropped > 0
      ? [`${formatPlural(dropped, 'older line')} not shown. Choose a shorter range to see every line.`]
      : []),
    `Sorted by Docker’s timestamps.${late > 0 ? ` ${formatPlural(late, 'line')} arrived late.` : ''}`,
  ]

  return (
    <section ref={pane} className={classes.pane} aria-label="Logs">
      <LogToolbar
        searchInput={searchInput}
        search={search}
        onSearch={query.changeSearch}
        onSearchHistory={query.searchHistory}
        isSearching={searchResult.state === 'searching'}
        isInvalid={searchResult.patternError !== null}
        onlyHits={filters.wantsOnlyHits}
        onOnlyHits={filters.setOnlyHits}
        hits={hits.length}
        hit={hitIndex === -1 ? null : hitIndex}
        onStep={goToAdjacentHit}
        byLevel={stream.buffer.byLevel}
        levels={filter.levels}
        onLevels={filters.setLevels}
        range={range}
        onRange={query.changeRange}
        display={display}
        onDisplay={setDisplay}
        following={following}
        ended={stream.state === 'ended'}
        onFollow={follow}
        onFocusLines={() => pane.current?.querySelector<HTMLElement>('[data-log-lines]')?.focus()}
        onDownload={() => download(targetName ?? 'log', formatLogDownload(lines, filter, taskName))}
      />
      <LogSearchNotices query={query} searchResult={searchResult} isReading={stream.state === 'reading'} />
      {stream.error !== null && (
        <div className={classes.notice}>
          <ErrorNotice title="The log stream failed." error={stream.error} onRetry={stream.retry} />
        </div>
      )}
      {(isEmpty || query.isHistorySearch || target.kind === 'task') && stream.notes.length > 0 && (
        <div className={classes.strip} role="status">
          {stream.notes.join('. ')}
        </div>
      )}
      {isEmpty && stream.state === 'reading' && <LoadingRows label="Reading the log" />}
      {stream.buffer.lines.length === 0 && (stream.state === 'live' || stream.state === 'ended') && (
        <EmptyLog
          stream={stream}
          name={isMultiService && targetServices.length > 1 ? 'these services' : (targetName ?? 'this task')}
          isHistorySearch={query.isHistorySearch}
          isRange={range.since !== null}
          onAll={query.loadAll}
        />
      )}
      {!isEmpty && (
        <div className={classes.body}>
          {(target.kind !== 'task' || columns.all.length > 0) && (
            <LogLegend
              title={isMultiService ? 'Services' : 'Tasks'}
              columns={columns}
              items={legend}
              hidden={filter.hidden}
              onHidden={filters.setHidden}
              notes={notes}
            />
          )}
          <Box className={classes.main} style={{ '--task-name-length': taskNameLength }}>
            <LogHistogram
              lines={lines}
              completeFrom={stream.completeFrom}
              isHit={isHit}
              span={span}
              jumpTime={position.moment}
              onSpan={position.showSpan}
              onMoment={position.showMoment}
            />
            {filters.isFiltered && (
              <div className={classes.strip}>
                {describeFilter(view.lines, lines.length, filter)}
                <Button size="xs" variant="subtle" onClick={filters.showAll}>
                  Show all
                </Button>
              </div>
            )}
            {view.rows.length === 0 && <p className={classes.nothing}>No lines match.</p>}
            <LogLines
              rows={rows}
              columns={columns.shown}
              onFind={(text) => {
                query.findExactText(text)
                filters.setOnlyHits(true)
              }}
              onAround={({ ms }) => {
                filters.showAll()
                query.clearSearch()
                position.showAround(ms)
              }}
              hits={filter.hits}
              current={hit}
              scrollTarget={position.scrollTarget}
              following={isAtEnd}
              wrap={display.wrap}
              stamps={display.stamps}
              taskName={taskName}
              colorOf={colorOf}
              onOpenTrace={filters.expandTrace}
              onAtEnd={(atEnd) => {
                if (!atEnd) follow(false)
                // Resume following at the bottom, but only if the stream is still open and no time range is
                // selected.
                else if (span === null && stream.state !== 'ended') follow(true)
              }}
            />
            {!following && waiting > 0 && (
              <Button
                variant="default"
                className={classes.waiting}
                leftSection={<IconArrowDown size={14} stroke={1.8} aria-hidden />}
                onClick={() => follow(true)}
              >
                {formatPlural(waiting, 'new line')}
              </Button>
            )}
          </Box>
        </div>
      )}
    </section>
  )
}

const download = (name: string, text: string): void =>
  saveFile(
    new Blob([text], { type: 'text/plain;charset=utf-8' }),
    `${name}-${formatFileTime(Date.now())}.log`,
  )
