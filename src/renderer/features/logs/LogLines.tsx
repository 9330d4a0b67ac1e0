// The virtualized list of log lines. It stays scrolled to the end in follow mode.
import { defaultRangeExtractor, useVirtualizer, type Range as Rows } from '@tanstack/react-virtual'
import { IconChevronRight } from '@tabler/icons-react'
import {
  useCallback,
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type ClipboardEvent,
  type ReactNode,
} from 'react'
import { formatCount } from '#ui/format.ts'
import { getClipboardText, indexOf, rowAt } from './copyLines.ts'
import {
  ColumnHeaders,
  FieldCells,
  LineDetails,
  summaryOf,
  type LineDetailsProps,
} from './StructuredLogLine.tsx'
import { fieldsOf, type LogColumn } from './parseStructuredLine.ts'
import { findDayStarts, formatFullDate, formatLineTime } from './logTime.ts'
import { splitHits, getExportText, type LinePart, type LogRow } from './logView.ts'
import type { Hits } from './searchHits.ts'
import classes from './LogLines.module.css'

/** The line to scroll to, by key or by time. Pass a new object to trigger a scroll. */
export type ScrollTarget = { readonly key: number } | { readonly ms: number }

export interface LogLinesProps extends Pick<LineDetailsProps, 'onFind' | 'onAround'> {
  readonly rows: readonly LogRow[]
  /** The columns for structured lines. Null shows all lines as raw text. */
  readonly columns: readonly LogColumn[] | null
  /** The positions of the search matches in each line, indexed by the line's key. */
  readonly hits: ReadonlyMap<number, Hits>
  /** The key of the line that contains the selected search match. */
  readonly current: number | null
  readonly scrollTarget: ScrollTarget | null
  readonly following: boolean
  readonly wrap: boolean
  readonly stamps: boolean
  readonly taskName: (taskId: string) => string
  /** The color of the bar to the left of a line. */
  readonly colorOf: (line: LogRow['line']) => string
  readonly onOpenTrace: (row: LogRow) => void
  /** Called with false when the user scrolls up or selects text, and with true when they scroll back to the end. */
  readonly onAtEnd: (atEnd: boolean) => void
}

const LINE_HEIGHT_PX = 20
const DAY_HEADER_HEIGHT_PX = 24
/** Within this distance, the view counts as scrolled to the end. */
const END_THRESHOLD_PX = 24
/** Longer lines are truncated until the user expands them. */
const PREVIEW_CHARS = 4_000
const NO_HITS: Hits = []

const isAtEnd = (viewport: HTMLElement): boolean =>
  viewport.scrollHeight - viewport.scrollTop - viewport.clientHeight < END_THRESHOLD_PX

