// Hides table columns until the remaining columns fit. Columns with a higher `priority` number are hidden first.
import type { Column } from './column.ts'

/** Switches the columns to their `wide` variants, but only if all columns still fit afterward. */
export function applyWideVariants<Row>(
  columns: readonly Column<Row>[],
  available: number,
): readonly Column<Row>[] {
  const wide = columns.map((column) => (column.wide === undefined ? column : { ...column, ...column.wide }))
  return available <= 0 || widthOf(wide) <= available ? wide : columns
}

type ColumnSize = Pick<Column<never>, 'id' | 'width' | 'priority'>

/**
 * @param columns in display order
 * @param available the width of the table in pixels, or 0 if it has not been measured yet. A width of 0 keeps
 * all columns.
 * @returns the IDs of the columns that fit
 */
export function findColumnsThatFit(columns: readonly ColumnSize[], available: number): ReadonlySet<string> {
  const next = findColumnToDrop(columns)
  const doesFit = available <= 0 || widthOf(columns) <= available
  if (doesFit || next === undefined) return new Set(columns.map((column) => column.id))
  return findColumnsThatFit(
    columns.filter((column) => column !== next),
    available,
  )
}

const widthOf = (columns: readonly ColumnSize[]): number =>
  columns.reduce((sum, column) => sum + column.width, 0)

/** Returns the rightmost column with the largest `priority`, or undefined if no column can be hidden. */
function findColumnToDrop(columns: readonly ColumnSize[]): ColumnSize | undefined {
  const highest = Math.max(0, ...columns.map((column) => column.priority ?? 0))
  return highest === 0 ? undefined : columns.findLast((column) => column.priority === highest)
}
