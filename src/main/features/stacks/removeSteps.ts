import { AppError } from '../../../shared/errors.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import { removalSighting } from '../../core/actions/followRemoval.ts'
import { onNodes } from '../../core/actions/troubleInWords.ts'
import type { Sighting } from '../../core/actions/sighting.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import { insist, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { refuseMounted } from '../storage/index.ts'
import { takeEach } from '../../core/actions/takeEach.ts'
import { listOf } from '../../core/docker/fields.ts'
import { removeObject } from './applyObjects.ts'
import type { LiveService } from './liveStack.ts'
import type { HeldBack } from './removal.ts'
import { each } from '../../core/jobs/several.ts'
import { pause } from '../../../shared/util/pause.ts'
import { retry } from '../../core/jobs/waitUntil.ts'

/** Collects results for the final message, which is also shown if the removal is stopped early. */
export interface Gone {
  readonly said: string[]
  /** For example, `secret shop_key, which mail_web uses`. */
  readonly stays: string[]
}

type Removable = { readonly id: string; readonly name: string }
type Kind = 'service' | 'network' | 'secret' | 'config'

/** Removes objects in parallel. An object that is in use does not block the others. */
export function removingAll(
  kind: Kind,
  things: readonly Removable[],
  heldBack: readonly HeldBack[],
  gone: Gone,
): Step {
  return {
    title: `Remove ${counted(things.length, kind)}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const inUse = new Map<string, string>()
      const done = yield* insist(tools, signal, (engine, limit) => {
        inUse.clear()
        return each(things, 6, async ({ id, name }) => {
          const error = await removeObject(engine, kind, id, name, limit).then(() => null, unlessInUse)
          if (error !== null) inUse.set(id, staying(`${kind} ${name}`, id, heldBack, error))
        })
      })
      if (done === null) return { state: 'stopped' }
      const went = things.filter(({ id }) => !inUse.has(id))
      if (went.length > 0) gone.said.push(counted(went.length, kind))
      return outcomeOf(went, [...inUse.values()], gone)
    },
  }
}

/** Falls back to Docker's message if no service is known to use the object. */
function staying(what: string, id: string, heldBack: readonly HeldBack[], error: AppError): string {
  const users = heldBack.find((each) => each.id === id)?.users ?? []
  if (users.length === 0) return `${what} (${error.message.replace(/\.$/, '')})`
  return `${what}, which ${listed(users)} ${users.length === 1 ? 'uses' : 'use'}`
}

function outcomeOf(went: readonly Removable[], stays: readonly string[], gone: Gone): Outcome {
  if (stays.length === 0) {
    const names = went.map(({ name }) => name)
    return { state: 'done', detail: listed(names, 8) }
  }
  gone.stays.push(...stays)
  const detail = `In use: ${stays.join('; ')}`
  const error = new AppError('engine.conflict', 'Part of this stack is still in use.', {
    hint: 'Detach the remaining objects from the services and containers that use them, then remove the objects or the stack again.',
  })
  return { state: 'failed', detail, error }
}

/** Finds tasks by the stack's label, which they keep after their service is removed. */
export function awaitingTasks(stack: string, services: readonly LiveService[]): Step {
  const ids = new Set(services.map(({ id }) => id))
  return {
    title: 'Wait for tasks to stop',
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      let total = 0
      const ended = yield* watch(tools, signal, {
        resume: () => {},
        look: async (engine, nodes, each): Promise<Sighting> => {
          const tasks = await readTasks(
            engine,
            { label: [`com.docker.stack.namespace=${stack}`] },
            { service: () => undefined, nodeName: (id) => nodes.get(id)?.hostname },
            each,
          )
          const held = tasks.filter(
            ({ serviceId, phase }) =>
              ids.has(serviceId) && (phase === 'running' || phase === 'starting' || phase === 'stopping'),
          )
          const left = held.filter(({ nodeId }) => nodeId === null || nodes.get(nodeId)?.state !== 'down')
          total = Math.max(total, left.length)
          return removalSighting(left.length, total, held.length - left.length, onNodes(left, nodes))
        },
      })
      if (ended === null) return { state: 'stopped' }
      return { state: 'done', detail: ended.detail }
    },
  }
}

/** Nodes release a network some time after its last task stops. */
const networkMs = 90_000
const everyMs = 1000

/** Retries while a network is in use, unless a service outside the stack uses it. */
export function removingNetworks(
  networks: readonly Removable[],
  heldBack: readonly HeldBack[],
  gone: Gone,
): Step {
  return {
    title: `Remove ${counted(networks.length, 'network')}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const deadline = Date.now() + networkMs
      const went: Removable[] = []
      const stays: string[] = []
      for (const network of networks) {
        const { id, name } = network
        const isHeldBack = heldBack.some((each) => each.id === id)
        for (;;) {
          // Catch "in use" here, or the retry helper would treat it as a temporary Docker failure.
          const done = yield* insist(tools, signal, (engine, limit) =>
            removeObject(engine, 'network', id, name, limit).then(() => null, unlessInUse),
          )
          if (done === null) return { state: 'stopped' }
          const { value: inUse } = done
          if (inUse === null) {
            gone.said.push(`network ${name}`)
            went.push(network)
            break
          }
          if (isHeldBack || Date.now() > deadline) {
            stays.push(staying(`network ${name}`, id, heldBack, inUse))
            break
          }
          yield { detail: `${name} is still in use` }
          await pause(everyMs, signal)
        }
      }
      const letGoBy = Date.now() + letGoMs
      while (went.length > 0 && Date.now() < letGoBy) {
        const seen = yield* insist(tools, signal, (engine, limit) => stillListed(engine, went, limit))
        if (seen === null) return { state: 'stopped' }
        if (!seen.value) break
        yield { detail: 'Waiting for Docker to release the networks' }
        await pause(everyMs / 4, signal)
      }
      return outcomeOf(went, stays, gone)
    },
  }
}

