// Name search that is fast enough to run on 100,000 items per keystroke.

/** Both fields must be lowercase. */
export interface Findable {
  readonly name: string
  /** Other searchable text, such as the image, labels and synonyms. */
  readonly others: string
}

export interface Found<Thing> {
  readonly thing: Thing
  /**
   * Lower is better. 0: exact name, 1: name prefix, 2: prefixes of words in the name, 3: substring, 4: keyword,
   * 5: match with a typo.
   */
  readonly distance: number
}

const byTheWay = 4
const misspelt = 5

export const most = 8

/** Returns the best matches. Ties keep their original order. */
export function nearest<Thing extends Findable>(
  things: Iterable<Thing>,
  words: readonly string[],
  fits: (thing: Thing) => boolean = () => true,
): readonly Found<Thing>[] {
  const typed = words.join(' ')
  const found: Thing[][] = [[], [], [], [], []]
  for (const thing of things) {
    const same = found[distanceOf(words, typed, thing) ?? misspelt]
    if (same !== undefined && same.length < most && fits(thing)) same.push(thing)
  }
  return found.flatMap((same, distance) => same.map((thing) => ({ thing, distance }))).slice(0, most)
}

/** A fallback that tolerates typos, so that `shp api` finds `shop_api`. */
export function meantBy<Thing extends Findable>(
  things: Iterable<Thing>,
  words: readonly string[],
): readonly Found<Thing>[] {
  const found: Found<Thing>[] = []
  for (const thing of things) {
    const parts = thing.name.split(/[^\p{L}\p{N}]+/u)
    if (words.every((word) => parts.some((part) => part.startsWith(word) || isMistyped(word, part))))
      found.push({ thing, distance: misspelt })
    if (found.length === most) break
  }
  return found
}

function distanceOf(words: readonly string[], typed: string, { name, others }: Findable): number | null {
  if (typed === '') return 3
  let isNamed = true
  for (const word of words) {
    if (name.includes(word)) continue
    if (!others.includes(word)) return null
    isNamed = false
  }
  if (!isNamed) return byTheWay
  if (name === typed) return 0
  if (name.startsWith(typed)) return 1
  return words.every((word) => beginsPart(name, word)) ? 2 : 3
}

function beginsPart(name: string, word: string): boolean {
  for (let at = name.indexOf(word); at !== -1; at = name.indexOf(word, at + 1))
    if (at === 0 || !/[\p{L}\p{N}]/u.test(name.charAt(at - 1))) return true
  return false
}

/**
 * Allows one extra, missing or wrong letter, or two swapped letters. Three-letter words may only miss a letter.
 * Words with digits never match, because `node7` is not a typo of `node8`.
 */
export function isMistyped(word: string, meant: string): boolean {
  if (word.length < 3 || Math.abs(word.length - meant.length) > 1 || /\d/.test(word)) return false
  let begin = 0
  while (begin < word.length && word[begin] === meant[begin]) begin += 1
  const [left, right] = [word.slice(begin), meant.slice(begin)]
  const isOneMissing = left === right.slice(1)
  if (word.length === 3) return isOneMissing && begin > 0
  return (
    isOneMissing ||
    left.slice(1) === right ||
    left.slice(1) === right.slice(1) ||
    (left[0] === right[1] && left[1] === right[0] && left.slice(2) === right.slice(2))
  )
}
