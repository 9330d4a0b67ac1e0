// The log viewer for a task, service, stack or node, with follow mode, search, filters and download.
import { Button } from '@mantine/core'
import { useDebouncedCallback, useHotkeys, useLocalStorage } from '@mantine/hooks'
import { IconArrowDown } from '@tabler/icons-react'
import { useMemo, useRef, useState } from 'react'
import { z } from 'zod'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { useCluster } from '../../api/cluster.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { formatCount, formatList, formatPlural, shortId } from '../../ui/format.ts'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { saveFile } from '../../ui/saveFile.ts'
import { serviceItems, taskItems, withoutStack } from './legendItems.ts'
import { IncrementalColumns } from './lineFields.ts'
import type { DisplayLine } from './logBuffer.ts'
import { LogHistogram, type Span } from './LogHistogram.tsx'
import { logLevels, type LogLevel } from '../../../shared/text/logLevel.ts'
import { LogLegend } from './LogLegend.tsx'
import { LogLines, type ScrollTarget } from './LogLines.tsx'
import { getRequiredLiterals } from './requiredLiterals.ts'
import {
  allLines,
  DEFAULT_RANGE,
  DEFAULT_COMBINED_RANGE,
  formatHistoryRange,
  type LogRange,
} from './logRange.ts'
import { formatFileTime, formatSpanTime } from './logTime.ts'
import { levelNames, LogToolbar, type LogDisplay } from './LogToolbar.tsx'
import { IncrementalView, formatLogDownload, type LogFilter } from './logView.ts'
import type { LogTarget } from './logSource.ts'
import { findPatternError, type LogSearch, type PatternError } from './searchHits.ts'
import { useBufferedLines } from './useBufferedLines.ts'
import { useLineSearch } from './useLineSearch.ts'
import { useLogStream, type LogStream } from './useLogStream.ts'
import classes from './LogsPane.module.css'

export interface LogsPaneProps {
  /** Must be referentially stable. */
  readonly target: LogTarget
}

/**
 * The maximum number of rows to show in follow mode when lines arrive quickly. Laying out every row would
 * allocate megabytes per render.
 */
const MAX_TAIL_ROWS = 1_000

const EMPTY_SET: ReadonlySet<never> = new Set()
const noSearch: LogSearch = { text: '', isRegex: false, matchCase: false }

