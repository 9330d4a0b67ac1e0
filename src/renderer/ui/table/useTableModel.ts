// Filters and sorts a table's rows. This runs on every keystroke, so it must be fast even with 10,000 rows.
import { useEffect, useMemo, useSyncExternalStore } from 'react'
import { sortedBy } from './sortedBy.ts'
import type { Column, Facet, SortSource } from './column.ts'
import type { TableState } from './useTableState.ts'

export interface TableModelInput<Row> {
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  readonly facets: readonly Facet<Row>[]
  readonly rowName: (row: Row) => string
  readonly parentName?: ((row: Row) => string | undefined) | undefined
  readonly state: TableState
}

export interface TableModel<Row> {
  /** Filtered and sorted. */
  readonly ordered: readonly Row[]
  /**
   * Counts the rows for each value of a facet. Only rows that pass the text filter and all other facets are
   * counted.
   */
  readonly countsOf: (facet: Facet<Row>) => ReadonlyMap<string, number>
  /** The number of rows that would be shown if this facet's filter were cleared. */
  readonly totalOf: (facet: Facet<Row>) => number
}

const STATIC_SOURCE: SortSource = { get: () => null, subscribe: () => () => {} }

export function useTableModel<Row extends object>(input: TableModelInput<Row>): TableModel<Row> {
  const { rows, columns, facets, rowName, parentName, state } = input
  const textOf = useMemo(() => createSearchTextGetter(columns, rowName), [columns, rowName])
  const rowsByName = useMemo(() => sortedBy(rows, rowName), [rows, rowName])
  usePrecomputedSearchText(rows, textOf, facets)
  const filterKey = JSON.stringify([state.filter, state.facets])
  const filtered = useMemo(
    () => filterRows(rowsByName, textOf, facets, state),
    // oxlint-disable-next-line react/exhaustive-deps -- sorting and selection do not affect filtering
    [rowsByName, textOf, facets, filterKey],
  )
  const sortColumn = columns.find(({ id }) => id === state.sort.column)
  const { get, subscribe } = sortColumn?.sortSource ?? STATIC_SOURCE
  const sortSourceValue = useSyncExternalStore(subscribe, get)
  const { descending } = state.sort
  const sortedRows = useMemo(
    () =>
      sortColumn?.sortBy === undefined
        ? filtered.rows
        : sortedBy(filtered.rows, sortColumn.sortBy, descending),
    // oxlint-disable-next-line react/exhaustive-deps -- `sortBy` reads an external store, so sort again when it changes
    [filtered, sortColumn, descending, sortSourceValue],
  )
  const ordered = useMemo(
    () => (parentName === undefined ? sortedRows : nestChildRows(sortedRows, rowName, parentName)),
    [sortedRows, rowName, parentName],
  )
  const counts = useMemo(() => createFacetCounter(filtered), [filtered])
  return useMemo(() => ({ ordered, ...counts }), [ordered, counts])
}

/** The number of rows whose search text is computed at a time. One batch takes a few milliseconds. */
const BATCH_ROWS = 500

/** Precomputes the search text in the background, so that the first keystroke is not slow in a long list. */
function usePrecomputedSearchText<Row>(
  rows: readonly Row[],
  textOf: (row: Row) => string,
  facets: readonly Facet<Row>[],
): void {
  useEffect(() => {
    if (rows.length <= BATCH_ROWS) return undefined
    const searched = [textOf, ...facets.filter(({ isSearched }) => isSearched).map(({ of }) => of)]
    const next = (from: number): void => {
      for (const row of rows.slice(from, from + BATCH_ROWS)) for (const of of searched) of(row)
      if (from + BATCH_ROWS < rows.length) timer = setTimeout(next, 20, from + BATCH_ROWS)
    }
    let timer = setTimeout(next, 200, 0)
    return () => clearTimeout(timer)
  }, [rows, textOf, facets])
}

/** Moves each child row below its parent, if the parent is visible. */
function nestChildRows<Row>(
  rows: readonly Row[],
  rowName: (row: Row) => string,
  parentName: (row: Row) => string | undefined,
): Row[] {
  const topLevelNames = new Set(rows.filter((row) => parentName(row) === undefined).map(rowName))
  const groups = Map.groupBy(rows, (row) =>
    topLevelNames.has(parentName(row) ?? '') ? parentName(row) : undefined,
  )
  return (groups.get(undefined) ?? []).flatMap((row) => [row, ...(groups.get(rowName(row)) ?? [])])
}

