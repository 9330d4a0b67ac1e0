// Parses Docker's `filters` query parameter: {"name":["x"]} or, from older clients, {"name":{"x":true}}.
import { z } from 'zod'
import { DockerApiError } from '../dockerApiError.ts'

const filtersSchema = z.record(z.string(), z.union([z.array(z.string()), z.record(z.string(), z.boolean())]))

export interface Filters {
  /** Returns null if the request does not use this filter. */
  values(key: string): readonly string[] | null
  /** True if any of the filter's values matches, or if the request does not use this filter. */
  some(key: string, matches: (value: string) => boolean): boolean
  /** True if `labels` matches every value of the filter. A value has the form `name` or `name=value`. */
  labels(key: string, labels: Readonly<Record<string, string>>): boolean
}

/** @throws DockerApiError 400 for invalid JSON or a filter that is not in `allowed` */
export function readFilters(text: string | null, allowed: readonly string[]): Filters {
  const parsed = text === null || text === '' ? {} : parse(text)
  const filters = new Map<string, readonly string[]>()
  for (const [key, values] of Object.entries(parsed)) {
    if (!allowed.includes(key)) throw new DockerApiError(400, `invalid filter '${key}'`)
    filters.set(key, Array.isArray(values) ? values : Object.keys(values))
  }
  const values = (key: string): readonly string[] | null => filters.get(key) ?? null
  return {
    values,
    some: (key, matches) => values(key)?.some(matches) ?? true,
    labels: (key, labels) =>
      (values(key) ?? []).every((filter) => {
        const [name, value] = splitOnce(filter)
        const actual = labels[name]
        return actual !== undefined && (value === undefined || value === actual)
      }),
  }
}

function parse(text: string): z.infer<typeof filtersSchema> {
  let json: unknown
  try {
    json = JSON.parse(text)
  } catch {
    throw new DockerApiError(400, `invalid filter: ${text.slice(0, 80)}`)
  }
  const result = filtersSchema.safeParse(json)
  if (!result.success) throw new DockerApiError(400, `invalid filter: ${text.slice(0, 80)}`)
  return result.data
}

function splitOnce(text: string): [string, string?] {
  const index = text.indexOf('=')
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)]
}