export function LogsPane({ target }: LogsPaneProps) {
  const { connection, tasksByNode, tasksByService, nodesById, services } = useCluster()
  const isMultiService = target.kind === 'stack' || target.kind === 'services'
  const defaultRange = isMultiService || target.kind === 'node' ? DEFAULT_COMBINED_RANGE : DEFAULT_RANGE
  const [range, setRange] = useState<LogRange>(defaultRange)
  const [search, setSearch] = useState(noSearch)
  const [wantsOnlyHits, setOnlyHits] = useState(false)
  /** The key of the line with the current match. */
  const [hit, setHit] = useState<number | null>(null)
  const [levels, setLevels] = useState<ReadonlySet<LogLevel>>(EMPTY_SET)
  const [hidden, setHidden] = useState<ReadonlySet<string>>(EMPTY_SET)
  const [expandedTraces, setExpandedTraces] = useState<ReadonlySet<number>>(EMPTY_SET)
  const [span, setSpan] = useState<Span | null>(null)
  const [moment, setMoment] = useState<number | null>(null)
  const [scrollTarget, setScrollTarget] = useState<ScrollTarget | null>(null)
  const [display, setDisplay] = useDisplay()
  const [following, setFollowing] = useState(true)
  const [lastTarget, setLastTarget] = useState(target)
  if (target !== lastTarget) {
    setLastTarget(target)
    setSpan(null)
    setMoment(null)
    setFollowing(true)
  }
  const searchInput = useRef<HTMLInputElement>(null)
  const pane = useRef<HTMLElement>(null)
  const focusSearch = () => searchInput.current?.select()
  // Override the browser's find, which cannot search rows that are not rendered.
  useHotkeys([
    ['/', focusSearch],
    ['mod+F', focusSearch],
  ])

  const stream = useLogStream(connection.id, target, range)
  const { lines, waiting, isFlood } = useBufferedLines(stream.buffer, !following)
  const searchResult = useLineSearch(stream.buffer, lines, search)
  const isSearch = search.text !== ''
  const isHistorySearch = range.search !== undefined
  const onlyHits = isSearch && (wantsOnlyHits || isHistorySearch)
  const filter = useMemo<LogFilter>(
    () => ({
      hits: searchResult.hits,
      onlyHits,
      levels,
      hidden,
      foldTraces: display.fold,
      opened: expandedTraces,
      span,
    }),
    [searchResult.hits, onlyHits, levels, hidden, display.fold, expandedTraces, span],
  )
  const [incremental] = useState(() => new IncrementalView())
  const view = useMemo(() => incremental.update(lines, filter), [incremental, lines, filter])
  const isAtEnd = following && span === null
  const isTail = isAtEnd && isFlood
  const rows = useMemo(() => (isTail ? view.rows.slice(-MAX_TAIL_ROWS) : view.rows), [isTail, view])
  const hits = useMemo(() => view.hits.map((index) => view.rows[index]?.line.key), [view])
  const hitIndex = hit === null ? -1 : hits.indexOf(hit)
  const targetServices = useMemo(
    () => services.filter(belongsToTarget(target, tasksByNode)),
    [services, tasksByNode, target],
  )
  const columns = useColumns(
    target.kind === 'node' ? target.id : (targetServices[0]?.stack ?? targetServices[0]?.name ?? ''),
    lines,
  )
  const isHit = useMemo(
    () => (isSearch ? (line: DisplayLine) => filter.hits.has(line.key) : null),
    [isSearch, filter],
  )
  const tasksById = useMemo(() => {
    const currentTasks = targetServices.flatMap(({ id }) => tasksByService.get(id) ?? [])
    return new Map([...stream.tasks, ...currentTasks.map((task) => [task.id, task] as const)])
  }, [stream.tasks, targetServices, tasksByService])
  // Not memoized, because the buffer's counts change between renders.
  const legend = isMultiService
    ? serviceItems(stream.buffer, targetServices)
    : target.kind === 'node'
      ? taskItems(
          stream.buffer,
          tasksById,
          () => '',
          (name) => name,
        )
      : taskItems(stream.buffer, tasksById, (id) => nodesById.get(id)?.hostname)
  const colors = new Map(legend.map((item) => [item.id, item.color]))
  const isOneStack = new Set(targetServices.map((service) => service.stack)).size <= 1
  const taskName = (id: string) => {
    const name = tasksById.get(id)?.name
    if (name === undefined) return shortId(id)
    return isOneStack ? withoutStack(name) : name
  }
  const targetName =
    target.kind === 'task'
      ? tasksById.get(target.id)?.name
      : target.kind === 'stack'
        ? target.id
        : target.kind === 'node'
          ? (nodesById.get(target.id)?.hostname ?? shortId(target.id))
          : targetServices.map((service) => service.name).join('+')

  const step = (by: 1 | -1) => {
    const next = hits.at(hitIndex === -1 ? (by === 1 ? 0 : -1) : (hitIndex + by) % hits.length)
    if (next === undefined) return
    setFollowing(false)
    setHit(next)
    setScrollTarget({ key: next })
  }
  const follow = (on: boolean) => {
    if (on) {
      setHit(null)
      setSpan(null)
      setMoment(null)
    }
    setFollowing(on)
  }
  const searchHistory = (next: LogSearch, since: string | null) => {
    if (findPatternError(next) !== null) return
    setRange(
      next.text === ''
        ? defaultRange
        : { tail: 'all', since, search: { holds: getRequiredLiterals(next), matchCase: next.matchCase } },
    )
    follow(true)
  }
  const debouncedSearchHistory = useDebouncedCallback(searchHistory, 600)
  const showAll = () => {
    setLevels(EMPTY_SET)
    setHidden(EMPTY_SET)
    setSpan(null)
    setOnlyHits(false)
  }
  const isEmpty = lines.length === 0
  const isFiltered = levels.size > 0 || hidden.size > 0 || span !== null || (onlyHits && !isHistorySearch)
  const { late, dropped } = stream.buffer
  const notes = [
    ...stream.notes,
    ...stream.unreadable.map((each) => each.text),
    ...(dropped > 0
      ? [`Oldest ${formatPlural(dropped, 'line')} dropped. Choose a shorter range to see them.`]
      : []),
    `Sorted by Docker's timestamps.${late > 0 ? ` ${formatPlural(late, 'line')} arrived late.` : ''}`,
  ]

  return (
    <section ref={pane} className={classes.pane} aria-label="Logs">
      <LogToolbar
        searchInput={searchInput}
        search={search}
        onSearch={(next) => {
          setSearch(next)
          setHit(null)
          if (isHistorySearch) debouncedSearchHistory(next, range.since)
        }}
        onSearchHistory={(since) => searchHistory(search, since)}
        isSearching={searchResult.state === 'searching'}
        isInvalid={searchResult.patternError !== null}
        onlyHits={wantsOnlyHits}
        onOnlyHits={setOnlyHits}
        hits={hits.length}
        hit={hitIndex === -1 ? null : hitIndex}
        onStep={step}
        byLevel={stream.buffer.byLevel}
        levels={levels}
        onLevels={setLevels}
        range={range}
        onRange={(next) => {
          setRange(next)
          follow(true)
        }}
        display={display}
        onDisplay={setDisplay}
        following={following}
        ended={stream.state === 'ended'}
        onFollow={follow}
        onFocusLines={() => pane.current?.querySelector<HTMLElement>('[data-log-lines]')?.focus()}
        onDownload={() => download(targetName ?? 'log', formatLogDownload(lines, filter, taskName))}
      />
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
          {stream.state === 'reading'
            ? 'Searching the logs on the nodes…'
            : `Matching lines from ${range.since === null ? 'all available logs' : `the ${formatHistoryRange(range.since)}`}.`}
          <Button
            size="xs"
            variant="subtle"
            onClick={() => {
              setRange(defaultRange)
              follow(true)
            }}
          >
            Back to the log
          </Button>
        </div>
      )}
      {stream.error !== null && (
        <div className={classes.notice}>
          <ErrorNotice title="The log stream failed." error={stream.error} onRetry={stream.retry} />
        </div>
      )}
      {(isEmpty || target.kind === 'task') && stream.notes.length > 0 && (
        <div className={classes.strip} role="status">
          {stream.notes.join('. ')}
        </div>
      )}
      {isEmpty && stream.state === 'reading' && <LoadingRows label="Reading the log" />}
      {stream.buffer.lines.length === 0 && (stream.state === 'live' || stream.state === 'ended') && (
        <NoLines
          stream={stream}
          name={isMultiService && targetServices.length > 1 ? 'these services' : (targetName ?? 'this task')}
          isHistorySearch={isHistorySearch}
          isRange={range.since !== null}
          onAll={() => setRange(allLines)}
        />
      )}
      {!isEmpty && (
        <div className={classes.body}>
          {(target.kind !== 'task' || columns.all.length > 0) && (
            <LogLegend
              title={isMultiService ? 'Services' : 'Tasks'}
              columns={columns}
              items={legend}
              hidden={hidden}
              onHidden={setHidden}
              notes={notes}
            />
          )}
          <div className={classes.main}>
            <LogHistogram
              lines={lines}
              isHit={isHit}
              span={span}
              moment={moment}
              onSpan={(next) => {
                setSpan(next)
                setMoment(null)
                setFollowing(false)
              }}
              onMoment={(ms) => {
                setSpan(null)
                setMoment(ms)
                setScrollTarget({ ms })
                setFollowing(false)
              }}
            />
            {isFiltered && (
              <div className={classes.strip}>
                {filterText(view.lines, lines.length, { levels, span, onlyHits })}
                <Button size="xs" variant="subtle" onClick={showAll}>
                  Show all
                </Button>
              </div>
            )}
            {view.rows.length === 0 && <p className={classes.nothing}>No lines match.</p>}
            <LogLines
              rows={rows}
              columns={columns.shown}
              onFind={(text) => {
                setSearch({ text, isRegex: false, matchCase: true })
                setHit(null)
                setOnlyHits(true)
              }}
              onAround={({ ms }) => {
                showAll()
                setSearch(noSearch)
                setFollowing(false)
                setSpan({ from: ms - 15_000, to: ms + 15_000 })
                setScrollTarget({ ms })
              }}
              hits={filter.hits}
              current={hit}
              scrollTarget={scrollTarget}
              following={isAtEnd}
              wrap={display.wrap}
              stamps={display.stamps}
              taskName={taskName}
              colorOf={(line) =>
                colors.get(isMultiService ? line.serviceId : line.taskId) ?? 'var(--sd-line-strong)'
              }
              onOpenTrace={(row) =>
                setExpandedTraces((now) => new Set([...now, findTraceStartKey(view.rows, row)]))
              }
              onAtEnd={(atEnd) => {
                if (!atEnd) setFollowing(false)
                // Do not resume follow mode at the end of a selected time range.
                else if (span === null && stream.state !== 'ended') follow(true)
              }}
            />
            {!following && waiting > 0 && (
              <Button
                className={classes.waiting}
                leftSection={<IconArrowDown size={14} stroke={1.8} aria-hidden />}
                onClick={() => follow(true)}
              >
                {formatPlural(waiting, 'new line')}
              </Button>
            )}
          </div>
        </div>
      )}
    </section>
  )
}

