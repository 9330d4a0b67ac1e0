// Decides which side sends an alert to a channel that both sides have. The host sends it whenever it can.
import { type Alert, type AlertRule } from '#shared/state/alert.ts'
import { isOpen, isSameProblem } from './mergeAlerts.ts'

/** How long this computer waits for the host to raise the same alert. The host may never see the problem. */
const HOST_GRACE_MS = 90_000
/** The host groups alerts for up to 30 seconds before it sends them. */
const HOST_SEND_MS = 45_000

export interface HostDelivery {
  /** The host's ID for the channel. */
  readonly channelId: string
  readonly rules: readonly AlertRule[]
  readonly alerts: readonly Alert[]
  /** When the host last responded, or null if it still does. */
  readonly lostAt: number | null
}

export function isSentByHost(
  alert: Alert,
  { channelId, rules, alerts, lostAt }: HostDelivery,
  now: number,
): boolean {
  const rule = rules.find(({ id }) => id === alert.ruleId)
  if (!rule?.on || !rule.channels.includes(channelId)) return false
  const isChannelFailing = alerts.some((each) => isOpen(each) && each.key === `channel ${channelId}`)
  if (isChannelFailing) return false
  const since = Date.parse(alert.since)
  const remote = alerts.find(
    (each) => isSameProblem(alert, each) && (each.endedAt === null || each.endedAt >= alert.since),
  )
  // The host does not know about failed work on this computer.
  if (remote === undefined)
    return lostAt === null && rule.when.kind !== 'failed' && now - since < HOST_GRACE_MS
  return lostAt === null || (since <= lostAt && lostAt - Date.parse(remote.since) >= HOST_SEND_MS)
}
