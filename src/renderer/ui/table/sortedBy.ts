import { byName } from '#shared/text/naturalSort.ts'

/**
 * A stable sort that puts null values last. Strings use natural order (node2 before node10).
 * Natural comparison is slow, so each distinct string is first given a numeric rank. Rows are then sorted by rank.
 */
export function sortedBy<Row>(
  rows: readonly Row[],
  valueOf: (row: Row) => string | number | null,
  descending = false,
): readonly Row[] {
  const keyed = rows.map((row) => ({ row, value: valueOf(row) }))
  const withValue = keyed.filter((each) => each.value !== null)
  const areNumbers = withValue.every(({ value }) => typeof value === 'number')
  const ranks = areNumbers ? null : ranksOf(new Set(withValue.map(({ value }) => String(value))))
  const rankOf = ({ value }: { readonly value: string | number | null }): number =>
    ranks === null ? Number(value) : (ranks.get(String(value)) ?? 0)
  const direction = descending ? -1 : 1
  const sorted = withValue
    .map((each) => ({ row: each.row, rank: direction * rankOf(each) }))
    .sort((a, b) => a.rank - b.rank)
  return [...sorted, ...keyed.filter((each) => each.value === null)].map(({ row }) => row)
}

function ranksOf(texts: ReadonlySet<string>): ReadonlyMap<string, number> {
  return ranksInOrder([...texts]) ?? ranksInOrder([...texts].sort(byName)) ?? new Map()
}

/**
 * Gives each string a rank in sort order. Equal strings get the same rank. Returns null if `texts` is not
 * sorted.
 */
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
