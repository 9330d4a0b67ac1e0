// Alert rules and notifications.
import { appsOf } from '../../../shared/apps/appStateLabels.ts'
import type { Core } from '../../core/core.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import type { Metrics } from '../metrics/index.ts'
import type { AppStore } from '../../core/store/appStore.ts'
import type { Lease } from '../../core/store/crossProcessLease.ts'
import { createAlertStore } from './alertStore.ts'
import { Alerts, type AlertsDeps } from './alerts.ts'
import { FAILURE_ALERT_DURATION_MS, findFailures, RULE_USER } from './failedOperations.ts'
import { isFailure, type Failure, type WorkCheck } from './workCheck.ts'
import { alertsHandlers } from './handlers.ts'
import type { SelfChecks } from './evaluateRules.ts'
import { trackUnhealthySince } from './unhealthySince.ts'
import { alertResources } from '../../../shared/state/alert.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import { createMuteStore } from './muteStore.ts'
import type { Connection } from '../../../shared/model/connection.ts'

export type { AlertStore } from './alertStore.ts'
export { buildDesktopNotification } from './alertMessage.ts'
export { crossesInterval, shouldReportResolution } from './alerts.ts'
export { isStillGrouping } from './notifier.ts'
export { splitCredentials } from './channels/webhook.ts'
export { readEndpoint } from './channels/savedEndpoint.ts'
export { RULE_USER } from './failedOperations.ts'
export type { Failure, WorkCheck } from './workCheck.ts'
export { getProblemKey, HOST_OUTAGE_KEY, UNREACHABLE_KEY } from './problemKey.ts'
export {
  evaluateRules,
  getFindingKey,
  toFailureDetails,
  MAX_METRICS_AGE_MS,
  getTaskUsagePercent,
  type SelfCheck,
  type SelfChecks,
} from './evaluateRules.ts'
export { getCapacity } from './previewRule.ts'
export { defaultAlertRules, withLegacyName } from './defaultRules.ts'
export type { UnhealthySince } from './unhealthySince.ts'

interface AlertsFeatureDeps extends Pick<AlertsDeps, 'isSentByHost' | 'isChannelOnHost'> {
  readonly metrics: Metrics
  readonly commits: AppStore['commits']
  /** Failed automation rules and unusable backup destinations. */
  readonly failedRules: (connectionId: string) => readonly WorkCheck[]
  readonly operations: () => readonly Operation[]
  readonly selfChecks: () => SelfChecks
}

export function createAlertsFeature(
  { deps, store, clusters, wake }: Core,
  { metrics, commits, failedRules, operations, selfChecks, isSentByHost, isChannelOnHost }: AlertsFeatureDeps,
) {
  const alertStore = createAlertStore(store.database)
  const mutes = createMuteStore(store.database)
  const listSnapshots = (connections: readonly Connection[]) =>
    connections.flatMap(({ id, name, demo }) => {
      const state = clusters.snapshot(id)
      if (state === null) return []
      const health = state.synced ? clusterHealth(state) : null
      let cached: readonly Failure[] | null = null
      const failures = (): readonly Failure[] => {
        if (cached !== null) return cached
        const newest = commits(id)
        // The list of apps is needed only if a commit failed to deploy.
        const apps = newest.some(({ problem }) => problem !== null)
          ? appsOf(state.services.values(), state.nodes.values())
          : []
        const since = new Date(Date.now() - FAILURE_ALERT_DURATION_MS).toISOString()
        const entries = store.audit.failed(id, since).filter(({ who }) => who !== RULE_USER)
        cached = [...findFailures(entries, apps, newest, operations()), ...failedRules(id)].filter(isFailure)
        return cached
      }
      return [
        {
          id,
          name,
          demo,
          isOffline: clusters.isOffline(id),
          state,
          health,
          metrics: metrics.latest(id),
          failures,
        },
      ]
    })
  const alerts = new Alerts({
    readMutes: mutes.read,
    alertStore,
    isSentByHost,
    isChannelOnHost,
    secrets: store.secrets,
    fetch: deps.fetch ?? fetch,
    clusters: () => listSnapshots(clusters.all()),
    self: () => ({ checks: selfChecks(), isOffline: deps.isOnline?.() === false }),
    log: deps.log,
  })
  return {
    handlers: { alerts: alertsHandlers(alerts, alertStore, metrics, deps) },
    store: alertStore,
    mutes,
    findSnapshot: (id: string) => listSnapshots(clusters.all().filter((each) => each.id === id))[0],
    find: (id: string) => {
      const found = alertStore.find(Number(id))
      return found && { connectionId: found.connectionId, parts: alertResources(found) }
    },
    troubleSince: trackUnhealthySince(alertStore),
    background: (lease: Lease) => alerts.start(() => lease.held, wake),
  }
}
