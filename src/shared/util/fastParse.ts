// Compiles a zod schema only once it turns out to be heavily used. Compiled schemas parse faster, but
// compiling every schema up front would slow down startup.
import { z } from 'zod'

/** A schema is compiled once its total parse time exceeds this. */
const COMPILE_AFTER_MS = 30
/** A list with at least this many items indicates a large swarm, so its schema is compiled immediately. */
const LONG_LIST_LENGTH = 500
/** The same for the lists inside a short list, such as the backups of each volume. */
const MANY_NESTED_ITEMS = 5_000
/** The first calls are slowed down by schema initialization and app startup, so their time is not counted. */
const WARM_UP_CALLS = 10
const usage = new WeakMap<z.ZodType, { calls: number; ms: number }>()
const compiled = new WeakMap<z.ZodType, z.ZodType>()

/** Like `schema.safeParse`. Do not use it in the renderer, whose security policy forbids generated code. */
export function fastParse<S extends z.ZodType>(schema: S, value: unknown): z.ZodSafeParseResult<z.output<S>>
export function fastParse(schema: z.ZodType, value: unknown): z.ZodSafeParseResult<unknown> {
  if (!compiled.has(schema) && hasLongList(value)) compiled.set(schema, z.compile(schema))
  const compiledSchema = compiled.get(schema)
  if (compiledSchema !== undefined) return compiledSchema.safeParse(value)
  const startedAt = performance.now()
  // `jitless` stops zod from generating code on first use, which takes longer than parsing a small value.
  const parsed = schema.safeParse(value, { jitless: true })
  const used = usage.get(schema) ?? { calls: 0, ms: 0 }
  usage.set(schema, used)
  used.calls += 1
  if (used.calls > WARM_UP_CALLS) used.ms += performance.now() - startedAt
  if (used.ms > COMPILE_AFTER_MS) compiled.set(schema, z.compile(schema))
  return parsed
}

const isLongList = (value: unknown): boolean =>
  Array.isArray(value) && (value.length >= LONG_LIST_LENGTH || countNestedItems(value) >= MANY_NESTED_ITEMS)

function countNestedItems(list: readonly unknown[]): number {
  let count = 0
  for (const item of list)
    if (typeof item === 'object' && item !== null)
      for (const field of Object.values(item)) if (Array.isArray(field)) count += field.length
  return count
}

const hasLongList = (value: unknown): boolean =>
  isLongList(value) || (typeof value === 'object' && value !== null && Object.values(value).some(isLongList))
