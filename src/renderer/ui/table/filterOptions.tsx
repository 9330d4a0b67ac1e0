// Builds the options of a table filter, each with its row count. A selected value is always listed, even if
// no row has that value.
import { byName } from '#shared/text/naturalSort.ts'
import type { FacetOption } from './FilterGroup.tsx'
import type { Facet } from './column.ts'
import type { TableModel } from './useTableModel.ts'
import type { TableState } from './useTableState.ts'

/** Options are computed on first use and cached. */
export function filterOptions<Row>(
  model: Pick<TableModel<Row>, 'countsOf'>,
  selected: TableState['facets'],
): (facet: Facet<Row>) => readonly FacetOption[] {
  const cache = new Map<Facet<Row>, readonly FacetOption[]>()
  return (facet) => {
    const options = cache.get(facet) ?? buildOptions(facet, model.countsOf(facet), selected[facet.id] ?? [])
    cache.set(facet, options)
    return options
  }
}

function buildOptions<Row>(
  { order, render }: Facet<Row>,
  counts: ReadonlyMap<string, number>,
  selected: readonly string[],
): readonly FacetOption[] {
  const rank = (value: string): number => {
    const index = order?.indexOf(value) ?? -1
    return index < 0 ? Number.MAX_SAFE_INTEGER : index
  }
  return [...new Set([...counts.keys(), ...selected])]
    .sort((a, b) => rank(a) - rank(b) || byName(a, b))
    .map((value) => ({ value, label: render?.(value) ?? value, count: counts.get(value) ?? 0 }))
}
