// Previews a rollback by planning the revision's files against the live stack.
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { planConsequences } from './deployPreview.ts'
import { planRestore } from './restoreStack.ts'
import type { StackActionTools } from './stackActionTools.ts'

/** Errors: `stack.revisionNotFound`, or any planning error. */
export async function restorePreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: ActionOf<'stack.restore'>,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { kept: targetRevision, held: pendingPlan } = await planRestore(
    engine,
    action,
    tools,
    await getState(),
    signal,
  )
  const { number } = targetRevision.revision
  return {
    title: `Roll back to revision ${number} of ${action.stack}?`,
    intro: `Redeploys this revision’s files as a new revision.${targetRevision.document.secretFiles.length > 0 ? ' Secrets keep their current values.' : ''}`,
    consequences: planConsequences(pendingPlan.plan),
    dataRisks: pendingPlan.plan.dataRisks,
    commands: pendingPlan.plan.commands,
    confirm: `Roll back to revision ${number}`,
    destructive: pendingPlan.plan.items.some(({ verb }) => verb === 'remove'),
    typedName: null,
    note: 'You can undo this with another rollback.',
  }
}
