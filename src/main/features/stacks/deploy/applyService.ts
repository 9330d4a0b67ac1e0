// Creates or updates one service during a stack deploy. The request is safe to retry if its response is lost.
import { AppError } from '#shared/errors.ts'
import { withObjectIds, type ObjectIds } from '#core/compose/convert/secretsAndConfigs.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  canonicalizeSpec,
  diffFields,
  serviceFields,
  type NetworkNames,
  restartsTasks,
} from '../../services/index.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { getUpdateAuth } from '../../registries/index.ts'
import { formatList } from '#core/actions/previewText.ts'
import { toSwarmError } from '#core/docker/swarmError.ts'
import { inspectServiceById, createService, updateService } from '#core/docker/api/services.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { stableStringify, withPath } from '#shared/util/json.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { getCredentialSource } from '../model/serviceRegistryCredentials.ts'
import { parseLiveService, type LiveService, CONSTRAINTS } from '../model/readLiveSwarm.ts'
import { MAX_UPDATE_ATTEMPTS, isOutOfSequence } from '#core/docker/retryOnConflict.ts'

export interface ApplyServiceOptions {
  readonly desired: DesiredService
  readonly ids: ObjectIds
  /**
   * The X-Registry-Auth header. If it is undefined and the image's registry is unchanged, the service keeps
   * its credentials.
   */
  readonly registryAuth: string | undefined
  /** Fetches the current networks, because the deploy may have just created some. */
  readonly networks: () => Promise<NetworkNames>
}

export interface AppliedService {
  readonly id: string
  readonly warnings: readonly string[]
}

/** Throws AppError `engine.conflict` if someone changed the service after the deploy was planned. */
export function applyService(
  engine: Engine,
  options: ApplyServiceOptions,
  signal: AbortSignal,
): Promise<AppliedService> {
  const { desired } = options
  return desired.live === null
    ? create(engine, options, signal)
    : update(engine, options, desired.live, signal)
}

async function create(
  engine: Engine,
  options: ApplyServiceOptions,
  signal: AbortSignal,
): Promise<AppliedService> {
  const { desired, ids, registryAuth } = options
  const body = withObjectIds(desired.spec, ids)
  try {
    return await createService(engine, body, signal, { registryAuth, about: `service ${desired.name}` })
  } catch (error) {
    if (!isNameTaken(error)) throw error
    const live = await readService(engine, desired.name, signal)
    // Succeed if the service already has this spec, for example because an earlier response was lost.
    if (matchesSpec(live, body, await options.networks())) return { id: live.id, warnings: [] }
    throw new AppError('engine.conflict', `${desired.name} was created by someone else during the deploy.`, {
      cause: error,
    })
  }
}

async function update(
  engine: Engine,
  options: ApplyServiceOptions,
  planned: LiveService,
  signal: AbortSignal,
): Promise<AppliedService> {
  const { desired, ids, registryAuth } = options
  const body = withObjectIds(desired.spec, ids)
  let current = planned
  for (let attempt = 1; ; attempt += 1) {
    const auth = getUpdateAuth(registryAuth, getCredentialSource(current, imageOf(desired.spec)))
    try {
      const spec = await keepPin(current, body, options.networks)
      const warnings = await updateService(engine, planned.id, spec, signal, {
        query: { version: current.version, ...auth.query },
        replacedSpec: current.spec,
        registryAuth: auth.registryAuth,
        about: `service ${desired.name}`,
      })
      return { id: planned.id, warnings }
    } catch (error) {
      if (!isOutOfSequence(error) || attempt === MAX_UPDATE_ATTEMPTS)
        throw toSwarmError(error, `service ${desired.name}`)
      const live = await readService(engine, planned.id, signal)
      const networks = await options.networks()
      const isRerunPending = matchesSpec(planned, body, networks) && live.status.runs === planned.status.runs
      if (matchesSpec(live, body, networks) && !isRerunPending) return { id: live.id, warnings: [] }
      assertUnchanged(planned, live, networks)
      current = live
    }
  }
}

/**
 * After a failed update, only the temporary constraints keep the failing tasks with their data. If this update
 * replaces or moves tasks, the preflight decides again where they run.
 */
async function keepPin(
  { spec, pin }: LiveService,
  body: Json,
  readNetworks: () => Promise<NetworkNames>,
): Promise<Json> {
  if (pin === undefined) return body
  const networks = await readNetworks()
  const [before, after] = [canonicalizeSpec(spec, networks), canonicalizeSpec(body, networks)]
  const current = constraintsOf(before)
  const next = constraintsOf(after)
  if (restartsTasks(before, after) || stableStringify(current) !== stableStringify(next)) return body
  return withPath(body, CONSTRAINTS, [...next, ...pin])
}

/** Throws AppError `engine.conflict` if the service changed after planning. The error lists the changed fields. */
export function assertUnchanged(planned: LiveService, live: LiveService, networks: NetworkNames): void {
  const [before, current] = [canonicalizeSpec(planned.spec, networks), canonicalizeSpec(live.spec, networks)]
  if (stableStringify(before) === stableStringify(current)) return
  const { fields } = diffFields(serviceFields(before), serviceFields(current), undefined)
  // Ignore differences that a plan would not show. For example, the Docker CLI may replace a missing list
  // with an empty one.
  if (fields.length === 0) return
  // Report only the field names. The error goes to the audit log, and a value such as a command may contain
  // a password.
  const changes = fields.map(({ name }) => name)
  throw new AppError(
    'engine.conflict',
    `${live.name} changed after the plan was made: ${formatList(changes)}.`,
    {
      hint: 'Create a new plan to see what the deploy would change now.',
      details: { service: live.name, changes },
    },
  )
}

const matchesSpec = (live: LiveService, body: Json, networks: NetworkNames): boolean =>
  stableStringify(canonicalizeSpec(live.spec, networks)) === stableStringify(canonicalizeSpec(body, networks))

async function readService(engine: Engine, reference: string, signal: AbortSignal): Promise<LiveService> {
  return parseLiveService(await inspectServiceById(engine, reference, signal, { noTimeout: true }))
}

/**
 * Matches Docker's errors for a duplicate name. Does not match the similar error for a port conflict, `is
 * already in use by service …`.
 */
export const isNameTaken = (error: unknown): boolean =>
  /already exists|name conflicts/i.test(getDockerMessage(error))
