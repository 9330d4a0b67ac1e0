// The one table of the app: virtual rows, sort, filter, facets, choice of columns, ticks with a bulk bar, full keyboard
// use, and an order that holds still while the user uses it. Plain `table` markup.
import { useCallback, useLayoutEffect, useMemo, useRef, type ReactNode } from 'react'
import { useNavigate } from 'react-router'
import { LoadingRows } from '../LoadingRows.tsx'
import { useSize } from '../useSize.ts'
import { BulkBar } from './BulkBar.tsx'
import type { Column, Facet, RowReason, TableSort } from './column.ts'
import { ColumnMenu } from './ColumnMenu.tsx'
import { copyRows } from './copyRows.ts'
import { gridTracks, outer, tableLayout, wantedWidths } from './columnWidths.ts'
import { facetOptions } from './facetOptions.tsx'
import { PaneToggle } from './PaneToggle.tsx'
import { useRowLinks } from './RowLink.tsx'
import { useRowMenu, type RowMenu } from './RowMenu.tsx'
import { useSteadyOrder } from './steadyOrder.ts'
import { TableBody } from './TableBody.tsx'
import { TableHead } from './TableHead.tsx'
import { TableToolbar } from './TableToolbar.tsx'
import { useHiddenColumns } from './useHiddenColumns.ts'
import { useInUse } from './useInUse.ts'
import { useRowSelection } from './useRowSelection.ts'
import { useTableModel } from './useTableModel.ts'
import { useTablePane, type PaneControl } from './useTablePane.ts'
import { useTableState } from './useTableState.ts'
import classes from './DataTable.module.css'

declare module 'react' {
  interface CSSProperties {
    /** The columns of each row. */
    readonly '--tracks'?: string
    /** The width of reasons. */
    readonly '--reason'?: string
  }
}

export interface PaneProps<Row> {
  readonly row: Row
  /** Beside the rows, so higher than wide; else below them. */
  readonly isBeside: boolean
  readonly onClose: () => void
}

export interface DataTableProps<Row extends object> {
  /** Names the table for screen readers and its remembered columns, as in `Services`. */
  readonly label: string
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  readonly rowId: (row: Row) => string
  /** How a row is called in words: filter, ticks, bulk bar. */
  readonly rowName: (row: Row) => string
  /** The name of the row that it stands under, however they are sorted. */
  readonly under?: (row: Row) => string | undefined
  /** Defaults to the `name` column, ascending. */
  readonly defaultSort?: TableSort
  readonly facets?: readonly Facet<Row>[]
  /** A second line that starts under the `name` column, or under the first column if there is none. */
  readonly reason?: (row: Row) => RowReason | null
  /** Each row has two lines: cells bring both, one above the other. */
  readonly isTall?: boolean
  /** Rows that are past, set back in grey. */
  readonly quiet?: (row: Row) => boolean
  /** Where enter and a click lead; while the pane is open, a click shows the row in it and two clicks lead there. */
  readonly href?: (row: Row) => string
  /** What they do instead, where they lead to no page. */
  readonly onOpen?: (row: Row) => void
  /** Id of the row that the page shows beside the table. */
  readonly current?: string | null
  /** What a single letter does with the row that has the focus. */
  readonly onLetter?: (key: string, row: Row) => void
  /** About the marked row: in a wide window it stands beside the rows, which then open on two clicks. */
  readonly pane?: (props: PaneProps<Row>) => ReactNode
  /** In other windows space opens it below the rows; arrows change the row, Escape closes it. */
  readonly paneBelow?: boolean
  readonly paneControl?: PaneControl
  /** What can be done with one row, as a menu at its end. */
  readonly menu?: RowMenu<Row>
  /** The actions on the ticked rows; left out: no ticks. */
  readonly bulk?: (rows: readonly Row[], clear: () => void) => ReactNode
  /** With it the table is the page: toolbar with this title (`h1`), and its state in the address. */
  readonly title?: ReactNode
  /** Other pages of the same place, beside the title. */
  readonly tabs?: ReactNode
  /** A line between the toolbar and the rows. */
  readonly note?: ReactNode
  /** The right end of the toolbar. */
  readonly create?: ReactNode
  /** Where there is no row at all. */
  readonly empty: ReactNode
  /** What is being read; null: it is read. */
  readonly loading?: string | null
}

