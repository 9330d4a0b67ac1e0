// Substitutes $A, ${A}, ${A:-b}, ${A-b}, ${A:?e}, ${A?e} and $$ as `docker stack deploy` does. Also supports
// ${A:+c} and ${A+c}, which Compose accepts but `docker stack deploy` rejects.
import { assertNever } from '#shared/errors.ts'
import type { Lookup } from './variables.ts'

export interface VariableUse {
  readonly name: string
  /** The default value, or null if there is none. */
  readonly fallback: string | null
  readonly required: boolean
}

export interface Substitution {
  readonly text: string
  readonly uses: readonly VariableUse[]
  /** In order of appearance. */
  readonly issues: readonly TemplateIssue[]
  /**
   * The offset of the last valid variable reference, or -1 if none is valid. The Docker CLI ignores all
   * interpolation errors before this offset.
   */
  readonly lastValidAt: number
}

/**
 * A problem with a variable reference. `foreign` means that Compose accepts the syntax but
 * `docker stack deploy` does not. `nested` means that a default value contains another variable, which is not
 * expanded.
 */
export type TemplateIssue =
  | { readonly kind: 'invalid'; readonly at: number; readonly near: string }
  | {
      readonly kind: 'missing'
      readonly at: number
      readonly name: string
      readonly reason: string
      readonly empty: boolean
    }
  | { readonly kind: 'foreign'; readonly at: number; readonly written: string }
  | { readonly kind: 'nested'; readonly at: number; readonly written: string }

const name = '[_a-zA-Z][_a-zA-Z0-9]*'
const pattern = new RegExp(
  `\\$(?:(?<escaped>\\$)|(?<named>${name}(?::?[-?][^}]*)?)|\\{(?<braced>${name}(?::?[-?+][^}]*)?)\\}|(?<invalid>))`,
  'gs',
)

export function substitute(text: string, lookup: Lookup): Substitution {
  if (!text.includes('$')) return { text, uses: [], issues: [], lastValidAt: -1 }
  const uses: VariableUse[] = []
  const issues: TemplateIssue[] = []
  let lastValidAt = -1
  const result = text.replace(pattern, (written: string, ...rest: readonly unknown[]) => {
    const groups = groupsOf(rest.at(-1))
    const offset = rest.at(-3)
    const at = typeof offset === 'number' ? offset : 0
    if (groups['escaped'] !== undefined) return '$'
    const expression = groups['named'] ?? groups['braced']
    if (expression === undefined) {
      issues.push({ kind: 'invalid', at, near: excerptAt(text, at) })
      return ''
    }
    if (expression.includes('$')) issues.push({ kind: 'nested', at, written: `${written}}` })
    const expansion = expand(expression, lookup)
    uses.push(expansion.use)
    if (expansion.foreign) issues.push({ kind: 'foreign', at, written })
    if (expansion.reason !== null) {
      issues.push({
        kind: 'missing',
        at,
        name: expansion.use.name,
        reason: expansion.reason,
        empty: expansion.empty,
      })
    } else if (!expansion.foreign) lastValidAt = at
    return expansion.text
  })
  return { text: result, uses, issues, lastValidAt }
}

/** Substitutes as Compose does: variables can be nested, and an operator needs braces. */
export function substituteLikeCompose(text: string, lookup: Lookup): Substitution {
  const uses: VariableUse[] = []
  const issues: TemplateIssue[] = []
  const start = new RegExp(`\\$(?:\\$|(${name})|\\{(?:(${name})(:?[-?+]|(?=\\})))?)`)
  const run = (input: string): string => {
    let result = ''
    let rest = input
    for (let found = start.exec(rest); found !== null; found = start.exec(rest)) {
      const [written, bare, braced, operator = ''] = found
      const from = found.index + written.length
      const close = braced === undefined ? from - 1 : findClosingBrace(rest, from)
      if (close === null || written === '${') {
        issues.push({ kind: 'invalid', at: 0, near: excerptAt(rest, found.index) })
        result += rest.slice(0, from)
        rest = rest.slice(from)
        continue
      }
      const variable = bare ?? braced
      const operand = rest.slice(from, close)
      result += rest.slice(0, found.index)
      rest = rest.slice(close + 1)
      if (variable === undefined) {
        result += '$'
        continue
      }
      const value = lookup(variable)
      const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'))
      const [isDefault, isAlternative, required] = ['-', '+', '?'].map((each) => operator.endsWith(each))
      const fallback = isDefault && !isSet ? run(operand) : isDefault || isAlternative ? '' : null
      uses.push({ name: variable, fallback, required: required === true })
      if (required && !isSet)
        issues.push({ kind: 'missing', at: 0, name: variable, reason: operand, empty: value === '' })
      result += !isSet ? (fallback ?? '') : isAlternative ? run(operand) : value
    }
    return result + rest
  }
  return { text: run(text), uses, issues, lastValidAt: -1 }
}

/** Returns the offset of the `}` that closes the brace opened before `from`, or null if there is none. */
function findClosingBrace(text: string, from: number): number | null {
  let depth = 1
  for (let offset = from; offset < text.length; offset++) {
    if (text[offset] === '{') depth++
    else if (text[offset] === '}' && --depth === 0) return offset
  }
  return null
}

/** Returns the start of an invalid variable reference, to quote in an error message. */
const excerptAt = (text: string, at: number): string =>
  /^\$(?:\{[^}\n]*\}?|\S*)/.exec(text.slice(at, at + 24))?.[0] ?? '$'

interface Expansion {
  readonly text: string
  readonly use: VariableUse
  /** The error message for a missing required variable, otherwise null. */
  readonly reason: string | null
  readonly empty: boolean
  readonly foreign: boolean
}

/**
 * The operators in order of precedence, as in the Docker CLI. For example, `${A?x:-y}` is split at `:-`,
 * even though `?` appears first.
 */
const operators = [':-', '-', ':?', '?', ':+', '+'] as const

function expand(expression: string, lookup: Lookup): Expansion {
  // In `${A+text}`, any `-` or `?` in the text is literal and must not be read as an operator.
  const alternative = /^[_a-zA-Z0-9]+:?\+/.test(expression)
  const operator = operators.find((each) => each.endsWith('+') === alternative && expression.includes(each))
  const operatorIndex = operator === undefined ? expression.length : expression.indexOf(operator)
  const name = expression.slice(0, operatorIndex)
  const rest = expression.slice(operatorIndex + (operator?.length ?? 0))
  const value = lookup(name)
  const unset = value === undefined || (operator?.startsWith(':') === true && value === '')
  const defaults = { reason: null, empty: value === '', foreign: false }
  switch (operator) {
    case undefined:
      return { ...defaults, text: value ?? '', use: { name, fallback: null, required: false } }
    case ':-':
    case '-':
      return {
        ...defaults,
        text: unset ? rest : (value ?? ''),
        use: { name, fallback: rest, required: false },
      }
    case ':?':
    case '?':
      return {
        ...defaults,
        text: value ?? '',
        use: { name, fallback: null, required: true },
        reason: unset ? rest : null,
      }
    case ':+':
    case '+':
      return {
        ...defaults,
        text: unset ? '' : rest,
        use: { name, fallback: '', required: false },
        foreign: true,
      }
    default:
      return assertNever(operator)
  }
}

const groupsOf = (value: unknown): Readonly<Record<string, string | undefined>> =>
  Object.fromEntries(
    Object.entries(typeof value === 'object' && value !== null ? value : {}).map(([key, each]) => [
      key,
      typeof each === 'string' ? each : undefined,
    ]),
  )
