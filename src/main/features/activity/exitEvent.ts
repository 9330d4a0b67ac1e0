// Builds the activity event for an unexpected task exit. Consecutive exits share one event.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { Exit } from '#core/state/health/restarts.ts'

export interface ExitEventContext {
  readonly service: { readonly id: string; readonly name: string }
  /** The time of the exit on this computer's clock, in milliseconds since 1970. */
  readonly at: number
  readonly node: string | undefined
  /** The event for the service's recent failures, if there is one. This exit is merged into that event. */
  readonly series: SwarmEvent | null
}

/** Example text: `failed 38 times in 1 h, last: exited with code 137 (killed) after 43 s on node1`. */
export function toExitEvent(exit: Exit, { service, at, node, series }: ExitEventContext): SwarmEvent {
  const times = Number(series?.attributes['times'] ?? 0) + 1
  const since = series?.attributes['since'] ?? new Date(at).toISOString()
  const description = describeExit(exit, node)
  const summary = `failed ${times} times in ${formatRuntime(at - Date.parse(since))}`
  return {
    id: series?.id ?? `exit-${exit.taskId}`,
    at: new Date(at).toISOString(),
    type: 'task',
    action: 'exit',
    actorId: service.id,
    actorName: service.name,
    text: times === 1 ? description : `${summary}, last: ${description}`,
    tone: 'bad',
    attributes: {
      since,
      times: String(times),
      task: exit.name,
      ...(times > 1 && { summary, last: description }),
    },
  }
}

function describeExit({ ran, why, cause, startedAt, at }: Exit, node: string | undefined): string {
  const on = node === undefined ? '' : ` on ${node}`
  const after = startedAt === null ? '' : ` after ${formatRuntime(at - startedAt)}`
  if (typeof cause === 'object') return `exited with code ${cause.code}${after}${on}`
  if (cause === 'outOfMemory') return `ran out of memory${after}${on}`
  if (cause === 'completed') return `exited on its own (exit code 0)${after}${on}`
  const reason = why.charAt(0).toLowerCase() + why.slice(1)
  return `${ran ? 'stopped' : 'could not start'}${after}${on}: ${reason}`
}

/** For example, `43 s`, `12 min` or `3 h`. */
function formatRuntime(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1000))
  return seconds < 120 ? `${seconds} s` : formatRoughDuration(ms)
}
