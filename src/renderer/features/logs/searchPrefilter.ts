// Extracts the literal strings that a search requires, so that nodes can prefilter their logs.
import { RegExpParser, type AST } from '@eslint-community/regexpp'
import type { LogSearch } from './searchHits.ts'

/** With more literals than this, filtering on the node is slower than downloading the lines. */
const MAX_LITERALS = 20

/**
 * Returns strings for prefiltering the log. Every matching line contains at least one of them:
 * `timeout|refused` gives `timeout` and `refused`. Returns an empty array if the pattern has no such strings.
 */
export function getRequiredLiterals({ text, isRegex }: LogSearch): readonly string[] {
  if (!isRegex) return usableOrNull([text]) ?? []
  const pattern = new RegExpParser().parsePattern(text, 0, text.length)
  const texts = fromAlternatives(pattern.alternatives)
  return texts === null || texts.length > MAX_LITERALS ? [] : [...new Set(texts)]
}

function fromAlternatives(alternatives: readonly AST.Alternative[]): readonly string[] | null {
  const all = alternatives.map((each) => fromAlternative(each))
  return all.includes(null) ? null : all.flatMap((each) => each ?? [])
}

function fromAlternative({ elements }: AST.Alternative): readonly string[] | null {
  const choices: (readonly string[] | null)[] = []
  let run = ''
  const endRun = () => {
    choices.push([run])
    run = ''
  }
  for (const element of elements) {
    if (element.type === 'Character') run += String.fromCodePoint(element.value)
    // Assertions such as `\b` match no characters, so they do not interrupt a literal.
    else if (element.type !== 'Assertion') {
      endRun()
      choices.push(fromElement(element))
    }
  }
  endRun()
  return choices.reduce(pickMoreSelective, null)
}

function fromElement(element: AST.Element): readonly string[] | null {
  if (element.type === 'Group' || element.type === 'CapturingGroup')
    return fromAlternatives(element.alternatives)
  if (element.type === 'Quantifier' && element.min > 0) return fromElement(element.element)
  if (element.type === 'Character') return [String.fromCodePoint(element.value)]
  return null
}

/**
 * Picks the set of literals that is likely to match fewer log lines. Short literals match more often, so each
 * set is rated by the length of its shortest literal.
 */
function pickMoreSelective(
  a: readonly string[] | null,
  b: readonly string[] | null,
): readonly string[] | null {
  const shortest = (texts: readonly string[] | null): number =>
    texts === null ? 0 : Math.min(...texts.map((text) => text.length))
  return usableOrNull(shortest(b) > shortest(a) ? b : a)
}

const usableOrNull = (texts: readonly string[] | null): readonly string[] | null =>
  texts === null || texts.includes('') ? null : texts
