// Formats the alerts of one cluster as a message, with text for people and structured data for scripts.
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import { toLine, toSentences } from '#shared/text/toSentences.ts'
import { formatAlertDuration, NO_CLUSTER, type Alert, type AlertChannel } from '#shared/state/alert.ts'
import type { StoredAlert } from './alertStore.ts'
import { isUnreachableAlert, parseAlertKey } from './problemKey.ts'

/** Takes the place of a cluster in messages about Swarmdeck itself, or about several clusters. */
export const SELF = { id: NO_CLUSTER, name: 'Swarmdeck', demo: false }

export interface Message {
  readonly cluster: string
  readonly state: 'firing' | 'resolved' | 'test'
  /** The first line is the title. */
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

export interface AlertNotification extends Pick<StoredAlert, 'alert' | 'sentAs' | 'isUnconfirmed'> {
  /** True if the alert was sent before and is still firing. */
  readonly isReminder?: boolean
  /** True if the alert ended before the channel could receive it. */
  readonly isMissed?: boolean
}

/** Returns one group per message. Clusters that are unreachable together, as without a VPN, share a group. */
export function groupByCluster<T extends AlertNotification>(notifications: readonly T[]): Map<string, T[]> {
  const unreachable = new Set(
    notifications.flatMap(({ alert }) => (isUnreachableAlert(alert) ? alert.connectionId : [])),
  )
  return Map.groupBy(notifications, ({ alert }) =>
    unreachable.size > 1 && isUnreachableAlert(alert) ? NO_CLUSTER : alert.connectionId,
  )
}

/**
 * This is Discord's message length limit, the lowest of the supported chat services. Telegram allows 4,096
 * characters, Mattermost up to 16,383 and Slack 40,000.
 */
export const MAX_TEXT_LENGTH = 2_000
/** The length limit per alert, in a message that lists several alerts. */
const MAX_LINE_LENGTH = 300
const MAX_LISTED_ALERTS = 100
const MAX_TITLE_LENGTH = 150
/** A message that is sent later than this says when the problem began or ended. */
const LATE_AFTER_MS = 5 * 60_000

interface MessageContext {
  readonly cluster: { readonly id: string; readonly name: string }
  /** The URL of Swarmdeck, or empty if it is unknown. */
  readonly page: string
  readonly channel?: Pick<AlertChannel, 'id' | 'kind'>
}

export function buildMessage(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  { cluster, page, channel }: MessageContext,
  maxLength = MAX_TEXT_LENGTH,
): Message {
  const sorted = notifications.toSorted((one, other) => rank(one) - rank(other))
  const id = sorted[0]?.alert.connectionId ?? cluster.id
  const path = id === NO_CLUSTER ? 'settings' : `c/${encodeURIComponent(id)}/alerts`
  const url = page === '' ? null : `${page.replace(/[/#]*$/, '')}/#/${path}`
  const isForScript = channel?.kind === 'webhook' || channel?.kind === 'command'
  const title = formatTitle(state, sorted, cluster.name, isForScript)
  // A command may put the text into a JSON string, in which a line break is invalid.
  const isOneLine = channel?.kind === 'command' && sorted.length === 1
  const prefix = isOneLine ? `${title}. ` : `${title}\n`
  const suffix = url === null ? '' : `\n${url}`
  const body = formatBody(state, sorted, maxLength - prefix.length - suffix.length)
  const content = `${prefix}${body}${suffix}`
  // Receivers pair messages by these fields, so a recurring problem keeps those of its first message.
  const alerts = sorted.flatMap(({ alert, sentAs }) =>
    (sentAs?.[channel?.id ?? ''] ?? [alert]).map(({ ruleName, since }) => ({ ...alert, ruleName, since })),
  )
  return {
    cluster: cluster.name,
    state,
    text: isOneLine ? toLine(content) : content,
    url,
    alerts: alerts
      .slice(0, MAX_LISTED_ALERTS)
      .map(({ ruleName, severity, text, because, remedy, link, since, endedAt }) => ({
        ruleName,
        severity,
        text,
        because,
        remedy,
        link,
        since,
        endedAt,
      })),
    total: alerts.length,
  }
}

/**
 * Sort order, by priority: new alerts before reminders, critical before other severities, and nodes before
 * services.
 */
const rank = ({ alert: { severity, link }, isReminder = false }: AlertNotification): number =>
  (isReminder ? 4 : 0) + (severity === 'critical' ? 0 : 2) + (link?.kind === 'service' ? 1 : 0)

/** Leaves out the services that a node's alert accounts for, as Overview does. */
function listCauses(notifications: readonly AlertNotification[]): AlertNotification[] {
  const affected = new Set(notifications.flatMap(({ alert }) => alert.impact?.serviceIds ?? []))
  return notifications.filter(({ alert: { key } }) => {
    const { objectId, kind } = parseAlertKey(key)
    return !affected.has(objectId) || !(isTaskProblem({ kind }) || kind === 'siteDown')
  })
}

export function splitTitle({ text }: Pick<Message, 'text'>): { title: string; body: string } {
  const [title = '', ...lines] = text.split('\n')
  return lines.length === 0 ? { title: SELF.name, body: text } : { title, body: lines.join('\n') }
}

/** For example, `Production: backup failed`. Scripts rely on the prefix in `[Production] Backup failed`. */
function formatTitle(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  cluster: string,
  isForScript = false,
): string {
  const [first, ...others] = listCauses(notifications)
  if (first === undefined) return cluster
  const { text, link, connectionId } = first.alert
  const startsWithName = (link?.kind === 'node' || link?.kind === 'service') && text.startsWith(link.name)
  const event = startsWithName
    ? text
    : text.replace(/^(?!Docker|Swarmdeck)[A-Z](?=[a-z]* )/, (letter) => letter.toLowerCase())
  const namesCluster =
    isForScript ||
    isUnreachableAlert(first.alert) ||
    connectionId === NO_CLUSTER ||
    (link === null && text.startsWith(`${cluster} `))
  const title =
    state === 'resolved'
      ? namesCluster
        ? `Resolved: ${text}`
        : `Resolved in ${cluster}: ${event}`
      : namesCluster
        ? text
        : `${cluster}: ${event}`
  return `${truncate(toLine(isForScript ? `[${cluster}] ${title}` : title), MAX_TITLE_LENGTH)}${others.length > 0 ? `, and ${others.length} more` : ''}`
}

function formatBody(
  state: 'firing' | 'resolved',
  all: readonly AlertNotification[],
  maxLength: number,
): string {
  // A service can stay down after its node is back, so each recovery is listed.
  const notifications = state === 'resolved' ? all : listCauses(all)
  const describe = state === 'resolved' ? describeEnd : describeCause
  const [first] = notifications
  if (first !== undefined && notifications.length === 1) {
    const { remedy, since, period } = first.alert
    return truncate(
      describe(first) || (remedy ?? `Since ${formatLocalTime(period?.from ?? since)}.`),
      maxLength,
    )
  }
  const lines: string[] = []
  let remaining = maxLength
  for (const [index, each] of notifications.entries()) {
    const line = `- ${truncate(toLine(`${each.alert.text}. ${describe(each)}`), MAX_LINE_LENGTH)}`
    const rest = `- and ${notifications.length - index} more`
    // If more alerts follow, leave space for the "and N more" line.
    const needed = line.length + 1 + (index === notifications.length - 1 ? 0 : rest.length + 1)
    if (needed > remaining) return [...lines, rest].join('\n')
    lines.push(line)
    remaining -= line.length + 1
  }
  return lines.join('\n')
}

function describeCause({
  alert: { because, impact, since, period },
  isReminder = false,
}: AlertNotification): string {
  const age = isReminder || isLate(since) ? `Unresolved since ${formatLocalTime(period?.from ?? since)}.` : ''
  return toLine(`${impact?.summary ?? toSentences(because)} ${age}`)
}

function describeEnd({ alert, isMissed = false, isUnconfirmed }: AlertNotification): string {
  if (isUnconfirmed) return 'It was not checked for a while, and has now recovered.'
  const endedAt = alert.endedAt ?? alert.since
  const end =
    isMissed || isLate(endedAt) ? ` and ended at ${formatLocalTime(alert.period?.to ?? endedAt)}` : ''
  const missed = isMissed ? `This alert could not be sent earlier. ${toSentences(alert.because)}` : ''
  return toLine(`It lasted ${formatAlertDuration(alert)}${end}. ${missed}`)
}

const isLate = (time: string): boolean => Date.now() - Date.parse(time) > LATE_AFTER_MS

/** Never splits a surrogate pair, because Telegram rejects invalid Unicode. */
export const truncate = (text: string, maxLength: number): string =>
  text.length <= maxLength ? text : `${text.slice(0, maxLength - 1).replace(/\p{Surrogate}$/u, '')}…`

/** Local time, such as `23:14 GMT+1`. Includes the date if it is not today. */
function formatLocalTime(at: string): string {
  const date = new Date(at)
  const isToday = date.toDateString() === new Date().toDateString()
  return date.toLocaleString('en-GB', {
    ...(!isToday && { day: 'numeric', month: 'short' }),
    hour: '2-digit',
    minute: '2-digit',
    timeZoneName: 'short',
  })
}

export function buildDesktopNotification(
  state: 'firing' | 'resolved',
  notifications: readonly AlertNotification[],
  cluster: string,
): { title: string; body: string } {
  const sorted = notifications.toSorted((one, other) => rank(one) - rank(other))
  return { title: formatTitle(state, sorted, cluster), body: formatBody(state, sorted, 2 * MAX_LINE_LENGTH) }
}