interface PatternErrorNoticeProps {
  readonly pattern: string
  readonly error: PatternError
}

/** Shows a regular expression error. The matches of the last valid pattern stay visible. */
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

const belongsToTarget =
  (target: LogTarget, tasksByNode: ReadonlyMap<string, readonly Task[]>) =>
  (service: Service): boolean => {
    if (target.kind === 'stack') return service.stack === target.id
    if (target.kind === 'node')
      return tasksByNode.get(target.id)?.some((task) => task.serviceId === service.id) === true
    return target.kind === 'services' ? target.ids.includes(service.id) : service.id === target.id
  }

const displaySchema = z.object({ wrap: z.boolean(), stamps: z.boolean(), fold: z.boolean() })
const DEFAULT_DISPLAY: LogDisplay = { wrap: false, stamps: true, fold: true }

/** Display options, saved locally and shared by all logs. */
const useDisplay = () =>
  useLocalStorage<LogDisplay>({
    key: 'swarmdeck.logs',
    defaultValue: DEFAULT_DISPLAY,
    getInitialValueInEffect: false,
    deserialize: (text) => {
      try {
        return displaySchema.parse(JSON.parse(text ?? ''))
      } catch {
        return DEFAULT_DISPLAY
      }
    },
  })

const columnChoiceSchema = z.object({ isOn: z.boolean(), chosen: z.array(z.string()).readonly() })

