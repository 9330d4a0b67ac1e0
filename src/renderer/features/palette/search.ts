// Name search that is fast enough to run on 100,000 items per keystroke.

/** Both fields must be lowercase. */
export interface Searchable {
  readonly name: string
  /** Other searchable text, such as the image, labels and synonyms. */
  readonly keywords: string
}

export interface SearchMatch<T> {
  readonly item: T
  /** One of the values of `Distance`. */
  readonly distance: number
}

/** How closely an entry matches the query. Lower is better. `matchVerb.ts` ranks verbs on the same scale. */
export const Distance = {
  equal: 0,
  /** The name starts with the query. */
  start: 1,
  /** The query is the first synonym, which is the item's other common name. */
  alias: 1.8,
  /** Each query word is the start of a word in the name. */
  words: 2,
  /** Each query word is a whole word of the name or a synonym. */
  synonym: 2.5,
  /** The name contains each query word. */
  substring: 3,
  /** At least one query word is only a part of the keywords. */
  keyword: 4,
  typo: 5,
} as const

export const stopWords: ReadonlySet<string> = new Set(['the', 'a', 'an', 'my', 'of', 'to', 'on', 'in', 'for'])

/** Ignores a plural s. */
export const isSameWord = (a: string, b: string): boolean => a === b || `${a}s` === b || a === `${b}s`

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
    const bucket = found[distanceOf(words, query, item) ?? Distance.typo]
    if (bucket !== undefined && bucket.length < MAX_RESULTS && isEligible(item)) bucket.push(item)
  }
  return found.flatMap((bucket, distance) => bucket.map((item) => ({ item, distance }))).slice(0, MAX_RESULTS)
}

/**
 * Matches the label and synonyms of a page or command. Unlike in the name of an object, a match must start at the
 * beginning of a word. Returns null if a query word matches nothing.
 */
export function matchLabel(words: readonly string[], label: string, keywords: string): number | null {
  const toWords = (text: string): string[] =>
    text
      .toLowerCase()
      .split(/[^\p{L}\p{N}]+/u)
      .filter((word) => word !== '' && !stopWords.has(word))
  const [query, name] = [toWords(words.join(' ')), toWords(label)]
  if (query.length === 0) return label.toLowerCase().startsWith(words.join(' ')) ? Distance.start : null
  const all = [...name, ...toWords(keywords)]
  const isPrefix = (word: string, candidate: string) =>
    candidate.startsWith(word) || isSameWord(word, candidate)
  const eachMatches = (candidates: readonly string[], test: (word: string, candidate: string) => boolean) =>
    query.every((word) => candidates.some((candidate) => test(word, candidate)))
  if (isSameWord(query.join(' '), name.join(' '))) return Distance.equal
  if (query.every((word, index) => isPrefix(word, name[index] ?? ''))) return Distance.start
  if (isSameWord(query.join(' '), all[name.length] ?? '')) return Distance.alias
  if (eachMatches(name, isPrefix)) return Distance.words
  if (eachMatches(all, isSameWord)) return Distance.synonym
  if (eachMatches(all, isPrefix)) return Distance.keyword
  return eachMatches(all, (word, each) => isPrefix(word, each) || isMistyped(word, each))
    ? Distance.typo
    : null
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
      found.push({ item, distance: Distance.typo })
    if (found.length === MAX_RESULTS) break
  }
  return found
}

function distanceOf(words: readonly string[], query: string, { name, keywords }: Searchable): number | null {
  if (query === '') return Distance.substring
  let matchesName = true
  for (const word of words) {
    if (name.includes(word)) continue
    if (!keywords.includes(word)) return null
    matchesName = false
  }
  if (!matchesName) return Distance.keyword
  if (name === query) return Distance.equal
  if (name.startsWith(query)) return Distance.start
  return words.every((word) => startsSegment(name, word)) ? Distance.words : Distance.substring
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
