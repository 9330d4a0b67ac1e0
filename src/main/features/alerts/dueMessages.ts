// Decides which messages a channel needs: new alerts, reminders and resolutions, grouped by cluster.
import type { Alert, AlertChannel, AlertRule, QuietHours } from '#shared/state/alert.ts'
import { HOUR_MS } from '#shared/util/unitSizes.ts'
import { groupByCluster, SELF, type AlertNotification } from './alertMessage.ts'
import { QUEUED, type StoredAlert } from './alertStore.ts'
import { isSameOutage } from './flapping.ts'
import type { FailingCheck, Observation } from './observation.ts'
import { isUnreachableAlert } from './problemKey.ts'

export type Channel = Omit<AlertChannel, 'usable'>

interface OpenAlert extends StoredAlert, Pick<FailingCheck, 'pinnedTo'> {
  readonly rule: AlertRule
  readonly observation: Observation
  readonly isCausedByTasks: boolean
}

export interface ClusterAlerts {
  readonly cluster: { readonly id: string; readonly name: string }
  readonly firing: readonly OpenAlert[]
  /** Resolved alerts for which at least one channel still needs the "resolved" message. */
  readonly resolved: readonly StoredAlert[]
}

export interface DueMessage {
  readonly cluster: ClusterAlerts['cluster']
  readonly state: 'firing' | 'resolved'
  readonly notifications: readonly AlertNotification[]
}

/**
 * How long to wait for further alerts before sending a group. One outage often raises several alerts in
 * succession.
 */
const GROUP_WAIT_MS = 10_000
/** The maximum time that the first alert of a group waits for further alerts. */
const MAX_GROUP_WAIT_MS = 30_000
/** How long to delay a "resolved" message, so that it can be grouped with other resolutions. */
const RESOLVED_GROUP_WAIT_MS = 2 * 60_000
/** A service that starts to wait for a node later than this after the node's alert gets its own message. */
const NODE_EFFECTS_MS = 5 * 60_000

/**
 * Returns true if sending should wait for more alerts. `times` holds the firing times of the pending alerts.
 */
export function isStillGrouping(times: readonly number[], now: number): boolean {
  const ages = times.map((time) => Math.abs(now - time))
  return ages.length > 0 && Math.min(...ages) < GROUP_WAIT_MS && Math.max(...ages) < MAX_GROUP_WAIT_MS
}

/** `added` has the IDs of the alerts that have just become due. The caller must mark them as queued. */
export function findDueMessages(
  all: readonly ClusterAlerts[],
  channel: Channel,
  now: number,
  isSentByHost: (alert: Alert) => boolean,
): { messages: DueMessage[]; added: number[] } {
  const sentAt = ({ told }: StoredAlert): string | undefined => told[channel.id]
  const open = all.flatMap(({ firing }) => firing)
  const sent = open.filter((each) => Boolean(sentAt(each)))
  const subscribed = open.filter(
    ({ rule, alert }) =>
      rule.channels.includes(channel.id) && !isQuiet(channel.quiet, alert, now) && !isSentByHost(alert),
  )
  const isCovered = createCoverageCheck(sent)
  const added = subscribed.filter(
    (each) => sentAt(each) === undefined && each.observation === 'failing' && !isCovered(each),
  )
  const firing: AlertNotification[] = [
    ...subscribed.filter((each) => sentAt(each) === QUEUED && !isOutdated(each, now)),
    ...added,
    ...subscribed.flatMap((each) =>
      needsReminder(each, sentAt(each), now) ? { ...each, isReminder: true } : [],
    ),
  ]
  const resolved = all
    .flatMap((each) => each.resolved)
    .filter((each) => sentAt(each) !== undefined && !isQuiet(channel.quiet, each.alert, now))
    .map((each) => ({ ...each, isMissed: sentAt(each) === QUEUED }))
    .filter(({ alert, isMissed }) => (isMissed ? !isSentByHost(alert) : alert.heldUntil === undefined))

  const toMessages = (state: DueMessage['state'], notifications: readonly AlertNotification[]) =>
    [...groupByCluster(notifications)].map(([id, group]) => ({
      cluster: all.find(({ cluster }) => cluster.id === id)?.cluster ?? SELF,
      state,
      notifications: group,
    }))
  const mayFireMore = ({ notifications }: DueMessage): boolean =>
    isStillGrouping(
      notifications.flatMap(({ alert, isReminder }) => (isReminder ? [] : Date.parse(alert.since))),
      now,
    )
  const mayResolveMore = ({ cluster, notifications }: DueMessage): boolean => {
    const wasUnreachable = notifications.some(({ alert }) => isUnreachableAlert(alert))
    return (
      sent.some(
        ({ alert }) => alert.connectionId === cluster.id || (wasUnreachable && isUnreachableAlert(alert)),
      ) &&
      notifications.every(({ alert }) => now - Date.parse(alert.resolvedAt ?? '') < RESOLVED_GROUP_WAIT_MS)
    )
  }
  return {
    added: added.map(({ alert }) => alert.id),
    messages: [
      ...toMessages('firing', firing).filter((each) => !mayFireMore(each)),
      ...toMessages('resolved', resolved).filter((each) => !mayResolveMore(each)),
    ],
  }
}

/** If a problem ended while its message was delayed, the late "resolved" message reports it instead. */
const isOutdated = ({ alert, observation }: OpenAlert, now: number): boolean =>
  observation === 'ok' && now - Date.parse(alert.since) > MAX_GROUP_WAIT_MS

/** An alert needs no message while the channel has one about the same outage that is at least as severe. */
function createCoverageCheck(sent: readonly OpenAlert[]): (open: OpenAlert) => boolean {
  const bySubject = Map.groupBy(sent, ({ alert }) => alert.link?.id)
  const followsOutageOf = (nodeId: string, { since }: Alert): boolean =>
    (bySubject.get(nodeId) ?? []).some(
      ({ key, alert }) =>
        key.endsWith(' nodeDown') &&
        alert.severity === 'critical' &&
        Date.parse(since) - Date.parse(alert.since) < NODE_EFFECTS_MS,
    )
  return ({ key, alert, isCausedByTasks, pinnedTo }) =>
    (pinnedTo !== undefined && followsOutageOf(pinnedTo, alert)) ||
    (bySubject.get(alert.link?.id) ?? []).some(
      (other) =>
        other.alert.connectionId === alert.connectionId &&
        (other.alert.severity === 'critical' || alert.severity !== 'critical') &&
        (isSameOutage(key, other.key, isCausedByTasks) ||
          isSameOutage(other.key, key, other.isCausedByTasks)),
    )
}

function needsReminder(
  { rule, alert: { heldUntil = '' }, observation }: OpenAlert,
  sentAt: string | undefined,
  now: number,
): boolean {
  if (!sentAt || observation === 'ok' || observation === 'removed') return false
  if (sentAt < heldUntil && Date.parse(heldUntil) <= now) return true
  return rule.remindHours > 0 && now - Date.parse(sentAt) >= rule.remindHours * HOUR_MS
}

export function isQuiet(
  quiet: QuietHours | null,
  { severity }: Pick<Alert, 'severity'>,
  now: number,
): boolean {
  if (quiet === null || (quiet.exceptCritical && severity === 'critical')) return false
  const time = new Date(now).toLocaleTimeString('en-GB', { timeZone: quiet.timeZone, timeStyle: 'short' })
  return quiet.from <= quiet.to
    ? time >= quiet.from && time < quiet.to
    : time >= quiet.from || time < quiet.to
}
