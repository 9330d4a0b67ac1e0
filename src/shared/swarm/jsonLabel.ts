import type { z } from 'zod'

/** Parses a label that contains JSON. Returns null if the label is missing or does not match the schema. */
export function parseJsonLabel<Schema extends z.ZodType>(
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
