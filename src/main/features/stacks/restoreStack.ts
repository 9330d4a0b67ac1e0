// Goes back to what an earlier revision deployed: by the plan that the user saw, else by one that is made now.
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { HeldPlan } from './heldPlans.ts'
import { planRevision } from './planRevision.ts'
import type { KeptRevision } from './revisionTable.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { deployHeld } from './deployStack.ts'
import type { StackActionTools } from './tools.ts'

export type RestoreAction = ActionOf<'stack.restore'>

/** Errors: `stack.revisionNotFound`, `stack.planGone`, `stack.blocked`, those of planning and deploying. */
export async function restoreStack(
  engine: Engine,
  action: RestoreAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { plan, ...rest } = action
  const held =
    plan === undefined
      ? (await planRestore(engine, action, tools, await tools.picture(signal), signal)).held
      : tools.stacks.plans.get(plan, tools.connection.id, action.stack)
  // A plan is deployed once: whoever does the same again gets a new one.
  return deployHeld(engine, held, rest, tools, signal)
}

export const planRestore = (
  engine: Engine,
  { stack, revision }: RestoreAction,
  tools: StackActionTools,
  state: ClusterState,
  signal: AbortSignal,
): Promise<{ readonly kept: KeptRevision; readonly held: HeldPlan }> =>
  planRevision(
    { engine, state, logins: tools.logins, stacks: tools.stacks },
    { connectionId: tools.connection.id, stack, revision },
    signal,
  )
