import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { retryDuringElection } from '#core/state/leaderElection.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import { listNodeTasks } from '#core/state/read/tasks.ts'
import { availabilityPreview, type NodeContext } from './drain/availabilityPreview.ts'
import { changeRole } from './roles/changeRole.ts'
import { checkDemotion } from './roles/checkDemotion.ts'
import { runInSlices } from '#core/jobs/runInSlices.ts'
import { drainNode } from './drain/drainNode.ts'
import { planDrain } from './drain/drainPlan.ts'
import { findMissingImages } from './drain/missingImages.ts'
import { drainPreview } from './drain/drainPreview.ts'
import { readDrainContext } from './drain/drainContext.ts'
import { moveAll } from './drain/moveAll.ts'
import { previewMoveAll } from './drain/moveAllPreview.ts'
import type { NodeTools } from './nodeTools.ts'
import { labelsPreview } from './labelsPreview.ts'
import { getNodeCommands } from './nodeCommands.ts'
import { openPort as openPortAction } from './network/openPortAction.ts'
import { testOverlay as testOverlayAction } from './network/overlay/testOverlayAction.ts'
import { readNode } from './nodeRequests.ts'
import { checkReachabilityForLeave } from './reachability.ts'
import { rebalance } from './rebalance/rebalance.ts'
import { getSkipReason, rebalancePreview } from './rebalance/rebalancePreview.ts'
import { readRebalanceContext } from './rebalance/rebalanceContext.ts'
import { removeNode } from './removal/removeNode.ts'
import { nodeRemovalPreview } from './removal/nodeRemovalPreview.ts'
import { type RoleAction, rolePreview } from './roles/rolePreview.ts'
import { findStaleAddresses, assertNoStaleAddress } from './roles/staleManagerAddress.ts'
import { mergeLabels, setAvailability, setLabels } from './updateNode.ts'
import { proposeRestarts } from '../services/index.ts'
import { allowAddress, revokeAddress } from '../firewall/index.ts'
import { mayHaveFirewallRules } from './portRestriction/nodeRemovalSteps.ts'
import { restrictPorts, unrestrictPorts } from './portRestriction/portRestrictionActions.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Proposal } from '#core/actions/proposal.ts'

async function readNodeContext(
  reference: string,
  { engine, tools, signal }: ActionContext,
): Promise<NodeContext> {
  const state = await tools.clusterState(signal)
  const node = await getNode(engine, reference, signal)
  const tasks = await listNodeTasks(engine, node.id, signal)
  return { node, tasks, nodes: state.nodes, services: state.services }
}

/** Waits for a leader election to finish, for example after a role change. */
const waitForLeader = ({ engine, signal }: ActionContext) =>
  retryDuringElection(() => listNodes(engine, signal), signal)

async function proposeNodeChange(
  reference: string,
  { engine, signal }: ActionContext,
  change: Partial<SwarmNode>,
  options: Omit<NonNullable<Proposal['node']>, 'after'> = {},
): Promise<Proposal> {
  const node = await retryDuringElection(() => getNode(engine, reference, signal), signal)
  return { node: { after: { ...node, ...change }, ...options } }
}

const availability = defineAction<'node.availability', NodeTools>({
  propose: async (action, context) =>
    action.availability === 'drain' ? proposeNodeChange(action.node, context, { availability: 'drain' }) : {},
  preview: async (action, context) => {
    // Setting the availability to `drain` has the same effect as `node.drain`.
    if (action.availability === 'drain') {
      const { node, from } = action
      return drain.preview({ kind: 'node.drain', node, from, scaleUpFirst: false, together: [] }, context)
    }
    const nodeContext = await readNodeContext(action.node, context)
    const { availability: to, from } = action
    return {
      ...availabilityPreview({ availability: to, from }, nodeContext),
      commands: getNodeCommands(action, nodeContext.node, nodeContext.nodes.values()),
    }
  },
  run: (action, { engine, signal }) => setAvailability(engine, action, signal),
})

const labels = defineAction<'node.labels'>({
  propose: async (action, context) => {
    const raw = await readNode(context.engine, action.node, context.signal)
    return proposeNodeChange(action.node, context, { labels: { ...mergeLabels(raw, action) } })
  },
  preview: async (action, context) => {
    const [raw, nodeContext] = await Promise.all([
      readNode(context.engine, action.node, context.signal),
      readNodeContext(action.node, context),
    ])
    const after = mergeLabels(raw, action)
    const resolved = { ...action, labels: { ...after }, from: nodeContext.node.labels }
    return {
      ...labelsPreview(after, nodeContext),
      commands: getNodeCommands(resolved, nodeContext.node, nodeContext.nodes.values()),
    }
  },
  run: (action, { engine, signal }) => setLabels(engine, action, signal),
})

