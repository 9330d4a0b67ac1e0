// A word-level diff for highlighting the changed parts of a value.

export interface DiffSegment {
  readonly text: string
  readonly changed: boolean
}
export interface WordDiff {
  readonly now: readonly DiffSegment[]
  readonly after: readonly DiffSegment[]
}

/**
 * The full diff takes quadratic time. For values with more words than this, everything between the common
 * prefix and the common suffix is highlighted instead.
 */
const MAX_DIFF_WORDS = 400

/**
 * Compares whole words. For `5.8.2` → `5.9.0`, the entire version is highlighted, not just the two changed
 * digits.
 */
export function diffWords(now: string, after: string): WordDiff {
  const a = splitWords(now)
  const b = splitWords(after)
  if (a.length > MAX_DIFF_WORDS || b.length > MAX_DIFF_WORDS) return diffByPrefixAndSuffix(a, b)
  const common = longestCommon(a, b)
  return {
    now: toSegments(a, (index) => common.some(([left]) => left === index)),
    after: toSegments(b, (index) => common.some(([, right]) => right === index)),
  }
}

const splitWords = (text: string): readonly string[] =>
  text.match(/[\p{L}\p{N}.-]+|\s+|[^\p{L}\p{N}.\s-]/gu) ?? []

function diffByPrefixAndSuffix(a: readonly string[], b: readonly string[]): WordDiff {
  const shorter = Math.min(a.length, b.length)
  let start = 0
  while (start < shorter && a[start] === b[start]) start += 1
  let end = 0
  while (end < shorter - start && a[a.length - 1 - end] === b[b.length - 1 - end]) end += 1
  const isUnchanged = (length: number) => (index: number) => index < start || index >= length - end
  return { now: toSegments(a, isUnchanged(a.length)), after: toSegments(b, isUnchanged(b.length)) }
}

/** Returns the index pairs of the longest common subsequence. */
function longestCommon(a: readonly string[], b: readonly string[]): readonly (readonly [number, number])[] {
  const width = b.length + 1
  const lengths = new Uint16Array((a.length + 1) * width)
  const lengthAt = (i: number, j: number): number => lengths[i * width + j] ?? 0
  for (let i = a.length - 1; i >= 0; i -= 1)
    for (let j = b.length - 1; j >= 0; j -= 1)
      lengths[i * width + j] =
        a[i] === b[j] ? lengthAt(i + 1, j + 1) + 1 : Math.max(lengthAt(i + 1, j), lengthAt(i, j + 1))
  const pairs: [number, number][] = []
  let i = 0
  let j = 0
  while (i < a.length && j < b.length) {
    if (a[i] === b[j]) {
      pairs.push([i, j])
      i += 1
      j += 1
    } else if (lengthAt(i + 1, j) >= lengthAt(i, j + 1)) i += 1
    else j += 1
  }
  return pairs
}

function toSegments(
  tokens: readonly string[],
  isUnchanged: (index: number) => boolean,
): readonly DiffSegment[] {
  const segments: DiffSegment[] = []
  for (const [index, text] of tokens.entries()) {
    const changed = !isUnchanged(index)
    const last = segments.at(-1)
    if (last !== undefined && last.changed === changed)
      segments[segments.length - 1] = { text: last.text + text, changed }
    else segments.push({ text, changed })
  }
  return segments
}