interface FilterResult<Row> {
  readonly rows: readonly Row[]
  /** For each facet ID, the hidden rows that would appear if that facet were cleared. */
  readonly withoutFacet: ReadonlyMap<string, readonly Row[]>
}

export function filterRows<Row extends object>(
  rows: readonly Row[],
  textOf: (row: Row) => string,
  facets: readonly Facet<Row>[],
  state: Pick<TableState, 'filter' | 'facets'>,
): FilterResult<Row> {
  const words = state.filter.toLowerCase().split(/\s+/).filter(Boolean)
  const tests = words.map((word) => {
    const searched = facets
      .filter(({ isSearched }) => isSearched)
      .map((facet) => createFacetMatcher(facet, word))
    return (row: Row) => textOf(row).includes(word) || searched.some((matches) => matches(row))
  })
  const activeFacets = facets.flatMap((facet) => {
    const selectedValues = state.facets[facet.id]
    return selectedValues === undefined ? [] : { id: facet.id, has: createValueFilter(facet, selectedValues) }
  })
  const shown: Row[] = []
  const withoutFacet = new Map(activeFacets.map(({ id }): [string, Row[]] => [id, []]))
  for (const row of tests.reduce((left, test) => left.filter(test), rows)) {
    const unmatchedFacets = activeFacets.filter(({ has }) => !has(row))
    if (unmatchedFacets.length === 0) shown.push(row)
    else if (unmatchedFacets.length === 1) withoutFacet.get(unmatchedFacets[0]?.id ?? '')?.push(row)
  }
  return { rows: shown, withoutFacet }
}

const toArray = (values: string | readonly string[]): readonly string[] =>
  typeof values === 'string' ? [values] : values

const createValueFilter =
  <Row>({ of }: Facet<Row>, selectedValues: readonly string[]) =>
  (row: Row): boolean =>
    toArray(of(row)).some((value) => selectedValues.includes(value))

/** Tests whether a row's facet values contain `word`. Results are cached, because many rows share a value. */
function createFacetMatcher<Row>({ of }: Facet<Row>, word: string): (row: Row) => boolean {
  const cache = new Map<string, boolean>()
  const matches = (value: string): boolean => {
    const cached = cache.get(value)
    if (cached !== undefined) return cached
    const result = value.toLowerCase().includes(word)
    cache.set(value, result)
    return result
  }
  return (row) => toArray(of(row)).some(matches)
}

/** Returns a function that gets a row's searchable text in lowercase. The text is cached for each row. */
function createSearchTextGetter<Row extends object>(
  columns: readonly Column<Row>[],
  rowName: (row: Row) => string,
): (row: Row) => string {
  const cache = new WeakMap<Row, string>()
  const texts = columns.flatMap(({ text }) => text ?? [])
  return (row) => {
    const cached = cache.get(row)
    if (cached !== undefined) return cached
    const result = [rowName(row), ...texts.map((text) => text(row))].join('\n').toLowerCase()
    cache.set(row, result)
    return result
  }
}

/** Rows are counted only on demand, because most filter menus are never opened. */
function createFacetCounter<Row>({
  rows,
  withoutFacet,
}: FilterResult<Row>): Pick<TableModel<Row>, 'countsOf' | 'totalOf'> {
  const cache = new Map<Facet<Row>, ReadonlyMap<string, number>>()
  const getExcludedRows = ({ id }: Facet<Row>): readonly Row[] => withoutFacet.get(id) ?? []
  return {
    totalOf: (facet) => rows.length + getExcludedRows(facet).length,
    countsOf: (facet) => {
      const cached = cache.get(facet)
      if (cached !== undefined) return cached
      const counts = new Map<string, number>()
      for (const group of [rows, getExcludedRows(facet)])
        for (const row of group) {
          const values = facet.of(row)
          for (const value of typeof values === 'string' ? [values] : new Set(values))
            counts.set(value, (counts.get(value) ?? 0) + 1)
        }
      cache.set(facet, counts)
      return counts
    },
  }
}
