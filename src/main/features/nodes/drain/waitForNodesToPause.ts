// When several nodes are drained together, this step first waits until all of them are paused. Otherwise
// tasks could move to a node that is about to be drained.
import { listNodes } from '#core/state/read/nodes.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'

/**
 * Give up if this much time passes without another node pausing. Each node is paused by a separate action,
 * which may have been rejected.
 */
const PROGRESS_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 500

/** Waits until none of the nodes accepts tasks, or until there has been no progress for 30 seconds. */
export function waitForOtherNodesStep(otherNodeIds: ReadonlySet<string>): Step {
  return {
    title: `Wait until the ${otherNodeIds.size === 1 ? 'other node stops' : `other ${otherNodeIds.size} nodes stop`} accepting tasks`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      let lastProgressMs = 0
      let previousCount = otherNodeIds.size
      for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
        const result = yield* retryRequest(tools, signal, listNodes)
        if (result === null) break
        const active = result.value.filter(
          ({ id, state, availability }) =>
            otherNodeIds.has(id) && state === 'ready' && availability === 'active',
        )
        if (active.length === 0) return { state: 'done', detail: 'None of these nodes accepts new tasks' }
        const names = formatList(active.map(({ hostname }) => hostname))
        const detail = `${names} still ${active.length === 1 ? 'accepts' : 'accept'} new tasks`
        if (active.length < previousCount) lastProgressMs = attempt.elapsedMs()
        if (attempt.elapsedMs() - lastProgressMs > PROGRESS_TIMEOUT_MS) return { state: 'skipped', detail }
        previousCount = active.length
        yield { detail }
      }
      return { state: 'stopped' }
    },
  }
}
