// REST handlers for secrets and configs. Responses never include the value of a secret.
import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import type { Json } from '#shared/util/json.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { actionFields } from '../routeMappings.ts'
import { atField, operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

/** Leaves room for the largest config (1000 KiB), which grows when it is encoded as base64 or JSON. */
const MAX_BODY_BYTES = 4 * MIB
/** Rotation can take a long time, because services are updated one at a time. */
const ROTATION_WAIT_SECONDS = 15 * 60

/** The body fields that can supply the value of a secret or config. The action validates the value. */
const valueFields = {
  text: z.string().optional(),
  base64: z.string().optional(),
  generate: z
    .union([z.literal(true), z.number(), z.looseObject({ length: z.number().optional() })])
    .optional(),
}

export const create = (kind: ObjectKind): Handler => ({
  query: operationQuery,
  body: z.object({ ...actionFields(`${kind}.create`, 'data'), ...valueFields }),
  maxBodyBytes: MAX_BODY_BYTES,
  status: 201,
  result: operationResult,
  async run(request) {
    const { body } = request
    try {
      const value = hasDriver(kind, body) ? { from: 'hidden' } : readValue(body)
      const rest = without(body, 'text', 'base64', 'generate')
      return data(
        await runAction(request, parseInput(action, { ...rest, kind: `${kind}.create`, data: value })),
      )
    } catch (error) {
      throw toRestError(body, error)
    }
  },
})

export const rotate = (kind: ObjectKind): Handler => ({
  query: operationQuery,
  body: z.object({
    ...actionFields(`${kind}.rotate`, kind, 'data'),
    ...valueFields,
    version: z.string().optional(),
  }),
  maxBodyBytes: MAX_BODY_BYTES,
  result: operationResult,
  async run(request) {
    const { body, param } = request
    try {
      const value =
        body['version'] === undefined ? readValue(body) : { from: 'version', name: readVersion(body) }
      const rest = without(body, 'text', 'base64', 'generate', 'version')
      const input = { ...rest, kind: `${kind}.rotate`, [kind]: param(kind), data: value }
      return data(await runAction(request, parseInput(action, input), ROTATION_WAIT_SECONDS))
    } catch (error) {
      throw toRestError(body, error)
    }
  },
})

export const remove = (kind: ObjectKind): Handler => ({
  query: operationQuery,
  result: operationResult,
  async run(request) {
    const input = parseInput(action, { kind: `${kind}.remove`, [`${kind}s`]: [request.param(kind)] })
    return data(await runAction(request, input))
  },
})

export const getConfig: Handler = {
  query: connectionQuery,
  result: contract.configs.get.output.extend({ base64: contract.configs.read.output.shape.base64 }),
  async run(request) {
    const { client, signal, param } = request
    const input = { connectionId: await resolveConnection(request), config: param('config') }
    const [config, { base64 }] = await Promise.all([
      client.configs.get(input, { signal }),
      client.configs.read(input, { signal }),
    ])
    return data({ ...config, base64 })
  },
}

/** Requires exactly one of `text`, `base64` and `generate`. */
function readValue({ text, base64, generate }: Json): unknown {
  const given = [text, base64, generate].filter((each) => each !== undefined)
  if (given.length > 1) {
    throw new AppError('input.invalid', 'Specify only one of “text”, “base64” or “generate”.', {
      field: 'text',
    })
  }
  if (text !== undefined) return { from: 'text', text }
  if (base64 !== undefined) return { from: 'base64', text: base64 }
  if (generate === undefined) {
    throw new AppError('input.invalid', 'The value is missing. Specify “text”, “base64” or “generate”.', {
      field: 'text',
    })
  }
  // The string "true" is accepted too, because existing scripts may send it.
  if (
    generate !== true &&
    generate !== 'true' &&
    typeof generate !== 'number' &&
    !z.object({}).safeParse(generate).success
  ) {
    throw new AppError('input.invalid', 'Set “generate” to true, a length or an object with options.', {
      field: 'generate',
    })
  }
  const options = typeof generate === 'number' ? { length: generate } : generate
  return { ...(typeof options === 'object' ? options : {}), from: 'generated' }
}

/** Throws if the request also contains new content for the secret or config. */
function readVersion({ version, text, base64, generate }: Json): unknown {
  if ([text, base64, generate].every((each) => each === undefined)) return version
  throw new AppError('input.invalid', 'Specify either an existing version or a new value, not both.', {
    field: 'version',
  })
}

/**
 * Returns true if a secret driver supplies the value. Throws if a driver is set for a config or together
 * with a value.
 */
function hasDriver(kind: ObjectKind, { driver, text, base64, generate }: Json): boolean {
  if (driver === undefined) return false
  if (kind === 'config')
    throw new AppError('input.invalid', 'Only secrets have a driver.', { field: 'driver' })
  if ([text, base64, generate].every((each) => each === undefined)) return true
  throw new AppError(
    'input.invalid',
    'The driver supplies the value. Specify either a driver or a value, not both.',
    { field: 'driver' },
  )
}

/**
 * Rewrites a validation error to name the request field that supplied the value: `text`, `base64` or
 * `generate`.
 */
function toRestError(body: Json, error: unknown): unknown {
  if (!(error instanceof AppError) || error.field === undefined) return error
  const field = body['base64'] !== undefined ? 'base64' : body['generate'] !== undefined ? 'generate' : 'text'
  return atField(error, error.field.replace(/^(?:action\.)?(?:data(?:\.text)?|certificate)/, field))
}

const without = (body: Json, ...names: readonly string[]): Json =>
  Object.fromEntries(Object.entries(body).filter(([name]) => !names.includes(name)))
