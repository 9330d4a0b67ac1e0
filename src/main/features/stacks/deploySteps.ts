// Deploys in the same order as the Docker CLI: networks, secrets and configs, services, then pruning.
// Independent steps run in parallel, and each service is watched for convergence while later ones are sent.
import { AppError } from '../../../shared/errors.ts'
import type { StepSighting, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import { CONNECTION_TIMEOUT_MS } from '../../core/actions/deadlines.ts'
import { followService, readTogether } from '../../core/actions/followService.ts'
import type { Follower, Sighting } from '../../core/actions/sighting.ts'
import {
  insist,
  takeSteps,
  watch,
  type Closing,
  type Glimpse,
  type Outcome,
  type Step,
} from '../../core/actions/steps.ts'
import type { ObjectIds } from '../../core/compose/convert/fileObjects.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { fillVolume } from '../storage/index.ts'
import { applyObject, createNetwork, removeObject } from './applyObjects.ts'
import { applyService } from './applyService.ts'
import type { NetworkNames } from '../services/index.ts'
import type { HeldPlan, WantedObject, WantedService } from './heldPlans.ts'
import { ownLoginOf } from './keepsLogin.ts'
import { type LiveService, networkNames, readLiveSwarm } from './liveStack.ts'
import { inPortOrder, onceFree, portGivers } from './portHandover.ts'
import type { Recorded } from './recorded.ts'

/**
 * Stops sending after the first error, and reports which steps were applied.
 * @param existingIds IDs of the swarm's secrets and configs, by name
 * @param callbacks called for each secret or config that Docker accepts, and when a service's registry
 * credentials change
 */
export function deploying(
  held: HeldPlan,
  known: ObjectIds,
  { logins, nodeHost }: Pick<ActionTools, 'logins' | 'nodeHost'>,
  tools: StepTools,
  signal: AbortSignal,
  told: Partial<Pick<Recorded, 'onObject' | 'onLogin'>> = {},
): AsyncGenerator<StepSighting> {
  const { plan, networks, removed, fills = [] } = held
  const services = held.services.filter(({ changes }) => changes)
  const givers = portGivers(services)
  const ids = { secrets: { ...known.secrets }, configs: { ...known.configs } }
  const requests = new Requests()
  const ends: Ends = new Map()
  const waits = new Map<string, string>()
  const together = readTogether()

  const removing = ({ id, name }: LiveService): Step =>
    requests.step(`Remove ${name}`, async (engine, limit) => {
      await removeObject(engine, 'service', id, name, limit)
      return 'Removed; its tasks are stopping'
    })
  const networking = (network: HeldPlan['networks'][number]): Step =>
    requests.step(`Create network ${network.name}`, async (engine, limit) => {
      await createNetwork(engine, network, plan.stack, limit)
      return ''
    })
  /** Just after a stack is removed, Docker still lists its network, but new services cannot join it. */
  const checking = (network: HeldPlan['networks'][number]): Step =>
    requests.step(`Check network ${network.name}`, async (engine, limit) =>
      (await createNetwork(engine, network, plan.stack, limit))
        ? 'Recreated because it had just been removed'
        : 'Already exists',
    )
  const applying = (object: WantedObject): Step => {
    const { kind, name, verb } = object
    const word = verb === 'create' ? 'Create' : verb === 'update' ? 'Relabel' : 'Check'
    return requests.step(`${word} ${kind} ${name}`, async (engine, limit) => {
      const id = await applyObject(engine, object, plan.stack, limit)
      ids[kind === 'secret' ? 'secrets' : 'configs'][name] = id
      told.onObject?.(object, id)
      return verb === 'check' ? 'Value unchanged' : ''
    })
  }
  const filling = ({ node, ...fill }: NonNullable<HeldPlan['fills']>[number]): Step =>
    requests.step(`Copy files into ${fill.volume.name} on ${node.hostname}`, async (_, limit) => {
      await fillVolume(await (await nodeHost(node.id, limit)).engine(limit), fill, logins, limit)
      return ''
    })
  const sending = (wanted: WantedService): Step => {
    const { name, live, spec } = wanted
    const request = requests.add(`${live === null ? 'Create' : 'Update'} ${name}`)
    return {
      title: request.title,
      halts: true,
      async *take(around, stop) {
        const login = wanted.keepsLogin === true ? null : await logins(wanted.image)
        const sent = yield* request.send(around, stop, (engine, limit) => {
          const networksNow = (): Promise<NetworkNames> => namesOf(engine, limit)
          const registryAuth = login ?? undefined
          const apply = () =>
            applyService(engine, { wanted, ids, registryAuth, networks: networksNow }, limit)
          return onceFree(givers.get(name), apply, limit)
        })
        if (sent === null) return unanswered
        const { id, warnings } = sent.value
        // If no credentials are sent, an existing service keeps its own, unless they are for another registry.
        const keepsOwn = live !== null && ownLoginOf(live, imageOf(spec)) === 'spec'
        if (login !== null || !keepsOwn) told.onLogin?.(id, login ?? '')
        const log = warnings.map((warning) => `${name}: ${warning}`)
        yield { detail: 'Accepted by Docker', isAccepted: true, log }
        const end = yield* watch(
          around,
          stop,
          naming(name, followService(id, false, { read: together }), waits),
        )
        if (end === null) return letGo
        const { state, detail } = end
        ends.set(name, end)
        // A rollback also restores the previous credentials.
        if (state === 'rolledBack') told.onLogin?.(id, '')
        return { state: state === 'converged' ? 'done' : 'failed', detail }
      },
    }
  }

  const isFirst = ({ name }: LiveService): boolean => held.removedFirst.has(name)
  const steps = inPhases([
    removed.filter(isFirst).map(removing),
    [
      ...networks.map(networking),
      ...(services.some(({ live }) => live === null) ? held.listedNetworks.map(checking) : []),
    ],
    held.objects.filter(({ verb }) => verb !== 'leave').map(applying),
    fills.map(filling),
    ...inPortOrder(services).map((group) => group.map(sending)),
    removed.filter((each) => !isFirst(each)).map(removing),
  ])
  const closing: Closing = {
    now: () => (services.length === 0 ? null : detailOf(services, ends, waits)),
    done: () => {
      const state = worst([...ends.values()].map((end) => end.state))
      const exitCode = [...ends.values()].find((end) => end.state === 'failed' && end.exitCode)?.exitCode
      return {
        state,
        ...(exitCode !== undefined && { exitCode }),
        detail: state === 'converged' ? allDone(held, services.length) : detailOf(services, ends, waits),
      }
    },
    standing: () => requests.standing(),
  }
  return takeSteps(steps, closing, tools, signal)
}

type Ends = Map<string, Pick<Sighting, 'state' | 'detail' | 'exitCode'>>

/** Each phase starts after every step of the previous phase has finished. */
function inPhases(phases: ReadonlyArray<readonly Step[]>): Step[] {
  let before: readonly string[] = []
  return phases.flatMap((phase, at) => {
    const needs = before
    const steps = phase.map((step, index) => ({ ...step, id: `${at}.${index}`, needs }))
    if (steps.length > 0) before = steps.map(({ id }) => id)
    return steps
  })
}

const unanswered: Outcome = {
  state: 'stopped',
  step: { state: 'failed', detail: 'Stopped before Docker responded; the change may have been applied' },
}
const letGo: Outcome = {
  state: 'stopped',
  step: { state: 'done', detail: 'Accepted by Docker; did not wait for its tasks to start' },
}

/** `unknown` means that the response was lost and the request was not retried. */
type Answer = 'not begun' | 'refused' | 'accepted' | 'unknown'

class Request {
  readonly title: string
  answer: Answer = 'not begun'

  constructor(title: string) {
    this.title = title
  }

  /** Retries after a reconnect. Returns null if it was stopped before a response arrived. */
  async *send<T>(
    tools: StepTools,
    stop: AbortSignal,
    verb: (engine: Engine, limit: AbortSignal) => Promise<T>,
  ): AsyncGenerator<Glimpse, { readonly value: T } | null> {
    try {
      this.answer = 'refused'
      const sent = yield* insist(tools, stop, verb, CONNECTION_TIMEOUT_MS)
      this.answer = sent === null ? 'unknown' : 'accepted'
      return sent
    } catch (error) {
      if (error instanceof AppError && error.code === 'timeout') this.answer = 'unknown'
      throw error
    }
  }
}

/** Tracks a deploy's requests, so that a failure can report which of them were applied. */
class Requests {
  readonly #all: Request[] = []

  add(title: string): Request {
    const request = new Request(title)
    this.#all.push(request)
    return request
  }

  /** Creates a step with a single request. @param verb returns the step's detail text, which may be empty */
  step(title: string, verb: (engine: Engine, limit: AbortSignal) => Promise<string>): Step {
    const request = this.add(title)
    return {
      title,
      halts: true,
      async *take(tools, stop) {
        const sent = yield* request.send(tools, stop, verb)
        return sent === null ? unanswered : { state: 'done', detail: sent.value }
      },
    }
  }

  standing(): string {
    const titles = (which: Answer): string[] =>
      this.#all
        .filter(({ answer }) => answer === which)
        .map(({ title }) => title.charAt(0).toLowerCase() + title.slice(1))
    const [applied, unknown, left] = [titles('accepted'), titles('unknown'), titles('not begun')]
    return [
      applied.length === 0 ? 'Nothing was applied' : `Applied: ${listed(applied, 12)}`,
      ...(unknown.length === 0 ? [] : [`Possibly applied: ${listed(unknown, 12)}`]),
      ...(left.length === 0 ? [] : [`Not started: ${listed(left, 12)}`]),
    ].join('. ')
  }
}

/** Adds the service's name to each log line, and records in `waits` what the service is waiting for. */
const naming = (name: string, follower: Follower, waits: Map<string, string>): Follower => ({
  ...follower,
  look: async (...around) => {
    const seen = await follower.look(...around)
    if (seen.state === 'running') waits.set(name, seen.detail)
    else waits.delete(name)
    return { ...seen, log: seen.log.map((line) => `${name}: ${line}`) }
  },
})

const namesOf = async (engine: Engine, signal: AbortSignal): Promise<NetworkNames> =>
  networkNames((await readLiveSwarm(engine, signal)).networks)

function allDone({ plan }: HeldPlan, services: number): string {
  const changed = plan.items.filter(({ verb }) => verb !== 'leave').length
  if (changed === 0) return 'No changes'
  if (services === 0) return 'The stack is up to date'
  const all = plan.items.filter(({ kind, verb }) => kind === 'service' && verb !== 'remove').length
  return all === 1 ? 'The service is up to date' : `All ${all} services are up to date`
}

/** The failures, how many services have converged, and what the rest are waiting for. */
function detailOf(
  services: readonly WantedService[],
  ends: Ends,
  waits: ReadonlyMap<string, string>,
): string {
  const failures = [...ends].flatMap(([name, { state, detail }]) =>
    state === 'converged' ? [] : `${name}: ${detail}`,
  )
  const count = `${ends.size - failures.length} of ${services.length} services are up to date`
  const [first, ...others] = waits
  const pending =
    first === undefined
      ? []
      : [others.length === 0 ? first.join(': ') : `Waiting for ${listed([...waits.keys()])}`]
  if (failures.length === 0) return [count, ...pending].join('. ')
  return [listed(failures, 3), ...(failures.length < services.length ? [count] : []), ...pending].join('. ')
}

function worst(states: ReadonlyArray<StepSighting['state']>): StepSighting['state'] {
  for (const bad of ['failed', 'paused', 'superseded', 'rolledBack'] as const) {
    if (states.includes(bad)) return bad
  }
  return 'converged'
}
