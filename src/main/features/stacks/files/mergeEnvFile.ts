// Merges two versions of an env file by variable name.
import { parseEnvStatement } from '#shared/compose/parseEnvStatement.ts'
import { mergeComments, mergeOrder, type ResolveConflict } from './mergeEntries.ts'

/** Each variable with the comments above it. The comments at the end of the file have an empty name. */
type Statements = Map<string, { readonly lead: string; readonly text: string }>

/** Returns null if a version sets a variable twice. */
export function mergeEnvFile(
  texts: readonly [base: string, ours: string, theirs: string],
  resolve: ResolveConflict,
): string | null {
  const [base, ours, theirs] = texts.map(readStatements)
  if (!base || !ours || !theirs) return null
  const names = mergeOrder([...base.keys()], [...ours.keys()], [...theirs.keys()])
  const merged = [...names.filter((name) => name !== ''), ''].map((name) => {
    const [before, mine, other] = [base, ours, theirs].map((side) => side.get(name))
    const isConflict =
      mine?.text !== before?.text && other?.text !== before?.text && mine?.text !== other?.text
    const format = (each: typeof mine): string | null => each?.text.replace(/^[^=:]*[=:]?/, '').trim() ?? null
    const isOurs = isConflict
      ? resolve(name, format(mine), format(other)) === 'ours'
      : mine?.text !== before?.text
    const chosen = isOurs ? mine : other
    if (chosen === undefined) return ''
    return (
      (mine && other ? mergeComments(before?.lead ?? '', mine.lead, other.lead) : chosen.lead) + chosen.text
    )
  })
  return merged.join('')
}

function readStatements(text: string): Statements | null {
  const statements: Statements = new Map()
  let lead = ''
  for (let offset = 0; offset < text.length;) {
    const { name, end } = parseEnvStatement(text, offset)
    const statement = text.slice(offset, end + 1)
    offset = end + 1
    if (name === null) lead += statement
    else if (statements.has(name)) return null
    else {
      statements.set(name, { lead, text: statement })
      lead = ''
    }
  }
  return statements.set('', { lead, text: '' })
}
