// Several nodes that are emptied together: none may let go of its tasks while another would still take them.
import { listNodes } from '../../core/state/read/nodes.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import { listed } from '../../core/actions/consequence.ts'
import { insist, type Glimpse, type Outcome, type Step } from '../../core/actions/steps.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Each is closed by its own action, one after the other; one that was refused is not waited for longer. Milliseconds. */
const patienceMs = 30_000
const everyMs = 500

/** Until none of these nodes takes new tasks any more, or none was closed for half a minute. GET /nodes. */
export function othersClosed(together: ReadonlySet<string>): Step {
  return {
    title: `Wait until the ${together.size === 1 ? 'other node takes' : `other ${together.size} nodes take`} nothing new either`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      let deadline = Date.now() + patienceMs
      let last = together.size
      while (!signal.aborted) {
        const answer = yield* insist(tools, signal, listNodes)
        if (answer === null) break
        const open = answer.value.filter(
          ({ id, state, availability }) => together.has(id) && state === 'ready' && availability === 'active',
        )
        if (open.length === 0) return { state: 'done', detail: 'None of them takes what leaves another' }
        const names = listed(open.map(({ hostname }) => hostname))
        const detail = `${names} still ${open.length === 1 ? 'takes' : 'take'} new tasks`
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
