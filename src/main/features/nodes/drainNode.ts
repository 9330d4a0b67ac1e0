// Drains a node and waits until it is empty. Can start extra tasks on other nodes first to avoid downtime.
import { AppError } from '../../../shared/errors.ts'
import { followDrain } from '../../core/actions/followDrain.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Availability, SwarmNode } from '../../../shared/model/node.ts'
import type { Accepted, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { movedMeanwhile } from '../services/index.ts'
import { nodeInCommands } from './nodeInCommands.ts'
import { listed } from '../../core/actions/consequence.ts'
import { changeNode, hostnameOf } from './rawNode.ts'
import { insist, takeSteps, watch, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { inPortions } from '../../core/jobs/inPortions.ts'
import { drainPlan, type DrainPlan } from './drainPlan.ts'
import { drainCommands, refuseMoved, type DrainAction } from './drainPreview.ts'
import { readDrainScene } from './drainScene.ts'
import { othersClosed } from './othersClosed.ts'
import { secondTasks } from './secondTasks.ts'

/**
 * Sets the node to `drain` immediately, or to `pause` while extra tasks start and until the other nodes being
 * drained stop accepting tasks. Errors: `engine.conflict` if the availability no longer matches `from`.
 */
export async function drainNode(
  engine: Engine,
  action: DrainAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const scene = await readDrainScene(engine, await tools.picture(signal), action, signal)
  const { node, together } = scene
  const { id, hostname, availability: was } = node
  refuseMoved(node, action.from)
  const plan = await inPortions(drainPlan(scene))
  const scaleUps = action.scaleUpFirst && was !== 'drain' ? plan.scaleUps : []
  const isAtOnce = was === 'drain' || (scaleUps.length === 0 && together.size === 0)
  const first: Availability = isAtOnce ? 'drain' : 'pause'
  if (was !== first) await setAvailability(engine, node, first, was, signal)
  const second = scaleUps.length === 0 ? null : secondTasks(scaleUps, tools.secondTasks)
  const at: Standing = { now: first === 'pause' ? `${hostname} is paused` : `${hostname} is set to drain` }
  const steps: Step[] = isAtOnce
    ? [
        already(
          `Drain ${hostname}`,
          was === 'drain' ? 'It was already set to drain' : 'It accepts no new tasks',
        ),
        waiting(node, plan, at),
      ]
    : [
        already(`Pause ${hostname}`, 'It accepts no new tasks'),
        ...(together.size === 0 ? [] : [othersClosed(together)]),
        ...(second?.before ?? []),
        draining(node, at),
        waiting(node, plan, at),
        ...(second === null ? [] : [second.after]),
      ]
  const closing = {
    done: () => at.now,
    standing: () => [at.now, second?.standing() ?? ''].filter(Boolean).join(', and '),
  }
  return {
    target: { kind: 'node', id, name: hostname },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: action.scaleUpFirst
      ? plan.leftOut.map(({ name, why }) => `${name} is not scaled up first: ${why}`)
      : [],
    // Omits `from`, so that undo works whether the node ended up paused or drained.
    undo: was === 'drain' ? null : { kind: 'node.availability', node: id, availability: was },
    action: { ...action, node: hostname, from: was },
    commands: drainCommands(nodeInCommands(node, scene.nodes.values()), scaleUps),
    ...(isAtOnce ? {} : unpauseOnQuit(node)),
  }
}

/** For an operation that pauses a node before it drains it. @param node as it was before the operation */
export function unpauseOnQuit(node: SwarmNode): Pick<Accepted, 'leftovers' | 'revertOnQuit'> {
  const { id, hostname, availability } = node
  if (availability !== 'active') return {}
  let mayBePaused = true
  return {
    revertOnQuit: async (engine, signal) => {
      const isPaused = (await listNodes(engine, signal)).some(
        (each) => each.id === id && each.availability === 'pause',
      )
      if (isPaused) await setAvailability(engine, node, 'active', 'pause', signal)
      mayBePaused = false
      return isPaused ? `${hostname} was then set to active again` : null
    },
    leftovers: () =>
      mayBePaused
        ? [`${hostname} may still be paused; to fix it, run: docker node update --availability active ${id}`]
        : [],
  }
}

/** Shared by the steps of a drain or removal. `summary` describes the node's current state as a clause. */
export interface Standing {
  now: string
  /** The leave request could not be sent to the node. */
  untold?: boolean
  /** Its address now belongs to another server, or the server rejoined as a new node. */
  replaced?: boolean
  /** The node was demoted and is still in the swarm. */
  demoted?: boolean
}

/** Errors: `engine.conflict` if the availability no longer matches `from`. */
async function setAvailability(
  engine: Engine,
  { id }: SwarmNode,
  availability: Availability,
  from: Availability,
  signal: AbortSignal,
): Promise<void> {
  await changeNode(
    engine,
    id,
    (raw) => {
      const now = raw.Spec.Availability ?? 'active'
      // An earlier attempt may have succeeded even though its response was lost.
      if (now !== from && now !== availability) {
        throw movedMeanwhile(`The availability of ${hostnameOf(raw)}`, from, now)
      }
      return { ...raw.Spec, Availability: availability }
    },
    signal,
  )
}

/** Shows a change that Docker accepted before the steps started. */
const already = (title: string, detail: string): Step => ({
  title,
  async *take() {
    yield* []
    return { state: 'done', detail }
  },
})

function draining(node: SwarmNode, at: Standing): Step {
  return {
    title: `Drain ${node.hostname}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      try {
        const answer = yield* insist(tools, signal, (engine, limit) =>
          setAvailability(engine, node, 'drain', 'pause', limit),
        )
        if (answer === null) return { state: 'stopped' }
      } catch (error) {
        return byOthers(error, node, at)
      }
      at.now = `${node.hostname} is set to drain`
      return { state: 'done', detail: 'Its tasks are moving to other nodes' }
    },
  }
}

export function waiting(node: SwarmNode, { moves }: DrainPlan, at: Standing): Step {
  return {
    title: `Wait until ${node.hostname} is empty`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      try {
        const ended = yield* watch(tools, signal, followDrain(node.id))
        if (ended === null) return { state: 'stopped' }
        if (ended.state !== 'converged') {
          at.now = ended.detail
          return { state: 'superseded', detail: ended.detail }
        }
        if (ended.progress !== null) yield { detail: ended.detail, progress: ended.progress }
        const waits = withoutPlace(tools)
        const rest =
          waits.length === 0
            ? ''
            : `; ${listed(waits)} ${waits.length === 1 ? 'is' : 'are'} waiting for a suitable node`
        at.now = `${ended.detail}${rest}`
        return { state: 'done', detail: at.now }
      } catch (error) {
        return byOthers(error, node, at)
      }
    },
  }

  /** Services that left this node and have a task that cannot be scheduled. */
  function withoutPlace(tools: StepTools): string[] {
    const pending = [...tools.state().tasks.values()].filter(
      ({ phase, error }) => phase === 'pending' && error !== null,
    )
    return moves
      .filter(
        ({ service, fate }) => fate === 'moves' && pending.some(({ serviceId }) => serviceId === service.id),
      )
      .map(({ service }) => service.name)
  }
}

/** It is not a failure if someone else removed the node or changed its availability. Rethrows other errors. */
function byOthers(error: unknown, { hostname }: SwarmNode, at: Standing): Outcome {
  if (!(error instanceof AppError)) throw error
  if (error.code !== 'engine.notFound' && error.code !== 'engine.conflict') throw error
  const isGone = error.code === 'engine.notFound'
  at.now = isGone ? `${hostname} is no longer in the swarm` : error.message
  if (isGone) at.demoted = false
  return { state: 'superseded', detail: at.now }
}
