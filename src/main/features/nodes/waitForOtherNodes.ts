// When several nodes are drained together, waits until all are paused, so that tasks do not move between them.
import { listNodes } from '../../core/state/read/nodes.ts'
import type { StepTools } from '../../core/actions/acceptedAction.ts'
import { formatList } from '../../core/actions/consequence.ts'
import { retryRequest, type StepProgress, type Outcome, type Step } from '../../core/actions/steps.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Limits the wait, because each node is paused by a separate action that may be rejected. */
const PROGRESS_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 500

/** Waits until none of the nodes accepts tasks, or until there has been no progress for 30 seconds. */
export function waitForOtherNodesStep(together: ReadonlySet<string>): Step {
  return {
    title: `Wait until the ${together.size === 1 ? 'other node stops' : `other ${together.size} nodes stop`} accepting tasks`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      let deadline = Date.now() + PROGRESS_TIMEOUT_MS
      let previousCount = together.size
      while (!signal.aborted) {
        const result = yield* retryRequest(tools, signal, listNodes)
        if (result === null) break
        const active = result.value.filter(
          ({ id, state, availability }) => together.has(id) && state === 'ready' && availability === 'active',
        )
        if (active.length === 0) return { state: 'done', detail: 'None of these nodes accepts new tasks' }
        const names = formatList(active.map(({ hostname }) => hostname))
        const detail = `${names} still ${active.length === 1 ? 'accepts' : 'accept'} new tasks`
        if (active.length < previousCount) deadline = Date.now() + PROGRESS_TIMEOUT_MS
        if (Date.now() > deadline) return { state: 'skipped', detail }
        previousCount = active.length
        yield { detail }
        await pause(POLL_INTERVAL_MS, signal)
      }
      return { state: 'stopped' }
    },
  }
}
