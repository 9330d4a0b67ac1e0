import { isMistyped } from './search.ts'

/**
 * The result of finding an action's verb in a query. `rest` holds the other words, such as `web` in
 * `restart web`. A lower `distance` means a better match.
 */
export interface VerbMatch {
  readonly rest: readonly string[]
  readonly distance: number
}

const stopWords: ReadonlySet<string> = new Set(['the', 'a', 'of', 'to', 'on', 'in', 'for'])

/**
 * Finds an action's verb, or a prefix of it, at either end of the query: `restart web` or `web restart`.
 * Synonyms and typos match only at the start.
 * @param keywords synonyms of the verb, separated by spaces
 */
export function matchVerb(words: readonly string[], label: string, keywords = ''): VerbMatch | null {
  const labelWords = label.toLowerCase().split(' ')
  const synonyms = keywords.split(' ').filter(Boolean)
  const distanceOf = (word: string): number => {
    if (labelWords.some((each) => each.startsWith(word))) return 0
    if (synonyms.some((each) => each.startsWith(word))) return 1
    return word.length > 3 && [...labelWords, ...synonyms].some((each) => isMistyped(word, each)) ? 2 : 9
  }
  const [first = '', ...rest] = words
  const distance = first.length < 2 || stopWords.has(first) ? 9 : distanceOf(first)
  if (distance < 9) {
    const targetIndex = rest.findIndex((word) => !stopWords.has(word) && distanceOf(word) === 9)
    const targetWords = targetIndex === -1 ? [] : rest.slice(targetIndex)
    return { rest: targetWords.filter((word) => !stopWords.has(word)), distance }
  }
  // The verb can also come last, as in `web restart`.
  const last = words.at(-1) ?? ''
  const isVerb = words.length > 1 && last.length > 2 && labelWords[0]?.startsWith(last) === true
  return isVerb ? { rest: words.slice(0, -1), distance: 1 } : null
}
