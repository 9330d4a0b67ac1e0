// Freezes the row order while the user interacts with the table, so that live updates do not move rows.
import { useState } from 'react'

interface Ids {
  readonly has: (id: string) => boolean
}

/**
 * Returns the row IDs in display order. While the order is frozen, rows on screen keep their position even if
 * they no longer pass the filter. New rows are appended, and deleted rows are removed.
 * @param shown the order on screen, or null if the order is not frozen
 * @param sorted the order after filtering and sorting
 * @param existing all IDs that still exist
 */
export function stableOrder(
  shown: readonly string[] | null,
  sorted: readonly string[],
  existing: Ids,
): readonly string[] {
  if (shown === null || isSame(shown, sorted)) return sorted
  const retained = shown.filter((id) => existing.has(id))
  const retainedIds = new Set(retained)
  const joined = [...retained, ...sorted.filter((id) => !retainedIds.has(id))]
  return isSame(joined, sorted) ? sorted : joined
}

const isSame = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((id, index) => id === b[index])

/** When `queryKey` (the sort order and filters) changes, the rows are re-sorted even if the order is frozen. */
export function useStableOrder(
  sorted: readonly string[],
  existing: Ids,
  isInUse: boolean,
  queryKey: string,
): readonly string[] {
  const [last, setLast] = useState<{ readonly queryKey: string; readonly order: readonly string[] } | null>(
    null,
  )
  const retained = isInUse && last?.queryKey === queryKey ? last.order : null
  const order = stableOrder(retained, sorted, existing)
  const isUnchanged = last?.queryKey === queryKey && isSame(last.order, order)
  // Save the order. Setting state while rendering does not loop here, because `isUnchanged` is true on the
  // next render.
  if (!isUnchanged) setLast({ queryKey, order })
  return isUnchanged ? last.order : order
}
