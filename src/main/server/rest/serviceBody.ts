// Parses the REST shorthand for a service, such as `{"name":"web","image":"nginx","replicas":2}`.
import { z } from 'zod'
import { pinStorage } from '#shared/actions/describeAction.ts'
import { replicaCount, serviceDraft, type ServiceDraft } from '#shared/services/serviceSpec.ts'
import { parseInput } from './request.ts'

const shorthandSchema = z.looseObject({
  replicas: replicaCount.optional(),
  mode: z.union([z.enum(['replicated', 'global']), z.looseObject({ kind: z.string() })]).optional(),
  env: z.union([z.record(z.string(), z.string()), z.array(z.unknown())]).optional(),
  ports: z.array(z.unknown()).optional(),
})

/** The request body schema for the OpenAPI document. `parseServiceBody` does the actual validation. */
export const serviceBody = z.object({ ...serviceDraft.shape, ...shorthandSchema.shape, pinStorage })

/**
 * Accepts a full service draft, with these optional shorthands:
 * - `replicas` at the top level (default 1)
 * - `mode` as a string
 * - `env` as `{"NAME":"value"}` or `["NAME=value"]`
 * - ports without `published`
 * Throws AppError `input.invalid` for an invalid field.
 */
export function parseServiceBody(body: Readonly<Record<string, unknown>>): ServiceDraft {
  const { replicas, mode, env, ports, ...rest } = parseInput(shorthandSchema, body)
  return parseInput(serviceDraft, {
    ...rest,
    mode: modeOf(mode, replicas ?? 1),
    ...(env === undefined ? {} : { env: Array.isArray(env) ? env.map(parseEnvEntry) : toEnvList(env) }),
    ...(ports === undefined ? {} : { ports: ports.map(withPortDefaults) }),
  })
}

function modeOf(mode: z.infer<typeof shorthandSchema>['mode'], replicas: number): unknown {
  if (typeof mode === 'object') return mode.kind === 'replicated' ? { replicas, ...mode } : mode
  return mode === 'global' ? { kind: 'global' } : { kind: 'replicated', replicas }
}

const toEnvList = (env: Readonly<Record<string, string>>): unknown[] =>
  Object.entries(env).map(([name, value]) => ({ name, value }))

/** Splits `NAME=value` at the first `=`. An entry that is not a string is returned unchanged. */
function parseEnvEntry(entry: unknown): unknown {
  if (typeof entry !== 'string') return entry
  const equals = entry.indexOf('=')
  return equals === -1
    ? { name: entry, value: '' }
    : { name: entry.slice(0, equals), value: entry.slice(equals + 1) }
}

const withPortDefaults = (entry: unknown): unknown =>
  typeof entry === 'object' && entry !== null ? { published: null, ...entry } : entry
