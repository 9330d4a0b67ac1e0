// Sizes columns to their content, within the available width.
import type { Column } from './column.ts'
import { findColumnsThatFit, applyWideVariants } from './responsiveColumns.ts'

type Sized<Row> = Pick<Column<Row>, 'width' | 'grow' | 'characters'>

/** Slightly more than the average character width of the UI font. */
const CHAR_WIDTH_PX = 7.2
const CELL_PADDING_PX = 18
/** Keeps one very long value from crowding out the other columns. */
const MAX_WIDTH_PX = 480
/** Extra padding on the outer side of the first and last column. */
export const OUTER_PADDING_PX = 8
/** A name column can grow to this width even if other columns must be hidden to make space. */
const NAME_PRIORITY_WIDTH_PX = 272
/** The maximum extra width that a column gets beyond its preferred width. */
const MAX_EXTRA_WIDTH_PX = 24

/** Returns the width in pixels that each column needs for its longest text. */
export function getPreferredWidths<Row>(
  columns: readonly Sized<Row>[],
  rows: readonly Row[],
): readonly number[] {
  return columns.map(({ width, characters }) => {
    if (characters === undefined) return width
    let longest = 0
    for (const row of rows) longest = Math.max(longest, characters(row))
    return Math.max(width, Math.min(MAX_WIDTH_PX, Math.ceil(CELL_PADDING_PX + longest * CHAR_WIDTH_PX)))
  })
}

export interface ColumnWidths {
  readonly widths: readonly number[]
  /** The unused width. */
  readonly left: number
}

/**
 * Starts each column at its minimum width and widens it toward its preferred width. The remaining space is
 * split among columns that set `grow` but not `characters`.
 */
export function columnWidths<Row>(
  columns: readonly Sized<Row>[],
  preferred: readonly number[],
  available: number,
): ColumnWidths {
  const sum = (all: readonly number[]): number => all.reduce((total, each) => total + each, 0)
  const spare = Math.max(0, available - sum(columns.map(({ width }) => width)))
  const requested = columns.map(({ width }, index) => (preferred[index] ?? width) - width)
  const share = Math.min(1, spare / Math.max(1, sum(requested)))
  const unusedWidth = spare - share * sum(requested)
  const isFlexible = ({ grow, characters }: Sized<Row>): boolean => grow === true && characters === undefined
  const flexibleCount = columns.filter(isFlexible).length
  const extra =
    flexibleCount > 0 ? 0 : Math.min(MAX_EXTRA_WIDTH_PX, unusedWidth / Math.max(1, columns.length))
  const widths = columns.map(
    (column, index) =>
      column.width +
      share * (requested[index] ?? 0) +
      (isFlexible(column) ? unusedWidth / flexibleCount : extra),
  )
  return { widths, left: flexibleCount > 0 ? 0 : unusedWidth - extra * columns.length }
}

export interface TableLayout<Row> {
  readonly shown: readonly Column<Row>[]
  /** The IDs of the columns that do not fit. */
  readonly dropped: ReadonlySet<string>
  readonly widths: readonly number[]
  /** The unused width at the end of each row. */
  readonly left: number
}

/**
 * @param preferred from `getPreferredWidths`
 * @param available the width of the table, or 0 if it has not been measured yet. A width of 0 shows all columns.
 */
export function tableLayout<Row>(
  columns: readonly Column<Row>[],
  preferred: readonly number[],
  available: number,
): TableLayout<Row> {
  const requested = new Map(columns.map(({ id }, index) => [id, preferred[index] ?? 0]))
  // Widen the name columns first, so that full names take priority over optional columns such as sparklines.
  const adjustedColumns = columns.map((column) =>
    column.hideable === false && column.characters !== undefined
      ? {
          ...column,
          width: Math.max(column.width, Math.min(NAME_PRIORITY_WIDTH_PX, requested.get(column.id) ?? 0)),
        }
      : column,
  )
  const fitting = findColumnsThatFit(adjustedColumns, available)
  // Truncate the names rather than scroll sideways.
  const requiredWidth = adjustedColumns.reduce((sum, { id, width }) => sum + (fitting.has(id) ? width : 0), 0)
  const sized = available > 0 && requiredWidth > available ? columns : adjustedColumns
  const shown = applyWideVariants(sized, available).filter(({ id }) => fitting.has(id))
  const targetWidths = shown.map(({ id, width }) => Math.max(width, requested.get(id) ?? 0))
  return {
    shown,
    dropped: new Set(columns.flatMap(({ id }) => (fitting.has(id) ? [] : [id]))),
    ...columnWidths(shown, targetWidths, available),
  }
}

/**
 * Builds the value of `grid-template-columns`. An extra, empty column takes up any unused width. It comes last,
 * or just before the menu column if the table has one.
 * @param checkboxWidth null if there is no checkbox column
 */
export function gridTracks(
  { shown, widths, left: unusedWidth }: Pick<TableLayout<never>, 'shown' | 'widths' | 'left'>,
  checkboxWidth: number | null,
  hasMenu: boolean,
): string {
  const widest = widths.indexOf(Math.max(...widths))
  const tracks = widths.map((width, index) => {
    const edges =
      (index === 0 && checkboxWidth === null ? OUTER_PADDING_PX : 0) +
      (index === widths.length - 1 ? OUTER_PADDING_PX : 0)
    // If the table has no scrollbar, the widest column fills the space reserved for it.
    return index === widest ? `minmax(${(shown[index]?.width ?? 0) + edges}px, 1fr)` : `${width + edges}px`
  })
  tracks.splice(hasMenu ? -1 : tracks.length, 0, `${unusedWidth}px`)
  return [...(checkboxWidth === null ? [] : [`${checkboxWidth}px`]), ...tracks].join(' ')
}
