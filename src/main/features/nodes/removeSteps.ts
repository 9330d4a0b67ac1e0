// The steps of taking a node out of the swarm, each able to go on where an earlier try was cut off.
import { AppError } from '../../../shared/errors.ts'
import type { Availability, SwarmNode } from '../../../shared/model/node.ts'
import { isUndecided } from '../../core/docker/backoff.ts'
import { passes } from '../../core/actions/follow.ts'
import { followRole } from '../../core/actions/followRole.ts'
import type { Follower, Sighting } from '../../core/actions/sighting.ts'
import { leaveSwarm, readStanding } from '../../core/docker/membership.ts'
import { getNode } from '../../core/state/read/nodes.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { changeNode } from './rawNode.ts'
import { insist, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { insistOnRole } from './changeRole.ts'
import type { Standing } from './drainNode.ts'
import { isAnother } from './reach.ts'
import type { RemovePlan } from './removePlan.ts'
import { pause } from '../../../shared/util/pause.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'

/** Until none of the managers counts on it any more. The quorum is looked at again, just before. */
export function demoting(node: SwarmNode, force: boolean, at: Standing): Step {
  const { id, hostname } = node
  return {
    title: `Demote ${hostname}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const answer = yield* insistOnRole(tools, node, 'worker', force, signal)
      if (answer === null) return { state: 'stopped' }
      at.demoted = true
      const ended = yield* watch(tools, signal, followRole(id, 'worker', false))
      if (ended === null) return { state: 'stopped' }
      if (ended.state !== 'converged') {
        at.now = ended.detail
        at.demoted = false
        return { state: 'superseded', detail: ended.detail }
      }
      return { state: 'done', detail: ended.detail }
    },
  }
}

/** @param to `pause` for a while, where others have to close first */
export function draining(
  { id, hostname }: SwarmNode,
  at: Standing,
  to: Exclude<Availability, 'active'> = 'drain',
): Step {
  const [title, now, detail] =
    to === 'drain'
      ? [`Drain ${hostname}`, 'set to drain', 'Its tasks leave']
      : [`Pause ${hostname}`, 'paused', 'Nothing new is placed there']
  return {
    title,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const answer = yield* insist(tools, signal, (engine, limit) =>
        changeNode(engine, id, ({ Spec: spec }) => ({ ...spec, Availability: to }), limit),
      )
      if (answer === null) return { state: 'stopped' }
      at.now = `${hostname} is ${now}, still in the swarm`
      return { state: 'done', detail }
    },
  }
}

/** A manager that was just demoted notices it some seconds later; a link may come back. Milliseconds. */
const leavingMs = 60_000
/** One that was down from the start, and was reached a moment ago. */
const leavingDownMs = 30_000
const everyMs = 1000

/**
 * Tells the node's own engine to leave. One that died meanwhile cannot be told, and need not be. One that is down for the
 * managers leaves by force: cut off from them, a manager does not learn that it is a worker now.
 */
export function leaving(
  { id, hostname, state: before }: SwarmNode,
  links: Pick<ActionTools, 'nodeHost'>,
  force: boolean,
  at: Standing,
): Step {
  const isCutOff = before === 'down'
  const patienceMs = isCutOff ? leavingDownMs : leavingMs
  return {
    title: `Leave the swarm on ${hostname}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const deadline = Date.now() + patienceMs
      let last = ''
      while (!signal.aborted) {
        const limit = AbortSignal.timeout(patienceMs)
        try {
          const host = await links.nodeHost(id, AbortSignal.any([signal, limit]))
          const own = await host.engine(AbortSignal.any([signal, limit]))
          const { state, nodeId, manager } = await readStanding(own, limit)
          if (state === 'inactive') return left('It had left already')
          if (nodeId === id && (isCutOff || !manager)) {
            await leaveSwarm(own, { force: isCutOff }, limit)
            return left('It left the swarm')
          }
          at.replaced = nodeId !== null && nodeId !== id
          last = nodeId === id ? 'It does not know yet that it is a worker' : 'Another machine answers there'
        } catch (error) {
          if (signal.aborted) break
          if (error instanceof AppError && isAnother(error)) at.replaced = true
          last = errorMessage(error)
          if (!mayPass(error)) {
            if (isCutOff || force) return untold(`It could not be told: ${last}`)
            throw error
          }
        }
        const seen = yield* insist(tools, signal, (engine, each) => getNode(engine, id, each))
        if (seen === null) break
        const isLate = Date.now() > deadline
        if (seen.value.state === 'down' && (isLate || !isCutOff))
          return untold(`${hostname} is down: it cannot be told any more`)
        if (isLate) {
          if (force) return untold(`It could not be told: ${last}`)
          throw new AppError('timeout', `${hostname} could not be told to leave the swarm: ${last}`, {
            hint: `Repair the link to ${hostname} and remove it again, or remove it by force.`,
          })
        }
        yield { detail: last }
        await pause(everyMs, signal)
      }
      return { state: 'stopped' }
    },
  }

  function left(detail: string): Outcome {
    at.now = `${hostname} has left the swarm, and is still in its list`
    at.demoted = false
    return { state: 'done', detail }
  }
  function untold(detail: string): Outcome {
    at.untold = true
    return { state: 'skipped', detail }
  }
}

