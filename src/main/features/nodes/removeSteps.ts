// The steps of removing a node. Each can resume after an interrupted attempt.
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

/** Rechecks the quorum, demotes the node and waits until it has left the managers. */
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

/** @param to `pause` while waiting for other nodes to stop accepting tasks */
export function draining(
  { id, hostname }: SwarmNode,
  at: Standing,
  to: Exclude<Availability, 'active'> = 'drain',
): Step {
  const [title, now, detail] =
    to === 'drain'
      ? [`Drain ${hostname}`, 'set to drain', 'Its tasks are moving to other nodes']
      : [`Pause ${hostname}`, 'paused', 'It accepts no new tasks']
  return {
    title,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      const answer = yield* insist(tools, signal, (engine, limit) =>
        changeNode(engine, id, ({ Spec: spec }) => ({ ...spec, Availability: to }), limit),
      )
      if (answer === null) return { state: 'stopped' }
      at.now = `${hostname} is ${now} but still in the swarm`
      return { state: 'done', detail }
    },
  }
}

/** A manager takes a few seconds to notice its demotion, and a lost connection may recover. */
const leavingMs = 60_000
/** For a node that was down from the start, but was directly reachable a moment ago. */
const leavingDownMs = 30_000
const everyMs = 1000

/**
 * Tells Docker on the node to leave the swarm. Skipped if the node has gone offline. A node that was already
 * down is forced to leave, because an isolated manager never learns that it was demoted.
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
          if (state === 'inactive') return left('It had already left')
          if (nodeId === id && (isCutOff || !manager)) {
            await leaveSwarm(own, { force: isCutOff }, limit)
            return left('It left the swarm')
          }
          at.replaced = nodeId !== null && nodeId !== id
          last =
            nodeId === id
              ? 'The node has not applied its demotion yet'
              : 'A different server responds at this address'
        } catch (error) {
          if (signal.aborted) break
          if (error instanceof AppError && isAnother(error)) at.replaced = true
          last = errorMessage(error)
          if (!mayPass(error)) {
            if (isCutOff || force) return untold(`Could not send the leave command: ${last}`)
            throw error
          }
        }
        const seen = yield* insist(tools, signal, (engine, each) => getNode(engine, id, each))
        if (seen === null) break
        const isLate = Date.now() > deadline
        if (seen.value.state === 'down' && (isLate || !isCutOff))
          return untold(`${hostname} is down and cannot be told to leave`)
        if (isLate) {
          if (force) return untold(`Could not send the leave command: ${last}`)
          throw new AppError('timeout', `${hostname} could not be told to leave the swarm: ${last}`, {
            hint: `Fix the connection to ${hostname} and remove it again, or remove it by force.`,
          })
        }
        yield { detail: last }
        await pause(everyMs, signal)
      }
      return { state: 'stopped' }
    },
  }

  function left(detail: string): Outcome {
    at.now = `${hostname} has left the swarm but is still in the node list`
    at.demoted = false
    return { state: 'done', detail }
  }
  function untold(detail: string): Outcome {
    at.untold = true
    return { state: 'skipped', detail }
  }
}

/**
 * Errors on the node's connection are temporary while it restarts or changes role. A rejected login is not
 * retried, because one attempt per second could lock the user out.
 */
const mayPass = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'ssh.authFailed'
    ? isUndecided(error)
    : passes(error) ||
      ['swarm.quorumAtRisk', 'swarm.lastManager', 'nodeLink.otherMachine', 'cancelled'].includes(error.code))

/** The managers mark a node as down after about 15 seconds without a heartbeat. */
export function awaitingDown({ id, hostname }: SwarmNode, at: Standing): Step {
  return {
    title: `Wait until ${hostname} is down`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      // A node that did not leave would keep sending heartbeats forever.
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
          ? ended('converged', `The managers report ${hostname} as down`)
          : { state: 'running', progress: null, detail: 'Waiting for its heartbeat to time out', log: [] }
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
        return ended('superseded', `Someone else removed ${hostname}`)
      }
    },
  }
}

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
  if (leave === 'told' && untold !== true) return `${hostname} left the swarm and was removed`
  if (leave === 'replaced' || replaced === true) return `Removed the entry for ${hostname}`
  return `${hostname} was removed; run docker swarm leave --force ${where} when it can be reached`
}

async function removed(request: Promise<unknown>): Promise<void> {
  try {
    await request
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
