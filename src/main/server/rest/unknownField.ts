// Rejects unknown fields. Otherwise they would be dropped silently and the request would appear to succeed.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { nearest } from '../../core/compose/validate/suggest.ts'

/** Maps Docker's field names (lowercase letters only) to Swarmdeck's. */
const otherNames: Readonly<Record<string, string>> = {
  driveropts: 'options',
  opts: 'options',
  opt: 'options',
  ipam: 'subnets',
  environment: 'env',
}

/** Throws `input.invalid` at the first field, at any depth, that is not in `schema`. Null counts as omitted. */
export function refuseUnknown(
  schema: z.core.$ZodType,
  value: unknown,
  path: readonly (string | number)[] = [],
): void {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault) {
    refuseUnknown(schema.unwrap(), value, path)
  } else if (schema instanceof z.ZodPipe) {
    refuseUnknown(schema.in, value, path)
  } else if (schema instanceof z.ZodUnion) {
    // If no option matches, normal validation reports the error.
    const fitting = schema.options.find((option) => z.safeParse(option, value).success)
    if (fitting !== undefined) refuseUnknown(fitting, value, path)
  } else if (schema instanceof z.ZodArray && Array.isArray(value)) {
    for (const [index, each] of value.entries()) refuseUnknown(schema.element, each, [...path, index])
  } else if (schema instanceof z.ZodObject && typeof value === 'object' && value !== null) {
    const object: z.core.$ZodObject = schema
    const { shape, catchall } = object._zod.def
    const fields = new Map(Object.entries(shape))
    for (const [name, each] of Object.entries(value)) {
      const field = fields.get(name)
      if (field !== undefined) refuseUnknown(field, each, [...path, name])
      else if (each !== null && each !== undefined && catchall === undefined)
        throw unknown([...path, name], name, [...fields.keys()])
    }
  }
}

function unknown(path: readonly (string | number)[], name: string, known: readonly string[]): AppError {
  const other = otherNames[name.toLowerCase().replaceAll(/[^a-z]/g, '')]
  const here = other !== undefined && known.includes(other) ? other : nearest(name, known)
  return new AppError('input.invalid', `Unknown field ${name}.`, {
    field: path.join('.'),
    hint:
      here === null
        ? `The valid fields are ${known.filter((each) => each !== 'kind').join(', ')}.`
        : `Did you mean ${here}?`,
  })
}
