// When nodes are drained together, none may release its tasks while another would still accept them.
import { listNodes } from '../../core/state/read/nodes.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import { listed } from '../../core/actions/consequence.ts'
import { insist, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Each node is paused by its own action, in turn. An action can be refused, so the wait is limited. */
const patienceMs = 30_000
const everyMs = 500

/** Waits until none of the nodes accepts tasks, or until there has been no progress for 30 seconds. */
export function othersClosed(together: ReadonlySet<string>): Step {
  return {
    title: `Wait until the ${together.size === 1 ? 'other node stops' : `other ${together.size} nodes stop`} accepting tasks`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      let deadline = Date.now() + patienceMs
      let last = together.size
      while (!signal.aborted) {
        const answer = yield* insist(tools, signal, listNodes)
        if (answer === null) break
        const open = answer.value.filter(
          ({ id, state, availability }) => together.has(id) && state === 'ready' && availability === 'active',
        )
        if (open.length === 0) return { state: 'done', detail: 'None of these nodes accepts new tasks' }
        const names = listed(open.map(({ hostname }) => hostname))
        const detail = `${names} still ${open.length === 1 ? 'accepts' : 'accept'} new tasks`
        if (open.length < last) deadline = Date.now() + patienceMs
        if (Date.now() > deadline) return { state: 'skipped', detail }
        last = open.length
        yield { detail }
        await pause(everyMs, signal)
      }
      return { state: 'stopped' }
    },
  }
}
