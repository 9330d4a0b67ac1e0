// Holds a table's filter, sort order, facets and selection.
// The main table of a page stores this state in the URL, so it survives reloads and works with Back and with links.
// Other tables use React state.
import { useCallback, useEffect, useMemo, useRef, useState } from 'react'
import { useSearchParams } from 'react-router'
import type { TableSort } from './column.ts'

export interface TableState {
  readonly filter: string
  readonly sort: TableSort
  /** The selected values by facet ID. Unused facets are omitted. */
  readonly facets: Readonly<Record<string, readonly string[]>>
  readonly selected: ReadonlySet<string>
}

export interface TableStateSetters {
  readonly setFilter: (filter: string) => void
  readonly setSort: (sort: TableSort) => void
  readonly setFacet: (id: string, values: readonly string[]) => void
  readonly setSelected: (ids: ReadonlySet<string>) => void
  /** Clears the filter and facets. */
  readonly showAll: () => void
}

/**
 * Reads the table state from these URL parameters: `q` (filter), `sort` (column, prefixed with `-` for
 * descending order), `sel` (selected rows), and one parameter for each facet.
 */
export function readTableState(
  params: URLSearchParams,
  facetIds: readonly string[],
  defaultSort: TableSort,
): TableState {
  const sort = params.get('sort')
  const facets: Record<string, readonly string[]> = {}
  for (const id of facetIds) {
    const values = params.getAll(id)
    if (values.length > 0) facets[id] = values
  }
  return {
    filter: params.get('q') ?? '',
    sort: sort === null ? defaultSort : { column: sort.replace(/^-/, ''), descending: sort.startsWith('-') },
    facets,
    selected: new Set(params.getAll('sel')),
  }
}

export function useTableState(
  facetIds: readonly string[],
  defaultSort: TableSort,
  inUrl: boolean,
): readonly [TableState, TableStateSetters] {
  const [urlParams, setUrlParams] = useSearchParams()
  const [params, setParams] = useState(() => (inUrl ? urlParams : new URLSearchParams()))
  // The router updates `urlParams` asynchronously, so it can be out of date. Each change starts from the
  // latest value in this ref, so that rapid changes do not overwrite each other.
  const latest = useRef(params)
  const pendingUrls = useRef(new Set<string>())

  useEffect(() => {
    if (!inUrl) return
    const current = urlParams.toString()
    if (current === latest.current.toString()) pendingUrls.current.clear()
    else if (!pendingUrls.current.has(current)) {
      // The URL changed externally, through history navigation or a link.
      latest.current = urlParams
      // oxlint-disable-next-line react/set-state-in-effect -- synchronizes with the URL
      setParams(urlParams)
    }
  }, [inUrl, urlParams])

  const change = useCallback(
    (edit: (next: URLSearchParams) => void) => {
      const next = new URLSearchParams(latest.current)
      edit(next)
      latest.current = next
      setParams(next)
      if (!inUrl) return
      pendingUrls.current.add(next.toString())
      setUrlParams(next, { replace: true, preventScrollReset: true })
    },
    [inUrl, setUrlParams],
  )

  const facetKey = facetIds.join(' ')
  const setters = useMemo<TableStateSetters>(
    () => ({
      setFilter: (filter) => change((next) => setParamValues(next, 'q', filter === '' ? [] : [filter])),
      setSort: (sort) =>
        change((next) => setParamValues(next, 'sort', [`${sort.descending ? '-' : ''}${sort.column}`])),
      setFacet: (id, values) => change((next) => setParamValues(next, id, values)),
      setSelected: (ids) => change((next) => setParamValues(next, 'sel', [...ids])),
      showAll: () =>
        change((next) => {
          for (const name of ['q', ...facetKey.split(' ')]) next.delete(name)
        }),
    }),
    [change, facetKey],
  )
  const state = useMemo(
    () =>
      readTableState(params, facetKey === '' ? [] : facetKey.split(' '), {
        column: defaultSort.column,
        descending: defaultSort.descending,
      }),
    [params, facetKey, defaultSort.column, defaultSort.descending],
  )
  return [state, setters]
}

function setParamValues(params: URLSearchParams, name: string, values: readonly string[]): void {
  params.delete(name)
  for (const value of values) params.append(name, value)
}