/** The selected columns are saved separately for each stack, standalone service and node. */
function useColumns(subject: string, lines: readonly DisplayLine[]) {
  const [incremental] = useState(() => new IncrementalColumns())
  const { all, isStructured, first } = useMemo(() => incremental.update(lines), [incremental, lines])
  const [saved, setSaved] = useLocalStorage<z.infer<typeof columnChoiceSchema> | null>({
    key: `swarmdeck.logColumns.${subject}`,
    defaultValue: null,
    getInitialValueInEffect: false,
    deserialize: (text) => {
      try {
        return columnChoiceSchema.parse(JSON.parse(text ?? ''))
      } catch {
        return null
      }
    },
  })
  const { isOn, chosen } = saved ?? { isOn: isStructured, chosen: first }
  const shown = useMemo(
    () => (isOn && all.length > 0 ? all.filter(({ name }) => chosen.includes(name)) : null),
    [isOn, all, chosen],
  )
  return { all, isOn, chosen, shown, onChange: setSaved }
}

interface NoLinesProps {
  readonly stream: LogStream
  readonly name: string
  readonly isHistorySearch: boolean
  readonly isRange: boolean
  readonly onAll: () => void
}

function NoLines({ stream, name, isHistorySearch, isRange, onAll }: NoLinesProps) {
  const [unreadable] = stream.unreadable
  if (unreadable !== undefined) {
    return (
      <EmptyState
        title={`Docker keeps no logs for ${name}`}
        action={<CommandLine commands={stream.unreadable.map((each) => each.command)} />}
      >
        {stream.unreadable.map((each) => each.text).join(' ')}
      </EmptyState>
    )
  }
  if (isHistorySearch)
    return (
      <EmptyState title="No matching lines">
        Nothing was found in this time range. Logs of removed containers are no longer available.
      </EmptyState>
    )
  if (stream.tasks.size === 0) {
    return (
      <EmptyState title="Not started yet">
        {name} has no logs because none of its containers have started. See the Tasks tab for the reason.
      </EmptyState>
    )
  }
  return (
    <EmptyState
      title="No lines yet"
      action={
        isRange && (
          <Button variant="default" onClick={onAll}>
            Load all logs
          </Button>
        )
      }
    >
      {stream.state === 'ended'
        ? 'All tasks have stopped, and there is no output in this range.'
        : 'There is no output in this range. New lines will appear here.'}
    </EmptyState>
  )
}

/** Summarizes the active filters, for example `14 of 5,170 lines: only Error, 14:12:01 to 14:15:30`. */
function filterText(
  shown: number,
  all: number,
  { levels, span, onlyHits }: Pick<LogFilter, 'levels' | 'span' | 'onlyHits'>,
): string {
  const names = logLevels.filter((level) => levels.has(level)).map((level) => levelNames[level])
  const parts = [
    ...(onlyHits ? ['only matching lines'] : []),
    ...(names.length === 0 ? [] : [`only ${formatList(names)}`]),
    ...(span === null
      ? []
      : [`${formatSpanTime(span.from, Date.now())} to ${formatSpanTime(span.to, span.from)}`]),
  ]
  return `${formatCount(shown)} of ${formatPlural(all, 'line')}${parts.length === 0 ? '' : `: ${parts.join(', ')}`}`
}

/** Finds the stack trace that contains a row, and returns the key of the trace's first line. */
function findTraceStartKey(
  rows: readonly {
    readonly line: { readonly key: number; readonly taskId: string; readonly frame: boolean }
  }[],
  row: { readonly line: { readonly key: number; readonly taskId: string } },
): number {
  const position = rows.findIndex((each) => each.line.key === row.line.key)
  for (let index = position; index >= 0; index--) {
    const line = rows[index]?.line
    if (line !== undefined && line.taskId === row.line.taskId && !line.frame) return line.key
  }
  return row.line.key
}

const download = (name: string, text: string): void =>
  saveFile(
    new Blob([text], { type: 'text/plain;charset=utf-8' }),
    `${name}-${formatFileTime(Date.now())}.log`,
  )
