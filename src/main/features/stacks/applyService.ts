// Creates or updates one service of a plan. Safe to retry after a lost response.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { withObjectIds, type ObjectIds } from '../../core/compose/convert/fileObjects.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { canonical, fieldDiff, isOutOfSequence, serviceFields, type NetworkNames } from '../services/index.ts'
import { engineRequest, engineWords, rawRequest } from '../../core/docker/engineRequest.ts'
import { loginSent } from '../registries/index.ts'
import { listed } from '../../core/actions/consequence.ts'
import { swarmError } from '../../core/docker/swarmError.ts'
import type { WantedService } from './heldPlans.ts'
import { stable } from '../../../shared/util/json.ts'
import { ownLoginOf } from './keepsLogin.ts'
import { liveService, type LiveService } from './liveStack.ts'

export interface Sending {
  readonly wanted: WantedService
  readonly ids: ObjectIds
  /** X-Registry-Auth. If undefined, the service keeps its credentials, provided its registry stays the same. */
  readonly registryAuth: string | undefined
  /** Reads the current list, because the deploy may have just created the stack's networks. */
  readonly networks: () => Promise<NetworkNames>
}

export interface Sent {
  readonly id: string
  readonly warnings: readonly string[]
}

const answer = z.looseObject({
  ID: z.string().nullish(),
  Warnings: z.array(z.string()).nullish(),
  Warning: z.string().nullish(),
})
const attempts = 6

/** Errors: `engine.conflict` if someone changed the service after the plan was created. */
export function applyService(engine: Engine, sending: Sending, signal: AbortSignal): Promise<Sent> {
  const { wanted } = sending
  return wanted.live === null ? create(engine, sending, signal) : update(engine, sending, wanted.live, signal)
}

async function create(engine: Engine, sending: Sending, signal: AbortSignal): Promise<Sent> {
  const { wanted, ids, registryAuth } = sending
  const body = withObjectIds(wanted.spec, ids)
  try {
    const made = await rawRequest(
      engine,
      { method: 'POST', path: '/services/create', body, registryAuth, about: `service ${wanted.name}` },
      signal,
    )
    const { ID, Warnings, Warning } = answer.parse(made)
    return { id: ID ?? '', warnings: [...(Warnings ?? []), ...(Warning ? [Warning] : [])] }
  } catch (error) {
    if (!isTaken(error)) throw swarmError(error, `service ${wanted.name}`)
    const live = await readService(engine, wanted.name, signal)
    // Either an earlier attempt lost its response, or someone else deployed the same spec.
    if (isAsWanted(live, body, await sending.networks())) return { id: live.id, warnings: [] }
    throw new AppError('engine.conflict', `${wanted.name} was created by someone else during the deploy.`, {
      cause: error,
    })
  }
}

async function update(
  engine: Engine,
  sending: Sending,
  seen: LiveService,
  signal: AbortSignal,
): Promise<Sent> {
  const { wanted, ids, registryAuth } = sending
  const body = withObjectIds(wanted.spec, ids)
  let now = seen
  for (let attempt = 1; ; attempt += 1) {
    const login = loginSent(registryAuth, ownLoginOf(now, imageOf(wanted.spec)))
    try {
      const said = await rawRequest(
        engine,
        {
          method: 'POST',
          path: `/services/${encodeURIComponent(seen.id)}/update`,
          query: { version: now.version, ...login.query },
          body,
          registryAuth: login.registryAuth,
          about: `service ${wanted.name}`,
        },
        signal,
      )
      return { id: seen.id, warnings: answer.safeParse(said).data?.Warnings ?? [] }
    } catch (error) {
      if (!isOutOfSequence(error) || attempt === attempts) throw swarmError(error, `service ${wanted.name}`)
      const live = await readService(engine, seen.id, signal)
      const networks = await sending.networks()
      const untouched = isAsWanted(seen, body, networks) && live.standing.runs === seen.standing.runs
      if (isAsWanted(live, body, networks) && !untouched) return { id: live.id, warnings: [] }
      refuseIfChanged(seen, live, networks)
      now = live
    }
  }
}

/** Errors: `engine.conflict`, which lists the fields that changed after the plan was created. */
export function refuseIfChanged(seen: LiveService, live: LiveService, networks: NetworkNames): void {
  const [before, now] = [canonical(seen.spec, networks), canonical(live.spec, networks)]
  if (stable(before) === stable(now)) return
  const { fields } = fieldDiff(serviceFields(before), serviceFields(now), undefined)
  // The Docker CLI may replace a missing list with an empty one. Plans do not count that as a change either.
  if (fields.length === 0) return
  // Report only field names: this goes to the audit log, and a value such as a command may contain a password.
  const changes = fields.map(({ name }) => name)
  throw new AppError('engine.conflict', `${live.name} changed since the plan was made: ${listed(changes)}.`, {
    hint: 'Create a new plan to see what the deploy would change now.',
    details: { service: live.name, changes },
  })
}

const isAsWanted = (live: LiveService, body: Json, networks: NetworkNames): boolean =>
  stable(canonical(live.spec, networks)) === stable(canonical(body, networks))

async function readService(engine: Engine, reference: string, signal: AbortSignal): Promise<LiveService> {
  const path = `/services/${encodeURIComponent(reference)}`
  return liveService(
    await engineRequest(engine, { method: 'GET', path, about: `service ${reference}` }, signal),
  )
}

/** Does not match port conflicts, which Docker reports as `is already in use by service …`. */
export const isTaken = (error: unknown): boolean => /already exists|name conflicts/i.test(engineWords(error))
