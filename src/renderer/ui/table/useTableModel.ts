// Filters, facets and sorts a table's rows. It must handle 10,000 rows on every keystroke.
import { useEffect, useMemo, useSyncExternalStore } from 'react'
import { sortedBy } from '../sortedBy.ts'
import type { Column, Facet, SortSource } from './column.ts'
import type { TableState } from './useTableState.ts'

export interface TableModelInput<Row> {
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  readonly facets: readonly Facet<Row>[]
  readonly rowName: (row: Row) => string
  readonly under?: ((row: Row) => string | undefined) | undefined
  readonly state: TableState
}

export interface TableModel<Row> {
  /** Filtered and sorted. */
  readonly ordered: readonly Row[]
  /** The row count for each value of a facet, with the text filter and the other facets applied. */
  readonly countsOf: (facet: Facet<Row>) => ReadonlyMap<string, number>
  /** How many rows there would be without this facet. */
  readonly totalOf: (facet: Facet<Row>) => number
}

const unchanging: SortSource = { get: () => null, subscribe: () => () => {} }

export function useTableModel<Row extends object>(input: TableModelInput<Row>): TableModel<Row> {
  const { rows, columns, facets, rowName, under, state } = input
  const textOf = useMemo(() => searchedText(columns, rowName), [columns, rowName])
  const named = useMemo(() => sortedBy(rows, rowName), [rows, rowName])
  useSearchedAhead(rows, textOf, facets)
  const asked = JSON.stringify([state.filter, state.facets])
  const found = useMemo(
    () => filterRows(named, textOf, facets, state),
    // oxlint-disable-next-line react/exhaustive-deps -- sorting and selection do not affect filtering
    [named, textOf, facets, asked],
  )
  const sorted = columns.find(({ id }) => id === state.sort.column)
  const { get, subscribe } = sorted?.sortSource ?? unchanging
  const renewal = useSyncExternalStore(subscribe, get)
  const { descending } = state.sort
  const inOrder = useMemo(
    () => (sorted?.sortBy === undefined ? found.rows : sortedBy(found.rows, sorted.sortBy, descending)),
    // oxlint-disable-next-line react/exhaustive-deps -- `sortBy` reads the external sort source
    [found, sorted, descending, renewal],
  )
  const ordered = useMemo(
    () => (under === undefined ? inOrder : nested(inOrder, rowName, under)),
    [inOrder, rowName, under],
  )
  const counts = useMemo(() => countsIn(found), [found])
  return useMemo(() => ({ ordered, ...counts }), [ordered, counts])
}

/** One batch takes a few milliseconds. */
const portion = 500

/** Precomputes the search text in the background, so that the first keystroke is not slow in a long list. */
function useSearchedAhead<Row>(
  rows: readonly Row[],
  textOf: (row: Row) => string,
  facets: readonly Facet<Row>[],
): void {
  useEffect(() => {
    if (rows.length <= portion) return undefined
    const searched = [textOf, ...facets.filter(({ isSearched }) => isSearched).map(({ of }) => of)]
    const next = (from: number): void => {
      for (const row of rows.slice(from, from + portion)) for (const of of searched) of(row)
      if (from + portion < rows.length) timer = setTimeout(next, 20, from + portion)
    }
    let timer = setTimeout(next, 200, 0)
    return () => clearTimeout(timer)
  }, [rows, textOf, facets])
}

/** Moves each child row below its parent, if the parent is visible. */
function nested<Row>(
  rows: readonly Row[],
  rowName: (row: Row) => string,
  under: (row: Row) => string | undefined,
): Row[] {
  const tops = new Set(rows.filter((row) => under(row) === undefined).map(rowName))
  const groups = Map.groupBy(rows, (row) => (tops.has(under(row) ?? '') ? under(row) : undefined))
  return (groups.get(undefined) ?? []).flatMap((row) => [row, ...(groups.get(rowName(row)) ?? [])])
}

interface Found<Row> {
  readonly rows: readonly Row[]
  /** For each facet, the rows that only that facet excludes. */
  readonly withoutFacet: ReadonlyMap<string, readonly Row[]>
}

export function filterRows<Row extends object>(
  rows: readonly Row[],
  textOf: (row: Row) => string,
  facets: readonly Facet<Row>[],
  state: Pick<TableState, 'filter' | 'facets'>,
): Found<Row> {
  const words = state.filter.toLowerCase().split(/\s+/).filter(Boolean)
  const tests = words.map((word) => {
    const searched = facets.filter(({ isSearched }) => isSearched).map((facet) => holding(facet, word))
    return (row: Row) => textOf(row).includes(word) || searched.some((holds) => holds(row))
  })
  const chosen = facets.flatMap((facet) => {
    const wanted = state.facets[facet.id]
    return wanted === undefined ? [] : { id: facet.id, has: withOneOf(facet, wanted) }
  })
  const shown: Row[] = []
  const withoutFacet = new Map(chosen.map(({ id }): [string, Row[]] => [id, []]))
  for (const row of tests.reduce((left, test) => left.filter(test), rows)) {
    const lacking = chosen.filter(({ has }) => !has(row))
    if (lacking.length === 0) shown.push(row)
    else if (lacking.length === 1) withoutFacet.get(lacking[0]?.id ?? '')?.push(row)
  }
  return { rows: shown, withoutFacet }
}

const listed = (values: string | readonly string[]): readonly string[] =>
  typeof values === 'string' ? [values] : values

const withOneOf =
  <Row>({ of }: Facet<Row>, wanted: readonly string[]) =>
  (row: Row): boolean =>
    listed(of(row)).some((value) => wanted.includes(value))

/** Many rows share a few values, so matches are cached per value. */
function holding<Row>({ of }: Facet<Row>, word: string): (row: Row) => boolean {
  const known = new Map<string, boolean>()
  const holds = (value: string): boolean => {
    const before = known.get(value)
    if (before !== undefined) return before
    const now = value.toLowerCase().includes(word)
    known.set(value, now)
    return now
  }
  return (row) => listed(of(row)).some(holds)
}

/** Returns each row's lowercase search text, cached per row. */
function searchedText<Row extends object>(
  columns: readonly Column<Row>[],
  rowName: (row: Row) => string,
): (row: Row) => string {
  const known = new WeakMap<Row, string>()
  const texts = columns.flatMap(({ text }) => text ?? [])
  return (row) => {
    const before = known.get(row)
    if (before !== undefined) return before
    const now = [rowName(row), ...texts.map((text) => text(row))].join('\n').toLowerCase()
    known.set(row, now)
    return now
  }
}

/** Counts lazily, because most facet menus are never opened. */
function countsIn<Row>({ rows, withoutFacet }: Found<Row>): Pick<TableModel<Row>, 'countsOf' | 'totalOf'> {
  const known = new Map<Facet<Row>, ReadonlyMap<string, number>>()
  const others = ({ id }: Facet<Row>): readonly Row[] => withoutFacet.get(id) ?? []
  return {
    totalOf: (facet) => rows.length + others(facet).length,
    countsOf: (facet) => {
      const before = known.get(facet)
      if (before !== undefined) return before
      const counts = new Map<string, number>()
      for (const some of [rows, others(facet)])
        for (const row of some) {
          const values = facet.of(row)
          for (const value of typeof values === 'string' ? [values] : new Set(values))
            counts.set(value, (counts.get(value) ?? 0) + 1)
        }
      known.set(facet, counts)
      return counts
    },
  }
}
