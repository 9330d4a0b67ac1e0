// Since when a cluster is in trouble: the book of alerts knows it from before this program started. It is asked once for each
// trouble, not for each glance.
import type { LiveGlance } from '../../core/state/health/glance.ts'
import type { AlertBook } from './alertBook.ts'

/** ISO time; null where the cluster is well, or nobody asked for it. */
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
    // A service that crashes is told in several ways in turn: what lasts is the trouble with it.
    const told = [...book.lasting(connectionId)].flatMap(([key, { alert }]) => {
      const [, subject, finding] = key.split(' ')
      return subject === about && finding !== undefined ? [alert.since] : []
    })
    const since = told.sort()[0] ?? now().toISOString()
    known.set(connectionId, { about, since })
    return since
  }
}
