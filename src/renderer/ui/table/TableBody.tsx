// The virtualized table body. Scrolling re-renders only this component.
import { useTimeout } from '@mantine/hooks'
import { useVirtualizer, type Range } from '@tanstack/react-virtual'
import { useState, useCallback, useEffect, useLayoutEffect, useMemo, useRef, type RefObject } from 'react'
import type { Column, RowReason } from './column.ts'
import { TableRow } from './TableRow.tsx'
import { useRowKeyboardNavigation } from './useRowKeyboardNavigation.ts'
import { useFastScroll } from './useFastScroll.ts'
import classes from './DataTable.module.css'

export interface TableBodyProps<Row> {
  /** The row IDs in display order. */
  readonly ids: readonly string[]
  readonly byId: ReadonlyMap<string, Row>
  readonly rowName: (row: Row) => string
  /** Only the visible columns. */
  readonly columns: readonly Column<Row>[]
  /** The ID of the sort column. */
  readonly sortedBy: string
  readonly reason: ((row: Row) => RowReason | null) | undefined
  readonly reasonColumn: string
  readonly quiet: ((row: Row) => boolean) | undefined
  /** True if each row is two lines high. */
  readonly isTall: boolean
  /** The IDs of the selected rows, or null if rows cannot be selected. */
  readonly selected: ReadonlySet<string> | null
  readonly scroller: RefObject<HTMLDivElement | null>
  /** The table's height in pixels, without its toolbar. */
  readonly height: number
  /** Identifies the current filters and sort order. When it changes, the table scrolls back to the top. */
  readonly queryKey: string
  /** `TableBody` stores a function in this ref. The parent calls that function to focus the active row. */
  readonly enter: RefObject<() => void>
  readonly onToggle: (id: string, extend: boolean) => void
  readonly onToggleAll: () => void
  readonly href: ((row: Row) => string) | undefined
  readonly onOpen: (id: string) => void
  readonly opensOnClick: boolean
  readonly onPane: ((id: string) => void) | null
  /** The ID of the row whose details pane is open. */
  readonly paneId: string | null
  readonly onActive: (id: string) => void
  readonly onLetter: (key: string, id: string) => void
  readonly onEscape: () => void
}

const ROW_HEIGHT_PX = 28
const TALL_ROW_HEIGHT_PX = 52
const REASON_HEIGHT_PX = 24
const HEADER_HEIGHT_PX = 30
/** Extra rows to render above and below the viewport. */
const OVERSCAN_ROWS = 4
const OVERSCAN_DELAY_MS = 150

