// Column and facet definitions for DataTable.
import type { ReactNode } from 'react'
import type { Status } from '../status/status.ts'

/** An external store for values that a column sorts by but that are not in the row objects, such as metrics. */
export interface SortSource {
  readonly get: () => unknown
  readonly subscribe: (listener: () => void) => () => void
}

export interface Column<Row> {
  readonly id: string
  readonly label: string
  /** Exposes the label only to screen readers. */
  readonly hideLabel?: boolean
  readonly cell: (row: Row) => ReactNode
  /** Returns the value to sort by. Null values come last. Without this function, the column is not sortable. */
  readonly sortBy?: (row: Row) => string | number | null
  /** If true, the first click on the header sorts in descending order. */
  readonly highestFirst?: boolean
  /** External data that `sortBy` reads. Rows are re-sorted when it changes. */
  readonly sortSource?: SortSource
  /** Text for the filter to search, in addition to the row's name. */
  readonly text?: (row: Row) => string
  /** The width in pixels, or the minimum width if `characters` or `grow` is set. */
  readonly width: number
  /** Returns the number of characters in a row's cell. If space allows, the column widens to fit the longest text. */
  readonly characters?: (row: Row) => number
  /** If true, the column takes the remaining width. Use this for text that can be arbitrarily long. */
  readonly grow?: boolean
  readonly align?: 'left' | 'right'
  /** A wider variant of this column, used only if all columns still fit in the table. */
  readonly wide?: Pick<Column<Row>, 'label' | 'width' | 'cell'>
  /**
   * If the table is too narrow, columns with higher numbers are hidden first. A column with priority 0 (the
   * default) is never hidden to save space.
   */
  readonly priority?: number
  /** If false, the user cannot hide the column, and the column picker does not list it. */
  readonly hideable?: boolean
  /** Hidden until the user enables it. */
  readonly hidden?: boolean
  /** Wraps the text instead of truncating it. */
  readonly wrap?: boolean
}

export interface Facet<Row> {
  readonly id: string
  readonly label: string
  /** `joined` is a button group, typically for the status. `menu` is a dropdown. */
  readonly kind: 'joined' | 'menu'
  /** Returns the row's value or values for this filter. */
  readonly of: (row: Row) => string | readonly string[]
  /** Whether the text filter also searches these values. */
  readonly isSearched?: boolean
  /** Renders the label for a value. By default, the value itself is the label. */
  readonly render?: (value: string) => ReactNode
  /** The display order of the values. Values that are not listed come last, in alphabetical order. */
  readonly order?: readonly string[]
}

/** A second line that explains an unhealthy row. */
export interface RowReason {
  readonly status: Status
  readonly text: ReactNode
  /** Follows the text, and stays visible if the text is truncated. */
  readonly link?: ReactNode
}

export interface TableSort {
  readonly column: string
  readonly descending: boolean
}
