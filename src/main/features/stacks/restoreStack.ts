// Rolls a stack back to an earlier revision. If the user has not reviewed a plan, a new plan is created.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { PendingPlan } from './pendingPlans.ts'
import { planRevision } from './planRevision.ts'
import type { StoredRevision } from './revisionTable.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import { deployPlan } from './deployStack.ts'
import type { StackActionTools } from './stackActionTools.ts'

export type RestoreAction = ActionOf<'stack.restore'>

/** Errors: `stack.revisionNotFound`, `stack.planGone`, `stack.blocked`, or any planning or deploy error. */
export async function restoreStack(
  engine: Engine,
  action: RestoreAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { plan, ...rest } = action
  const pending =
    plan === undefined
      ? (await planRestore(engine, action, tools, await tools.clusterState(signal), signal)).held
      : tools.stacks.plans.get(plan, tools.connection.id, action.stack)
  // A plan can be deployed only once, so omit its ID. Repeating the action then creates a new plan.
  return deployPlan(engine, pending, rest, tools, signal)
}

export const planRestore = (
  engine: Engine,
  { stack, revision }: RestoreAction,
  tools: StackActionTools,
  state: ClusterState,
  signal: AbortSignal,
): Promise<{ readonly kept: StoredRevision; readonly held: PendingPlan }> =>
  planRevision(
    { engine, state, logins: tools.logins, stacks: tools.stacks },
    { connectionId: tools.connection.id, stack, revision },
    signal,
  )
