// Saves each table's column visibility in local storage. Columns that the user has not toggled use their default.
import { useCallback, useMemo, useState } from 'react'
import { z } from 'zod'
import type { Column } from './column.ts'

/** Maps a column ID to true if hidden. */
type Chosen = Readonly<Record<string, boolean>>

/** Returns the hidden IDs and a toggle function. Without storage, the choice lasts until the table unmounts. */
export function useHiddenColumns<Row>(
  table: string,
  columns: readonly Column<Row>[],
): readonly [ReadonlySet<string>, (id: string) => void] {
  const key = `swarmdeck.columns.${table}`
  const [chosen, setChosen] = useState<Chosen>(() => read(key, columns))
  const hidden = useMemo(
    () => new Set(columns.filter(({ id, hidden: usual }) => chosen[id] ?? usual).map(({ id }) => id)),
    [chosen, columns],
  )
  const toggle = useCallback(
    (id: string) => {
      const next = { ...chosen, [id]: !hidden.has(id) }
      setChosen(next)
      write(key, next)
    },
    [chosen, hidden, key],
  )
  return [hidden, toggle]
}

/** Earlier releases stored only an array of the hidden IDs. */
const kept = z.union([z.record(z.string(), z.boolean()), z.array(z.string())])

function read(key: string, columns: ReadonlyArray<{ readonly id: string }>): Chosen {
  try {
    const value = kept.safeParse(JSON.parse(localStorage.getItem(key) ?? '{}')).data ?? {}
    if (!Array.isArray(value)) return value
    const chosen = Object.fromEntries(columns.map(({ id }) => [id, value.includes(id)]))
    write(key, chosen)
    return chosen
  } catch {
    return {}
  }
}

function write(key: string, chosen: Chosen): void {
  try {
    localStorage.setItem(key, JSON.stringify(chosen))
  } catch {
    // A browser without storage: the choice is simply not remembered.
  }
}
