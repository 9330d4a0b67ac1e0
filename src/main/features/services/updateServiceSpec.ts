// Reads a service spec, modifies it and writes it back. If someone else updates the service in between,
// Docker reports "update out of sequence". The spec is then read again and the change is reapplied.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { updateService } from '#core/docker/api/services.ts'
import { getUpdateAuth, registryAuthSourceOf } from '../registries/index.ts'
import { readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { recordOf } from '#shared/util/json.ts'
import { MAX_UPDATE_ATTEMPTS, retryOnConflict } from '#core/docker/retryOnConflict.ts'
import { LAST_RUN_LABEL } from '#shared/model/swarm/service.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { holdJob } from './holdJob.ts'

export interface SpecChange {
  /**
   * Returns the complete new spec, or throws an AppError if the change is not possible. This function is
   * called again for each retry.
   */
  readonly apply: (service: RawService) => RawSpec | Promise<RawSpec>
  /** True if the user has asked for this change of this service, which may then run a job. See `holdJob`. */
  readonly mayRunJob?: boolean
  readonly query?: Readonly<Record<string, string>>
  /**
   * The X-Registry-Auth header. If omitted, the service keeps its credentials as long as its image stays in
   * the same registry.
   */
  readonly registryAuth?: string | undefined
}

export interface ChangedService {
  /** The service as it was just before the accepted update. */
  readonly before: RawService
  readonly warnings: readonly string[]
}

/**
 * Throws AppError `engine.notFound` if the service does not exist, and `engine.conflict` if
 * every attempt conflicts with a concurrent update. Errors from `change.apply` are passed on.
 */
export async function updateServiceSpec(
  engine: Engine,
  reference: string,
  change: SpecChange,
  signal: AbortSignal,
): Promise<ChangedService> {
  let name = reference
  const update = async (): Promise<ChangedService> => {
    const before = await readService(engine, reference, signal)
    const applied = preservePlacement(before.Spec, await change.apply(before))
    const requested = change.mayRunJob
      ? withoutLastRun(applied)
      : await holdJob(engine, before, applied, signal)
    const spec = dropUnusableSwapLimit(requested)
    const auth = getUpdateAuth(change.registryAuth, registryAuthSourceOf(before, imageOf(spec)))
    name = before.Spec.Name
    const warnings = await updateService(engine, before.ID, spec, signal, {
      query: { version: before.Version.Index, ...auth.query, ...change.query },
      replacedSpec: before.Spec,
      registryAuth: auth.registryAuth,
      about: `service ${name}`,
    })
    if (spec !== requested)
      warnings.push('The swap limit was also removed, because it requires a memory limit.')
    return { before, warnings }
  }
  const describeConflict = () =>
    `Could not update ${name} after ${MAX_UPDATE_ATTEMPTS} attempts because someone else keeps changing it.`
  return retryOnConflict(update, signal, describeConflict)
}

/** After a direct change, the result of the last run no longer belongs to the spec. */
function withoutLastRun(spec: RawSpec): RawSpec {
  const { [LAST_RUN_LABEL]: lastRun, ...Labels } = spec.Labels ?? {}
  return lastRun === undefined ? spec : { ...spec, Labels }
}

/** Docker rejects a swap limit without a memory limit. */
function dropUnusableSwapLimit(spec: RawSpec): RawSpec {
  const { SwapBytes, ...Resources } = recordOf(spec.TaskTemplate['Resources'])
  if (typeof SwapBytes !== 'number' || Number(recordOf(Resources['Limits'])['MemoryBytes']) > 0) return spec
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Resources } }
}

/**
 * Sets Placement to `{}` if an update would remove the field. An empty Placement means the same as a missing
 * one, but avoids a SwarmKit bug: if a task has a Placement and its service does not, SwarmKit's
 * `nodeMatches` dereferences a nil pointer. The managers then crash repeatedly.
 */
const preservePlacement = (before: RawSpec, after: RawSpec): RawSpec =>
  losesPlacement(before, after) ? { ...after, TaskTemplate: { ...after.TaskTemplate, Placement: {} } } : after

export const losesPlacement = (before: RawSpec, after: RawSpec): boolean =>
  Boolean(before.TaskTemplate.Placement) && !after.TaskTemplate.Placement

/** Creates the error to throw if a value has changed since the caller read it. */
export function staleValueError(
  subject: string,
  was: unknown,
  now: unknown,
  format: (value: unknown) => string = String,
): AppError {
  return new AppError(
    'engine.conflict',
    `${subject} changed in the meantime: it was ${format(was)} and is now ${format(now)}.`,
    { details: { was, now } },
  )
}
