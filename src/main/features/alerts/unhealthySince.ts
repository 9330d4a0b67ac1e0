// Determines when a cluster became unhealthy. The time comes from stored alerts, because the problem may have
// begun before Swarmdeck started. The result is cached, so the database is queried only once per problem.
import type { LiveSummary } from '#core/state/health/clusterSummary.ts'
import type { AlertStore } from './alertStore.ts'
import { parseAlertKey } from './problemKey.ts'

/** An ISO timestamp, or null if the cluster is healthy or has not been connected. */
export type UnhealthySince = (summary: Omit<LiveSummary, 'figures'>) => string | null

export function trackUnhealthySince(
  store: Pick<AlertStore, 'listFiring'>,
  now = () => new Date(),
): UnhealthySince {
  const cache = new Map<string, { readonly about: string; readonly since: string }>()
  return ({ connectionId, link, problem, worst }) => {
    if (link.state === 'failed' || link.state === 'reconnecting') return link.lastLiveAt ?? link.since
    if (link.state !== 'connected') return null
    const problemKey =
      problem?.code ?? (worst === null ? null : (worst.link?.id ?? worst.subject ?? 'cluster'))
    if (problemKey === null) {
      cache.delete(connectionId)
      return null
    }
    const cached = cache.get(connectionId)
    if (cached?.about === problemKey) return cached.since
    // Match alerts by the affected object, not by the kind of problem. The kind keeps changing while a
    // service is in a crash loop.
    const startTimes = [...store.listFiring(connectionId)].flatMap(([key, { alert }]) => {
      const { objectId, kind } = parseAlertKey(key)
      return objectId === problemKey && kind !== '' ? [alert.since] : []
    })
    const since = startTimes.sort()[0] ?? now().toISOString()
    cache.set(connectionId, { about: problemKey, since })
    return since
  }
}
