// Extracts the literal strings that a search requires, so that nodes can prefilter their logs with `grep -F`.
import { RegExpParser, type AST } from '@eslint-community/regexpp'
import type { LogSearch } from './searchHits.ts'

/** With more literals, filtering on the node is slower than downloading the lines. */
const most = 20

/** Every matching line contains at least one of these. Empty if no prefilter is possible. */
export function heldTexts({ text, isRegex, matchCase }: LogSearch): readonly string[] {
  if (!isRegex) return bestOf([plainPart(text, matchCase)]) ?? []
  const pattern = new RegExpParser().parsePattern(text, 0, text.length)
  const texts = ofAny(pattern.alternatives, matchCase)
  return texts === null || texts.length > most ? [] : [...new Set(texts)]
}

/** Case-insensitive grep on the nodes only works for ASCII, so this keeps the longest ASCII run. */
function plainPart(text: string, matchCase: boolean): string {
  if (matchCase) return text
  const parts = text.split(/[^\x20-\x7e]+/)
  return parts.reduce((longest, part) => (part.length > longest.length ? part : longest), '')
}

function ofAny(alternatives: readonly AST.Alternative[], matchCase: boolean): readonly string[] | null {
  const all = alternatives.map((each) => ofAlternative(each, matchCase))
  return all.includes(null) ? null : all.flatMap((each) => each ?? [])
}

function ofAlternative({ elements }: AST.Alternative, matchCase: boolean): readonly string[] | null {
  const choices: (readonly string[] | null)[] = []
  let run = ''
  const endRun = () => {
    choices.push([plainPart(run, matchCase)])
    run = ''
  }
  for (const element of elements) {
    if (element.type === 'Character') run += String.fromCodePoint(element.value)
    // Assertions have zero width, so they do not end a run of characters.
    else if (element.type !== 'Assertion') {
      endRun()
      choices.push(ofElement(element, matchCase))
    }
  }
  endRun()
  return choices.reduce(better, null)
}

function ofElement(element: AST.Element, matchCase: boolean): readonly string[] | null {
  if (element.type === 'Group' || element.type === 'CapturingGroup')
    return ofAny(element.alternatives, matchCase)
  if (element.type === 'Quantifier' && element.min > 0) return ofElement(element.element, matchCase)
  if (element.type === 'Character') return [plainPart(String.fromCodePoint(element.value), matchCase)]
  return null
}

/** Prefers the set whose shortest literal is longer, because it filters out more lines. */
function better(a: readonly string[] | null, b: readonly string[] | null): readonly string[] | null {
  const shortest = (texts: readonly string[] | null): number =>
    texts === null ? 0 : Math.min(...texts.map((text) => text.length))
  return bestOf(shortest(b) > shortest(a) ? b : a)
}

const bestOf = (texts: readonly string[] | null): readonly string[] | null =>
  texts === null || texts.includes('') ? null : texts
