// What every part of converting is given, and how it says what cannot be converted.
import type { ComposeFile } from '../composeFile.ts'

/** A body of the Engine API as JSON. */
export type Json = Readonly<Record<string, unknown>>

export type Path = readonly (string | number)[]

/** What only converting finds out. `docker stack deploy` stops at the first; here all are named. */
export interface ConvertProblem {
  /** As in `services.web.networks`, and its parts: names may hold dots. */
  readonly path: string
  readonly at: Path
  readonly message: string
  readonly hint: string
}

export interface Converting {
  readonly file: ComposeFile
  readonly stack: string
  readonly apiVersion: string
  complain(at: Path, message: string, hint: string): void
}

export const namespaceLabel = 'com.docker.stack.namespace'
export const imageLabel = 'com.docker.stack.image'

export const scoped = (stack: string, key: string): string => `${stack}_${key}`

/** The engine's name of what the file calls `key`: its own where it has one, and unscoped where others made it. */
export const engineName = (
  stack: string,
  key: string,
  declared: { readonly name?: string; readonly external?: boolean },
): string => nonEmpty(declared.name) ?? (declared.external === true ? key : scoped(stack, key))

/** The stack's own label wins over one of the file's. */
export const ownedLabels = (
  labels: Readonly<Record<string, string>> | undefined,
  stack: string,
): Record<string, string> => ({ ...labels, [namespaceLabel]: stack })

/** The field as the CLI writes it with `omitempty`: not at all where it is empty, zero or false. */
export function unlessEmpty(key: string, value: unknown): Record<string, unknown> {
  const empty =
    value === undefined ||
    value === null ||
    value === '' ||
    value === 0 ||
    value === false ||
    (typeof value === 'object' && Object.keys(value).length === 0)
  return empty ? {} : { [key]: value }
}

/** The field where the file has it, whatever it holds. */
export const ifGiven = (key: string, value: unknown): Record<string, unknown> =>
  value === undefined ? {} : { [key]: value }

/** By bytes, as Go sorts text; stable. */
export const sortedBy = <T>(items: readonly T[], key: (item: T) => string): T[] =>
  items.toSorted((a, b) => Buffer.compare(Buffer.from(key(a)), Buffer.from(key(b))))

/** Whether `apiVersion` is at least `wanted`. */
export function atLeast(apiVersion: string, wanted: string): boolean {
  const [major = 0, minor = 0] = apiVersion.split('.').map(Number)
  const [wantedMajor = 0, wantedMinor = 0] = wanted.split('.').map(Number)
  return major === wantedMajor ? minor >= wantedMinor : major > wantedMajor
}

export const nonEmpty = (value: string | undefined): string | undefined => (value === '' ? undefined : value)
