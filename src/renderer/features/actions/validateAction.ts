import { action, type ActionInput } from '#shared/actions/index.ts'
import { validate, type Checks, type Validated } from '#ui/form/validation.ts'

export const validateAction = (input: unknown, checks?: Checks): Validated<ActionInput> =>
  validate(action, input, checks)
