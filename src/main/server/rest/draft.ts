// Parses the REST shorthand for a service, such as `{"name":"web","image":"nginx","replicas":2}`.
import { z } from 'zod'
import { replicaCount, serviceDraft, type ServiceDraft } from '../../../shared/model/serviceSpec.ts'
import { parseInput } from './request.ts'

const short = z.looseObject({
  replicas: replicaCount.optional(),
  mode: z.union([z.enum(['replicated', 'global']), z.looseObject({ kind: z.string() })]).optional(),
  env: z.union([z.record(z.string(), z.string()), z.array(z.unknown())]).optional(),
  ports: z.array(z.unknown()).optional(),
})

/** Describes the bodies that `parseServiceBody` accepts. */
export const serviceBody = z.object({ ...serviceDraft.shape, ...short.shape })

/**
 * Accepts a full draft and these shorthands: a top-level `replicas` (default 1), `mode` as a string, `env` as
 * `{"NAME":"value"}` or `["NAME=value"]`, and ports without `published`. Throws `input.invalid` at the field.
 */
export function draftOf(body: Readonly<Record<string, unknown>>): ServiceDraft {
  const { replicas, mode, env, ports, ...rest } = parseInput(short, body)
  return parseInput(serviceDraft, {
    ...rest,
    mode: modeOf(mode, replicas ?? 1),
    ...(env === undefined ? {} : { env: Array.isArray(env) ? env.map(variable) : pairs(env) }),
    ...(ports === undefined ? {} : { ports: ports.map(port) }),
  })
}

function modeOf(mode: z.infer<typeof short>['mode'], replicas: number): unknown {
  if (typeof mode === 'object') return mode.kind === 'replicated' ? { replicas, ...mode } : mode
  return mode === 'global' ? { kind: 'global' } : { kind: 'replicated', replicas }
}

const pairs = (env: Readonly<Record<string, string>>): unknown[] =>
  Object.entries(env).map(([name, value]) => ({ name, value }))

/** Splits `NAME=value` at the first `=`. Other types are left for the draft schema to validate. */
function variable(given: unknown): unknown {
  if (typeof given !== 'string') return given
  const equals = given.indexOf('=')
  return equals === -1
    ? { name: given, value: '' }
    : { name: given.slice(0, equals), value: given.slice(equals + 1) }
}

const port = (given: unknown): unknown =>
  typeof given === 'object' && given !== null ? { published: null, ...given } : given
