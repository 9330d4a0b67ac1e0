// Determines when a cluster became unhealthy. Uses stored alerts, because the problem may have begun before Swarmdeck started.
// The alert store is queried once per problem, not for every cluster summary.
import type { LiveSummary } from '../../core/state/health/clusterSummary.ts'
import type { AlertStore } from './alertStore.ts'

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
    const about = problem?.code ?? (worst === null ? null : (worst.link?.id ?? worst.subject ?? 'cluster'))
    if (about === null) {
      cache.delete(connectionId)
      return null
    }
    const cached = cache.get(connectionId)
    if (cached?.about === about) return cached.since
    // The kind of health finding keeps changing while a service crashes repeatedly. Match alerts only by the
    // affected object.
    const startTimes = [...store.listFiring(connectionId)].flatMap(([key, { alert }]) => {
      const [, subject, finding] = key.split(' ')
      return subject === about && finding !== undefined ? [alert.since] : []
    })
    const since = startTimes.sort()[0] ?? now().toISOString()
    cache.set(connectionId, { about, since })
    return since
  }
}
