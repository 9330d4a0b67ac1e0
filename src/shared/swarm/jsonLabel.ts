// Labels that hold more than a word: JSON, read again by its schema. Pure.
import type { z } from 'zod'

/** @returns null where there is no such label, or it holds something else */
export function jsonLabel<Schema extends z.ZodType>(
  schema: Schema,
  text: string | undefined,
): z.output<Schema> | null {
  if (text === undefined) return null
  try {
    return schema.safeParse(JSON.parse(text)).data ?? null
  } catch {
    return null
  }
}
