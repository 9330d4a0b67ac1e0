// Field schemas shared by all Docker API records. Missing and null values are parsed as empty values.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { fastParse } from '#shared/util/fastParse.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'

/**
 * Validates a Docker API response against a schema.
 * @param about Names the object in the error message, for example `service web`.
 * @throws AppError `engine.failed`. The message names the invalid field.
 */
export function parseRecord<S extends z.ZodType>(record: S, raw: unknown, about: string): z.output<S> {
  const parsed = fastParse(record, raw)
  if (parsed.success) return parsed.data
  const issue = parsed.error.issues[0]
  const field = issue?.path.join('.') ?? ''
  throw new AppError(
    'engine.failed',
    `Docker returned an unexpected response for ${about}${field === '' ? '' : ` (${field})`}.`,
    { cause: parsed.error, details: { field } },
  )
}

/** Like `parseRecord`, for an object that is read in order to update it. Throws AppError `docker.notAnEngine`. */
export function parseRawObject<S extends z.ZodType>(schema: S, raw: unknown, about: string): z.output<S> {
  const parsed = schema.safeParse(raw)
  if (parsed.success) return parsed.data
  throw new AppError('docker.notAnEngine', `The host returned an invalid Docker API response for ${about}.`, {
    cause: parsed.error,
  })
}

export const text = z
  .string()
  .nullish()
  .transform((value) => value ?? '')

export const numberOrZero = z
  .number()
  .nullish()
  .transform((value) => value ?? 0)

export const flag = z
  .boolean()
  .nullish()
  .transform((value) => value ?? false)

export const labelMap = z
  .record(z.string(), z.string())
  .nullish()
  .transform((value) => value ?? {})

export const list = <S extends z.ZodType>(item: S) =>
  z
    .array(item)
    .nullish()
    .transform((value) => value ?? [])

/** A timestamp. Go's zero time (year 1) is treated as unset. */
export const time = z
  .string()
  .nullish()
  .transform((value) => (value === undefined || value === null || value.startsWith('0001-') ? null : value))

export const version = z
  .object({ Index: z.number().nullish() })
  .nullish()
  .transform((value) => value?.Index ?? 0)

/** An enum with a fallback, because newer Docker versions may add values. */
export const oneOf = <const T extends readonly string[]>(known: T, fallback: T[number]) =>
  z
    .string()
    .nullish()
    .transform((value): T[number] => known.find((candidate) => candidate === value) ?? fallback)

export { STACK_LABEL }
export const stackOf = (labels: Readonly<Record<string, string>>): string | null => {
  const name = labels[STACK_LABEL]
  return name === undefined || name === '' ? null : name
}

const anyList = list(z.unknown())

/**
 * Docker may return null for an empty list, so null becomes `[]`. Throws AppError
 * `engine.failed` for any other non-array.
 */
export const parseList = (raw: unknown, about: string): unknown[] => parseRecord(anyList, raw, about)
