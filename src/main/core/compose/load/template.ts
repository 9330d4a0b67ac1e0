// Substitutes $A, ${A}, ${A:-b}, ${A-b}, ${A:?e}, ${A?e} and $$ with the CLI's rules. Also supports ${A:+c} and
// ${A+c}, which only Compose accepts.
import { assertNever } from '../../../../shared/errors.ts'
import type { Lookup } from './variables.ts'

export interface VariableUse {
  readonly name: string
  /** The default value, or null if there is none. */
  readonly fallback: string | null
  readonly required: boolean
}

export interface Substituted {
  readonly text: string
  readonly uses: readonly VariableUse[]
  /** In order of appearance. */
  readonly faults: readonly TemplateFault[]
  /** The offset of the last valid variable, or -1. The CLI ignores errors before it. */
  readonly settledAt: number
}

/** `foreign`: Compose accepts the syntax but the CLI does not. `nested`: the CLI does not expand defaults. */
export type TemplateFault =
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

export function substitute(text: string, lookup: Lookup): Substituted {
  if (!text.includes('$')) return { text, uses: [], faults: [], settledAt: -1 }
  const uses: VariableUse[] = []
  const faults: TemplateFault[] = []
  let settledAt = -1
  const out = text.replace(pattern, (written: string, ...rest: readonly unknown[]) => {
    const groups = groupsOf(rest.at(-1))
    const offset = rest.at(-3)
    const at = typeof offset === 'number' ? offset : 0
    if (groups['escaped'] !== undefined) return '$'
    const inside = groups['named'] ?? groups['braced']
    if (inside === undefined) {
      faults.push({ kind: 'invalid', at, near: wordAt(text, at) })
      return ''
    }
    if (inside.includes('$')) faults.push({ kind: 'nested', at, written: `${written}}` })
    const filled = fill(inside, lookup)
    uses.push(filled.use)
    if (filled.foreign) faults.push({ kind: 'foreign', at, written })
    if (filled.reason !== null) {
      faults.push({ kind: 'missing', at, name: filled.use.name, reason: filled.reason, empty: filled.empty })
    } else if (!filled.foreign) settledAt = at
    return filled.text
  })
  return { text: out, uses, faults, settledAt }
}

/** The text to quote in an error message. */
const wordAt = (text: string, at: number): string =>
  /^\$(?:\{[^}\n]*\}?|\S*)/.exec(text.slice(at, at + 24))?.[0] ?? '$'

interface Filled {
  readonly text: string
  readonly use: VariableUse
  /** The error message for a missing required variable, otherwise null. */
  readonly reason: string | null
  readonly empty: boolean
  readonly foreign: boolean
}

/** Matched in this order, regardless of position. Like the CLI, this reads `${A?x:-y}` as a default for `A?x`. */
const forms = [':-', '-', ':?', '?', ':+', '+'] as const

function fill(inside: string, lookup: Lookup): Filled {
  // The text after + may contain - and ?, which are not operators there.
  const alternative = /^[_a-zA-Z0-9]+:?\+/.test(inside)
  const form = forms.find((each) => each.endsWith('+') === alternative && inside.includes(each))
  const cut = form === undefined ? inside.length : inside.indexOf(form)
  const name = inside.slice(0, cut)
  const rest = inside.slice(cut + (form?.length ?? 0))
  const value = lookup(name)
  const unset = value === undefined || (form?.startsWith(':') === true && value === '')
  const plain = { reason: null, empty: value === '', foreign: false }
  switch (form) {
    case undefined:
      return { ...plain, text: value ?? '', use: { name, fallback: null, required: false } }
    case ':-':
    case '-':
      return { ...plain, text: unset ? rest : (value ?? ''), use: { name, fallback: rest, required: false } }
    case ':?':
    case '?':
      return {
        ...plain,
        text: value ?? '',
        use: { name, fallback: null, required: true },
        reason: unset ? rest : null,
      }
    case ':+':
    case '+':
      return {
        ...plain,
        text: unset ? '' : rest,
        use: { name, fallback: '', required: false },
        foreign: true,
      }
    default:
      return assertNever(form)
  }
}

const groupsOf = (value: unknown): Readonly<Record<string, string | undefined>> =>
  Object.fromEntries(
    Object.entries(typeof value === 'object' && value !== null ? value : {}).map(([key, each]) => [
      key,
      typeof each === 'string' ? each : undefined,
    ]),
  )
