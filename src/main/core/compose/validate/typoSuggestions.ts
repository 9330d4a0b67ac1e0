// Finds "Did you mean" suggestions for typos.

/** Returns the candidate that is most similar to `word`, or null if none is close enough. */
export function findClosest(word: string, candidates: readonly string[]): string | null {
  const normalize = (text: string): string => text.toLowerCase().replaceAll(/[-_\s]/g, '')
  if (word.length > 60) return null
  const same = candidates.find((each) => normalize(each) === normalize(word))
  if (same !== undefined) return same
  const maxDistance = Math.max(1, Math.floor(word.length / 3))
  let best: string | null = null
  let distance = maxDistance + 1
  for (const each of candidates) {
    if (Math.abs(each.length - word.length) >= distance) continue
    const candidateDistance = editDistance(word.toLowerCase(), each.toLowerCase())
    if (candidateDistance < distance) [best, distance] = [each, candidateDistance]
  }
  return best
}

/** The number of character insertions, deletions, substitutions and swaps that turn `a` into `b`. */
function editDistance(a: string, b: string): number {
  const width = b.length + 1
  const rows: number[][] = [Array.from({ length: width }, (_, index) => index)]
  for (let row = 1; row <= a.length; row++) {
    const line = [row]
    for (let column = 1; column < width; column++) {
      const cost = a[row - 1] === b[column - 1] ? 0 : 1
      let minCost = Math.min(
        (line[column - 1] ?? 0) + 1,
        (rows[row - 1]?.[column] ?? 0) + 1,
        (rows[row - 1]?.[column - 1] ?? 0) + cost,
      )
      if (row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]) {
        minCost = Math.min(minCost, (rows[row - 2]?.[column - 2] ?? 0) + 1)
      }
      line.push(minCost)
    }
    rows.push(line)
  }
  return rows.at(-1)?.at(-1) ?? 0
}
