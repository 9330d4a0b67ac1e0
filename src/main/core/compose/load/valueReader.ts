// Reads values from a validated tree. Invalid values have already been reported and are skipped.
import type { Mapping, NullableMapping } from '../composeFile.ts'
import { parseGoDuration, ramInBytes } from './units.ts'
import type { Path, Problems } from './problems.ts'
import { at, entriesOf, itemsOf, type Tree } from './yamlTree.ts'

/** Returns `{ key: value }`, or `{}` if the value is undefined. */
export const optionalField = <K extends string, V>(
  key: K,
  value: V | undefined,
): { readonly [P in K]?: V } => {
  const result: { [P in K]?: V } = {}
  if (value !== undefined) result[key] = value
  return result
}

const leaf = (tree: Tree | undefined) =>
  tree?.kind === 'leaf' && tree.type !== 'nothing' && tree.type !== 'unknown' ? tree : undefined

export const textOf = (tree: Tree | undefined): string | undefined => {
  const found = leaf(tree)
  return found === undefined ? undefined : found.shown
}

export const flagOf = (tree: Tree | undefined): boolean | undefined => {
  const found = leaf(tree)
  return typeof found?.value === 'boolean' ? found.value : found?.legacyBoolean
}

export const numberOf = (tree: Tree | undefined): number | undefined => {
  const value = leaf(tree)?.value
  return typeof value === 'number' ? value : undefined
}

export const textsOf = (tree: Tree | undefined): readonly string[] | undefined =>
  tree?.kind === 'list' ? tree.items.map((each) => textOf(each) ?? '') : undefined

export const textOrTextsOf = (tree: Tree | undefined): readonly string[] | undefined => {
  const result = textOf(tree)
  return result === undefined ? textsOf(tree) : [result]
}

/** Reads a mapping or a list of `KEY=value` items. A `KEY` without a value maps to null. */
export function nullableMappingOf(tree: Tree | undefined): NullableMapping | undefined {
  if (tree === undefined || tree.kind === 'leaf') return undefined
  const found: Record<string, string | null> = {}
  for (const { key, value } of entriesOf(tree)) setOwn(found, key, textOf(value) ?? null)
  for (const item of itemsOf(tree)) {
    const text = textOf(item) ?? ''
    const equalsIndex = text.indexOf('=')
    setOwn(
      found,
      equalsIndex === -1 ? text : text.slice(0, equalsIndex),
      equalsIndex === -1 ? null : text.slice(equalsIndex + 1),
    )
  }
  return found
}

/** Like `nullableMappingOf`, but converts null to an empty string. */
export function mappingOf(tree: Tree | undefined): Mapping | undefined {
  const nullable = nullableMappingOf(tree)
  if (nullable === undefined) return undefined
  const found: Record<string, string> = {}
  for (const [key, value] of Object.entries(nullable)) setOwn(found, key, value ?? '')
  return found
}

/** Uses defineProperty so that `__proto__` is treated as an ordinary key. */
export function setOwn<V>(record: Record<string, V>, key: string, value: V): void {
  Object.defineProperty(record, key, { value, enumerable: true, writable: true, configurable: true })
}

/** Reads values that need further validation and reports errors at their position. */
export class ValueReader {
  readonly problems: Problems
  constructor(problems: Problems) {
    this.problems = problems
  }

  /** Parses a duration such as `1m30s` and returns nanoseconds. */
  duration(tree: Tree | undefined, path: Path): number | undefined {
    const text = textOf(tree)
    if (text === undefined || tree === undefined) return undefined
    const found = parseGoDuration(text)
    if (found !== null) return found
    this.problems.error(
      'duration',
      path,
      tree.span,
      `${String(path.at(-1))} is not a valid duration: “${text}”.`,
      'Use numbers with units, such as 30s, 1m30s or 500ms.',
    )
    return undefined
  }

  /** Parses a size such as `512M` and returns bytes. */
  size(tree: Tree | undefined, path: Path): number | undefined {
    const text = textOf(tree)
    if (text === undefined || tree === undefined) return undefined
    const found = ramInBytes(text)
    if (found !== null && /i$/i.test(text)) {
      this.problems.warning(
        'sizeUnit',
        path,
        tree.span,
        `Docker CLI 28 and later reject the unit in ${text}.`,
        `Use ${text}B.`,
      )
    }
    if (found !== null) return found
    this.problems.error(
      'size',
      path,
      tree.span,
      `${String(path.at(-1))} is not a valid size: “${text}”.`,
      'Use a number with a unit, such as 512M or 2G.',
    )
    return undefined
  }

  /** Reads a non-negative integer. Fractions are truncated, as in the Docker CLI. */
  count(tree: Tree | undefined, path: Path, max = Number.MAX_VALUE): number | undefined {
    const value = numberOf(tree)
    if (value === undefined || tree === undefined) return undefined
    if (value >= 0 && value <= max) return Math.trunc(value)
    this.problems.error(
      'range',
      path,
      tree.span,
      value < 0 ? `${String(path.at(-1))} cannot be less than 0.` : `${String(path.at(-1))} is too large.`,
    )
    return undefined
  }

  integer(tree: Tree | undefined): number | undefined {
    const value = numberOf(tree)
    return value === undefined ? undefined : Math.trunc(value)
  }
}

/** Returns the value of `key` and its key path, as arguments for a `ValueReader` method. */
export const child = (tree: Tree | undefined, path: Path, key: string): readonly [Tree | undefined, Path] => [
  at(tree, key),
  [...path, key],
]
