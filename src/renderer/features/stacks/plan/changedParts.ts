// A word-level diff for highlighting the changed parts of a value.

export interface Piece {
  readonly text: string
  readonly changed: boolean
}
export interface Pieces {
  readonly now: readonly Piece[]
  readonly after: readonly Piece[]
}

/** Longer values are compared only by their common prefix and suffix. */
const mostWords = 400

/** Compares whole words, so that `5.8.2` → `5.9.0` highlights the version instead of two digits. */
export function changedParts(now: string, after: string): Pieces {
  const a = words(now)
  const b = words(after)
  if (a.length > mostWords || b.length > mostWords) return byEnds(a, b)
  const kept = longestCommon(a, b)
  return {
    now: pieces(a, (index) => kept.some(([left]) => left === index)),
    after: pieces(b, (index) => kept.some(([, right]) => right === index)),
  }
}

const words = (text: string): readonly string[] => text.match(/[\p{L}\p{N}.-]+|\s+|[^\p{L}\p{N}.\s-]/gu) ?? []

function byEnds(a: readonly string[], b: readonly string[]): Pieces {
  const shorter = Math.min(a.length, b.length)
  let start = 0
  while (start < shorter && a[start] === b[start]) start += 1
  let end = 0
  while (end < shorter - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end += 1
  const isKept = (length: number) => (index: number) => index < start || index >= length - end
  return { now: pieces(a, isKept(a.length)), after: pieces(b, isKept(b.length)) }
}

/** The pairs of indices of a longest common subsequence. */
function longestCommon(a: readonly string[], b: readonly string[]): readonly (readonly [number, number])[] {
  const width = b.length + 1
  const lengths = new Uint16Array((a.length + 1) * width)
  const at = (i: number, j: number): number => lengths[i * width + j] ?? 0
  for (let i = a.length - 1; i >= 0; i -= 1)
    for (let j = b.length - 1; j >= 0; j -= 1)
      lengths[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1))
  const pairs: [number, number][] = []
  let i = 0
  let j = 0
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) {
      pairs.push([i, j])
      i += 1
      j += 1
    } else if (at(i + 1, j) >= at(i, j + 1)) i += 1
    else j += 1
  }
  return pairs
}

function pieces(parts: readonly string[], isKept: (index: number) => boolean): readonly Piece[] {
  const found: Piece[] = []
  for (const [index, text] of parts.entries()) {
    const changed = !isKept(index)
    const last = found.at(-1)
    if (last !== undefined && last.changed === changed)
      found[found.length - 1] = { text: last.text + text, changed }
    else found.push({ text, changed })
  }
  return found
}
