// Rolls a stack back to an earlier revision. It deploys the plan that the user reviewed, or creates a plan
// if the action does not name one.
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { mayReadFolder } from '../folders/folderFiles.ts'
import { planRevision } from '../plan/planRollback.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { startDeploy, deployPlan } from './deployStack.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { deployInTurn } from './deployInTurn.ts'

export type RestoreAction = ActionOf<'stack.restore'>

/**
 * Throws AppError `stack.revisionNotFound` if the revision does not exist, `stack.planGone` if the plan has expired,
 * and `stack.blocked` if the plan has errors. Errors from planning and deploying are passed on.
 */
export async function rollBackStack(
  engine: Engine,
  action: RestoreAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { plan, ...rest } = action
  // Pass the action without its plan ID (`rest`), so that the recorded action can be run again. A plan can be
  // deployed only once, so a rerun must create a new plan.
  if (plan !== undefined)
    return deployPlan(
      engine,
      tools.stacks.plans.get(plan, tools.connection.id, action.stack),
      rest,
      tools,
      signal,
    )
  return deployInTurn(
    { stack: action.stack, action: rest },
    { engine, tools, signal },
    async (current, each, turn) => {
      const { pendingPlan } = await planRestore(current, action, tools, await tools.clusterState(each), each)
      return startDeploy(current, pendingPlan, rest, { tools, turn }, each)
    },
  )
}

export const planRestore = (
  engine: Engine,
  { stack, revision, domains, restoresAddresses }: RestoreAction,
  tools: StackActionTools,
  state: ClusterState,
  signal: AbortSignal,
): Promise<{ readonly targetRevision: StoredRevision; readonly pendingPlan: PendingPlan }> =>
  planRevision(
    { engine, state, logins: tools.logins, stacks: tools.stacks },
    {
      connectionId: tools.connection.id,
      stack,
      revision,
      domains,
      restoresAddresses,
      unreviewed: tools.caller.ruleId !== undefined,
      mayReadFolder: tools.caller.ruleId === undefined && mayReadFolder(tools.caller),
    },
    signal,
  )
