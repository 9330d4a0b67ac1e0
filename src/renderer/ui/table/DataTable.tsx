// The main table component. It supports virtualized rows, sorting, search, facets (filters by value), a column
// picker, bulk selection and keyboard navigation. Rows keep their order while the table is hovered or focused.
import { useCallback, useEffect, useLayoutEffect, useMemo, useRef, type ReactNode } from 'react'
import { useNavigate } from 'react-router'
import { LoadingRows } from '../page/LoadingRows.tsx'
import { useSize } from '../useSize.ts'
import { BulkActionBar } from './BulkActionBar.tsx'
import type { Column, Facet, RowReason, TableSort } from './column.ts'
import { ColumnMenu } from './ColumnMenu.tsx'
import { copyRows } from './copyRows.ts'
import { gridTracks, OUTER_PADDING_PX, tableLayout, getPreferredWidths } from './columnWidths.ts'
import { filterOptions } from './filterOptions.tsx'
import { PaneToggle } from './PaneToggle.tsx'
import { useRowLinks } from './RowLink.tsx'
import { useRowMenu, type RowMenu } from './RowMenu.tsx'
import { useStableOrder } from './stableOrder.ts'
import { TableBody } from './TableBody.tsx'
import { TableHead } from './TableHead.tsx'
import { TableToolbar } from './TableToolbar.tsx'
import { useHiddenColumns } from './useHiddenColumns.ts'
import { useHoverOrFocus } from './useHoverOrFocus.ts'
import { useRowSelection } from './useRowSelection.ts'
import { useTableModel } from './useTableModel.ts'
import { useTablePane, type PaneControl } from './useTablePane.ts'
import { useTableState } from './useTableState.ts'
import classes from './DataTable.module.css'

declare module 'react' {
  interface CSSProperties {
    /** The grid template columns of a row. */
    readonly '--tracks'?: string
    /** The width of the second line that an unhealthy row uses to explain its problem. */
    readonly '--reason'?: string
  }
}

export interface PaneProps<Row> {
  readonly row: Row
  /** True if the pane is to the side of the table, and false if it is below. */
  readonly isBeside: boolean
  readonly onClose: () => void
}

export interface TableFilter {
  readonly text: string
  readonly onChange: (text: string) => void
}

export interface DataTableProps<Row extends object> {
  /** The accessible name, such as `Services`. Also part of the storage key for the column selection. */
  readonly label: string
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  readonly rowId: (row: Row) => string
  /** Used for search, checkbox labels and the bulk action bar. */
  readonly rowName: (row: Row) => string
  /** The name of the row's parent. A child row always follows its parent, regardless of sorting. */
  readonly parentName?: (row: Row) => string | undefined
  /** Defaults to the `name` column, ascending. */
  readonly defaultSort?: TableSort
  /** A filter field outside the table, for a table without a `title`. */
  readonly filter?: TableFilter
  readonly facets?: readonly Facet<Row>[]
  /** Returns an explanation to show as a second line of the row, starting under the `name` column. */
  readonly reason?: (row: Row) => RowReason | null
  /** Makes rows tall enough for two-line cells. */
  readonly isTall?: boolean
  /** Returns true for rows that should be dimmed, such as inactive objects. */
  readonly quiet?: (row: Row) => boolean
  /**
   * Returns the URL that opens when the user clicks the row or presses Enter. If the details pane is open, it
   * takes a double click to open the URL.
   */
  readonly href?: (row: Row) => string
  /** An alternative to `href` for rows that have no page. */
  readonly onOpen?: (row: Row) => void
  /** The ID of a row to highlight. Set this if the page shows that row's details outside the table. */
  readonly current?: string | null
  /** Handles single-letter shortcuts for the focused row. */
  readonly onLetter?: (key: string, row: Row) => void
  /**
   * Renders a details pane for the active row. In a wide window, the pane is beside the table, and opening a
   * row requires a double click.
   */
  readonly pane?: (props: PaneProps<Row>) => ReactNode
  /** If true, the details pane appears below the table in a narrow window. Space opens it and Escape closes it. */
  readonly paneBelow?: boolean
  readonly paneControl?: PaneControl
  /** The items of the menu that opens from a row's button, on right-click and with the Menu key. */
  readonly menu?: RowMenu<Row>
  /** Actions for the selected rows. If omitted, rows have no checkboxes. */
  readonly bulk?: (rows: readonly Row[], clear: () => void) => ReactNode
  /**
   * Adds a toolbar that shows this title as the page's `h1`. A table with a title also stores its state in the
   * URL.
   */
  readonly title?: ReactNode
  /** Links to sibling pages, next to the title. */
  readonly tabs?: ReactNode
  /** Content to show between the toolbar and the rows. */
  readonly note?: ReactNode
  /** The create button, shown at the right end of the toolbar. */
  readonly create?: ReactNode
  /** Shown if `rows` is empty. It is not shown if a filter hides all rows. */
  readonly empty: ReactNode
  /** The loading message, or null once loaded. */
  readonly loading?: string | null
  /** Focuses the first row once the rows are shown. */
  readonly autoFocus?: boolean
}

