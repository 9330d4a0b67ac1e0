// Drains a node and waits until it is empty. Can start extra tasks on other nodes first to avoid downtime.
import { AppError } from '#shared/errors.ts'
import { watchDrain } from '#core/actions/watchDrain.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { Availability, SwarmNode } from '#shared/model/swarm/node.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { staleValueError } from '../../services/index.ts'
import { getNodeReference } from '../nodeCommands.ts'
import { formatList } from '#core/actions/previewText.ts'
import { changeNode, hostnameOf } from '../nodeRequests.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { runSteps, watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { planDrain, type DrainPlan, type ScaleUp } from './drainPlan.ts'
import { drainCommands, assertAvailabilityUnchanged, type DrainAction } from './drainPreview.ts'
import { readDrainContext } from './drainContext.ts'
import { withAvailability } from '../updateLabels.ts'
import { findMissingImages } from './missingImages.ts'
import { waitForOtherNodesStep } from './waitForNodesToPause.ts'
import { createTemporaryScaleUp } from './temporaryScaleUp.ts'

/**
 * Drains the node. The drain may first have to wait for extra replicas to start, or for other nodes in the
 * same drain to stop accepting tasks. The node is paused during that wait.
 * Throws AppError `engine.conflict` if the node's availability is no longer `action.from`.
 */
export async function drainNode(
  engine: Engine,
  action: DrainAction,
  tools: ActionTools,
  signal: AbortSignal,
  mayScaleUp: (scaleUp: ScaleUp) => boolean = () => true,
): Promise<AcceptedAction & { readonly follow: { readonly kind: 'steps' } }> {
  const context = await readDrainContext(engine, await tools.clusterState(signal), action, signal)
  const { node, together } = context
  const { id, hostname, availability: previous } = node
  assertAvailabilityUnchanged(node, action.from)
  const plan = await runInSlices(planDrain(context))
  const missingImages = await findMissingImages(plan, tools, signal)
  const scaleUps = action.scaleUpFirst && previous !== 'drain' ? plan.scaleUps.filter(mayScaleUp) : []
  const isImmediate = previous === 'drain' || (scaleUps.length === 0 && together.size === 0)
  const initialAvailability: Availability = isImmediate ? 'drain' : 'pause'
  if (previous !== initialAvailability)
    await setAvailability(engine, node, initialAvailability, previous, signal)
  const scaleUp = scaleUps.length === 0 ? null : createTemporaryScaleUp(scaleUps, tools.replicaJournal)
  const status: NodeOperationStatus = {
    summary: initialAvailability === 'pause' ? `${hostname} is paused` : `${hostname} is set to drain`,
  }
  const steps: Step[] = isImmediate
    ? [
        completedStep(
          `Drain ${hostname}`,
          previous === 'drain' ? 'The node was already set to drain' : 'The node accepts no new tasks',
        ),
        waitUntilEmptyStep(node, plan, status),
      ]
    : [
        completedStep(`Pause ${hostname}`, 'The node accepts no new tasks'),
        ...(together.size === 0 ? [] : [waitForOtherNodesStep(together)]),
        ...(scaleUp?.before ?? []),
        drainStep(node, status),
        waitUntilEmptyStep(node, plan, status),
        ...(scaleUp === null ? [] : [scaleUp.after]),
      ]
  const summaries = {
    done: () => [status.summary, ...missingImages.values()].join('. '),
    describeState: () => [status.summary, scaleUp?.describeLeftovers() ?? ''].filter(Boolean).join(', and '),
  }
  return {
    target: { kind: 'node', id, name: hostname },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, summaries, each, stop) },
    warnings: action.scaleUpFirst
      ? plan.notScaled.map(({ name, why }) => `${name} will not be scaled up before the drain because ${why}`)
      : [],
    // The undo action sets no expected availability (`from`), so it works whether the node ended up paused or
    // drained.
    undo: previous === 'drain' ? null : { kind: 'node.availability', node: id, availability: previous },
    action: { ...action, node: hostname, from: previous },
    commands: drainCommands(getNodeReference(node, context.nodes.values()), scaleUps),
    ...(isImmediate ? {} : unpauseOnQuit(node)),
  }
}

