// A table row with a checkbox, cells and an optional second line that explains a problem.
// It uses plain HTML elements for speed, because rows mount and unmount constantly during scrolling.
import { shallowEqual } from '@mantine/hooks'
import { memo, useLayoutEffect, useRef, type MouseEvent, type ReactNode } from 'react'
import type { Column, RowReason } from './column.ts'
import classes from './DataTable.module.css'

export interface TableRowProps<Row> {
  readonly row: Row
  readonly id: string
  readonly name: string
  /** The page that a Ctrl-click opens in a new window. */
  readonly href: string | undefined
  /** The value for `aria-rowindex`. The header row is row 1. */
  readonly rowIndex: number
  readonly index: number
  readonly columns: readonly Column<Row>[]
  readonly reason: ((row: Row) => RowReason | null) | undefined
  /** The ID of the column under which the row's problem description starts. */
  readonly reasonColumn: string
  readonly quiet: boolean
  readonly selectable: boolean
  readonly selected: boolean
  readonly active: boolean
  /** Whether the details pane shows this row. */
  readonly inPane: boolean
  readonly measure: ((element: HTMLTableRowElement | null) => void) | undefined
  readonly onToggle: (id: string, extend: boolean) => void
  readonly onActive: (id: string) => void
  readonly onOpen: (id: string) => void
  /** If false, a click only focuses the row and a double click opens it. */
  readonly opensOnClick: boolean
}

/** Memoized so that large tables stay smooth during live updates. */
export const TableRow = genericMemo(PlainTableRow)

function PlainTableRow<Row>({ measure, ...props }: TableRowProps<Row>) {
  const { id, name, active, selectable, selected } = props
  const element = useRef<HTMLTableRowElement>(null)
  const reason = props.reason?.(props.row) ?? null
  const onOpen = (event: MouseEvent) => {
    // Do not open the row if the user was selecting text. Skip this check for double clicks, which always select a word.
    const isSelectingText = event.type === 'click' && getSelection()?.isCollapsed === false
    if (isOnRowItself(event) && !isSelectingText) props.onOpen(id)
  }
  useLayoutEffect(() => {
    measure?.(element.current)
    return () => measure?.(null)
  }, [measure])
  // Only the active row's controls are in the tab order, so Tab moves through that row and then leaves the table.
  useLayoutEffect(() => {
    const tabIndex = active ? 0 : -1
    for (const control of element.current?.querySelectorAll<HTMLElement>('a, button, input') ?? [])
      control.tabIndex = tabIndex
  })
  return (
    <tr
      ref={element}
      data-index={props.index}
      data-row={id}
      data-href={props.href}
      data-status={reason?.status}
      data-quiet={props.quiet || undefined}
      data-pane={props.inPane || undefined}
      className={classes.row}
      aria-rowindex={props.rowIndex}
      aria-selected={selectable ? selected : undefined}
      tabIndex={active ? 0 : -1}
      onFocus={() => props.onActive(id)}
      data-opens={props.opensOnClick || undefined}
      onClick={props.opensOnClick ? onOpen : undefined}
      onDoubleClick={props.opensOnClick ? undefined : onOpen}
    >
      {selectable && (
        <td className={classes.tick}>
          <input
            type="checkbox"
            className={classes.check}
            aria-label={`Select ${name}`}
            checked={selected}
            onClick={(event) => props.onToggle(id, event.shiftKey)}
            onChange={ignore}
          />
        </td>
      )}
      {props.columns.map((column) => (
        <td
          key={column.id}
          className={classes.cell}
          data-align={column.align}
          data-wrap={column.wrap || undefined}
          data-column={column.id}
        >
          {column.cell(props.row)}
          {reason !== null && column.id === props.reasonColumn && (
            <div className={classes.reason}>
              <span>{reason.text}</span> {reason.link}
            </div>
          )}
        </td>
      ))}
    </tr>
  )
}

/**
 * Whether this is a plain click on the row, outside its controls. Ignores clicks in menus and dialogs, which
 * React bubbles up to the row through portals.
 */
const isOnRowItself = ({ target, currentTarget, ctrlKey, metaKey, shiftKey }: MouseEvent): boolean =>
  target instanceof Element &&
  currentTarget.contains(target) &&
  target.closest(`a, button, input, .${classes.tick}`) === null &&
  !(ctrlKey || metaKey || shiftKey)

// React requires `onChange` on a controlled checkbox. Toggling is handled in `onClick`, whose event has `shiftKey`.
const ignore = (): void => {}

interface HasRow {
  readonly row: unknown
}

/** Compares rows field by field, because some pages create new row objects on every cluster update. */
function arePropsEqual({ row: oldRow, ...before }: HasRow, { row, ...after }: HasRow): boolean {
  return shallowEqual(before, after) && shallowEqual(oldRow, row)
}

/** `memo` loses a component's type parameters. This signature preserves them. */
function genericMemo<Props extends HasRow>(
  component: (props: Props) => ReactNode,
): (props: Props) => ReactNode {
  return memo(component, arePropsEqual)
}
