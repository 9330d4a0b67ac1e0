import { Distance, isMistyped, isSameWord, stopWords } from './search.ts'

/**
 * The result of finding an action's verb in a query. `rest` holds the other words, such as `web` in
 * `restart web`.
 */
export interface VerbMatch {
  readonly rest: readonly string[]
  readonly distance: number
}

type WordMatch = 'label' | 'synonym' | 'prefix' | 'typo'

/** A verb is less certain after the name, where it may be part of the name, and least certain without a name. */
const distances: Readonly<Record<'first' | 'last' | 'alone', Readonly<Record<WordMatch, number>>>> = {
  first: { label: 0.1, prefix: 0.5, synonym: 1, typo: 2.9 },
  last: { label: 1, synonym: 2.2, prefix: 2.6, typo: Distance.typo },
  alone: { label: 1.5, synonym: 2.8, prefix: 3.5, typo: Distance.typo },
}

/**
 * Finds an action's verb, a synonym or a prefix at either end of the query: `restart web` or `web restart`.
 * @param keywords synonyms of the verb, separated by spaces
 */
export function matchVerb(words: readonly string[], label: string, keywords = ''): VerbMatch | null {
  const [verb = '', ...otherWords] = label.toLowerCase().split(' ')
  const synonyms = [...otherWords, ...keywords.split(' ')].filter(
    (word) => word !== '' && !stopWords.has(word),
  )
  const matchWord = (word: string): WordMatch | null => {
    if (isSameWord(word, verb)) return 'label'
    if (synonyms.some((each) => isSameWord(word, each))) return 'synonym'
    const all = [verb, ...synonyms]
    if (word.length > 1 && all.some((each) => each.startsWith(word))) return 'prefix'
    return word.length > 3 && all.some((each) => isMistyped(word, each)) ? 'typo' : null
  }
  const query = words.filter((word) => !stopWords.has(word))
  const matches = query.map(matchWord)
  const [first = null] = matches
  if (first !== null) {
    const nameStart = matches.indexOf(null)
    return nameStart === -1
      ? { rest: [], distance: distances.alone[first] }
      : { rest: query.slice(nameStart), distance: distances.first[first] }
  }
  const verbStart = matches.lastIndexOf(null) + 1
  const last = matches[verbStart] ?? null
  return last === null ? null : { rest: query.slice(0, verbStart), distance: distances.last[last] }
}
