// Unexpected failures of the last day: one row per service or node, newest first.
import type { SwarmEvent } from '../../../shared/model/cluster.ts'

export interface Failure {
  readonly event: SwarmEvent
  /** The service or node has recovered. */
  readonly isSolved: boolean
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs

/**
 * @param events newest first
 * @param isHealthy whether the event's service or node is healthy now
 */
export function recentFailures(
  events: readonly SwarmEvent[],
  isWell: (event: SwarmEvent) => boolean,
  now: number,
): readonly Failure[] {
  const seen = new Set<string>()
  return events.flatMap((event) => {
    const age = now - Date.parse(event.at)
    if (event.tone !== 'bad' || age > dayMs || seen.has(event.actorId)) return []
    seen.add(event.actorId)
    const isSolved = isWell(event)
    return isSolved && age > hourMs ? [] : [{ event, isSolved }]
  })
}
