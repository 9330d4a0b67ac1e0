// Removes a node from the swarm: demotes it, drains it, makes it leave and deletes its entry.
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readStanding } from '../../core/docker/membership.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { nodeInCommands } from './nodeInCommands.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'
import { demotable } from './demotable.ts'
import { unpauseOnQuit, waiting, type Standing } from './drainNode.ts'
import { inPortions } from '../../core/jobs/inPortions.ts'
import { drainPlan } from './drainPlan.ts'
import { readDrainScene } from './drainScene.ts'
import { othersClosed } from './othersClosed.ts'
import { reachToLeave } from './reach.ts'
import { removeCommands } from './removePreview.ts'
import { removePlan, type RemoveAction } from './removePlan.ts'
import { awaitingDown, demoting, draining, leaving, removing } from './removeSteps.ts'

/** Changes nothing before the first step. Errors: see `planRemoval` and `checkDemotion`. */
export async function removeNode(
  engine: Engine,
  action: RemoveAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const [picture, { nodeId: connected }] = await Promise.all([
    tools.picture(signal),
    readStanding(engine, signal),
  ])
  const scene = await readDrainScene(engine, picture, action, signal)
  const { node, together } = scene
  const { id, hostname } = node
  const reach = id === connected ? null : await reachToLeave(tools, node, signal)
  const plan = removePlan(action, { ...scene, connected }, reach)
  if (plan.demote) await demotable(engine, { role: 'worker', node: id, force: action.force }, tools, signal)
  const at: Standing = { now: `${hostname} is still in the swarm` }
  const steps: Step[] = [
    ...(plan.demote ? [demoting(node, action.force, at)] : []),
    ...(plan.drain && together.size > 0 ? [draining(node, at, 'pause'), othersClosed(together)] : []),
    ...(plan.drain ? [draining(node, at), waiting(node, await inPortions(drainPlan(scene)), at)] : []),
    ...(plan.leave === 'told' ? [leaving(node, tools, action.force, at), awaitingDown(node, at)] : []),
    removing(node, action.force, plan, at),
  ].map((step) => unlessGone(step, hostname, at))
  const closing = { done: () => at.now, standing: () => standingOf(at) }
  return {
    target: { kind: 'node', id, name: hostname },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    action: { ...action, node: hostname, was: action.was ?? node.role },
    commands: removeCommands(
      nodeInCommands(node, scene.nodes.values()),
      plan,
      reach?.kind === 'reached' ? reach.address : null,
      action.force,
    ),
    ...(plan.drain && together.size > 0 ? unpauseOnQuit(node) : {}),
  }
}

/** Mentions the demotion, because otherwise the user would not know to promote the node again. */
const standingOf = ({ now, demoted }: Standing): string =>
  demoted === true ? `${now}; it was demoted to worker` : now

/** It is not a failure if someone else removes the node first. */
const unlessGone = (step: Step, hostname: string, at: Standing): Step => ({
  ...step,
  async *take(tools, signal) {
    try {
      return yield* step.take(tools, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
      at.now = `Someone else removed ${hostname}`
      at.demoted = false
      return { state: 'superseded', detail: at.now }
    }
  },
})
