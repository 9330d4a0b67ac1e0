// Name search that is fast enough to run on 100,000 items per keystroke.

/** Both fields must be lowercase. */
export interface Searchable {
  readonly name: string
  /** Other searchable text, such as the image, labels and synonyms. */
  readonly keywords: string
}

export interface SearchMatch<T> {
  readonly item: T
  /**
   * How closely the item matches the query. Lower is better.
   * - 0: The name equals the query.
   * - 1: The name starts with the query.
   * - 2: Each query word is the start of a word in the name.
   * - 3: The name contains each query word.
   * - 4: At least one query word is found only in the keywords.
   * - 5: The name matches except for a typo.
   */
  readonly distance: number
}

const KEYWORD_DISTANCE = 4
const TYPO_DISTANCE = 5

export const MAX_RESULTS = 8

/** Returns the best matches. Ties keep their original order. */
export function findMatches<T extends Searchable>(
  items: Iterable<T>,
  words: readonly string[],
  isEligible: (item: T) => boolean = () => true,
): readonly SearchMatch<T>[] {
  const query = words.join(' ')
  const found: T[][] = [[], [], [], [], []]
  for (const item of items) {
    const bucket = found[distanceOf(words, query, item) ?? TYPO_DISTANCE]
    if (bucket !== undefined && bucket.length < MAX_RESULTS && isEligible(item)) bucket.push(item)
  }
  return found.flatMap((bucket, distance) => bucket.map((item) => ({ item, distance }))).slice(0, MAX_RESULTS)
}

/** A fallback that tolerates typos, so that `shp api` finds `shop_api`. */
export function findFuzzyMatches<T extends Searchable>(
  items: Iterable<T>,
  words: readonly string[],
): readonly SearchMatch<T>[] {
  const found: SearchMatch<T>[] = []
  for (const item of items) {
    const segments = item.name.split(/[^\p{L}\p{N}]+/u)
    if (
      words.every((word) => segments.some((segment) => segment.startsWith(word) || isMistyped(word, segment)))
    )
      found.push({ item, distance: TYPO_DISTANCE })
    if (found.length === MAX_RESULTS) break
  }
  return found
}

function distanceOf(words: readonly string[], query: string, { name, keywords }: Searchable): number | null {
  if (query === '') return 3
  let matchesName = true
  for (const word of words) {
    if (name.includes(word)) continue
    if (!keywords.includes(word)) return null
    matchesName = false
  }
  if (!matchesName) return KEYWORD_DISTANCE
  if (name === query) return 0
  if (name.startsWith(query)) return 1
  return words.every((word) => startsSegment(name, word)) ? 2 : 3
}

function startsSegment(name: string, word: string): boolean {
  for (let index = name.indexOf(word); index !== -1; index = name.indexOf(word, index + 1))
    if (index === 0 || !/[\p{L}\p{N}]/u.test(name.charAt(index - 1))) return true
  return false
}

/**
 * Returns true if `word` could be a typo of `candidate`: one extra, missing or wrong letter, or two swapped
 * letters. If `word` has only three letters, the typo must be a missing letter.
 * Words with digits never match, because `node7` is not a typo of `node8`.
 */
export function isMistyped(word: string, candidate: string): boolean {
  if (word.length < 3 || Math.abs(word.length - candidate.length) > 1 || /\d/.test(word)) return false
  let prefixLength = 0
  while (prefixLength < word.length && word[prefixLength] === candidate[prefixLength]) prefixLength += 1
  const [left, right] = [word.slice(prefixLength), candidate.slice(prefixLength)]
  const isOneMissing = left === right.slice(1)
  if (word.length === 3) return isOneMissing && prefixLength > 0
  return (
    isOneMissing ||
    left.slice(1) === right ||
    left.slice(1) === right.slice(1) ||
    (left[0] === right[1] && left[1] === right[0] && left.slice(2) === right.slice(2))
  )
}
