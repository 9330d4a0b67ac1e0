// Checks with a schema, and compiles those that turn out to be busy: they then check faster, but compiling all would slow the start.
import { z } from 'zod'

/** Milliseconds that a schema has taken in all. */
const worthIt = 30
/** With so many items, the first time would take longer than that. */
const longList = 2_000
const spent = new WeakMap<z.ZodType, number>()
const compiled = new WeakMap<z.ZodType, z.ZodType>()

/** As `schema.safeParse`. Not for the page, which may not compile. */
export function parseOften<S extends z.ZodType>(schema: S, value: unknown): z.ZodSafeParseResult<z.output<S>>
export function parseOften(schema: z.ZodType, value: unknown): z.ZodSafeParseResult<unknown> {
  if (Array.isArray(value) && value.length >= longList && !compiled.has(schema))
    compiled.set(schema, z.compile(schema))
  const quick = compiled.get(schema)
  if (quick !== undefined) return quick.safeParse(value)
  const began = performance.now()
  const parsed = schema.safeParse(value)
  const all = (spent.get(schema) ?? 0) + performance.now() - began
  spent.set(schema, all)
  if (all > worthIt) compiled.set(schema, z.compile(schema))
  return parsed
}
