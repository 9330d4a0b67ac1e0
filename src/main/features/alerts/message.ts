// Formats the alerts of one cluster as a message, with text for people and structured data for scripts.
import { NO_CLUSTER, type Alert } from '../../../shared/model/alert.ts'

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
  /** The number of alerts, which can exceed the length of `alerts`. */
  readonly total: number
}

export interface News {
  readonly alert: Alert
  /** The alert was sent before and is still firing. */
  readonly isReminder?: boolean
}

/** Discord's limit. Telegram allows 4,096 characters, Mattermost up to 16,383 and Slack 40,000. */
export const longestText = 2_000
/** Applies to each alert in a message with several. */
const longestLine = 300
const mostListed = 100

interface Place {
  readonly cluster: { readonly id: string; readonly name: string }
  /** The URL of Swarmdeck, or empty if it is unknown. */
  readonly page: string
}

export function messageOf(
  state: 'firing' | 'resolved',
  news: readonly News[],
  { cluster, page }: Place,
  longest = longestText,
): Message {
  const sorted = news.toSorted((one, other) => rank(one) - rank(other))
  const path = cluster.id === NO_CLUSTER ? 'settings' : `c/${encodeURIComponent(cluster.id)}/alerts`
  const url = page === '' ? null : `${page.replace(/[/#]*$/, '')}/#/${path}`
  const before = `[${cluster.name}] `
  const end = url === null ? '' : `\n${url}`
  const body = bodyOf(state, sorted, longest - before.length - end.length)
  return {
    cluster: cluster.name,
    state,
    text: `${before}${body}${end}`,
    url,
    alerts: sorted
      .slice(0, mostListed)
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

/** Sorts new alerts before reminders, critical alerts first, and nodes before their services. */
const rank = ({ alert: { severity, link }, isReminder = false }: News): number =>
  (isReminder ? 4 : 0) + (severity === 'critical' ? 0 : 2) + (link?.kind === 'service' ? 1 : 0)

function bodyOf(state: 'firing' | 'resolved', news: readonly News[], longest: number): string {
  const [first] = news
  if (first === undefined) return ''
  if (news.length === 1) {
    if (state === 'resolved')
      return cut(`Resolved after ${lengthOf(first.alert)}: ${first.alert.text}`, longest)
    const since = ` (since ${timeOf(first.alert.since)})`
    return `${cut(inWords(first), longest - since.length)}${since}`
  }
  const since = news.map(({ alert }) => alert.since).reduce((one, other) => (one < other ? one : other))
  const lines = [
    state === 'resolved' ? `Resolved: ${news.length} alerts` : `${news.length} alerts since ${timeOf(since)}`,
  ]
  let left = longest - (lines[0]?.length ?? 0)
  for (const [index, each] of news.entries()) {
    const words = state === 'resolved' ? `${each.alert.text} (${lengthOf(each.alert)})` : inWords(each)
    const line = `- ${cut(words, longestLine)}`
    const rest = `- and ${news.length - index} more`
    // Leave space for the "and N more" line, unless this is the last alert.
    const needed = line.length + 1 + (index === news.length - 1 ? 0 : rest.length + 1)
    if (needed > left) return [...lines, rest].join('\n')
    lines.push(line)
    left -= line.length + 1
  }
  return lines.join('\n')
}

function inWords({ alert: { text, because }, isReminder = false }: News): string {
  const why = because === null ? '' : `: ${because.replaceAll(/\s+/g, ' ').replace(/\.$/, '')}`
  return `${isReminder ? 'Still firing: ' : ''}${text}${why}`
}

const cut = (text: string, longest: number): string =>
  text.length <= longest ? text : `${text.slice(0, longest - 1)}…`

/** Local time, such as `23:14 GMT+1`. Includes the date if it is not today. */
function timeOf(at: string): string {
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
function lengthOf({ since, endedAt }: Alert): string {
  const minutes = Math.max(1, Math.round((Date.parse(endedAt ?? since) - Date.parse(since)) / 60_000))
  if (minutes < 120) return `${minutes} min`
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} d`
}

export function noticeOf(
  state: 'firing' | 'resolved',
  news: readonly News[],
  cluster: string,
): { title: string; body: string } {
  const [first, ...others] = news.toSorted((one, other) => rank(one) - rank(other))
  if (first === undefined) return { title: '', body: cluster }
  const { text, because } = first.alert
  const before = state === 'resolved' ? 'Resolved: ' : first.isReminder === true ? 'Still firing: ' : ''
  if (others.length > 0)
    return {
      title: `${before}${text}, and ${others.length} more`,
      body: `${cluster} · ${cut(others.map(({ alert }) => alert.text).join('; '), longestLine)}`,
    }
  return { title: `${before}${text}`, body: `${cluster} · ${because ?? first.alert.ruleName}` }
}
