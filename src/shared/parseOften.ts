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
  if (!compiled.has(schema) && hasLongList(value)) compiled.set(schema, z.compile(schema))
  const quick = compiled.get(schema)
  if (quick !== undefined) return quick.safeParse(value)
  const began = performance.now()
  // Otherwise zod generates code for every nested object on first use, which takes longer than parsing a small value.
  const parsed = schema.safeParse(value, { jitless: true })
  const before = spent.get(schema)
  // The first call initializes the schema, so its duration says nothing about later calls.
  const all = before === undefined ? 0 : before + performance.now() - began
  spent.set(schema, all)
  if (all > worthIt) compiled.set(schema, z.compile(schema))
  return parsed
}

const isLongList = (value: unknown): boolean => Array.isArray(value) && value.length >= longList

const hasLongList = (value: unknown): boolean =>
  isLongList(value) || (typeof value === 'object' && value !== null && Object.values(value).some(isLongList))
