import { VisuallyHidden } from '@mantine/core'
import type { ComponentProps, ReactNode } from 'react'
import classes from './SimpleTable.module.css'

type DataAttributes = Readonly<Record<`data-${string}`, string | boolean | undefined>>

export interface SimpleColumn<Row> {
  /** If no column has a label, the table has no header row. */
  readonly label?: ReactNode
  /** If true, the label is visually hidden but available to screen readers. */
  readonly hideLabel?: boolean
  readonly tooltip?: string
  readonly render: (row: Row, index: number) => ReactNode
  readonly cellProps?: (
    row: Row,
  ) => Pick<ComponentProps<'td'>, 'title' | 'colSpan' | 'hidden' | 'aria-hidden'> & DataAttributes
  readonly isRowHeader?: boolean
  readonly mono?: boolean
  readonly align?: 'right'
  readonly width?: number | `${number}%`
  /** Applies to the body cells. */
  readonly className?: string | undefined
}

export interface SimpleTableProps<Row> {
  readonly label?: string
  readonly caption?: ReactNode
  readonly rows: readonly Row[]
  /** `false` entries are skipped, so a column can be conditional. */
  readonly columns: readonly (SimpleColumn<Row> | false)[]
  readonly rowId: (row: Row) => string | number
  readonly rowProps?: (row: Row) => Pick<ComponentProps<'tr'>, 'aria-current'> & DataAttributes
  /** How to handle text that does not fit its cell. By default, it wraps between words. */
  readonly overflow?: 'break' | 'nowrap' | 'ellipsis'
  readonly alignTop?: boolean
  /** Uses the secondary text color, except in row headers. */
  readonly muted?: boolean
  readonly stickyHeader?: boolean
  /** If set, wraps the table in a focusable, horizontally scrolling region with this accessible name. */
  readonly scrollLabel?: string
  /** A sentence that replaces the table if there are no rows. */
  readonly empty?: ReactNode
  readonly className?: string | undefined
}

/** A small table for panels and dialogs. It renders every row, so use `DataTable` for long lists. */
export function SimpleTable<Row>(props: SimpleTableProps<Row>) {
  const { rows, rowId, rowProps, caption, empty, scrollLabel, className = '' } = props
  if (rows.length === 0 && empty !== undefined) return <p className={classes.empty}>{empty}</p>
  const columns = props.columns.filter((column) => column !== false)
  const table = (
    <table
      className={`${classes.table} ${className}`}
      aria-label={props.label}
      data-overflow={props.overflow}
      data-top={props.alignTop || undefined}
      data-muted={props.muted || undefined}
      data-sticky={props.stickyHeader || undefined}
    >
      {caption !== undefined && <caption>{caption}</caption>}
      <colgroup>
        {columns.map(({ width }, index) => (
          <col key={index} style={{ width }} />
        ))}
      </colgroup>
      {columns.some(({ label }) => label !== undefined) && (
        <thead>
          <tr>{columns.map(renderHeader)}</tr>
        </thead>
      )}
      <tbody>
        {rows.map((row, rowIndex) => (
          <tr key={rowId(row)} {...rowProps?.(row)}>
            {columns.map((column, index) => {
              const Cell = column.isRowHeader ? 'th' : 'td'
              return (
                <Cell
                  key={index}
                  scope={column.isRowHeader ? 'row' : undefined}
                  className={`${classes.cell} ${column.className ?? ''}`}
                  data-align={column.align}
                  data-mono={column.mono || undefined}
                  {...column.cellProps?.(row)}
                >
                  {column.render(row, rowIndex)}
                </Cell>
              )
            })}
          </tr>
        ))}
      </tbody>
    </table>
  )
  if (scrollLabel === undefined) return table
  return (
    <div className={classes.scroll} role="region" aria-label={scrollLabel} tabIndex={0}>
      {table}
    </div>
  )
}

function renderHeader<Row>({ label, hideLabel, tooltip, align }: SimpleColumn<Row>, index: number) {
  // Screen readers would announce an empty `th` as a header without a name.
  if (label === undefined) return <td key={index} className={classes.header} />
  return (
    <th key={index} scope="col" className={classes.header} data-align={align} title={tooltip}>
      {hideLabel ? <VisuallyHidden>{label}</VisuallyHidden> : label}
    </th>
  )
}
