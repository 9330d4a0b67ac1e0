// Creates and removes Docker objects during a stack deploy. Each request is safe to retry if its response
// is lost.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import type { Engine } from '#core/docker/engine.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import { explainOverlayError } from '#core/state/overlayCheck.ts'
import { inspectNetworkById, createNetwork as createDockerNetwork } from '#core/docker/api/networks.ts'
import {
  inspectObjectById,
  createRawObject,
  updateObject,
  removeObjectById,
} from '#core/docker/api/objects.ts'
import { orNull } from '#core/docker/notFound.ts'
import { isNameTaken } from './applyService.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import { getPath } from '#shared/util/json.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { parseLiveObject } from '../model/readLiveSwarm.ts'
import { MAX_UPDATE_ATTEMPTS, isOutOfSequence } from '#core/docker/retryOnConflict.ts'

const createResponse = z.looseObject({ ID: z.string().nullish(), Id: z.string().nullish() })

/**
 * Succeeds if this stack already has the network. Throws AppError
 * `engine.conflict` if a network outside the stack has the same name. Docker errors are passed on.
 */
export async function createNetwork(
  engine: Engine,
  { name, body }: { readonly name: string; readonly body: Json },
  stack: string,
  signal: AbortSignal,
): Promise<void> {
  try {
    await createDockerNetwork(engine, { ...body, Name: name }, signal)
  } catch (error) {
    if (!isNameTaken(error)) throw await explainOverlayError(engine, error, signal)
    const existing = await orNull(
      inspectNetworkById(engine, name, signal, { scope: 'swarm', noTimeout: true }),
    )
    // If no swarm network has the name, the conflict is with a local network on the manager.
    if (existing === null) throw error
    if (getPath(existing, 'Labels', STACK_LABEL) === stack) return
    throw new AppError(
      'engine.conflict',
      `The network ${name} was created by someone else during the deploy.`,
      {
        cause: error,
      },
    )
  }
}

/**
 * Creates a secret or config, or updates it if it exists, and returns its ID.
 * Throws AppError `engine.conflict` if the existing object has different data, because Swarm
 * cannot change the data. In that case, the error may suggest another name in `details.newName`.
 */
export async function applyObject(
  engine: Engine,
  { kind, name, body, live, newName }: DesiredObject,
  stack: string,
  signal: AbortSignal,
): Promise<string> {
  const about = `${kind} ${name}`
  let existing = live
  if (existing === null) {
    try {
      const response = await createRawObject(engine, kind, body, signal, { about })
      const { ID, Id } = createResponse.parse(response)
      return ID ?? Id ?? ''
    } catch (error) {
      if (!isNameTaken(error)) throw error
      existing = await readObject(engine, kind, name, signal)
      if (existing.stack !== stack) {
        throw new AppError('engine.conflict', `The ${about} was created by someone else during the deploy.`, {
          cause: error,
        })
      }
      // An earlier attempt or a concurrent deploy of this stack created the object, so update it instead of
      // creating it. Docker rejects the update if the existing object holds different data.
    }
  }
  const { id } = existing
  let { version } = existing
  for (let attempt = 1; ; attempt += 1) {
    try {
      await updateObject(engine, kind, id, body, signal, { version, about })
      return id
    } catch (error) {
      if (isOutOfSequence(error) && attempt < MAX_UPDATE_ATTEMPTS) {
        version = (await readObject(engine, kind, id, signal)).version
        continue
      }
      if (!/only updates to labels/i.test(getDockerMessage(error))) throw error
      throw new AppError(
        'engine.conflict',
        `The value of ${about} differs from the deployed value, and Swarm ${kind}s cannot be modified.`,
        {
          hint: `Rotate the ${kind}, or give it a new “name” in the Compose file (for example, add “_v2”).`,
          ...(newName === undefined ? {} : { details: { newName } }),
          cause: error,
        },
      )
    }
  }
}

async function readObject(
  engine: Engine,
  kind: DesiredObject['kind'],
  reference: string,
  signal: AbortSignal,
) {
  return parseLiveObject(await inspectObjectById(engine, kind, reference, signal, { noTimeout: true }))
}

/** Succeeds if the object is already gone. */
export async function removeObject(
  engine: Engine,
  kind: 'service' | 'network' | 'secret' | 'config',
  id: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await orNull(removeObjectById(engine, kind, id, signal, { about: `${kind} ${name}` }))
}
