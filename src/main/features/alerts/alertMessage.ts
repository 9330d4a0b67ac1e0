// Formats the alerts of one cluster as a message, with text for people and structured data for scripts.
import { NO_CLUSTER, type Alert } from '../../../shared/state/alert.ts'

export interface Message {
  readonly cluster: string
  readonly state: 'firing' | 'resolved' | 'test'
  /** The chat text: a summary line, plus one line per alert if there are several. */
  readonly text: string
  /** Link to the Alerts page. Null if the channel has no Swarmdeck URL. */
  readonly url: string | null
  readonly alerts: readonly Pick<
    Alert,
    'ruleName' | 'severity' | 'text' | 'because' | 'remedy' | 'link' | 'since' | 'endedAt'
  >[]
  /** The total number of alerts. The `alerts` list is truncated if there are too many. */
  readonly total: number
}

export interface AlertNotification {
  readonly alert: Alert
  /** True if the alert was sent before and is still firing. */
  readonly isReminder?: boolean
}

/**
 * This is Discord's message length limit, the lowest of the supported chat services. Telegram allows 4,096
 * characters, Mattermost up to 16,383 and Slack 40,000.
 */
export const MAX_TEXT_LENGTH = 2_000
/** The length limit per alert, in a message that lists several alerts. */
const MAX_LINE_LENGTH = 300
const MAX_LISTED_ALERTS = 100

interface MessageContext {
  readonly cluster: { readonly id: string; readonly name: string }
  /** The URL of Swarmdeck, or empty if it is unknown. */
  readonly page: string
}

export function buildMessage(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  { cluster, page }: MessageContext,
  maxLength = MAX_TEXT_LENGTH,
): Message {
  const sorted = notifications.toSorted((one, other) => rank(one) - rank(other))
  const path = cluster.id === NO_CLUSTER ? 'settings' : `c/${encodeURIComponent(cluster.id)}/alerts`
  const url = page === '' ? null : `${page.replace(/[/#]*$/, '')}/#/${path}`
  const prefix = `[${cluster.name}] `
  const suffix = url === null ? '' : `\n${url}`
  const body = formatBody(state, sorted, maxLength - prefix.length - suffix.length)
  return {
    cluster: cluster.name,
    state,
    text: `${prefix}${body}${suffix}`,
    url,
    alerts: sorted
      .slice(0, MAX_LISTED_ALERTS)
      .map(({ alert: { ruleName, severity, text, because, remedy, link, since, endedAt } }) => ({
        ruleName,
        severity,
        text,
        because,
        remedy,
        link,
        since,
        endedAt,
      })),
    total: sorted.length,
  }
}

/**
 * Sort order, by priority: new alerts before reminders, critical before other severities, and nodes before
 * services.
 */
const rank = ({ alert: { severity, link }, isReminder = false }: AlertNotification): number =>
  (isReminder ? 4 : 0) + (severity === 'critical' ? 0 : 2) + (link?.kind === 'service' ? 1 : 0)

function formatBody(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  maxLength: number,
): string {
  const [first] = notifications
  if (first === undefined) return ''
  if (notifications.length === 1) {
    if (state === 'resolved')
      return truncate(`Resolved after ${formatDuration(first.alert)}: ${first.alert.text}`, maxLength)
    const since = ` (since ${formatTime(first.alert.since)})`
    return `${truncate(formatAlert(first), maxLength - since.length)}${since}`
  }
  const since = notifications
    .map(({ alert }) => alert.since)
    .reduce((one, other) => (one < other ? one : other))
  const lines = [
    state === 'resolved'
      ? `Resolved: ${notifications.length} alerts`
      : `${notifications.length} alerts since ${formatTime(since)}`,
  ]
  let remaining = maxLength - (lines[0]?.length ?? 0)
  for (const [index, each] of notifications.entries()) {
    const text =
      state === 'resolved' ? `${each.alert.text} (${formatDuration(each.alert)})` : formatAlert(each)
    const line = `- ${truncate(text, MAX_LINE_LENGTH)}`
    const rest = `- and ${notifications.length - index} more`
    // If more alerts follow, leave space for the "and N more" line.
    const needed = line.length + 1 + (index === notifications.length - 1 ? 0 : rest.length + 1)
    if (needed > remaining) return [...lines, rest].join('\n')
    lines.push(line)
    remaining -= line.length + 1
  }
  return lines.join('\n')
}

function formatAlert({ alert: { text, because }, isReminder = false }: AlertNotification): string {
  const why = because === null ? '' : `: ${because.replaceAll(/\s+/g, ' ').replace(/\.$/, '')}`
  return `${isReminder ? 'Still firing: ' : ''}${text}${why}`
}

/** Never splits a surrogate pair, because Telegram rejects invalid Unicode. */
export const truncate = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength - 1).replace(/\p{Surrogate}$/u, '')}…`

/** Local time, such as `23:14 GMT+1`. Includes the date if it is not today. */
function formatTime(at: string): string {
  const date = new Date(at)
  const isToday = date.toDateString() === new Date().toDateString()
  return date.toLocaleString('en-GB', {
    ...(!isToday && { day: 'numeric', month: 'short' }),
    hour: '2-digit',
    minute: '2-digit',
    timeZoneName: 'short',
  })
}

/** For example, `12 min`. */
function formatDuration({ since, endedAt }: Alert): string {
  const minutes = Math.max(1, Math.round((Date.parse(endedAt ?? since) - Date.parse(since)) / 60_000))
  if (minutes < 120) return `${minutes} min`
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} d`
}

export function buildDesktopNotification(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  cluster: string,
): { title: string; body: string } {
  const [first, ...others] = notifications.toSorted((one, other) => rank(one) - rank(other))
  if (first === undefined) return { title: '', body: cluster }
  const { text, because } = first.alert
  const prefix = state === 'resolved' ? 'Resolved: ' : first.isReminder === true ? 'Still firing: ' : ''
  if (others.length > 0)
    return {
      title: `${prefix}${text}, and ${others.length} more`,
      body: `${cluster} · ${truncate(others.map(({ alert }) => alert.text).join('; '), MAX_LINE_LENGTH)}`,
    }
  return { title: `${prefix}${text}`, body: `${cluster} · ${because ?? first.alert.ruleName}` }
}
