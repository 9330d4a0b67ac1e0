// Determines when a cluster became unhealthy. The alert store also covers the time before this process started.
// It is queried once per problem, not for every summary.
import type { LiveGlance } from '../../core/state/health/glance.ts'
import type { AlertBook } from './alertBook.ts'

/** An ISO timestamp, or null if the cluster is healthy or has not been connected. */
export type TroubleSince = (glance: Omit<LiveGlance, 'figures'>) => string | null

export function troubleSince(book: Pick<AlertBook, 'lasting'>, now = () => new Date()): TroubleSince {
  const known = new Map<string, { readonly about: string; readonly since: string }>()
  return ({ connectionId, link, problem, worst }) => {
    if (link.state === 'failed' || link.state === 'reconnecting') return link.lastLiveAt ?? link.since
    if (link.state !== 'connected') return null
    const about = problem?.code ?? (worst === null ? null : (worst.link?.id ?? worst.subject ?? 'cluster'))
    if (about === null) {
      known.delete(connectionId)
      return null
    }
    const before = known.get(connectionId)
    if (before?.about === about) return before.since
    // A crashing service cycles through several findings, so match alerts by subject only.
    const told = [...book.lasting(connectionId)].flatMap(([key, { alert }]) => {
      const [, subject, finding] = key.split(' ')
      return subject === about && finding !== undefined ? [alert.since] : []
    })
    const since = told.sort()[0] ?? now().toISOString()
    known.set(connectionId, { about, since })
    return since
  }
}
