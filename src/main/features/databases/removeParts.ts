// Steps that remove a database's resources. A resource that no longer exists is not an error.
import { secretOf } from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { followRemoval } from '../../core/actions/followRemoval.ts'
import { watch, type Step } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { retry } from '../../core/jobs/waitUntil.ts'
import { removeNetwork } from '../networks/index.ts'
import { deleteObject } from '../secrets/index.ts'
import { refuseMounted, removeVolume } from '../storage/index.ts'
import { unlessGone } from './appAccess.ts'
import { engineOn } from './findDatabase.ts'

/** Containers release a volume or network some time after their task has stopped. */
const lettingGoMs = 20_000

async function onceFree<T>(removal: () => Promise<T>, signal: AbortSignal): Promise<T> {
  return retry(removal, {
    isRetryable: (error) =>
      error instanceof AppError &&
      ['object.inUse', 'volume.inUse', 'engine.conflict'].includes(error.code) &&
      error.details?.['services'] === undefined,
    intervalMs: 500,
    timeoutMs: lettingGoMs,
    signal,
    attemptAfterAbort: true,
  })
}

const unlessUsed = (
  title: string,
  remove: (engine: Engine, signal: AbortSignal) => Promise<unknown>,
): Step => ({
  title,
  async *take(tools, signal) {
    yield { detail: '' }
    try {
      await unlessGone(remove(await tools.engine(signal), signal))
      return { state: 'done', detail: 'Removed' }
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'object.inUse') throw error
      return { state: 'skipped', detail: `Not removed: ${error.message}` }
    }
  },
})

export const removingService = ({ id, name }: { readonly id: string; readonly name: string }): Step => ({
  title: `Remove the service ${name}`,
  async *take(tools, signal) {
    const request = { method: 'DELETE', path: `/services/${id}`, about: `service ${name}` } as const
    await unlessGone(engineRequest(await tools.engine(signal), request, signal))
    const ended = yield* watch(tools, signal, followRemoval(id, name))
    return ended === null ? { state: 'stopped' } : { state: 'done', detail: ended.detail }
  },
})

export const removingNetwork = (network: string): Step =>
  unlessUsed(`Remove the network ${network}`, (engine, signal) =>
    onceFree(() => removeNetwork(engine, { kind: 'network.remove', network }, signal), signal),
  )

export const removingSecret = (database: string): Step =>
  unlessUsed(`Remove the secret ${secretOf(database)}`, (engine, signal) =>
    deleteObject(engine, 'secret', { id: secretOf(database), name: secretOf(database) }, signal),
  )

export const removingVolume = (
  { volume, node }: { readonly volume: string; readonly node: SwarmNode },
  links: Pick<ActionTools, 'nodeHost'>,
): Step => ({
  title: `Remove the volume ${volume} on ${node.hostname}`,
  async *take(tools, signal) {
    yield { detail: '' }
    await refuseMounted(await tools.engine(signal), [volume], signal)
    const engine = await engineOn(node.id, links, signal)
    const wasThere = await onceFree(() => removeVolume(engine, volume, true, signal), signal)
    return { state: 'done', detail: wasThere ? 'Removed with its data' : 'Already removed' }
  },
})