const BY_NAME: TableSort = { column: 'name', descending: false }
const TOOLBAR_HEIGHT_PX = 44
const CHECKBOX_WIDTH_PX = 38
/** Always reserved, so that a long list does not also scroll sideways. */
const SCROLLBAR_WIDTH_PX = 17
/** The fraction of the width that the table keeps while the side pane is open. */
const LIST_WIDTH_RATIO = 0.58
const noFacets: readonly never[] = []

/** Fills the available height and scrolls internally. */
export function DataTable<Row extends object>(props: DataTableProps<Row>) {
  const { rows, rowId, rowName, label, reason, href, onOpen, quiet, loading = null } = props
  const isTall = props.isTall === true
  const facets: readonly Facet<Row>[] = props.facets ?? noFacets
  const isPage = props.title !== undefined
  const isSelectable = props.bulk !== undefined
  const byId = useMemo(() => new Map(rows.map((row) => [rowId(row), row])), [rows, rowId])
  const menu = useRowMenu({ columns: props.columns, menu: props.menu, byId, rowName })
  const { columns } = menu
  const facetIds = useMemo(() => facets.map((facet) => facet.id), [facets])
  const [ownState, set] = useTableState(facetIds, props.defaultSort ?? BY_NAME, isPage)
  const state = props.filter === undefined ? ownState : { ...ownState, filter: props.filter.text }
  const setFilter = props.filter?.onChange ?? set.setFilter
  const model = useTableModel({ rows, columns, facets, rowName, parentName: props.parentName, state })

  const inUse = useHoverOrFocus()
  const sortedIds = useMemo(() => model.ordered.map(rowId), [model.ordered, rowId])
  const queryKey = JSON.stringify([state.filter, state.sort, state.facets])
  const ids = useStableOrder(sortedIds, byId, inUse.isInUse || menu.isOpen, queryKey)

  const Pane = props.pane
  const [ref, width, height] = useSize()
  const pane = useTablePane({ ids, hasPane: Pane !== undefined, width, control: props.paneControl })
  const { isBeside, close } = pane
  const paneRow = byId.get(pane.id ?? '')

  const [hidden, toggleColumn] = useHiddenColumns(label, columns)
  const enabledColumns = useMemo(() => columns.filter((column) => !hidden.has(column.id)), [columns, hidden])
  const listWidth = isBeside ? (width ?? 0) * LIST_WIDTH_RATIO : (width ?? 0)
  const checkboxWidth = isSelectable ? CHECKBOX_WIDTH_PX : null
  const edgeWidth = OUTER_PADDING_PX + (checkboxWidth ?? OUTER_PADDING_PX) + SCROLLBAR_WIDTH_PX
  // Use a string instead of an array, so that the next `useMemo` compares the widths by value. A new array
  // would recompute the layout and re-render every row.
  const preferredWidthsKey = useMemo(
    () => getPreferredWidths(enabledColumns, rows).join(' '),
    [enabledColumns, rows],
  )
  const layout = useMemo(
    () =>
      tableLayout(
        enabledColumns,
        preferredWidthsKey.split(' ').map(Number),
        Math.max(0, listWidth - edgeWidth),
      ),
    [enabledColumns, preferredWidthsKey, listWidth, edgeWidth],
  )
  const { shown, dropped, widths } = layout

  const scroller = useRef<HTMLDivElement>(null)
  const enter = useRef(() => {})
  const takesFocus = props.autoFocus === true && loading === null && width !== null
  useEffect(() => {
    if (takesFocus) enter.current()
  }, [takesFocus])
  const selection = useRowSelection({ ids, selected: state.selected, onChange: set.setSelected })
  const navigate = useNavigate()
  const { LinkContext, root, onLinkClick } = useRowLinks()
  // `open` reads these values from a ref, so that its identity never changes and the rows do not re-render.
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
    if (!isBeside && paneRow !== undefined) close()
    else if (state.selected.size > 0) clear()
    else setFilter('')
  }

  const reasonColumn = (shown.find(({ id }) => id === 'name') ?? shown[0])?.id ?? ''
  const reasonFrom = shown.findIndex((column) => column.id === reasonColumn)
  const reasonWidth = widths.slice(reasonFrom).reduce((sum, each) => sum + each, 0)
  const selectedRows = useMemo(
    () => [...state.selected].flatMap((id) => byId.get(id) ?? []),
    [state.selected, byId],
  )
  const optionsOf = useMemo(() => filterOptions(model, state.facets), [model, state.facets])
  const isFiltered = state.filter !== '' || Object.keys(state.facets).length > 0
  const hasToggle = pane.canBeBeside || props.paneBelow === true

  return (
    <div className={classes.table} data-page={isPage || undefined} ref={ref}>
      {isPage && width !== null && (
        <TableToolbar
          title={props.title}
          tabs={props.tabs}
          filter={state.filter}
          onFilter={set.setFilter}
          onEnterTable={() => enter.current()}
          rowCount={rows.length}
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
                  isOpen={paneRow !== undefined}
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
                '--tracks': gridTracks(layout, checkboxWidth, props.menu !== undefined),
                '--reason': `${reasonWidth}px`,
              }}
              onClick={onLinkClick}
              onCopy={copyRows}
              {...menu.handlers}
            >
              <TableHead
                columns={shown}
                sort={state.sort}
                onSort={set.setSort}
                selectable={isSelectable}
                selection={selection.state}
                onSelectAll={selection.toggleAll}
              />
              <LinkContext value={root}>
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
                  height={Math.max(0, (height ?? 0) - (isPage ? TOOLBAR_HEIGHT_PX : 0))}
                  queryKey={queryKey}
                  enter={enter}
                  onToggle={selection.toggle}
                  onToggleAll={selection.toggleAll}
                  href={href}
                  onOpen={open}
                  opensOnClick={
                    (href !== undefined || onOpen !== undefined) &&
                    (paneRow === undefined || props.paneControl !== undefined)
                  }
                  onPane={props.paneBelow === true && !pane.canBeBeside ? pane.showBelow : null}
                  paneId={paneRow === undefined ? (props.current ?? null) : pane.id}
                  onActive={pane.mark}
                  onLetter={(key, id) => {
                    const row = byId.get(id)
                    if (row !== undefined) props.onLetter?.(key, row)
                  }}
                  onEscape={escape}
                />
              </LinkContext>
            </table>
          )}
          {rows.length > 0 && ids.length === 0 && loading === null && isFiltered && (
            <p className={classes.nothing} role="status">
              No rows match.{' '}
              <button
                type="button"
                className={classes.link}
                onClick={props.filter === undefined ? set.showAll : () => setFilter('')}
              >
                Show all {rows.length}
              </button>
            </p>
          )}
        </div>
        {isBeside && paneRow !== undefined && Pane !== undefined && (
          <div className={classes.beside}>
            <Pane key={pane.id} row={paneRow} isBeside onClose={closePane} />
          </div>
        )}
      </div>
      {menu.render(state.selected)}
      {!isBeside && paneRow !== undefined && Pane !== undefined && (
        <Pane row={paneRow} isBeside={false} onClose={closePane} />
      )}
      {props.bulk !== undefined && selectedRows.length > 0 && (
        <BulkActionBar
          names={selectedRows.map(rowName)}
          hidden={selectedRows.length - selection.shown}
          actions={props.bulk(selectedRows, clear)}
          onClear={clear}
        />
      )}
    </div>
  )
}