/**
 * The node's link, not the cluster's: what it says while a machine restarts or its role changes passes. A refused login does
 * not: offered each second, it would get the user shut out.
 */
const mayPass = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'ssh.authFailed'
    ? isUndecided(error)
    : passes(error) ||
      ['swarm.quorumAtRisk', 'swarm.lastManager', 'nodeLink.otherMachine', 'cancelled'].includes(error.code))

/** Managers notice a node that left when its heartbeats stay away, after a quarter of a minute. */
export function awaitingDown({ id, hostname }: SwarmNode, at: Standing): Step {
  return {
    title: `Wait until ${hostname} is down`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      // It would go on sending its heartbeat for ever.
      if (at.untold === true) return { state: 'skipped', detail: 'It was not told to leave' }
      const ended = yield* watch(tools, signal, followDown(id, hostname))
      if (ended === null) return { state: 'stopped' }
      if (ended.state === 'superseded') {
        at.now = ended.detail
        return { state: 'superseded', detail: ended.detail }
      }
      return { state: 'done', detail: ended.detail }
    },
  }
}

/** GET /nodes/{id} until the managers no longer hear of it. */
function followDown(id: string, hostname: string): Follower {
  const ended = (state: 'converged' | 'superseded', detail: string): Sighting => ({
    state,
    progress: null,
    detail,
    log: [],
  })
  return {
    resume: () => {},
    look: async (engine, _, signal) => {
      try {
        const { state } = await getNode(engine, id, signal)
        return state === 'down'
          ? ended('converged', `The managers no longer hear of ${hostname}`)
          : { state: 'running', progress: null, detail: 'The managers still wait for its heartbeat', log: [] }
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
        return ended('superseded', `Someone removed ${hostname} meanwhile`)
      }
    },
  }
}

/** DELETE /nodes/{id}. */
export function removing({ id, hostname }: SwarmNode, force: boolean, plan: RemovePlan, at: Standing): Step {
  return {
    title: `Remove ${hostname} from the list`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const answer = yield* insist(tools, signal, (engine, limit) =>
        removed(
          engineRequest(
            engine,
            {
              method: 'DELETE',
              path: `/nodes/${encodeURIComponent(id)}`,
              query: force ? { force: 1 } : {},
              about: `node ${hostname}`,
            },
            limit,
          ),
        ),
      )
      if (answer === null) return { state: 'stopped' }
      at.now = afterwards(hostname, plan, at)
      return { state: 'done', detail: 'It is no longer listed' }
    },
  }
}

function afterwards(hostname: string, { leave, where }: RemovePlan, { untold, replaced }: Standing): string {
  if (leave === 'told' && untold !== true) return `${hostname} left the swarm and is removed`
  if (leave === 'replaced' || replaced === true) return `The entry of ${hostname} is removed`
  return `${hostname} is removed; run docker swarm leave --force ${where} when it can be reached`
}

/** One that is gone already is as asked. */
async function removed(request: Promise<unknown>): Promise<void> {
  try {
    await request
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