export function TableBody<Row>(props: TableBodyProps<Row>) {
  const { ids, byId, columns, reason, quiet, selected, scroller, enter, height } = props
  const rowHeight = props.isTall ? TALL_ROW_HEIGHT_PX : ROW_HEIGHT_PX
  const body = useRef<HTMLTableSectionElement>(null)
  const idsWithReason = useMemo(
    () =>
      new Set(
        reason === undefined ? [] : [...byId].filter(([, row]) => reason(row) !== null).map(([id]) => id),
      ),
    [byId, reason],
  )
  const hasWrappingColumn = columns.some((column) => column.wrap === true)
  const fastScrollStart = useFastScroll(scroller)
  // The first frame has only the visible rows, so that a list opens sooner.
  const [isOpening, setOpening] = useState(height > 0)
  useTimeout(() => setOpening(false), OVERSCAN_DELAY_MS, { autoInvoke: true })
  const overscan = isOpening ? 0 : fastScrollStart === null ? OVERSCAN_ROWS : 2 * OVERSCAN_ROWS
  const reducedColumns = useMemo(() => getReducedColumns(columns, props.sortedBy), [columns, props.sortedBy])
  // oxlint-disable-next-line react/incompatible-library -- the virtualizer measures the DOM itself, and React Compiler does not compile this component
  const virtualizer = useVirtualizer({
    count: ids.length,
    getScrollElement: () => scroller.current,
    estimateSize: (index) => rowHeight + (idsWithReason.has(ids[index] ?? '') ? REASON_HEIGHT_PX : 0),
    // Memoized, because a new function would make the virtualizer recalculate all row positions.
    getItemKey: useCallback((index: number) => ids[index] ?? index, [ids]),
    // Keep the number of rendered rows constant, so that scrolling adds and removes rows in a single render.
    rangeExtractor: useCallback(
      ({ startIndex, endIndex, count }: Range) => {
        const from = Math.max(0, startIndex - overscan)
        const to = Math.min(
          count,
          Math.max(endIndex + 1, startIndex + Math.ceil(height / rowHeight)) + overscan,
        )
        return Array.from({ length: to - from }, (_, index) => from + index)
      },
      [overscan, height, rowHeight],
    ),
    initialRect: { width: 1200, height: height || 800 },
    scrollPaddingEnd: HEADER_HEIGHT_PX,
    // Rows are added before they scroll into view, so they do not need to render synchronously.
    useFlushSync: false,
  })
  // Recalculate the estimated heights when a row gains or loses its second line.
  const heights = [...idsWithReason].join(' ')
  useLayoutEffect(() => {
    if (!hasWrappingColumn) virtualizer.measure()
  }, [virtualizer, heights, hasWrappingColumn])

  // Scroll to the top when the filters or the sort order change. Check the virtualizer's `scrollOffset`, because
  // reading `scrollTop` from the DOM would force a layout.
  useLayoutEffect(() => {
    if (virtualizer.scrollOffset !== 0) scroller.current?.scrollTo({ top: 0 })
  }, [virtualizer, scroller, props.queryKey])

  const keys = useRowKeyboardNavigation({
    ids,
    body,
    scrollTo: (index) => virtualizer.scrollToIndex(index),
    pageSize: Math.max(1, Math.floor((virtualizer.scrollRect?.height ?? 400) / rowHeight) - 2),
    selectable: selected !== null,
    onToggle: props.onToggle,
    onSelectAll: props.onToggleAll,
    onOpen: props.onOpen,
    onPane: props.onPane,
    onLetter: props.onLetter,
    onEscape: props.onEscape,
  })
  useEffect(() => {
    enter.current = keys.enter
  }, [enter, keys.enter])

  const { setActive } = keys
  const { onActive } = props
  const activate = useCallback(
    (id: string) => {
      setActive(id)
      onActive(id)
    },
    [setActive, onActive],
  )

  const overscanPx = (OVERSCAN_ROWS + 1) * rowHeight
  // To keep up with fast scrolling, rows that scroll into view leave some cells blank. Tables with wrapping
  // text always render all cells, because blank cells would change the row heights.
  const rendersFully = ({ start }: { readonly start: number }): boolean =>
    fastScrollStart === null ||
    hasWrappingColumn ||
    (start > fastScrollStart - overscanPx && start < fastScrollStart + height + overscanPx)
  const items = virtualizer.getVirtualItems()
  return (
    <tbody
      ref={body}
      className={classes.body}
      style={{ height: virtualizer.getTotalSize(), paddingTop: items[0]?.start }}
      onKeyDown={keys.onKeyDown}
    >
      {items.map((item) => {
        const id = ids[item.index] ?? ''
        const row = byId.get(id)
        if (row === undefined) return null
        return (
          <TableRow
            key={id}
            row={row}
            id={id}
            name={props.rowName(row)}
            href={props.href?.(row)}
            index={item.index}
            rowIndex={item.index + 2}
            columns={rendersFully(item) || keys.activeId === id ? columns : reducedColumns}
            reason={reason}
            reasonColumn={props.reasonColumn}
            quiet={quiet?.(row) ?? false}
            selectable={selected !== null}
            selected={selected?.has(id) ?? false}
            active={keys.activeId === id}
            measure={hasWrappingColumn ? virtualizer.measureElement : undefined}
            onToggle={props.onToggle}
            inPane={props.paneId === id}
            onActive={activate}
            onOpen={props.onOpen}
            opensOnClick={props.opensOnClick}
          />
        )
      })}
    </tbody>
  )
}

/** Returns the columns to render during fast scrolling: typically the name, the status and the sort column. */
function getReducedColumns<Row>(columns: readonly Column<Row>[], sortedBy: string): readonly Column<Row>[] {
  const isEssential = ({ id, hideable, hideLabel }: Column<Row>, index: number): boolean =>
    index === 0 || id === sortedBy || (hideable === false && hideLabel !== true)
  const last = columns.findLastIndex(isEssential)
  // If the row would end with a right-aligned column, keep one empty cell after it. Otherwise its value would
  // shift, because the last cell gets extra padding.
  return columns
    .slice(0, last + (columns[last]?.align === 'right' ? 2 : 1))
    .map((column, index) => (isEssential(column, index) ? column : { ...column, cell: () => null }))
}
