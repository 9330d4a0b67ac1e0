// The rows of a table: only those in sight are drawn. Scrolling draws this again and nothing else.
import { useVirtualizer, type Range } from '@tanstack/react-virtual'
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, type RefObject } from 'react'
import type { Column, RowReason } from './column.ts'
import { TableRow } from './TableRow.tsx'
import { useRowKeys } from './useRowKeys.ts'
import { useRush } from './useRush.ts'
import classes from './DataTable.module.css'

export interface TableBodyProps<Row> {
  /** The order to show. */
  readonly ids: readonly string[]
  readonly byId: ReadonlyMap<string, Row>
  readonly rowName: (row: Row) => string
  /** The columns that are shown. */
  readonly columns: readonly Column<Row>[]
  /** Id of the one that the rows are sorted by. */
  readonly sortedBy: string
  readonly reason: ((row: Row) => RowReason | null) | undefined
  readonly reasonColumn: string
  readonly quiet: ((row: Row) => boolean) | undefined
  /** Each row has two lines. */
  readonly isTall: boolean
  /** null: rows cannot be ticked. */
  readonly selected: ReadonlySet<string> | null
  readonly scroller: RefObject<HTMLDivElement | null>
  /** Of the table, in pixels. */
  readonly height: number
  /** Filter, sort and facets: when they change, the rows begin at the top again. */
  readonly question: string
  /** Filled with what moves the focus into the rows. */
  readonly enter: RefObject<() => void>
  readonly onToggle: (id: string, extend: boolean) => void
  readonly onToggleAll: () => void
  readonly href: ((row: Row) => string) | undefined
  readonly onOpen: (id: string) => void
  readonly opensOnClick: boolean
  readonly onPane: ((id: string) => void) | null
  /** The row whose pane is open. */
  readonly paneId: string | null
  readonly onActive: (id: string) => void
  readonly onLetter: (key: string, id: string) => void
  readonly onEscape: () => void
}

const lineHeight = 28
const tallHeight = 52
const reasonHeight = 24
const headHeight = 30
/** Rows beyond each end of what is in sight. */
const overscan = 4

export function TableBody<Row>(props: TableBodyProps<Row>) {
  const { ids, byId, columns, reason, quiet, selected, scroller, enter, height } = props
  const rowHeight = props.isTall ? tallHeight : lineHeight
  const body = useRef<HTMLTableSectionElement>(null)
  const withReason = useMemo(
    () =>
      new Set(
        reason === undefined ? [] : [...byId].filter(([, row]) => reason(row) !== null).map(([id]) => id),
      ),
    [byId, reason],
  )
  const wraps = columns.some((column) => column.wrap === true)
  const rush = useRush(scroller)
  const brief = useMemo(() => briefColumns(columns, props.sortedBy), [columns, props.sortedBy])
  // oxlint-disable-next-line react/incompatible-library -- it measures the DOM itself; this component is not compiled
  const virtualizer = useVirtualizer({
    count: ids.length,
    getScrollElement: () => scroller.current,
    estimateSize: (index) => rowHeight + (withReason.has(ids[index] ?? '') ? reasonHeight : 0),
    // With another function, the places of all rows are worked out again.
    getItemKey: useCallback((index: number) => ids[index] ?? index, [ids]),
    // Always as many, so that one row comes and one goes in the same frame, and the next frames have nothing to do.
    rangeExtractor: useCallback(
      ({ startIndex, endIndex, count }: Range) => {
        const beyond = rush === null ? overscan : 2 * overscan
        const from = Math.max(0, startIndex - beyond)
        const to = Math.min(
          count,
          Math.max(endIndex + 1, startIndex + Math.ceil(height / rowHeight)) + beyond,
        )
        return Array.from({ length: to - from }, (_, index) => from + index)
      },
      [rush, height, rowHeight],
    ),
    initialRect: { width: 1200, height: 800 },
    scrollPaddingEnd: headHeight,
    // New rows are made between two frames, while they are still out of sight.
    useFlushSync: false,
  })
  // Heights that are known without measuring are computed again when a reason comes or goes.
  const heights = [...withReason].join(' ')
  useLayoutEffect(() => {
    if (!wraps) virtualizer.measure()
  }, [virtualizer, heights, wraps])

  // What `scrollTop` says would have the page laid out for it.
  useLayoutEffect(() => {
    if (virtualizer.scrollOffset !== 0) scroller.current?.scrollTo({ top: 0 })
  }, [virtualizer, scroller, props.question])

  const keys = useRowKeys({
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
  const mark = useCallback(
    (id: string) => {
      setActive(id)
      onActive(id)
    },
    [setActive, onActive],
  )

  const spare = (overscan + 1) * rowHeight
  // What was drawn before a rush stays as it is, and rows that wrap would change their height.
  const isWhole = ({ start }: { readonly start: number }): boolean =>
    rush === null || wraps || (start > rush - spare && start < rush + height + spare)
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
            columns={isWhole(item) || keys.activeId === id ? columns : brief}
            reason={reason}
            reasonColumn={props.reasonColumn}
            quiet={quiet?.(row) ?? false}
            selectable={selected !== null}
            selected={selected?.has(id) ?? false}
            active={keys.activeId === id}
            measure={wraps ? virtualizer.measureElement : undefined}
            onToggle={props.onToggle}
            inPane={props.paneId === id}
            onActive={mark}
            onOpen={props.onOpen}
            opensOnClick={props.opensOnClick}
          />
        )
      })}
    </tbody>
  )
}

/** What one looks for while rows rush by: what they are called, how they are, and what they are sorted by. */
function briefColumns<Row>(columns: readonly Column<Row>[], sortedBy: string): readonly Column<Row>[] {
  const isKept = ({ id, hideable, unlabelled }: Column<Row>, index: number): boolean =>
    index === 0 || id === sortedBy || (hideable === false && unlabelled !== true)
  const last = columns.findLastIndex(isKept)
  // The last cell of a row has more room at its right: figures in it would move.
  return columns
    .slice(0, last + (columns[last]?.align === 'right' ? 2 : 1))
    .map((column, index) => (isKept(column, index) ? column : { ...column, cell: () => null }))
}