/** The connected engine may briefly keep a removed network, and its name cannot be reused until then. */
const letGoMs = 20_000

async function stillListed(
  engine: Engine,
  networks: readonly Removable[],
  signal: AbortSignal,
): Promise<boolean> {
  const query = { filters: JSON.stringify({ id: networks.map(({ id }) => id) }) }
  const about = 'the networks'
  const answer = await engineRequest(engine, { method: 'GET', path: '/networks', query, about }, signal)
  return listOf(answer, about).length > 0
}

const isInUse = (error: unknown): error is AppError =>
  error instanceof AppError && /in use|active endpoints|has active/i.test(error.message)

function unlessInUse(error: unknown): AppError {
  if (isInUse(error)) return error
  throw error
}

/** A container still holds its volumes while it is being removed. */
const volumeMs = 30_000

export interface GoingVolume {
  /** The node ID. */
  readonly node: string
  readonly hostname: string
  readonly name: string
}

/**
 * Removes each volume on its node, and continues after failures. Skips any volume that a service mounts: that
 * service belongs to another stack, and Docker would not notice it if it has no container on the node.
 */
export function removingVolumes(
  volumes: readonly GoingVolume[],
  links: Pick<ActionTools, 'nodeHost'>,
  gone: Gone,
): Step {
  const titleOf = ({ name, hostname }: GoingVolume): string => `Remove volume ${name} on ${hostname}`
  const [only] = volumes
  return {
    title:
      only !== undefined && volumes.length === 1
        ? titleOf(only)
        : `Remove ${counted(volumes.length, 'volume')}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const places = volumes.map((volume) => ({
        title: titleOf(volume),
        take: async (until: AbortSignal) => {
          const manager = await tools.engine(until)
          await refuseMounted(manager, [volume.name], AbortSignal.any([until, AbortSignal.timeout(volumeMs)]))
          return removeVolume(volume, links, gone, until)
        },
      }))
      const words = (done: number, all: number): string => `Removed ${done} of ${counted(all, 'volume')}`
      let last = ''
      for await (const { state, detail, progress, log } of takeEach(places, words, tools, signal)) {
        yield { detail, progress, log }
        if (state === 'stopped') return { state: 'stopped' }
        last = detail
      }
      return { state: 'done', detail: last }
    },
  }
}

async function removeVolume(
  { node, hostname, name }: GoingVolume,
  links: Pick<ActionTools, 'nodeHost'>,
  gone: Gone,
  signal: AbortSignal,
): Promise<{ readonly state: 'done' | 'skipped'; readonly detail: string }> {
  const remove = async (): Promise<void> => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(volumeMs)])
    const engine = await (await links.nodeHost(node, limit)).engine(limit)
    const path = `/volumes/${encodeURIComponent(name)}`
    await engineRequest(engine, { method: 'DELETE', path, about: `volume ${name}` }, limit)
  }
  try {
    await retry(remove, {
      isRetryable: isInUse,
      intervalMs: everyMs,
      timeoutMs: volumeMs,
      signal,
      attemptAfterAbort: true,
    })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
    return { state: 'done', detail: 'Already removed' }
  }
  gone.said.push(`volume ${name} on ${hostname}`)
  return { state: 'done', detail: 'Removed with its data' }
}
