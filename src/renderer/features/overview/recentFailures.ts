// Selects the latest failure of each service or node, newest first. Failures are listed for a day, or for an
// hour if the service or node has recovered.
import type { SwarmEvent } from '../../../shared/state/cluster.ts'

export interface Failure {
  readonly event: SwarmEvent
  /** True if the service or node has recovered. */
  readonly isResolved: boolean
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/**
 * @param events newest first
 * @param isHealthy whether the event's service or node is healthy now
 */
export function recentFailures(
  events: readonly SwarmEvent[],
  isHealthy: (event: SwarmEvent) => boolean,
  now: number,
): readonly Failure[] {
  const seen = new Set<string>()
  return events.flatMap((event) => {
    const age = now - Date.parse(event.at)
    if (event.tone !== 'bad' || age > DAY_MS || seen.has(event.actorId)) return []
    seen.add(event.actorId)
    const isResolved = isHealthy(event)
    return isResolved && age > HOUR_MS ? [] : [{ event, isResolved }]
  })
}
