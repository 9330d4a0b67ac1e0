// Deploys, restores, stops, starts and removes stacks.
import type { ActionOf } from '#shared/actions/index.ts'
import { type PreviewBody, defineAction } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { adoptStack } from './adoptStack.ts'
import { deployNewest, deployNewestPreview } from './autoDeploy/deployLatestCommit.ts'
import { deployPreview, introducePlan, planConsequences } from './deploy/deployPreview.ts'
import { deployStack } from './deploy/deployStack.ts'
import { removeStack } from './removal/removeStack.ts'
import { stackRemovalPreview } from './removal/stackRemovalPreview.ts'
import { planRestore, rollBackStack } from './deploy/rollBackStack.ts'
import type { StackActionTools } from './plan/stackActionTools.ts'
import { shareHistory } from './shareHistory.ts'
import { startStack } from './startStack.ts'
import { stopStack } from './stopStack.ts'
import { buildStack } from './deploy/buildStack.ts'

const deploy = defineAction<'stack.deploy', StackActionTools>({
  preview: (action, { engine, tools, signal }) =>
    deployPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => deployStack(engine, action, tools, signal),
})

const newest = defineAction<'stack.deployNewest', StackActionTools>({
  preview: (action, { tools, signal }) => deployNewestPreview(action, tools, signal),
  run: (action, { engine, tools, signal }) => deployNewest(engine, action, tools, signal),
})

const restore = defineAction<'stack.restore', StackActionTools>({
  preview: (action, { engine, tools, signal }) =>
    restorePreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => rollBackStack(engine, action, tools, signal),
})

const remove = defineAction<'stack.remove', StackActionTools>({
  propose: async ({ stack }, { tools, signal }) => {
    const { services } = await tools.clusterState(signal)
    return { removedIds: [...services.values()].flatMap((each) => (each.stack === stack ? each.id : [])) }
  },
  preview: (action, { engine, tools, signal }) =>
    stackRemovalPreview(engine, () => tools.clusterState(signal), action, tools, signal),
  run: (action, { engine, tools, signal }) => removeStack(engine, action, tools, signal),
})

export const stackActions = {
  'stack.adopt': adoptStack,
  'stack.build': buildStack,
  'stack.deploy': deploy,
  'stack.deployNewest': newest,
  'stack.restore': restore,
  'stack.stop': stopStack,
  'stack.start': startStack,
  'stack.remove': remove,
  'swarm.shareHistory': shareHistory,
}

/**
 * Previews a rollback by comparing the revision's files with the running stack.
 * Throws AppError `stack.revisionNotFound` if the revision does not exist. Planning errors are
 * passed on.
 */
async function restorePreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: ActionOf<'stack.restore'>,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { targetRevision, pendingPlan } = await planRestore(engine, action, tools, await getState(), signal)
  const { number } = targetRevision.revision
  return {
    title: `Roll back to revision ${number} of ${action.stack}?`,
    intro: introducePlan(pendingPlan.plan),
    consequences: planConsequences(pendingPlan.plan),
    dataRisks: pendingPlan.plan.dataRisks,
    outageRisks: pendingPlan.plan.outageRisks,
    commands: pendingPlan.plan.commands,
    confirm: `Roll back to revision ${number}`,
    destructive: pendingPlan.plan.items.some(({ verb }) => verb === 'remove'),
    note: 'The files are deployed as a new revision, so you can undo this with another rollback.',
  }
}
