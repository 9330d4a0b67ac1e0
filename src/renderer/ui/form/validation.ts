import type { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'

/** Error messages, keyed by a field path such as `name` or `jump.0.port`. */
export type FieldErrors = Readonly<Record<string, string>>

export type Validated<Data> =
  | { readonly data: Data; readonly errors?: undefined }
  | { readonly data?: undefined; readonly errors: FieldErrors }

/** The results of custom checks, by field. A string is an error message. Any other value means the field is valid. */
export type Checks = Readonly<Record<string, string | false | null | undefined>>

/**
 * Validates `input` and reports the first error for each field. Errors from `checks` take precedence over errors
 * from the schema. A nested error, such as one for `domains.2`, is also reported for `domains`, because the form
 * may have a single input for the whole list.
 */
export function validate<Data>(
  schema: z.ZodType<Data>,
  input: unknown,
  checks: Checks = {},
): Validated<Data> {
  const parsed = schema.safeParse(input)
  const errors = pickErrorMessages(checks)
  for (const { path, message } of parsed.error?.issues ?? [])
    for (let length = 1; length <= path.length; length += 1)
      errors[path.slice(0, length).join('.')] ??= message
  return parsed.success && Object.keys(errors).length === 0 ? { data: parsed.data } : { errors }
}

/**
 * If `isValid` is false, blocks submission without showing an error. Use it while a required field is empty,
 * for example.
 */
export const validIf = <Data>(isValid: boolean, data: Data): Validated<Data> =>
  isValid ? { data } : { errors: {} }

/** Creates a `toFieldErrors` function. If a request error refers to one of `fields`, it is shown next to that field. */
export const mapErrorToFields =
  (...fields: readonly string[]) =>
  ({ field, message }: AppErrorData): FieldErrors | null =>
    field !== undefined && fields.includes(field) ? { [field]: message } : null

export function pickErrorMessages(errors: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(errors).filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  )
}
