// Alert rules and notifications.
import { appsOf } from '../../../shared/apps/appRecord.ts'
import type { Core } from '../../core/core.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import type { Metrics } from '../metrics/index.ts'
import type { AppBook } from '../../core/store/appBook.ts'
import type { Lease } from '../../core/store/lease.ts'
import { alertBook } from './alertBook.ts'
import { Alerts } from './alerts.ts'
import { failureLastsMs, failuresOf, ruleUser, type Failure } from './failures.ts'
import { alertsHandlers } from './handlers.ts'
import type { SelfChecks } from './observe.ts'
import { troubleSince } from './troubleSince.ts'
import { alerted } from '../../../shared/model/alert.ts'

export type { AlertBook } from './alertBook.ts'
export { splitCredentials } from './deliver.ts'
export { ruleUser, type Failure } from './failures.ts'
export { oldMs, shareOf, type SelfCheck, type SelfChecks } from './observe.ts'
export { mostOf } from './preview.ts'
export { startingRules } from './startingRules.ts'
export type { TroubleSince } from './troubleSince.ts'

interface AlertsFeatureDeps {
  readonly metrics: Metrics
  readonly commits: AppBook['commits']
  /** Failed automation rules and unusable backup destinations. */
  readonly failedRules: (connectionId: string) => readonly Failure[]
  readonly selfChecks: () => SelfChecks
}

export function createAlertsFeature(
  { deps, store, clusters, wake }: Core,
  { metrics, commits, failedRules, selfChecks }: AlertsFeatureDeps,
) {
  const book = alertBook(store.database)
  const alerts = new Alerts({
    book,
    secrets: store.secrets,
    fetch: deps.fetch ?? fetch,
    clusters: () =>
      clusters.all().flatMap(({ id, name, demo }) => {
        const state = clusters.picture(id)
        if (state === null) return []
        const health = state.synced ? clusterHealth(state) : null
        let known: readonly Failure[] | null = null
        const failures = (): readonly Failure[] => {
          if (known !== null) return known
          const newest = commits(id)
          // Apps are needed only if a commit could not be deployed.
          const apps = newest.some(({ problem }) => problem !== null)
            ? appsOf(state.services.values(), state.nodes.values())
            : []
          const since = new Date(Date.now() - failureLastsMs).toISOString()
          const entries = store.audit.failed(id, since).filter(({ who }) => who !== ruleUser)
          known = [...failuresOf(entries, apps, newest), ...failedRules(id)]
          return known
        }
        return [
          {
            id,
            name,
            demo,
            isOffline: clusters.isOffline(id),
            state,
            health,
            figures: metrics.latest(id),
            failures,
          },
        ]
      }),
    self: () => ({ checks: selfChecks(), isOffline: deps.isOnline?.() === false }),
    log: deps.log,
  })
  return {
    handlers: { alerts: alertsHandlers(alerts, book, metrics, deps.confirm) },
    book,
    find: (id: string) => {
      const found = book.find(Number(id))
      return found && { connectionId: found.connectionId, parts: alerted(found) }
    },
    troubleSince: troubleSince(book),
    background: (lease: Lease) => alerts.start(() => lease.held, wake),
  }
}