/**
 * Makes the node active again if Swarmdeck quits between pausing and draining it.
 * @param node the node as it was before the operation
 */
export function unpauseOnQuit(node: SwarmNode): Pick<AcceptedAction, 'leftovers' | 'revertOnQuit'> {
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
      return isPaused ? `${hostname} was set back to active` : null
    },
    leftovers: () =>
      mayBePaused
        ? [
            `${hostname} may still be paused. To activate the node, run: docker node update --availability active ${id}`,
          ]
        : [],
  }
}

/**
 * Mutable state that the steps of a node drain or removal share. `summary` describes the node's current
 * state, for example "node3 is paused".
 */
export interface NodeOperationStatus {
  summary: string
  /** True if Swarmdeck could not ask the node to leave the swarm. */
  leaveSkipped?: boolean
  /** The server that left the swarm. It has no node ID anymore, so `nodeHost` would reject it. */
  formerHost?: Host
  /** The node's address now belongs to another server, or the server rejoined as a new node. */
  replaced?: boolean
  /** The node was demoted and is still in the swarm. */
  demoted?: boolean
}

/**
 * Throws AppError `engine.conflict` if the node's availability no longer matches `from`, which
 * means that someone else changed it.
 */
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
      const current = raw.Spec.Availability ?? 'active'
      // An earlier request may have set the new availability even though its response was lost. That is not a
      // conflict.
      if (current !== from && current !== availability) {
        throw staleValueError(`The availability of ${hostnameOf(raw)}`, from, current)
      }
      return withAvailability(raw.Spec, availability)
    },
    signal,
  )
}

/** Creates an already completed step, so that the progress view can list a change that was made up front. */
const completedStep = (title: string, detail: string): Step => ({
  title,
  async *run() {
    yield* []
    return { state: 'done', detail }
  },
})

function drainStep(node: SwarmNode, status: NodeOperationStatus): Step {
  return {
    title: `Drain ${node.hostname}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      try {
        const result = yield* retryRequest(tools, signal, (engine, timeoutSignal) =>
          setAvailability(engine, node, 'drain', 'pause', timeoutSignal),
        )
        if (result === null) return { state: 'stopped' }
      } catch (error) {
        return toSupersededOutcome(error, node, status)
      }
      status.summary = `${node.hostname} is set to drain`
      return { state: 'done', detail: 'Tasks are moving to other nodes' }
    },
  }
}

export function waitUntilEmptyStep(node: SwarmNode, { moves }: DrainPlan, status: NodeOperationStatus): Step {
  return {
    title: `Wait for tasks to leave ${node.hostname}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      try {
        const result = yield* watch(tools, signal, watchDrain(node.id))
        if (result === null) return { state: 'stopped' }
        if (result.state !== 'converged') {
          status.summary = result.detail
          return { state: 'superseded', detail: result.detail }
        }
        if (result.progress !== null) yield { detail: result.detail, progress: result.progress }
        const unscheduled = findUnscheduledServices(tools)
        const suffix =
          unscheduled.length === 0
            ? ''
            : `; ${formatList(unscheduled)} ${unscheduled.length === 1 ? 'is' : 'are'} waiting for a suitable node`
        status.summary = `${result.detail}${suffix}`
        return { state: 'done', detail: status.summary }
      } catch (error) {
        return toSupersededOutcome(error, node, status)
      }
    },
  }

  /** Names the services whose tasks were moved off this node but cannot be scheduled anywhere else. */
  function findUnscheduledServices(tools: StepTools): string[] {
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

/**
 * Returns `superseded` if someone else removed the node or changed its availability. Rethrows other errors.
 */
function toSupersededOutcome(error: unknown, { hostname }: SwarmNode, status: NodeOperationStatus): Outcome {
  if (!(error instanceof AppError)) throw error
  const isGone = isNotFound(error)
  if (!isGone && error.code !== 'engine.conflict') throw error
  status.summary = isGone ? `${hostname} is no longer in the swarm` : error.message
  if (isGone) status.demoted = false
  return { state: 'superseded', detail: status.summary }
}
