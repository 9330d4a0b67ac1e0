// The variables that files are filled in with: those given, and those of `.env`; given ones win.
import { mayBeSecret } from '../../../../shared/access/mayBeSecret.ts'
import type { ComposePlace, StackCheck } from '../../../../shared/model/stack.ts'
import { doubled, statementAt, type Find } from './envStatement.ts'
import type { Problems } from './problems.ts'
import type { SourceText } from './tree.ts'

export type Lookup = (name: string) => string | undefined

type Listed = StackCheck['variables'][number]

/** Looks variables up and remembers who asked. */
export class Variables {
  readonly #given: Readonly<Record<string, string>>
  readonly #fromFile: ReadonlyMap<string, string>
  readonly #uses = new Map<string, { fallback: string | null; places: ComposePlace[] }>()
  readonly #asked = new Set<string>()

  constructor(given: Readonly<Record<string, string>>, fromFile: ReadonlyMap<string, string>) {
    this.#given = given
    this.#fromFile = fromFile
  }

  readonly lookup: Lookup = (name) => {
    this.#asked.add(name)
    return Object.hasOwn(this.#given, name) ? this.#given[name] : this.#fromFile.get(name)
  }

  /** Of those given alone. What `.env` has of the name is not asked for. */
  readonly lookupGiven: Lookup = (name) => {
    const isGiven = Object.hasOwn(this.#given, name)
    if (isGiven || !this.#fromFile.has(name)) this.#asked.add(name)
    return isGiven ? this.#given[name] : undefined
  }

  /** Names of all that were looked up, whether they have a value or not. */
  get asked(): ReadonlySet<string> {
    return this.#asked
  }

  used(name: string, fallback: string | null, place: ComposePlace): void {
    const use = this.#uses.get(name) ?? { fallback, places: [] }
    this.#uses.set(name, use)
    use.fallback ??= fallback
    if (use.places.length < 200) use.places.push(place)
  }

  get list(): readonly Listed[] {
    return [...this.#uses].map(([name, { fallback, places }]) => {
      const found = this.lookup(name)
      const from = this.#from(name, fallback)
      const value = found ?? fallback
      return { name, value: mayBeSecret(name, value ?? '') ? null : value, from, places }
    })
  }

  #from(name: string, fallback: string | null): Listed['from'] {
    if (Object.hasOwn(this.#given, name)) return 'given'
    if (this.#fromFile.has(name)) return 'envFile'
    return fallback === null ? 'missing' : 'default'
  }
}

/** `.env` as Compose reads it; what is given wins over what the file has set before. */
export function readEnvFile(
  source: SourceText,
  given: Readonly<Record<string, string>>,
  problems: Problems,
): ReadonlyMap<string, string> {
  const { text } = source
  const values = new Map<string, string>()
  const find: Find = (name) => {
    const value = Object.hasOwn(given, name) ? given[name] : values.get(name)
    return value === undefined ? undefined : doubled(value)
  }
  for (let at = 0; at < text.length;) {
    const from = at
    let hasUnknown = false
    const { name, value, end, isOpen } = statementAt(text, from, find, (unknown) => {
      hasUnknown ||= unknown !== null
    })
    at = end + 1
    const written = text.slice(from, end)
    const place = source.place(from, from + written.trimEnd().length)
    if (name !== null && value !== null) {
      values.set(
        name,
        value.replaceAll('$$', () => '$'),
      )
      // Neither the value nor what follows the sign is told: it may be part of a password.
      if (hasUnknown) {
        problems.warning(
          'envSign',
          [],
          place,
          `The value of ${name} names a variable that has no value; nothing is filled in.`,
          'Write $$ for a dollar sign, or put the value into single quotes.',
        )
      }
    } else if (isOpen) {
      problems.error(
        'envLine',
        [],
        place,
        'The quotes of this value are not closed, or another one stands inside of them.',
        'Close them, and write a backslash before a quote that is part of the value.',
      )
    } else if (name === null && !/^\s*(?:#|$)/.test(written)) {
      problems.error(
        'envLine',
        [],
        place,
        'This line is no KEY=value.',
        'Write the name, =, and the value; quote a value with blanks.',
      )
    }
  }
  return values
}
