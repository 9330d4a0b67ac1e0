import type { StepStatus } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { DeployRun } from './deploySteps.ts'

/** Says which old services are gone, how to restore them, and which remain. */
export function explainRemovals({ pending, tools }: DeployRun, { steps, detail }: StepStatus) {
  const list = (wanted: string) =>
    steps.flatMap(
      ({ state, facts }) => (facts?.outcome === 'removed' && state === wanted && facts.services) || [],
    )
  const [gone, kept] = [list('done'), list('skipped')]
  const notes = [detail]
  if (kept.length > 0)
    notes.push(`Not removed: ${formatList(kept)}. If an old service blocks a new one, remove it first`)
  if (gone.length > 0) {
    const number = tools.stacks.revisions
      .list(pending.swarmId, pending.plan.stack)
      .find(
        ({ revision, document }) =>
          revision.outcome === 'converged' && gone.every((name) => name in document.digests),
      )?.revision.number
    const remedy = number === undefined ? 'deploy the earlier files' : `roll back to revision ${number}`
    notes.push(`Already removed: ${formatList(gone)}. To undo that, ${remedy}`)
  }
  return { detail: notes.join('. ') }
}
