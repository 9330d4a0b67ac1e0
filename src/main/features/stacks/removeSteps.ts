// The steps of removing a stack: services, then what they used, networks once the tasks are gone, then the chosen volumes.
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

/** How far it got, for whoever stops in the middle, and for the end. */
export interface Gone {
  readonly said: string[]
  /** What could not go since it is in use, with by whom: `secret shop_key, which mail_web uses`. */
  readonly stays: string[]
}

type Removable = { readonly id: string; readonly name: string }
type Kind = 'service' | 'network' | 'secret' | 'config'

/** DELETE of each, side by side. One that is in use keeps no other one. */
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

/** As in `secret shop_key, which mail_web uses`; in the engine's words where no service does that is known. */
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
  const error = new AppError('engine.conflict', 'Others still use a part of this stack.', {
    hint: 'Take what stays out of the services and containers that use it, then remove it, or the stack again.',
  })
  return { state: 'failed', detail, error }
}

/** GET /tasks by the stack's label, which tasks of services that are gone still carry. */
export function awaitingTasks(stack: string, services: readonly LiveService[]): Step {
  const ids = new Set(services.map(({ id }) => id))
  return {
    title: 'Wait until its tasks are gone',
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

/** A network is let go of by its nodes some moments after the last task; milliseconds. */
const networkMs = 90_000
const everyMs = 1000

/** DELETE /networks/{id}, tried again while something is still in it that goes by itself: no service of others. */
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
          // Looked at inside: to `insist`, a refusal may be an engine that fails for a while.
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
        yield { detail: 'The engine lets go of them' }
        await pause(everyMs / 4, signal)
      }
      return outcomeOf(went, stays, gone)
    },
  }
}

/**
 * What the swarm has removed, the engine that is connected may hold for a moment more; it makes no new one of that name
 * meanwhile. Milliseconds.
 */
const letGoMs = 20_000

/** GET /networks */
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

/** The error, where it says that something is in use. Throws any other. */
function unlessInUse(error: unknown): AppError {
  if (isInUse(error)) return error
  throw error
}

/** A container that is being removed still holds its volume; milliseconds. */
const volumeMs = 30_000

export interface GoingVolume {
  /** The id of the node that has it, and what that is called. */
  readonly node: string
  readonly hostname: string
  readonly name: string
}

/**
 * DELETE /volumes/{name} on the nodes themselves, but of none that a service mounts: by now that is another stack's, which
 * may run elsewhere or not at all. One that cannot be removed does not keep the others.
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
    return { state: 'done', detail: 'It was gone already' }
  }
  gone.said.push(`volume ${name} on ${hostname}`)
  return { state: 'done', detail: 'Removed with its data' }
}
