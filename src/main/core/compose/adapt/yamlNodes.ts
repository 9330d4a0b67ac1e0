// Nodes of a YAML file: what they say, and how they are changed and made.
import { isMap, isScalar, isSeq, Pair, Scalar, YAMLMap, YAMLSeq, type Node } from 'yaml'

/** As plain data: every scalar is the text it was written as, or null. */
export type Plain = string | null | readonly Plain[] | { readonly [key: string]: Plain }

export const keyOf = (key: unknown): string =>
  isScalar(key) && typeof key.value === 'string' ? key.value : typeof key === 'string' ? key : ''

/** The value as plain data. Aliases must have been spelled out. */
export function plainOf(node: unknown): Plain {
  if (isMap(node)) return Object.fromEntries(node.items.map((pair) => [keyOf(pair.key), plainOf(pair.value)]))
  if (isSeq(node)) return node.items.map(plainOf)
  if (isScalar(node)) return typeof node.value === 'string' ? node.value : null
  return null
}

export const textOf = (node: unknown): string | null =>
  isScalar(node) && typeof node.value === 'string' ? node.value : null

/** A text, or each of a list. */
export function textsOf(node: unknown): readonly string[] {
  const given = plainOf(node)
  return (Array.isArray(given) ? given : [given]).flatMap((each) => (typeof each === 'string' ? [each] : []))
}

export const pairOf = (map: YAMLMap | null, key: string): Pair | undefined =>
  map?.items.find((pair) => keyOf(pair.key) === key)
export const hasKey = (map: YAMLMap | null, key: string): boolean => pairOf(map, key) !== undefined
export const valueOf = (map: YAMLMap | null, key: string): unknown => pairOf(map, key)?.value
export const textIn = (map: YAMLMap | null, key: string): string | null => textOf(valueOf(map, key))
export function seqIn(map: YAMLMap | null, key: string): YAMLSeq | null {
  const value = valueOf(map, key)
  return isSeq(value) ? value : null
}
/** The mapping at `keys`, each in the one before. */
export function mapIn(map: YAMLMap | null, ...keys: readonly string[]): YAMLMap | null {
  let at = map
  for (const key of keys) {
    const value = valueOf(at, key)
    at = isMap(value) ? value : null
  }
  return at
}

export function dropKey(map: YAMLMap, key: string): void {
  map.items = map.items.filter((pair) => keyOf(pair.key) !== key)
}

/** Replaces the value where the key is, else adds it at the end. */
export function setKey(map: YAMLMap, key: string, value: Node): void {
  const pair = pairOf(map, key)
  if (pair) pair.value = value
  else map.items.push(new Pair(word(key), value))
  if (!isScalar(value) && map.flow !== true && 'flow' in value && value.items.length > 0) value.flow = false
}

/** The mapping at `keys`, made where it is missing. */
export function within(map: YAMLMap, ...keys: readonly string[]): YAMLMap {
  let at = map
  for (const key of keys) {
    let next = mapIn(at, key)
    if (next === null) {
      next = new YAMLMap()
      setKey(at, key, next)
    }
    at = next
  }
  return at
}

/** A scalar as it stands: a number where it reads as one. */
export function word(text: string): Scalar {
  return new Scalar(text)
}
/** A scalar that is a text whatever it reads like. */
export function quoted(text: string): Scalar {
  const scalar = new Scalar(text)
  scalar.type = Scalar.QUOTE_DOUBLE
  return scalar
}
export function mapping(entries: Readonly<Record<string, Node>>): YAMLMap {
  const map = new YAMLMap()
  map.items = Object.entries(entries).map(([key, value]) => new Pair(word(key), value))
  return map
}
export function list(items: readonly Node[]): YAMLSeq {
  const seq = new YAMLSeq()
  seq.items = [...items]
  return seq
}
