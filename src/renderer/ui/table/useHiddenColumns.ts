// Saves each table's column visibility in local storage. Columns that the user has not toggled use their default.
import { useCallback, useMemo, useState } from 'react'
import { z } from 'zod'
import type { Column } from './column.ts'

/** Maps each column ID to whether the column is hidden. */
type ColumnOverrides = Readonly<Record<string, boolean>>

/** Returns the IDs of the hidden columns, and a function that shows or hides a column. */
export function useHiddenColumns<Row>(
  table: string,
  columns: readonly Column<Row>[],
): readonly [ReadonlySet<string>, (id: string) => void] {
  const key = `swarmdeck.columns.${table}`
  const [overrides, setOverrides] = useState<ColumnOverrides>(() => loadOverrides(key, columns))
  const hidden = useMemo(
    () =>
      new Set(columns.filter(({ id, hidden: byDefault }) => overrides[id] ?? byDefault).map(({ id }) => id)),
    [overrides, columns],
  )
  const toggle = useCallback(
    (id: string) => {
      const next = { ...overrides, [id]: !hidden.has(id) }
      setOverrides(next)
      saveOverrides(key, next)
    },
    [overrides, hidden, key],
  )
  return [hidden, toggle]
}

/** Earlier releases stored only an array of the hidden IDs. */
const storedSchema = z.union([z.record(z.string(), z.boolean()), z.array(z.string())])

function loadOverrides(key: string, columns: ReadonlyArray<{ readonly id: string }>): ColumnOverrides {
  try {
    const value = storedSchema.safeParse(JSON.parse(localStorage.getItem(key) ?? '{}')).data ?? {}
    if (!Array.isArray(value)) return value
    const overrides = Object.fromEntries(columns.map(({ id }) => [id, value.includes(id)]))
    saveOverrides(key, overrides)
    return overrides
  } catch {
    return {}
  }
}

function saveOverrides(key: string, overrides: ColumnOverrides): void {
  try {
    localStorage.setItem(key, JSON.stringify(overrides))
  } catch {
    // If storage is unavailable, the column selection lasts only until the table unmounts.
  }
}