const BY_NAME: TableSort = { column: 'name', descending: false }
const tickWidth = 38
/** Of the width, with the pane beside the rows. */
const listShare = 0.58
const noFacets: readonly never[] = []

/** See the head of this file. Fills the height it is given and scrolls within. */
export function DataTable<Row extends object>(props: DataTableProps<Row>) {
  const { rows, rowId, rowName, label, reason, href, onOpen, quiet, loading = null } = props
  const isTall = props.isTall === true
  const facets: readonly Facet<Row>[] = props.facets ?? noFacets
  const isPage = props.title !== undefined
  const isSelectable = props.bulk !== undefined
  const [columns, openMenu] = useRowMenu(props.columns, props.menu)
  const facetIds = useMemo(() => facets.map((facet) => facet.id), [facets])
  const [state, set] = useTableState(facetIds, props.defaultSort ?? BY_NAME, isPage)
  const model = useTableModel({ rows, columns, facets, rowName, under: props.under, state })

  const inUse = useInUse()
  const byId = useMemo(() => new Map(rows.map((row) => [rowId(row), row])), [rows, rowId])
  const wanted = useMemo(() => model.ordered.map(rowId), [model.ordered, rowId])
  const question = JSON.stringify([state.filter, state.sort, state.facets])
  const ids = useSteadyOrder(wanted, byId, inUse.isInUse, question)

  const Pane = props.pane
  const [ref, width, height] = useSize()
  const pane = useTablePane({ ids, hasPane: Pane !== undefined, width, control: props.paneControl })
  const { isBeside, close } = pane
  const inPane = byId.get(pane.id ?? '')

  const [hidden, toggleColumn] = useHiddenColumns(label, columns)
  const chosen = useMemo(() => columns.filter((column) => !hidden.has(column.id)), [columns, hidden])
  const listWidth = isBeside ? (width ?? 0) * listShare : (width ?? 0)
  const tick = isSelectable ? tickWidth : null
  const ends = outer + (tick ?? outer)
  // As text: live updates change the rows all the time, but hardly ever these, and with new columns each row is drawn again.
  const wantedNow = useMemo(() => wantedWidths(chosen, rows).join(' '), [chosen, rows])
  const layout = useMemo(
    () => tableLayout(chosen, wantedNow.split(' ').map(Number), Math.max(0, listWidth - ends)),
    [chosen, wantedNow, listWidth, ends],
  )
  const { shown, dropped, widths } = layout

  const scroller = useRef<HTMLDivElement>(null)
  const enter = useRef(() => {})
  const selection = useRowSelection({ ids, selected: state.selected, onChange: set.setSelected })
  const navigate = useNavigate()
  const { Links, root, follow } = useRowLinks()
  // The same function for ever, so that no row is drawn again for it.
  const latest = useRef({ byId, href, onOpen })
  useLayoutEffect(() => {
    latest.current = { byId, href, onOpen }
  })
  const open = useCallback(
    (id: string) => {
      const row = latest.current.byId.get(id)
      if (row === undefined) return
      if (latest.current.onOpen !== undefined) latest.current.onOpen(row)
      else if (latest.current.href !== undefined) void navigate(latest.current.href(row))
    },
    [navigate],
  )
  const clear = useCallback(() => set.setSelected(new Set()), [set])
  const closePane = useCallback(() => {
    close()
    enter.current()
  }, [close])
  const escape = () => {
    if (!isBeside && inPane !== undefined) close()
    else if (state.selected.size > 0) clear()
    else set.setFilter('')
  }

  const reasonColumn = (shown.find(({ id }) => id === 'name') ?? shown[0])?.id ?? ''
  const reasonFrom = shown.findIndex((column) => column.id === reasonColumn)
  const reasonWidth = widths.slice(reasonFrom).reduce((sum, each) => sum + each, 0)
  const selectedRows = useMemo(
    () => [...state.selected].flatMap((id) => byId.get(id) ?? []),
    [state.selected, byId],
  )
  const optionsOf = useMemo(() => facetOptions(model, state.facets), [model, state.facets])
  const isFiltered = state.filter !== '' || Object.keys(state.facets).length > 0
  const hasToggle = pane.canBeBeside || props.paneBelow === true

  return (
    <div className={classes.table} data-page={isPage || undefined} ref={ref}>
      {isPage && (
        <TableToolbar
          title={props.title}
          tabs={props.tabs}
          filter={state.filter}
          onFilter={set.setFilter}
          onEnterTable={() => enter.current()}
          facets={facets}
          optionsOf={optionsOf}
          totalOf={model.totalOf}
          selected={state.facets}
          onFacet={set.setFacet}
          narrow={width !== null && width > 0 && width < 1040}
          end={
            <>
              <ColumnMenu
                columns={columns.filter((column) => column.hideable !== false)}
                hidden={hidden}
                dropped={dropped}
                onToggle={toggleColumn}
              />
              {hasToggle && (
                <PaneToggle
                  isBeside={pane.canBeBeside}
                  isOpen={inPane !== undefined}
                  isDisabled={ids.length === 0}
                  onToggle={pane.toggle}
                />
              )}
              {props.create}
            </>
          }
        />
      )}
      {props.note}
      <div className={classes.halves}>
        <div
          className={classes.scroller}
          ref={scroller}
          style={isBeside ? { flex: 'none', width: listWidth } : undefined}
          {...inUse.handlers}
        >
          {loading !== null ? (
            <LoadingRows label={loading} rows={8} />
          ) : rows.length === 0 ? (
            props.empty
          ) : width === null ? null : (
            <table
              role="grid"
              aria-label={label}
              aria-rowcount={ids.length + 1}
              aria-multiselectable={isSelectable || undefined}
              className={classes.grid}
              data-tall={isTall || undefined}
              data-wraps={shown.some(({ wrap }) => wrap) || undefined}
              data-menu={props.menu !== undefined || undefined}
              style={{
                '--tracks': gridTracks(layout, tick, props.menu !== undefined),
                '--reason': `${reasonWidth}px`,
              }}
              onClick={follow}
              onCopy={copyRows}
            >
              <TableHead
                columns={shown}
                sort={state.sort}
                onSort={set.setSort}
                selectable={isSelectable}
                selection={selection.state}
                onSelectAll={selection.toggleAll}
              />
              <Links value={root}>
                <TableBody
                  ids={ids}
                  byId={byId}
                  rowName={rowName}
                  columns={shown}
                  sortedBy={state.sort.column}
                  reason={reason}
                  reasonColumn={reasonColumn}
                  quiet={quiet}
                  isTall={isTall}
                  selected={isSelectable ? state.selected : null}
                  scroller={scroller}
                  height={height ?? 0}
                  question={question}
                  enter={enter}
                  onToggle={selection.toggle}
                  onToggleAll={selection.toggleAll}
                  href={href}
                  onOpen={open}
                  opensOnClick={
                    (href !== undefined || onOpen !== undefined) &&
                    (inPane === undefined || props.paneControl !== undefined)
                  }
                  onPane={props.paneBelow === true && !pane.canBeBeside ? pane.showBelow : null}
                  paneId={inPane === undefined ? (props.current ?? null) : pane.id}
                  onActive={pane.mark}
                  onLetter={(key, id) => {
                    const row = byId.get(id)
                    if (row !== undefined) props.onLetter?.(key, row)
                  }}
                  onEscape={escape}
                />
              </Links>
            </table>
          )}
          {rows.length > 0 && ids.length === 0 && loading === null && isFiltered && (
            <p className={classes.nothing} role="status">
              Nothing here matches.{' '}
              <button type="button" className={classes.link} onClick={set.showAll}>
                Show all {rows.length}
              </button>
            </p>
          )}
        </div>
        {isBeside && inPane !== undefined && Pane !== undefined && (
          <div className={classes.beside}>
            <Pane key={pane.id} row={inPane} isBeside onClose={closePane} />
          </div>
        )}
      </div>
      {openMenu}
      {!isBeside && inPane !== undefined && Pane !== undefined && (
        <Pane row={inPane} isBeside={false} onClose={closePane} />
      )}
      {props.bulk !== undefined && selectedRows.length > 0 && (
        <BulkBar
          names={selectedRows.map(rowName)}
          hidden={selectedRows.length - selection.shown}
          actions={props.bulk(selectedRows, clear)}
          onClear={clear}
        />
      )}
    </div>
  )
}
