// The desktop app's system notifications. They are read from the database, because another process may be
// checking the alerts.
import { NO_CLUSTER, type Alert, type AlertRule } from '#shared/state/alert.ts'
import { pause } from '#shared/util/pause.ts'
import { HOUR_MS } from '#shared/util/unitSizes.ts'
import { buildDesktopNotification, groupByCluster, SELF, type AlertNotification } from './alertMessage.ts'
import type { AlertStore } from './alertStore.ts'
import { isMuted } from './alertTracker.ts'
import { isStillGrouping } from './dueMessages.ts'
import { findRule } from './observation.ts'

const POLL_INTERVAL_MS = 5_000
/** Delays the offline notification, because Wi-Fi takes a few seconds to reconnect after sleep. */
const OFFLINE_NOTICE_DELAY_MS = 20_000

const OFFLINE_NOTICE = {
  connectionId: null,
  title: 'This computer is offline',
  body: 'Alerts for remote clusters are paused until the network is back.',
}

export interface NotificationDeps {
  readonly alertStore: AlertStore
  readonly clusters: () => ReadonlyArray<typeof SELF & { readonly isOffline?: boolean }>
  /** Such a cluster is left out, because its notifications are merged with the always-on host's. */
  readonly isWatchedByHost?: (clusterId: string) => boolean
}

export async function* watchNotifications(
  { alertStore, clusters: listClusters, isWatchedByHost }: NotificationDeps,
  signal: AbortSignal,
): AsyncGenerator<{ connectionId: string | null; title: string; body: string }> {
  let from = new Date().toISOString()
  // Count polls instead of elapsed time, to exclude time that the computer spent asleep.
  let offlinePolls = 0
  while (!signal.aborted) {
    await pause(POLL_INTERVAL_MS, signal)
    if (signal.aborted) return
    const clusters = listClusters()
    offlinePolls = clusters.some(({ isOffline }) => isOffline) ? offlinePolls + 1 : 0
    if (offlinePolls === OFFLINE_NOTICE_DELAY_MS / POLL_INTERVAL_MS) yield OFFLINE_NOTICE
    // An alert can still fire in the current millisecond.
    const now = Date.now() - 1
    const until = new Date(now).toISOString()
    const names = new Map(
      [...clusters, SELF].flatMap(({ id, name, demo }) =>
        demo || isWatchedByHost?.(id) ? [] : [[id, name] as const],
      ),
    )
    const { rules } = alertStore.settings()
    const changed = alertStore
      .listChangedSince(from)
      .filter((alert) => names.has(alert.connectionId) && !isMuted(alert))
      .map((alert) => ({ alert, at: Date.parse(alert.resolvedAt ?? alert.since) }))
      .filter(({ at }) => at <= now)
    const times = changed.map(({ at }) => at)
    if (isStillGrouping(times, now)) continue
    const reminders = [...names.keys()]
      .flatMap((id) => [...alertStore.listFiring(id).values()])
      .filter(({ key, alert }) => !isMuted(alert) && isReminderDue(alert, findRule(rules, key), from, until))
      .map(({ alert }) => ({ alert, isReminder: true }))
    const all: AlertNotification[] = [...changed, ...reminders]
    // "Resolved" comes first, so that the last notification is right if a problem went away and came back.
    for (const state of ['resolved', 'firing'] as const) {
      const notifications = all.filter(({ alert }) => (alert.endedAt === null) === (state === 'firing'))
      for (const [id, group] of groupByCluster(notifications))
        yield {
          connectionId: id === NO_CLUSTER ? null : id,
          ...buildDesktopNotification(state, group, names.get(id) ?? ''),
        }
    }
    from = until
  }
}

/** Whether an open alert's reminder, or the end of its hold, falls between `from` and `until`. */
export function isReminderDue(
  { since, heldUntil = '' }: Alert,
  rule: AlertRule | undefined,
  from: string,
  until: string,
): boolean {
  if (from < heldUntil && heldUntil <= until) return true
  if (!rule?.remindHours) return false
  const count = (time: string): number =>
    Math.floor((Date.parse(time) - Date.parse(since)) / (rule.remindHours * HOUR_MS))
  return count(until) > Math.max(0, count(from))
}