export function LogLines(props: LogLinesProps) {
  const { rows, columns, hits, current, scrollTarget, following, wrap, stamps, taskName, onAtEnd } = props
  const hasColumns = columns !== null
  const isMeasured = wrap || hasColumns
  const viewport = useRef<HTMLDivElement>(null)
  const content = useRef<HTMLDivElement>(null)
  /**
   * Identifies the top visible row, so that the scroll position can be restored when the rows change. `into` is
   * the number of pixels of that row that are scrolled out of view.
   */
  const topRow = useRef({ key: 0, ms: 0, into: 0 })
  /**
   * True if the user scrolled down or grabbed the scrollbar. Follow mode should resume when the user scrolls
   * to the end, but not when code does.
   */
  const isUserScrolling = useRef(false)
  /**
   * The keys of the rows in which the text selection starts and ends. These rows stay mounted even when they
   * are off screen, because the browser would otherwise lose the selection.
   */
  const selectionKeys = useRef<readonly number[]>([])
  /**
   * The `rows` value from the last render. If it differs from the current `rows`, follow mode has not
   * scrolled to the new last row yet.
   */
  const lastScrolledRows = useRef(rows)
  const [expandedKeys, setExpanded] = useState<ReadonlySet<number>>(new Set())
  /** The keys of lines whose details are expanded. */
  const [openDetailKeys, setOpenDetailKeys] = useState<ReadonlySet<number>>(new Set())
  const days = useMemo(
    () => findDayStarts(rows.length, (index) => rows[index]?.line.ms ?? 0, Date.now()),
    [rows],
  )
  const withDate = days.size > 1

  // oxlint-disable-next-line react/incompatible-library -- the virtualizer is not passed to memoized components
  const virtualizer = useVirtualizer({
    count: rows.length,
    getScrollElement: () => viewport.current,
    estimateSize: (index) => (days.has(index) ? LINE_HEIGHT_PX + DAY_HEADER_HEIGHT_PX : LINE_HEIGHT_PX),
    overscan: following ? 4 : 20,
    // Measured rows need a stable key, because the virtualizer caches their heights by key. Fixed-height rows
    // can use their index. Depending on `rows` makes the virtualizer recompute its layout when they change.
    getItemKey: useCallback(
      (index: number) => (isMeasured ? (rows[index]?.line.key ?? index) : index),
      [rows, isMeasured],
    ),
    rangeExtractor: useCallback(
      (range: Rows) => {
        // In follow mode, the list is about to scroll to the bottom, so render the last rows now.
        const rowsToEnd =
          following && lastScrolledRows.current !== rows ? range.count - 1 - range.endIndex : 0
        const visibleIndexes = defaultRangeExtractor({
          ...range,
          startIndex: range.startIndex + rowsToEnd,
          endIndex: range.endIndex + rowsToEnd,
        })
        if (selectionKeys.current.length === 0) return visibleIndexes
        const selectionIndexes = selectionKeys.current.map((key) =>
          rows.findIndex((row) => row.line.key === key),
        )
        return [...new Set([...selectionIndexes.filter((index) => index >= 0), ...visibleIndexes])].sort(
          (a, b) => a - b,
        )
      },
      [rows, following],
    ),
  })

  const rememberTopRow = useCallback(() => {
    const scrollTop = viewport.current?.scrollTop ?? 0
    const item = virtualizer.getVirtualItemForOffset(scrollTop)
    const line = item === undefined ? undefined : rows[item.index]?.line
    if (item !== undefined && line !== undefined)
      topRow.current = { key: line.key, ms: line.ms, into: scrollTop - item.start }
  }, [virtualizer, rows])

  useEffect(() => virtualizer.measure(), [wrap, hasColumns, virtualizer])
  useLayoutEffect(() => {
    if (following || rows.length === 0) return
    const { key, ms, into } = topRow.current
    const previousTopIndex = rows.findIndex((row) => row.line.key === key)
    const index = previousTopIndex >= 0 ? previousTopIndex : rows.findIndex((row) => row.line.ms >= ms)
    const [start] = virtualizer.getOffsetForIndex(index < 0 ? rows.length - 1 : index, 'start') ?? []
    if (start !== undefined) virtualizer.scrollToOffset(start + (previousTopIndex >= 0 ? into : 0))
    // Runs only when the rows change, so that it does not interfere with user scrolling.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [rows])
  // Follow mode must also scroll to the end when the viewport shrinks, for example when a terminal opens.
  const viewportHeight = virtualizer.scrollRect?.height
  useLayoutEffect(() => {
    lastScrolledRows.current = rows
    if (!following || rows.length === 0) return
    isUserScrolling.current = false
    virtualizer.scrollToIndex(rows.length - 1, { align: 'end' })
    // Record the top row here too. It can change without a scroll event if the row count stays the same.
    rememberTopRow()
  }, [following, rows, viewportHeight, virtualizer, rememberTopRow])
  useEffect(() => {
    if (scrollTarget === null || rows.length === 0) return
    const index =
      'key' in scrollTarget
        ? rows.findIndex((row) => row.line.key === scrollTarget.key)
        : rows.findIndex((row) => row.line.ms >= scrollTarget.ms)
    isUserScrolling.current = false
    virtualizer.scrollToIndex(index < 0 ? rows.length - 1 : index, {
      align: 'key' in scrollTarget ? 'center' : 'start',
    })
    // Scroll only when the target changes. Otherwise, every new line would scroll back to the target.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [scrollTarget])

  useEffect(() => {
    const onSelect = () => {
      const selection = document.getSelection()
      const ends = [selection?.anchorNode ?? null, selection?.focusNode ?? null]
      const isSelectionInLog =
        selection !== null && !selection.isCollapsed && ends.some((node) => content.current?.contains(node))
      selectionKeys.current = isSelectionInLog
        ? ends.flatMap((node) => {
            const row = rowAt(node)
            return row === null ? [] : (rows[indexOf(row)]?.line.key ?? [])
          })
        : []
      if (isSelectionInLog) onAtEnd(false)
    }
    document.addEventListener('selectionchange', onSelect)
    return () => document.removeEventListener('selectionchange', onSelect)
  }, [rows, onAtEnd])

  const onCopy = (event: ClipboardEvent) => {
    const selection = document.getSelection()
    if (content.current === null || selection === null || selection.isCollapsed) return
    // Let the browser handle copying if the selection is inside the details of a single line.
    const details = detailsAt(selection.anchorNode)
    if (details !== null && details === detailsAt(selection.focusNode)) return
    const text = getClipboardText(selection.getRangeAt(0), content.current, rows.length, (index) => {
      const line = rows[index]?.line
      if (line === undefined) return []
      return [
        ...(stamps ? [formatLineTime(line.ms, withDate)] : []),
        taskName(line.taskId),
        formatLevel(line),
        ...cellTexts(line, columns),
      ]
    })
    event.clipboardData.setData('text/plain', text)
    event.preventDefault()
  }

  const lines = (
    <div
      ref={viewport}
      className={classes.box}
      role="region"
      aria-label="Log lines"
      data-log-lines
      tabIndex={0}
      data-wrap={wrap || undefined}
      data-dates={withDate || undefined}
      data-columns={hasColumns || undefined}
      onCopy={onCopy}
      onWheel={(event) => {
        isUserScrolling.current = event.deltaY > 0
        if (event.deltaY < 0) onAtEnd(false)
        else if (event.deltaY > 0 && isAtEnd(event.currentTarget)) onAtEnd(true)
      }}
      onPointerDown={(event) => {
        // A pointer event on the scrolling element itself, not on a row, means that the user grabbed the
        // scrollbar. That pauses follow mode.
        isUserScrolling.current = event.target === event.currentTarget
        if (isUserScrolling.current) onAtEnd(false)
      }}
      onKeyDown={(event) => {
        if (['ArrowUp', 'PageUp', 'Home'].includes(event.key)) onAtEnd(false)
        if (event.key === 'End') onAtEnd(true)
        isUserScrolling.current = ['ArrowDown', 'PageDown', 'End', ' '].includes(event.key)
        if (event.key === 'a' && (event.ctrlKey || event.metaKey) && content.current !== null) {
          event.preventDefault()
          document.getSelection()?.selectAllChildren(content.current)
        }
      }}
      onScroll={(event) => {
        rememberTopRow()
        if (isUserScrolling.current && !following && isAtEnd(event.currentTarget)) onAtEnd(true)
      }}
    >
      <div ref={content} className={classes.all} style={{ height: virtualizer.getTotalSize() }}>
        {virtualizer.getVirtualItems().map((item, position, items) => {
          const row = rows[item.index]
          if (row === undefined) return null
          const { line } = row
          // Add a top margin to fill the space of any unrendered rows above this row. Omit the style if there
          // is no gap, because inline styles stop Chromium from sharing computed styles between rows.
          const gap = item.start - (items[position - 1]?.end ?? 0)
          return (
            <div
              key={line.key}
              ref={isMeasured ? virtualizer.measureElement : null}
              data-index={item.index}
              className={classes.item}
              style={gap > 0 ? { marginTop: gap } : undefined}
            >
              {days.has(item.index) && <div className={classes.day}>{formatFullDate(line.ms)}</div>}
              <div className={classes.line} data-level={line.level} data-frame={line.frame || undefined}>
                <Line
                  stamps={stamps}
                  taskName={taskName}
                  colorOf={props.colorOf}
                  onOpenTrace={props.onOpenTrace}
                  row={row}
                  columns={columns}
                  isDetailed={openDetailKeys.has(line.key)}
                  onDetails={() => setOpenDetailKeys((previous) => toggleKey(previous, line.key))}
                  isCurrent={line.key === current}
                  withDate={withDate}
                  hits={hits.get(line.key) ?? NO_HITS}
                  isExpanded={expandedKeys.has(line.key) || (hits.get(line.key)?.at(-1) ?? 0) > PREVIEW_CHARS}
                  onExpand={() => setExpanded((previous) => new Set([...previous, line.key]))}
                />
              </div>
              {hasColumns && openDetailKeys.has(line.key) && (
                <LineDetails line={line} onFind={props.onFind} onAround={props.onAround} />
              )}
            </div>
          )
        })}
      </div>
    </div>
  )
  if (!hasColumns) return lines
  return (
    <>
      <ColumnHeaders columns={columns} stamps={stamps} withDate={withDate} />
      {lines}
    </>
  )
}

const toggleKey = (keys: ReadonlySet<number>, key: number): ReadonlySet<number> => {
  const next = new Set(keys)
  if (!next.delete(key)) next.add(key)
  return next
}

const detailsAt = (node: Node | null): Element | null =>
  (node instanceof Element ? node : (node?.parentElement ?? null))?.closest('[data-details]') ?? null

/** Returns the text of a line's message and field cells, for copying to the clipboard. */
function cellTexts(line: LogRow['line'], columns: readonly LogColumn[] | null): readonly string[] {
  const parsed = columns === null ? null : fieldsOf(line)
  if (columns === null || parsed === null) return [getExportText(line)]
  return [summaryOf(parsed, columns), ...columns.map(({ name }) => parsed.fields.get(name) ?? '')]
}

interface LineProps extends Pick<LogLinesProps, 'stamps' | 'taskName' | 'colorOf' | 'onOpenTrace'> {
  readonly row: LogRow
  readonly columns: readonly LogColumn[] | null
  readonly isDetailed: boolean
  readonly onDetails: () => void
  readonly hits: Hits
  readonly isCurrent: boolean
  readonly withDate: boolean
  readonly isExpanded: boolean
  readonly onExpand: () => void
}

/** Only elements with `data-cell` are included when copying. */
function Line({ row, hits, isCurrent, stamps, withDate, isExpanded, onExpand, ...props }: LineProps) {
  const { taskName, colorOf, onOpenTrace } = props
  const { line } = row
  const { columns, isDetailed, onDetails } = props
  const isShort = isExpanded || line.text.length <= PREVIEW_CHARS
  const parsed = columns === null ? null : fieldsOf(line)
  return (
    <>
      <span className={classes.bar} style={{ background: colorOf(line) }} />
      {columns !== null && (
        <button
          type="button"
          className={classes.opener}
          aria-label="Line details"
          aria-expanded={isDetailed}
          onClick={onDetails}
        >
          <IconChevronRight size={12} stroke={1.8} aria-hidden />
        </button>
      )}
      {stamps && (
        <time className={classes.stamp} data-cell dateTime={line.at} title={line.at}>
          {formatLineTime(line.ms, withDate)}
        </time>
      )}
      <span className={classes.task} data-cell title={taskName(line.taskId)}>
        {taskName(line.taskId)}
      </span>
      <span className={classes.level} data-cell>
        {formatLevel(line)}
      </span>
      {row.repeats > 0 && (
        <button
          type="button"
          className={classes.repeats}
          title="Show all repeated lines"
          aria-label={`Show all ${formatCount(row.repeats + 1)} repeated lines`}
          onClick={() => onOpenTrace(row)}
        >
          {formatCount(row.repeats + 1)} ×
        </button>
      )}
      {columns !== null && parsed !== null ? (
        <FieldCells line={line} parsed={parsed} columns={columns} hits={hits} isCurrent={isCurrent} />
      ) : (
        <span className={classes.text}>
          {line.stream === 'stderr' && <span className={classes.stderr}>stderr</span>}
          <span data-cell>
            {splitHits(isShort ? line.text : line.text.slice(0, PREVIEW_CHARS), hits).map((part, index) =>
              part.hit ? (
                <mark key={index} className={classes.mark} data-now={isCurrent || undefined}>
                  {part.text}
                </mark>
              ) : (
                <ColoredText key={index} part={part} colors={line.colors} />
              ),
            )}
          </span>
          {!isShort && (
            <button type="button" className={classes.folded} onClick={onExpand}>
              Show all {formatCount(line.text.length)} characters
            </button>
          )}
          {line.cut && <span className={classes.cut}>truncated at 1 MiB</span>}
          {row.folded > 0 && (
            <button type="button" className={classes.folded} onClick={() => onOpenTrace(row)}>
              {row.folded} more {row.folded === 1 ? 'frame' : 'frames'}
            </button>
          )}
        </span>
      )}
    </>
  )
}

/** Renders part of a line with its ANSI colors. */
function ColoredText({ part, colors }: { readonly part: LinePart; readonly colors: readonly number[] }) {
  const { text, from } = part
  const spans: ReactNode[] = []
  let renderedLength = 0
  for (let index = 0; index < colors.length; index += 3) {
    const start = Math.max(renderedLength, (colors[index] ?? 0) - from)
    const end = Math.min(text.length, (colors[index + 1] ?? 0) - from)
    if (end <= start) continue
    spans.push(
      text.slice(renderedLength, start),
      <span key={index} className={classes.ink} data-ink={(colors[index + 2] ?? 0) % 8}>
        {text.slice(start, end)}
      </span>,
    )
    renderedLength = end
  }
  return [...spans, text.slice(renderedLength)]
}

const formatLevel = ({ frame, level }: LogRow['line']): string => (frame || level === 'none' ? '' : level)
