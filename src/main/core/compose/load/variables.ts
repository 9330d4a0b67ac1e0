// The variables used for interpolation. Variables that are set on the stack override variables from `.env`.
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { ComposeLocation, StackCheck } from '#shared/model/swarm/stack.ts'
import { parseEnvStatement } from '#shared/compose/parseEnvStatement.ts'
import type { Problems } from './problems.ts'
import { substituteLikeCompose, type substitute } from './substituteVariables.ts'
import type { SourceText } from './yamlTree.ts'

export type Lookup = (name: string) => string | undefined

type VariableInfo = StackCheck['variables'][number]

/** Looks up variables and records where they are used. */
export class Variables {
  readonly #explicit: Readonly<Record<string, string>>
  readonly #fromFile: ReadonlyMap<string, string>
  readonly #uses = new Map<string, { fallback: string | null; places: ComposeLocation[] }>()
  readonly #referenced = new Set<string>()
  /** A project follows Compose's rules, and a stack file follows the Docker CLI's. */
  readonly substitute: typeof substitute

  constructor(
    explicitVariables: Readonly<Record<string, string>>,
    fromFile: ReadonlyMap<string, string>,
    syntax: typeof substitute,
  ) {
    this.substitute = syntax
    this.#explicit = explicitVariables
    this.#fromFile = fromFile
  }

  readonly lookup: Lookup = (name) => {
    this.#referenced.add(name)
    return Object.hasOwn(this.#explicit, name) ? this.#explicit[name] : this.#fromFile.get(name)
  }

  /**
   * Like `lookup`, but ignores `.env`. A variable that is defined only there is not added to `referenced`
   * either.
   */
  readonly lookupWithoutDotEnv: Lookup = (name) => {
    const isGiven = Object.hasOwn(this.#explicit, name)
    if (isGiven || !this.#fromFile.has(name)) this.#referenced.add(name)
    return isGiven ? this.#explicit[name] : undefined
  }

  /** All names that were looked up, whether or not they are set. */
  get referenced(): ReadonlySet<string> {
    return this.#referenced
  }

  recordUse(name: string, fallback: string | null, place: ComposeLocation): void {
    const use = this.#uses.get(name) ?? { fallback, places: [] }
    this.#uses.set(name, use)
    use.fallback ??= fallback
    if (use.places.length < 200) use.places.push(place)
  }

  get list(): readonly VariableInfo[] {
    return [...this.#uses].map(([name, { fallback, places }]) => {
      const found = this.lookup(name)
      const from = this.#sourceOf(name, fallback)
      const value = found ?? fallback
      return { name, value: mayBeSecret(name, value ?? '') ? null : value, from, places }
    })
  }

  #sourceOf(name: string, fallback: string | null): VariableInfo['from'] {
    if (Object.hasOwn(this.#explicit, name)) return 'given'
    if (this.#fromFile.has(name)) return 'envFile'
    return fallback === null ? 'missing' : 'default'
  }
}

/**
 * Parses `.env` as Compose does. A `$VAR` in a value is looked up in the stack's variables first, and then in
 * the earlier lines of the file.
 */
export const readEnvFile = (
  source: SourceText,
  explicitVariables: Readonly<Record<string, string>>,
  problems: Problems,
): ReadonlyMap<string, string> =>
  readAssignments(
    source,
    (name) => (Object.hasOwn(explicitVariables, name) ? explicitVariables[name] : undefined),
    problems,
  )

/**
 * Parses an env file as Compose does, and adds its variables to `values`.
 * @param inherit returns the value for a name that is listed without a value
 */
export function readAssignments(
  source: SourceText,
  lookup: (name: string, place: ComposeLocation) => string | undefined,
  problems: Problems,
  values = new Map<string, string>(),
  inherit?: typeof lookup,
): ReadonlyMap<string, string> {
  const { text } = source
  for (let offset = 0; offset < text.length;) {
    const from = offset
    const { name, value, end, hasBadQuotes } = parseEnvStatement(text, from)
    offset = end + 1
    const raw = text.slice(from, end)
    const place = source.locate(from, from + raw.trimEnd().length)
    if (name !== null && value !== null) {
      const find = (each: string) => lookup(each, place) ?? values.get(each)
      const { text: expanded, uses } = substituteLikeCompose(value, find)
      const usesUnsetVariable = uses.some((use) => use.fallback === null && find(use.name) === undefined)
      values.set(name, expanded)
      // Keep the value and the referenced variable name out of the message, because either may be part of a
      // password.
      if (usesUnsetVariable) {
        problems.warning(
          'envSign',
          [],
          place,
          `The value of ${name} refers to an unset variable, which is replaced with an empty string.`,
          'Use $$ for a dollar sign, or put the value in single quotes.',
        )
      }
    } else if (name !== null) {
      const inherited = inherit?.(name, place)
      if (inherited !== undefined) values.set(name, inherited)
    } else if (hasBadQuotes) {
      problems.error(
        'envLine',
        [],
        place,
        'This value has an unclosed or unescaped quote.',
        'Close the quotes, and escape any quote inside the value with a backslash.',
      )
    } else if (!/^\s*(?:#|$)/.test(raw)) {
      problems.error(
        'envLine',
        [],
        place,
        'This line is not in KEY=value format.',
        'Write the line as KEY=value. Quote values that contain spaces.',
      )
    }
  }
  return values
}
