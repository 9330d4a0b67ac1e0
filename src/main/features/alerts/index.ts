// Alert rules and notifications.
import type { Core } from '#core/core.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import type { Metrics } from '../metrics/index.ts'
import { createAppStore } from '#core/store/appStore.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { createAlertStore, type AlertStore } from './alertStore.ts'
import { Alerts, type AlertsDeps } from './alerts.ts'
import { createMuteAuditor } from './auditMutes.ts'
import { findFailures } from './failedOperations.ts'
import type { WorkCheck } from './workCheck.ts'
import { alertsHandlers } from './handlers.ts'
import type { SelfChecks } from './evaluateSelfRules.ts'
import { observeCluster } from './observeCluster.ts'
import { trackUnhealthySince } from './unhealthySince.ts'
import { alertResources, NO_CLUSTER } from '#shared/state/alert.ts'
import type { Operation } from '#shared/state/operation.ts'
import { getProblemKey } from './problemKey.ts'
import { createMuteStore } from './muteStore.ts'
import type { Connection } from '#shared/model/connection.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'

export type { AlertStore } from './alertStore.ts'
export { buildDesktopNotification, groupByCluster } from './alertMessage.ts'
export { isReminderDue } from './desktopNotifications.ts'
export { isStillGrouping } from './dueMessages.ts'
export { splitCredentials } from './channels/webhook.ts'
export { readEndpoint } from './channels/savedEndpoint.ts'
export { createEndFailuresFeature } from './endFailures.ts'
export { hasDeployRecovered, RULE_USER } from './failedOperations.ts'
export { isHarmlessFailure } from './harmlessFailures.ts'
export { isFailure, type Failure, type WorkCheck } from './workCheck.ts'
export {
  getProblemKey,
  HOST_OUTAGE_KEY,
  listKeysOfMute,
  parseProblemKey,
  parseAlertKey,
  UNREACHABLE_KEY,
} from './problemKey.ts'
export { evaluateRules, toFailureDetails } from './evaluateRules.ts'
export type { SelfCheck, SelfChecks } from './evaluateSelfRules.ts'
export { MAX_METRICS_AGE_MS, getTaskUsagePercent } from './usageLookup.ts'
export { getCapacity } from './previewRule.ts'
export { defaultAlertRules, withLegacyName } from './defaultRules.ts'
export type { UnhealthySince } from './unhealthySince.ts'

interface AlertsFeatureDeps extends Pick<AlertsDeps, 'isSentByHost' | 'isChannelOnHost' | 'isWatchedByHost'> {
  readonly metrics: Metrics
  /** Failed automation rules and unusable backup destinations. */
  readonly failedRules: (connectionId: string) => readonly WorkCheck[]
  readonly operations: () => readonly Operation[]
  readonly selfChecks: () => SelfChecks
}

export function createAlertsFeature(
  { deps, store, clusters, wake }: Core,
  { metrics, failedRules, operations, selfChecks, ...host }: AlertsFeatureDeps,
) {
  const apps = createAppStore(store.database)
  const mutes = createMuteStore(store.database)
  const listSnapshots = (connections: readonly Connection[]) =>
    connections.flatMap(({ id, name, demo, endpoint }) => {
      const state = clusters.snapshot(id)
      if (state === null) return []
      const health = state.synced ? clusterHealth(state) : null
      let cached: readonly WorkCheck[] | null = null
      const failures = (): readonly WorkCheck[] => {
        if (cached !== null) return cached
        const sources = { audit: store.audit, state, commits: apps.commits(id), operations: operations() }
        cached = [...findFailures(id, sources), ...failedRules(id)]
        return cached
      }
      return [
        {
          id,
          name,
          demo,
          isOffline: clusters.isOffline(id),
          connection: observeCluster({
            ...clusters.linkFacts(id),
            name,
            problem: state.problem,
            wasManager: !demo && store.swarms.wasManager(id),
            isDesktopEngine: getCapabilities({ endpoint }, [], deps.host === 'desktop').isLocal,
            hasLeft: () =>
              store.audit.list({ connectionId: id, limit: 20 }).find(({ outcome }) => outcome === 'converged')
                ?.what === 'swarm.leave',
          }),
          state,
          health,
          metrics: metrics.latest(id),
          failures,
          operations: () => operations().filter(({ connectionId }) => connectionId === id),
        },
      ]
    })
  const alerts = new Alerts({
    readMutes: mutes.read,
    alertStore: createAlertStore(store.database),
    ...host,
    secrets: store.secrets,
    fetch: deps.fetch ?? fetch,
    clusters: () => listSnapshots(clusters.all()),
    onNodeDown: (id, node) => metrics.probeNode(id, node),
    self: () => ({ checks: selfChecks(), isOffline: deps.isOnline?.() === false }),
    log: deps.log,
  })
  const alertStore: AlertStore = {
    ...alerts.store,
    // The always-on host and this computer exchange mutes by alert. The problem's next alert inherits them too.
    mute: (ids, until) => {
      alerts.store.mute(ids, until)
      const { rules } = alerts.store.settings()
      const open = ids.flatMap((id) => alerts.store.find(id) ?? []).filter(({ endedAt }) => endedAt === null)
      for (const [id, group] of Map.groupBy(open, ({ connectionId }) => connectionId))
        if (id !== NO_CLUSTER) mutes.set(id, new Set(group.map((each) => getProblemKey(each, rules))), until)
    },
  }
  const auditMutes = createMuteAuditor({ store, clusters })
  return {
    handlers: { alerts: alertsHandlers(alerts, alertStore, metrics, auditMutes, deps) },
    auditMutes,
    store: alertStore,
    mutes,
    findSnapshot: (id: string) => listSnapshots(clusters.all().filter((each) => each.id === id))[0],
    find: (id: string) => {
      const found = alertStore.find(Number(id))
      return found && { connectionId: found.connectionId, parts: alertResources(found) }
    },
    troubleSince: trackUnhealthySince(alertStore),
    background: (lease: Lease) => alerts.start(lease, wake),
  }
}
