// Rolls a stack back to an earlier revision. It deploys the plan that the user reviewed, or creates a plan
// if the action does not name one.
import type { ActionOf } from '../../../../shared/actions/index.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { planRevision } from './planRollback.ts'
import type { StoredRevision } from './revisionTable.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { AcceptedAction } from '../../../core/actions/acceptedAction.ts'
import { deployPlan } from '../deploy/deployStack.ts'
import type { StackActionTools } from '../stackActionTools.ts'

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
  const pending =
    plan === undefined
      ? (await planRestore(engine, action, tools, await tools.clusterState(signal), signal)).pendingPlan
      : tools.stacks.plans.get(plan, tools.connection.id, action.stack)
  // Pass the action without its plan ID (`rest`), so that the recorded action can be run again. A plan can be
  // deployed only once, so a rerun must create a new plan.
  return deployPlan(engine, pending, rest, tools, signal)
}

export const planRestore = (
  engine: Engine,
  { stack, revision }: RestoreAction,
  tools: StackActionTools,
  state: ClusterState,
  signal: AbortSignal,
): Promise<{ readonly targetRevision: StoredRevision; readonly pendingPlan: PendingPlan }> =>
  planRevision(
    { engine, state, logins: tools.logins, stacks: tools.stacks },
    { connectionId: tools.connection.id, stack, revision },
    signal,
  )
