// Sorting long lists by texts, as people count.
import { byName } from '../../shared/text/byName.ts'

/**
 * Rows by what `valueOf` says of them, equal ones in the order they had, those without a value last. Texts are compared as people
 * count (node2 before node10), which takes long: once for each pair of different ones.
 */
export function sortedBy<Row>(
  rows: readonly Row[],
  valueOf: (row: Row) => string | number | null,
  descending = false,
): readonly Row[] {
  const keyed = rows.map((row) => ({ row, value: valueOf(row) }))
  const known = keyed.filter((each) => each.value !== null)
  const areNumbers = known.every(({ value }) => typeof value === 'number')
  const ranks = areNumbers ? null : ranksOf(new Set(known.map(({ value }) => String(value))))
  const rankOf = ({ value }: { readonly value: string | number | null }): number =>
    ranks === null ? Number(value) : (ranks.get(String(value)) ?? 0)
  const direction = descending ? -1 : 1
  const sorted = known
    .map((each) => ({ row: each.row, rank: direction * rankOf(each) }))
    .sort((a, b) => a.rank - b.rank)
  return [...sorted, ...keyed.filter((each) => each.value === null)].map(({ row }) => row)
}

function ranksOf(texts: ReadonlySet<string>): ReadonlyMap<string, number> {
  return ranksInOrder([...texts]) ?? ranksInOrder([...texts].sort(byName)) ?? new Map()
}

/** Null where one of them stands after a greater one. */
function ranksInOrder(texts: readonly string[]): ReadonlyMap<string, number> | null {
  const ranks = new Map<string, number>()
  let rank = 0
  let last = texts[0] ?? ''
  for (const text of texts) {
    const order = byName(last, text)
    if (order > 0) return null
    if (order < 0) rank += 1
    ranks.set(text, rank)
    last = text
  }
  return ranks
}
