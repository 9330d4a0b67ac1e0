// Rejects unknown fields in REST requests. Otherwise a misspelled field would be ignored, and the request
// would appear to succeed.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { findClosest } from '#core/compose/validate/typoSuggestions.ts'

/** Maps Docker's field names to Swarmdeck's, for "Did you mean" hints. Keys contain only lowercase letters. */
const dockerAliases: Readonly<Record<string, string>> = {
  driveropts: 'options',
  opts: 'options',
  opt: 'options',
  ipam: 'subnets',
  environment: 'env',
}

/** Throws AppError `input.invalid` if `value` has a field, at any depth, that `schema` lacks. Null fields are ignored. */
export function rejectUnknownFields(
  schema: z.core.$ZodType,
  value: unknown,
  path: readonly (string | number)[] = [],
): void {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault) {
    rejectUnknownFields(schema.unwrap(), value, path)
  } else if (schema instanceof z.ZodPipe) {
    rejectUnknownFields(schema.in, value, path)
  } else if (schema instanceof z.ZodUnion) {
    // If no member of the union matches, schema validation reports the error later.
    const matching = schema.options.find((option) => z.safeParse(option, value).success)
    if (matching !== undefined) rejectUnknownFields(matching, value, path)
  } else if (schema instanceof z.ZodArray && Array.isArray(value)) {
    for (const [index, each] of value.entries()) rejectUnknownFields(schema.element, each, [...path, index])
  } else if (schema instanceof z.ZodObject && typeof value === 'object' && value !== null) {
    const object: z.core.$ZodObject = schema
    const { shape, catchall } = object._zod.def
    const fields = new Map(Object.entries(shape))
    for (const [name, each] of Object.entries(value)) {
      const field = fields.get(name)
      if (field !== undefined) rejectUnknownFields(field, each, [...path, name])
      else if (each !== null && each !== undefined && catchall === undefined)
        throw unknownFieldError([...path, name], name, [...fields.keys()])
    }
  }
}

function unknownFieldError(
  path: readonly (string | number)[],
  name: string,
  validFields: readonly string[],
): AppError {
  const alias = dockerAliases[name.toLowerCase().replaceAll(/[^a-z]/g, '')]
  const suggestion =
    alias !== undefined && validFields.includes(alias) ? alias : findClosest(name, validFields)
  return new AppError('input.invalid', `Unknown field ${name}.`, {
    field: path.join('.'),
    hint:
      suggestion === null
        ? `The valid fields are ${validFields.filter((each) => each !== 'kind').join(', ')}.`
        : `Did you mean ${suggestion}?`,
  })
}
