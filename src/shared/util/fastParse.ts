// Compiles only heavily used schemas. Compiled schemas parse faster, but compiling them all would slow startup.
import { z } from 'zod'

/** A schema is compiled once its total parse time exceeds this. */
const COMPILE_AFTER_MS = 30
/** Lists of this length or more indicate a large swarm, so the schema is compiled immediately. */
const LONG_LIST_LENGTH = 500
/** The first calls do not count toward the parse time, because schema initialization and app startup slow them down. */
const WARM_UP_CALLS = 10
const usage = new WeakMap<z.ZodType, { calls: number; ms: number }>()
const compiled = new WeakMap<z.ZodType, z.ZodType>()

/** Like `schema.safeParse`. Do not use it in the renderer, which is not allowed to compile code. */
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

const isLongList = (value: unknown): boolean => Array.isArray(value) && value.length >= LONG_LIST_LENGTH

const hasLongList = (value: unknown): boolean =>
  isLongList(value) || (typeof value === 'object' && value !== null && Object.values(value).some(isLongList))
