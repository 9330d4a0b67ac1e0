// What going back to a revision would do: the plan of its files against what is live.
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { planConsequences } from './deployPreview.ts'
import { planRestore } from './restoreStack.ts'
import type { StackActionTools } from './tools.ts'

/** Errors: `stack.revisionNotFound`, those of planning. */
export async function restorePreview(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  action: ActionOf<'stack.restore'>,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { kept, held } = await planRestore(engine, action, tools, await picture(), signal)
  const { number } = kept.revision
  return {
    title: `Go back to revision ${number} of ${action.stack}?`,
    intro: `Its files of then are deployed again; that becomes a new revision.${kept.document.secretFiles.length > 0 ? ' Services get the secrets that the files name, with what those hold now.' : ''}`,
    consequences: planConsequences(held.plan),
    dataRisks: held.plan.dataRisks,
    commands: held.plan.commands,
    confirm: `Go back to revision ${number}`,
    destructive: held.plan.items.some(({ verb }) => verb === 'remove'),
    typedName: null,
    note: 'Can be undone by going back again.',
  }
}
