import type { StepStatus } from '../../../core/actions/acceptedAction.ts'
import { withSiteGuard, type SiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'
import type { Replacement } from '../plan/replacement.ts'

/** Lists the check as a step, so that a failed conversion does not show only successful steps. */
export async function* withConversionCheck(
  updates: AsyncIterable<StepStatus>,
  conversion: ReturnType<Replacement['start']> | undefined,
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const title = 'Check the ports and routes'
  let added: StepStatus['steps'] = []
  const guard: SiteGuard | undefined =
    conversion &&
    async function* (stop) {
      added = [{ title, state: 'running', detail: '', accepted: true }]
      const verdict = yield* conversion.verify(stop)
      const isVerified = verdict?.state === 'converged' && verdict.isUnverified !== true
      const state = isVerified ? 'done' : verdict?.state === 'failed' ? 'failed' : 'skipped'
      added = [{ title, state, detail: verdict?.detail ?? '' }]
      return verdict
    }
  for await (const status of withSiteGuard(updates, guard, signal)) {
    const hasEnded = status.steps.every(({ state }) => state !== 'waiting' && state !== 'running')
    // A project that was never stopped needs no return to Compose.
    const isUntouched = hasEnded && conversion?.mayBeDown() === false
    yield { ...status, steps: [...status.steps, ...added], ...(isUntouched && { undo: null }) }
  }
}
