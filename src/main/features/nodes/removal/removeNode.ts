// Removes a node from the swarm: demotes it, drains it, makes it leave and deletes its entry.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { getNodeReference } from '../nodeCommands.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { checkDemotion } from '../roles/checkDemotion.ts'
import { unpauseOnQuit, waitUntilEmptyStep, type NodeOperationStatus } from '../drain/drainNode.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { planDrain } from '../drain/drainPlan.ts'
import { readDrainContext } from '../drain/drainContext.ts'
import { waitForOtherNodesStep } from '../drain/waitForNodesToPause.ts'
import { checkReachabilityForLeave } from '../reachability.ts'
import { removeCommands } from './nodeRemovalPreview.ts'
import { planRemoval, type RemoveAction } from './nodeRemovalPlan.ts'
import { waitUntilDownStep, demoteStep, drainStep, leaveStep, removeStep } from './nodeRemovalSteps.ts'
import { mayHaveFirewallRules, removeRulesStep, revokeNodeStep } from '../portRestriction/nodeRemovalSteps.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import type { Advice } from '#shared/state/operation.ts'

/**
 * Prepares the steps of the removal. Nothing changes until the caller runs them. Errors from `planRemoval`
 * and `checkDemotion` are passed on.
 */
export async function removeNode(
  engine: Engine,
  action: RemoveAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const [state, { nodeId: connected }] = await Promise.all([
    tools.clusterState(signal),
    readMembership(engine, signal),
  ])
  const context = await readDrainContext(engine, state, action, signal)
  const { node, together } = context
  const { id, hostname } = node
  const reachability = id === connected ? null : await checkReachabilityForLeave(tools, node, signal)
  const plan = planRemoval(action, { ...context, connected }, reachability)
  if (plan.demote)
    await checkDemotion(engine, { role: 'worker', node: id, force: action.force }, tools, signal)
  const mayHaveRules = await mayHaveFirewallRules(node, reachability, tools, signal)
  const status: NodeOperationStatus = { summary: `${hostname} is still in the swarm` }
  const warnings: string[] = []
  const open = async () => {
    if (status.formerHost !== undefined) return status.formerHost
    throw new AppError('nodeLink.none', `${hostname} is unreachable.`)
  }
  // A server that has rejoined under another node ID still needs the key.
  const revokeKeyStep = (plan.leave === 'replaced' ? null : tools.hostAccess?.())?.revokeStep(
    {
      nodeId: id,
      name: hostname,
      address: getNodeAddress(node),
      open,
      isLost: node.state === 'down' && reachability?.kind !== 'reached',
    },
    (text) => warnings.push(text),
  )
  const steps: Step[] = [
    ...(plan.demote ? [demoteStep(node, action.force, status)] : []),
    ...(plan.drain && together.size > 0
      ? [drainStep(node, status, 'pause'), waitForOtherNodesStep(together)]
      : []),
    ...(plan.drain
      ? [drainStep(node, status), waitUntilEmptyStep(node, await runInSlices(planDrain(context)), status)]
      : []),
    ...(plan.leave === 'told' ? [leaveStep(node, tools, action.force, status)] : []),
    ...(revokeKeyStep ? [revokeKeyStep] : []),
    ...(plan.leave === 'told'
      ? [...(mayHaveRules ? [removeRulesStep(node, status)] : []), waitUntilDownStep(node, status)]
      : []),
    removeStep(node, action.force, plan, status),
    ...(mayHaveRules ? [revokeNodeStep(node, tools, status)] : []),
  ].map((step) => tolerateRemovedNode(step, hostname, status))
  const summaries = {
    done: () => [status.summary, ...warnings].join('. '),
    describeState: () => describeStatus(status),
  }
  return {
    target: { kind: 'node', id, name: hostname },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, summaries, each, stop) },
    warnings: [],
    undo: null,
    advice: () =>
      node.role === 'manager'
        ? adviseThirdManager(
            [...context.nodes.values()].filter((each) => each.id !== id && !together.has(each.id)),
          )
        : [],
    action: { ...action, node: hostname, was: action.was ?? node.role },
    commands: removeCommands(
      getNodeReference(node, context.nodes.values()),
      plan,
      reachability?.kind === 'reached' ? reachability.address : null,
      action.force,
    ),
    ...(plan.drain && together.size > 0 ? unpauseOnQuit(node) : {}),
  }
}

function adviseThirdManager(remaining: readonly SwarmNode[]): Advice[] {
  if (remaining.filter(({ role }) => role === 'manager').length !== 2) return []
  const text = 'Two managers remain. If either fails, the swarm will lose quorum.'
  const worker = remaining.find(({ role, state }) => role === 'worker' && state === 'ready')
  if (worker === undefined) return [{ text: `${text} Add a third manager.` }]
  const action = {
    kind: 'node.role',
    node: worker.id,
    role: 'manager',
    from: 'worker',
    force: false,
  } as const
  return [{ text, offer: { label: `Promote ${worker.hostname}…`, action } }]
}

/**
 * Describes the node's state after an unfinished removal. The text mentions a completed demotion, because the
 * user may want to promote the node again.
 */
const describeStatus = ({ summary, demoted }: NodeOperationStatus): string =>
  demoted === true ? `${summary}; it was demoted to worker` : summary

/** Ends the step as `superseded` instead of failing if someone else has already removed the node. */
const tolerateRemovedNode = (step: Step, hostname: string, status: NodeOperationStatus): Step => ({
  ...step,
  async *run(tools, signal) {
    try {
      return yield* step.run(tools, signal)
    } catch (error) {
      if (!isNotFound(error)) throw error
      status.summary = `Someone else removed ${hostname}`
      status.demoted = false
      return { state: 'superseded', detail: status.summary }
    }
  },
})
