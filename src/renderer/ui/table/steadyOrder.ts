// Freezes the row order while the user interacts with the table, so that live updates do not move rows.
import { useState } from 'react'

interface Ids {
  readonly has: (id: string) => boolean
}

/**
 * Existing rows keep their position even if they no longer pass the filter. New rows are appended, and deleted rows are
 * removed.
 * @param shown the order on screen, or null if it is not frozen
 * @param sorted the order after filtering and sorting
 * @param existing all IDs that still exist
 */
export function steadyOrder(
  shown: readonly string[] | null,
  wanted: readonly string[],
  existing: Ids,
): readonly string[] {
  if (shown === null || isSame(shown, wanted)) return wanted
  const kept = shown.filter((id) => existing.has(id))
  const known = new Set(kept)
  const joined = [...kept, ...wanted.filter((id) => !known.has(id))]
  return isSame(joined, wanted) ? wanted : joined
}

const isSame = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((id, index) => id === b[index])

/** A new `queryKey` (sort, filter or facets) always applies the sorted order. */
export function useSteadyOrder(
  wanted: readonly string[],
  existing: Ids,
  isInUse: boolean,
  question: string,
): readonly string[] {
  const [last, setLast] = useState<{ readonly question: string; readonly order: readonly string[] } | null>(
    null,
  )
  const kept = isInUse && last?.question === question ? last.order : null
  const order = steadyOrder(kept, wanted, existing)
  const isSettled = last?.question === question && isSame(last.order, order)
  // Setting state during render is React's pattern for remembering a previous value. It settles on the next render.
  if (!isSettled) setLast({ question, order })
  return isSettled ? last.order : order
}
