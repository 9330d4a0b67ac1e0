// Shared context and helpers for converting a stack file to Docker API requests.
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { ComposeFile } from '../composeFile.ts'

/** A JSON body for the Docker API. */
export type Json = Readonly<Record<string, unknown>>

export type Path = readonly (string | number)[]

/**
 * An error found during conversion. Unlike `docker stack deploy`, Swarmdeck does not stop at the first
 * error.
 */
export interface ConvertProblem {
  /**
   * The key path, such as `services.web.networks`. `at` holds the same path as an array, because names can
   * contain dots.
   */
  readonly path: string
  readonly at: Path
  readonly message: string
  readonly hint: string
}

export interface ConversionContext {
  readonly file: ComposeFile
  readonly stack: string
  readonly apiVersion: string
  report(at: Path, message: string, hint: string): void
}

export const scopedName = (stack: string, key: string): string => `${stack}_${key}`

/**
 * Returns the object's name in Docker: its `name` if set, `KEY` if it is external, and `STACK_KEY` otherwise.
 */
export const engineName = (
  stack: string,
  key: string,
  declared: { readonly name?: string; readonly external?: boolean },
): string => nonEmpty(declared.name) ?? (declared.external === true ? key : scopedName(stack, key))

/** Adds the stack namespace label, replacing any value that the file sets for it. */
export const withStackLabel = (
  labels: Readonly<Record<string, string>> | undefined,
  stack: string,
): Record<string, string> => ({ ...labels, [STACK_LABEL]: stack })

/**
 * Returns `{ [key]: value }`, or `{}` if the value is empty, zero or false. This mirrors Go's `omitempty`,
 * which the Docker CLI uses.
 */
export function fieldIfNotEmpty(key: string, value: unknown): Record<string, unknown> {
  const empty =
    value === undefined ||
    value === null ||
    value === '' ||
    value === 0 ||
    value === false ||
    (typeof value === 'object' && Object.keys(value).length === 0)
  return empty ? {} : { [key]: value }
}

export const ifDefined = (key: string, value: unknown): Record<string, unknown> =>
  value === undefined ? {} : { [key]: value }

/** Stable sort in byte order, matching Go's string comparison. */
export const sortedBy = <T>(items: readonly T[], key: (item: T) => string): T[] =>
  items.toSorted((a, b) => Buffer.compare(Buffer.from(key(a)), Buffer.from(key(b))))

export const nonEmpty = (value: string | undefined): string | undefined => (value === '' ? undefined : value)
