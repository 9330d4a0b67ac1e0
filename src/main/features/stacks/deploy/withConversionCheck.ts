import type { StepStatus } from '../../../core/actions/acceptedAction.ts'
import { withSiteGuard, type SiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'

/** Lists the check as a step, so that a failed conversion does not show only successful steps. */
export async function* withConversionCheck(
  updates: AsyncIterable<StepStatus>,
  verify: SiteGuard | undefined,
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const title = 'Check the ports and routes'
  let added: StepStatus['steps'] = []
  const guard: SiteGuard | undefined =
    verify &&
    async function* (stop) {
      added = [{ title, state: 'running', detail: '', accepted: true }]
      const verdict = yield* verify(stop)
      const isVerified = verdict?.state === 'converged' && verdict.isUnverified !== true
      const state = isVerified ? 'done' : verdict?.state === 'failed' ? 'failed' : 'skipped'
      added = [{ title, state, detail: verdict?.detail ?? 'Nothing to check' }]
      return verdict
    }
  for await (const status of withSiteGuard(updates, guard, signal))
    yield { ...status, steps: [...status.steps, ...added] }
}
