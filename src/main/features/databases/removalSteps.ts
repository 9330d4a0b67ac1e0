// Steps that remove a database's resources. A resource that no longer exists is not an error.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { watchRemoval } from '#core/actions/watchRemoval.ts'
import { watch, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { removeService } from '#core/docker/api/services.ts'
import { orNull } from '#core/docker/notFound.ts'
import { retry } from '#core/jobs/waitUntil.ts'
import { removeNetwork } from '../networks/index.ts'
import { deleteObject } from '../secrets/index.ts'
import { assertNotMounted, removeVolume } from '../storage/index.ts'
import { engineOn } from './findDatabase.ts'

/** Containers release a volume or network some time after their task has stopped. */
const RELEASE_TIMEOUT_MS = 20_000

async function retryWhileInUse<T>(removal: () => Promise<T>, signal: AbortSignal): Promise<T> {
  return retry(removal, {
    isRetryable: (error) =>
      error instanceof AppError &&
      ['object.inUse', 'volume.inUse', 'engine.conflict'].includes(error.code) &&
      error.details?.['services'] === undefined,
    intervalMs: 500,
    timeoutMs: RELEASE_TIMEOUT_MS,
    signal,
    attemptAfterAbort: true,
  })
}

const removeIfUnusedStep = (
  title: string,
  remove: (engine: Engine, signal: AbortSignal) => Promise<unknown>,
): Step => ({
  title,
  async *run(tools, signal) {
    yield { detail: '' }
    try {
      await orNull(remove(await tools.engine(signal), signal))
      return { state: 'done', detail: 'Removed' }
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'object.inUse') throw error
      return { state: 'skipped', detail: `Not removed: ${error.message}` }
    }
  },
})

export const removeServiceStep = ({ id, name }: { readonly id: string; readonly name: string }): Step => ({
  title: `Remove the service ${name}`,
  async *run(tools, signal) {
    await orNull(removeService(await tools.engine(signal), id, signal, { about: `service ${name}` }))
    const result = yield* watch(tools, signal, watchRemoval(id, name))
    return result === null ? { state: 'stopped' } : { state: 'done', detail: result.detail }
  },
})

export const removeNetworkStep = (network: string): Step =>
  removeIfUnusedStep(`Remove the network ${network}`, (engine, signal) =>
    retryWhileInUse(() => removeNetwork(engine, { kind: 'network.remove', network }, signal), signal),
  )

export const removeSecretStep = (name: string): Step =>
  removeIfUnusedStep(`Remove the secret ${name}`, (engine, signal) =>
    deleteObject(engine, 'secret', { id: name, name }, signal),
  )

export const removeVolumeStep = (
  { volume, node }: { readonly volume: string; readonly node: SwarmNode },
  nodeAccess: Pick<ActionTools, 'nodeHost'>,
): Step => ({
  title: `Remove the volume ${volume} on ${node.hostname}`,
  async *run(tools, signal) {
    yield { detail: '' }
    await assertNotMounted(await tools.engine(signal), [volume], signal)
    const engine = await engineOn(node.id, nodeAccess, signal)
    const existed = await retryWhileInUse(
      () => removeVolume(engine, volume, true, signal, (each) => tools.engine(each)),
      signal,
    )
    return { state: 'done', detail: existed ? 'The volume and its data were removed' : 'Already removed' }
  },
})
