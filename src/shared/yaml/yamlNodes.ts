// Helpers for reading, changing and creating YAML nodes.
import { isMap, isScalar, isSeq, Pair, Scalar, YAMLMap, YAMLSeq, type Node } from 'yaml'

/** YAML as plain data. Scalars are kept as strings or null. */
export type PlainValue = string | null | readonly PlainValue[] | { readonly [key: string]: PlainValue }

export const keyOf = (key: unknown): string =>
  isScalar(key) && typeof key.value === 'string' ? key.value : typeof key === 'string' ? key : ''

/** Converts a YAML node to plain data. Expand aliases first, or they become null. */
export function plainOf(node: unknown): PlainValue {
  if (isMap(node)) return Object.fromEntries(node.items.map((pair) => [keyOf(pair.key), plainOf(pair.value)]))
  if (isSeq(node)) return node.items.map(plainOf)
  if (isScalar(node)) return typeof node.value === 'string' ? node.value : null
  return null
}

export const textOf = (node: unknown): string | null =>
  isScalar(node) && typeof node.value === 'string' ? node.value : null

/** Accepts a single string or a list of strings. */
export function textsOf(node: unknown): readonly string[] {
  const value = plainOf(node)
  return (Array.isArray(value) ? value : [value]).flatMap((each) => (typeof each === 'string' ? [each] : []))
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
/** Returns the nested mapping at the key path. */
export function mapIn(map: YAMLMap | null, ...keys: readonly string[]): YAMLMap | null {
  let current = map
  for (const key of keys) {
    const value = valueOf(current, key)
    current = isMap(value) ? value : null
  }
  return current
}

export function dropKey(map: YAMLMap, key: string): void {
  map.items = map.items.filter((pair) => keyOf(pair.key) !== key)
}

/** Replaces the value in place, or appends the key if it is missing. */
export function setKey(map: YAMLMap, key: string, value: Node): void {
  const pair = pairOf(map, key)
  if (pair) pair.value = value
  else map.items.push(new Pair(plainScalar(key), value))
  if (!isScalar(value) && map.flow !== true && 'flow' in value && value.items.length > 0) value.flow = false
}

/** Returns the nested mapping at the key path, creating it if needed. */
export function ensureMap(map: YAMLMap, ...keys: readonly string[]): YAMLMap {
  let current = map
  for (const key of keys) {
    let next = mapIn(current, key)
    if (next === null) {
      next = new YAMLMap()
      setKey(current, key, next)
    }
    current = next
  }
  return current
}

/** Creates an unquoted scalar. Docker reads it as a number or boolean if it looks like one. */
export function plainScalar(text: string): Scalar {
  return new Scalar(text)
}
/** A quoted scalar, which is always read as a string. */
export function quoted(text: string): Scalar {
  const scalar = new Scalar(text)
  scalar.type = Scalar.QUOTE_DOUBLE
  return scalar
}
export function mapping(entries: Readonly<Record<string, Node>>): YAMLMap {
  const map = new YAMLMap()
  map.items = Object.entries(entries).map(([key, value]) => new Pair(plainScalar(key), value))
  return map
}
export function list(items: readonly Node[]): YAMLSeq {
  const seq = new YAMLSeq()
  seq.items = [...items]
  return seq
}
