// Sends one service of a plan, able to be done again after an attempt whose answer was lost.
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
  /** X-Registry-Auth; undefined: the service keeps the login it has, but for its own registry only. */
  readonly registryAuth: string | undefined
  /** Read anew: the stack's own may just have been made. */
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

/** POST /services/create or /services/{id}/update. Errors: `engine.conflict` where somebody changed it since the plan. */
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
    // An earlier attempt whose answer was lost, or somebody who deploys the same.
    if (isAsWanted(live, body, await sending.networks())) return { id: live.id, warnings: [] }
    throw new AppError('engine.conflict', `${wanted.name} was created meanwhile.`, { cause: error })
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

/** Errors: `engine.conflict` naming what differs from what the plan saw. */
export function refuseIfChanged(seen: LiveService, live: LiveService, networks: NetworkNames): void {
  const [before, now] = [canonical(seen.spec, networks), canonical(live.spec, networks)]
  if (stable(before) === stable(now)) return
  const { fields } = fieldDiff(serviceFields(before), serviceFields(now), undefined)
  // An empty list in place of none, as the docker CLI leaves it: a plan calls that unchanged, too.
  if (fields.length === 0) return
  // By name only: a value may hold a password, as a command line does, and this is written to the audit log.
  const changes = fields.map(({ name }) => name)
  throw new AppError('engine.conflict', `${live.name} changed since the plan was made: ${listed(changes)}.`, {
    hint: 'Make the plan again to see what deploying does now.',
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

/** Whether the engine refuses a name that is there. Of a port it says `is already in use by service …`. */
export const isTaken = (error: unknown): boolean => /already exists|name conflicts/i.test(engineWords(error))
