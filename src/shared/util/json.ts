// Helpers for JSON values of unknown shape.

export type Json = Readonly<Record<string, unknown>>

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const recordOf = (value: unknown): Json => (isRecord(value) ? value : {})
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
export const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0)

/** Returns undefined if the path does not exist. */
export function getPath(value: unknown, ...path: readonly string[]): unknown {
  let current: unknown = value
  for (const key of path) current = isRecord(current) ? current[key] : undefined
  return current
}

/** Returns a copy with a new value at `path`. Passing undefined deletes the key. */
export function withPath(value: Json, path: readonly string[], newValue: unknown): Json {
  const [key, ...rest] = path
  if (key === undefined) return value
  const next = rest.length === 0 ? newValue : withPath(recordOf(value[key]), rest, newValue)
  const { [key]: _, ...others } = value
  return next === undefined ? others : { ...value, [key]: next }
}

/** Serializes with sorted keys, so that equal values produce the same text. */
export function stableStringify(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stableStringify).join(',')}]`
  if (!isRecord(value)) return JSON.stringify(value) ?? 'null'
  const entries = Object.keys(value)
    .sort()
    .map((key) => `${JSON.stringify(key)}:${stableStringify(value[key])}`)
  return `{${entries.join(',')}}`
}
