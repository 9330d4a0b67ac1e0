// One row: tick, cells, and under them the reason where it is not well. Plain elements, because rows come and go while the table
// scrolls.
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
  /** Counted from 1, the head included. */
  readonly rowIndex: number
  readonly index: number
  readonly columns: readonly Column<Row>[]
  /** The second line of a row that is not well. */
  readonly reason: ((row: Row) => RowReason | null) | undefined
  /** The column under which the reason begins. */
  readonly reasonColumn: string
  readonly quiet: boolean
  readonly selectable: boolean
  readonly selected: boolean
  readonly active: boolean
  /** Its details are shown. */
  readonly inPane: boolean
  readonly measure: ((element: HTMLTableRowElement | null) => void) | undefined
  readonly onToggle: (id: string, extend: boolean) => void
  readonly onActive: (id: string) => void
  readonly onOpen: (id: string) => void
  /** False: a click only marks the row, two open it. */
  readonly opensOnClick: boolean
}

/** Draws again only when something of it changed, so that a thousand rows stay smooth under live updates. */
export const TableRow = keepGeneric(PlainTableRow)

function PlainTableRow<Row>({ measure, ...props }: TableRowProps<Row>) {
  const { id, name, active, selectable, selected } = props
  const element = useRef<HTMLTableRowElement>(null)
  const reason = props.reason?.(props.row) ?? null
  const onOpen = (event: MouseEvent) => {
    // Two clicks mark the word under them; after one, marked text is what the user wanted.
    const isMarking = event.type === 'click' && getSelection()?.isCollapsed === false
    if (isOnRowItself(event) && !isMarking) props.onOpen(id)
  }
  useLayoutEffect(() => {
    measure?.(element.current)
    return () => measure?.(null)
  }, [measure])
  // Links and ticks of other rows are not in the tab order: Tab walks through the active row, then out of the table.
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
            <div className={classes.reason}>{reason.text}</div>
          )}
        </td>
      ))}
    </tr>
  )
}

/** Not on a control or a tick, and not in a menu or dialog that belongs to the row. */
const isOnRowItself = ({ target, currentTarget, ctrlKey, metaKey, shiftKey }: MouseEvent): boolean =>
  target instanceof Element &&
  currentTarget.contains(target) &&
  target.closest(`a, button, input, .${classes.tick}`) === null &&
  !(ctrlKey || metaKey || shiftKey)

// The click carries the shift key; React wants an onChange beside `checked`.
const ignore = (): void => {}

interface HasRow {
  readonly row: unknown
}

/** Pages put some rows together anew for each picture of the cluster: what counts is what is in them. */
function isSame({ row: oldRow, ...before }: HasRow, { row, ...after }: HasRow): boolean {
  return shallowEqual(before, after) && shallowEqual(oldRow, row)
}

/** `memo` forgets that a component is generic; this signature keeps it. */
function keepGeneric<Props extends HasRow>(
  component: (props: Props) => ReactNode,
): (props: Props) => ReactNode {
  return memo(component, isSame)
}
