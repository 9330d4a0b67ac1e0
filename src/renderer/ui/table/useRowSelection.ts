// Lets the user select single rows, a range of rows with Shift, or all rows that match the filter.
import { useCallback, useLayoutEffect, useRef } from 'react'

export interface RowSelectionInput {
  readonly ids: readonly string[]
  readonly selected: ReadonlySet<string>
  readonly onChange: (selected: ReadonlySet<string>) => void
}

export interface RowSelection {
  readonly toggle: (id: string, extend: boolean) => void
  readonly toggleAll: () => void
  readonly state: 'none' | 'some' | 'all'
  /** The number of selected rows that pass the filter. */
  readonly shown: number
}

/** `toggle(id, true)` works like a Shift-click: it selects all rows from the last toggled row to row `id`. */
export function useRowSelection(input: RowSelectionInput): RowSelection {
  const latest = useRef(input)
  useLayoutEffect(() => {
    latest.current = input
  })
  const anchor = useRef<string | null>(null)

  const toggle = useCallback((id: string, extend: boolean) => {
    const { ids, selected, onChange } = latest.current
    const next = new Set(selected)
    if (extend && anchor.current !== null && ids.includes(anchor.current)) {
      for (const each of range(ids, anchor.current, id)) next.add(each)
    } else {
      if (!next.delete(id)) next.add(id)
      anchor.current = id
    }
    onChange(next)
  }, [])
  const toggleAll = useCallback(() => {
    const { ids, selected, onChange } = latest.current
    const areAllSelected = ids.every((id) => selected.has(id))
    const next = new Set(selected)
    for (const id of ids) {
      if (areAllSelected) next.delete(id)
      else next.add(id)
    }
    onChange(next)
  }, [])

  const visibleCount = input.selected.size === 0 ? 0 : input.ids.filter((id) => input.selected.has(id)).length
  const state = visibleCount === 0 ? 'none' : visibleCount === input.ids.length ? 'all' : 'some'
  return { toggle, toggleAll, state, shown: visibleCount }
}

function range(ids: readonly string[], from: string, to: string): readonly string[] {
  const [first, last] = [ids.indexOf(from), ids.indexOf(to)].sort((a, b) => a - b)
  return first === undefined || last === undefined || first < 0 ? [to] : ids.slice(first, last + 1)
}
