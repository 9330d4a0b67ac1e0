// Helpers for JSON values of unknown shape.

export type Json = Readonly<Record<string, unknown>>

export const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const recordOf = (value: unknown): Json => (isRecord(value) ? value : {})
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
export const numberOf = (value: unknown): number => (typeof value === 'number' ? value : 0)

/** Returns undefined if the path does not exist. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  let here: unknown = value
  for (const key of path) here = isRecord(here) ? here[key] : undefined
  return here
}

/** Returns a copy with a new value at `path`. Passing undefined deletes the key. */
export function withAt(value: Json, path: readonly string[], given: unknown): Json {
  const [key, ...rest] = path
  if (key === undefined) return value
  const next = rest.length === 0 ? given : withAt(recordOf(value[key]), rest, given)
  const { [key]: _, ...others } = value
  return next === undefined ? others : { ...value, [key]: next }
}

/** Serializes with sorted keys, so that equal values produce the same text. */
export function stable(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stable).join(',')}]`
  if (!isRecord(value)) return JSON.stringify(value) ?? 'null'
  const parts = Object.keys(value)
    .sort()
    .map((key) => `${JSON.stringify(key)}:${stable(value[key])}`)
  return `{${parts.join(',')}}`
}