const role = defineAction<'node.role'>({
  propose: (action, context) => proposeNodeChange(action.node, context, { role: action.role }),
  preview: async (action, { engine, tools, signal }) => {
    const state = await tools.clusterState(signal)
    const [{ id }, all] = await Promise.all([
      getNode(engine, action.node, signal),
      listNodes(engine, signal),
      checkPromotion(engine, action, tools, signal),
    ])
    const nodes = new Map(all.map((each) => [each.id, each]))
    const node = nodes.get(id) ?? (await getNode(engine, id, signal))
    const tasks = [...state.tasks.values()]
    const connectedNodeId = state.info?.nodeId ?? null
    return rolePreview(action, { node, nodes, services: state.services, tasks, connected: connectedNodeId })
  },
  run: async (action, context) => {
    await waitForLeader(context)
    const { engine, tools, signal } = context
    await Promise.all([
      checkPromotion(engine, action, tools, signal),
      checkDemotion(engine, action, tools, signal),
    ])
    return changeRole(engine, action, tools, signal)
  },
})

const drain = defineAction<'node.drain', NodeTools>({
  // With `moveTo`, the moves and the final drain are each checked when they start.
  propose: async ({ node, together, moveTo }, context) =>
    moveTo === undefined
      ? proposeNodeChange(node, context, { availability: 'drain' }, { alsoDrained: together })
      : {},
  preview: async (action, { engine, tools, signal }) => {
    const { moveTo } = action
    if (moveTo !== undefined) return previewMoveAll({ ...action, moveTo }, { engine, tools, signal })
    const context = await readDrainContext(engine, await tools.clusterState(signal), action, signal)
    const plan = await runInSlices(planDrain(context))
    return drainPreview(action, context, plan, await findMissingImages(plan, tools, signal))
  },
  run: async (action, context) => {
    await waitForLeader(context)
    const { moveTo } = action
    if (moveTo !== undefined) return moveAll({ ...action, moveTo }, context)
    return drainNode(context.engine, action, context.tools, context.signal)
  },
})

const remove = defineAction<'node.remove'>({
  propose: (action, context) =>
    proposeNodeChange(
      action.node,
      context,
      { availability: 'drain' },
      { isRemoved: true, alsoDrained: action.together },
    ),
  preview: async (action, { engine, tools, signal }) => {
    const state = await tools.clusterState(signal)
    const connectedNodeId = state.info?.nodeId ?? null
    const nodeContext = await readDrainContext(engine, state, action, signal)
    const reachability =
      nodeContext.node.id === connectedNodeId
        ? null
        : await checkReachabilityForLeave(tools, nodeContext.node, signal)
    const mayHaveRules = await mayHaveFirewallRules(nodeContext.node, reachability, tools, signal)
    return runInSlices(
      nodeRemovalPreview(action, { ...nodeContext, connected: connectedNodeId }, reachability, mayHaveRules),
    )
  },
  run: async (action, context) => {
    await waitForLeader(context)
    return removeNode(context.engine, action, context.tools, context.signal)
  },
})

const rebalanceAction = defineAction<'cluster.rebalance'>({
  propose: async (action, context) => {
    const { services } = await context.tools.clusterState(context.signal)
    const ids = [...services.values()]
      .filter((each) => action.services.includes(each.id) || action.services.includes(each.name))
      .flatMap((each) => (getSkipReason(each) === null ? each.id : []))
    return proposeRestarts(ids, context, { mayMove: true })
  },
  preview: async (action, { engine, tools, signal }) =>
    rebalancePreview(
      action,
      await readRebalanceContext(engine, await tools.clusterState(signal), action.services, signal),
    ),
  run: async (action, context) => {
    await waitForLeader(context)
    return rebalance(context.engine, action, context.tools, context.signal)
  },
})

export const nodeActions = {
  'node.availability': availability,
  'node.labels': labels,
  'node.role': role,
  'node.drain': drain,
  'node.remove': remove,
  'cluster.rebalance': rebalanceAction,
  'node.openPort': openPortAction,
  'cluster.restrictPorts': restrictPorts,
  'cluster.unrestrictPorts': unrestrictPorts,
  'cluster.allowAddress': allowAddress,
  'cluster.revokeAddress': revokeAddress,
  'cluster.testOverlay': testOverlayAction,
}

/**
 * Throws AppError `swarm.oldAddress` if the swarm has an outdated address for a manager, because the promoted
 * node could not reach that manager. `force` overrides this check.
 */
async function checkPromotion(
  engine: Engine,
  { role, force }: RoleAction,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<void> {
  if (role === 'manager' && !force) assertNoStaleAddress(await findStaleAddresses(engine, tools, signal))
}
