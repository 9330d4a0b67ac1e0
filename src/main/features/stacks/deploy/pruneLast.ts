// Removes a project's old services only after the rest of the deploy has succeeded, including its site check.
import { AppError } from '../../../../shared/errors.ts'
import type { StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import { withSiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'
import { runSteps } from '../../../core/actions/steps.ts'
import type { DeployRun } from './deploySteps.ts'
import { removeServiceStep } from './serviceSteps.ts'

export async function* withPruning(
  updates: AsyncIterable<StepStatus>,
  run: DeployRun,
  tools: StepTools,
  stop: AbortSignal,
): AsyncGenerator<StepStatus> {
  const { pending, order, requests } = run
  const removals = order.prunedLast.map((each) => removeServiceStep(run, each))
  for await (const status of updates) {
    if (status.state !== 'converged' || removals.length === 0) {
      const state = status.state === 'running' ? 'waiting' : 'skipped'
      const later = removals.map(({ title, facts }) => ({ title, facts, state, detail: '' }) as const)
      yield { ...status, steps: [...status.steps, ...later] }
      continue
    }
    // An old service with the same domain may have responded to the first check.
    const services = [...pending.services, ...order.prunedLast].map(({ name }) => name)
    const guard = await run.tools.guardSites?.({ services, neverRollBack: true }, stop)
    const summary = { done: () => status.detail, describeState: () => requests.summarize() }
    for await (const next of withSiteGuard(runSteps(removals, summary, tools, stop), guard, stop)) {
      const notes = [...new Set([status.unverified, next.unverified])].filter(Boolean)
      const isRepeated = next.unverified !== undefined && next.unverified === status.unverified
      const result = {
        detail: isRepeated ? status.detail : next.detail,
        unverified: notes.join('. ') || undefined,
      }
      yield { ...status, ...next, ...result, steps: [...status.steps, ...next.steps] }
    }
  }
}

/** Adds to a failure which old services are gone, how to restore them, and which remain. */
export async function* withRemovalNotes(
  updates: AsyncIterable<StepStatus>,
  findRevision: (services: readonly string[]) => number | undefined,
): AsyncGenerator<StepStatus> {
  let steps: StepStatus['steps'] = []
  const list = (wanted: string) =>
    steps.flatMap(
      ({ state, facts }) => (facts?.outcome === 'removed' && state === wanted && facts.services) || [],
    )
  const describe = (): string => {
    const [gone, kept] = [list('done'), list('skipped')]
    const revision = findRevision(gone)
    const remedy = revision === undefined ? 'deploy the earlier files' : `roll back to revision ${revision}`
    return [
      kept.length > 0
        ? `. Not removed: ${formatList(kept)}. If an old service blocks a new one, remove it first`
        : '',
      gone.length > 0 ? `. Already removed: ${formatList(gone)}. To undo that, ${remedy}` : '',
    ].join('')
  }
  try {
    for await (const status of updates) {
      steps = status.steps
      const hasFailed = status.state !== 'running' && status.state !== 'converged'
      yield hasFailed ? { ...status, detail: status.detail + describe() } : status
    }
  } catch (error) {
    if (!(error instanceof AppError) || list('done').length === 0) throw error
    const message = `${error.message.replace(/\.$/, '')}${describe()}.`
    throw AppError.fromData({ ...error.toData(), message })
  }
}
