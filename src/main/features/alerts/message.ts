// What a message says of the alerts of one cluster: as text for people, and each alert for scripts. Pure.
import { NO_CLUSTER, type Alert } from '../../../shared/model/alert.ts'

export interface Message {
  readonly cluster: string
  readonly state: 'firing' | 'resolved' | 'test'
  /** As chats show it: one line, and one more for each alert where there are several. */
  readonly text: string
  /** The page with these alerts; null where nobody said where Swarmdeck is opened. */
  readonly url: string | null
  readonly alerts: readonly Pick<
    Alert,
    'ruleName' | 'severity' | 'text' | 'because' | 'remedy' | 'link' | 'since' | 'endedAt'
  >[]
  /** How many there are; `alerts` holds the first of them. */
  readonly total: number
}

export interface News {
  readonly alert: Alert
  /** It was told before, and lasts. */
  readonly isReminder?: boolean
}

/** Discord refuses longer ones; Telegram takes 4,096, Mattermost up to 16,383, Slack 40,000 characters. */
export const longestText = 2_000
/** Of one alert, where others follow. */
const longestLine = 300
const mostListed = 100

interface Place {
  readonly cluster: { readonly id: string; readonly name: string }
  /** Where Swarmdeck is opened; empty where that is not known. */
  readonly page: string
}

/** @param longest characters of its text */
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

/** What is critical comes first, and a node before what ran on it. */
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
    // There must be room for the rest, too, unless this is the last one.
    const needed = line.length + 1 + (index === news.length - 1 ? 0 : rest.length + 1)
    if (needed > left) return [...lines, rest].join('\n')
    lines.push(line)
    left -= line.length + 1
  }
  return lines.join('\n')
}

function inWords({ alert: { text, because }, isReminder = false }: News): string {
  const why = because === null ? '' : `: ${because.replaceAll(/\s+/g, ' ').replace(/\.$/, '')}`
  return `${isReminder ? 'Still: ' : ''}${text}${why}`
}

const cut = (text: string, longest: number): string =>
  text.length <= longest ? text : `${text.slice(0, longest - 1)}…`

/** By the clock and in the zone of this machine, as in `23:14 GMT+1`; with its day where that was not today. */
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

/** As in `12 min`. */
function lengthOf({ since, endedAt }: Alert): string {
  const minutes = Math.max(1, Math.round((Date.parse(endedAt ?? since) - Date.parse(since)) / 60_000))
  if (minutes < 120) return `${minutes} min`
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} d`
}

/** For a notification on this machine. */
export function noticeOf(
  state: 'firing' | 'resolved',
  news: readonly News[],
  cluster: string,
): { title: string; body: string } {
  const [first, ...others] = news.toSorted((one, other) => rank(one) - rank(other))
  if (first === undefined) return { title: '', body: cluster }
  const { text, because } = first.alert
  const before = state === 'resolved' ? 'Resolved: ' : first.isReminder === true ? 'Still: ' : ''
  if (others.length > 0)
    return {
      title: `${before}${text}, and ${others.length} more`,
      body: `${cluster} · ${cut(others.map(({ alert }) => alert.text).join('; '), longestLine)}`,
    }
  return { title: `${before}${text}`, body: `${cluster} · ${because ?? first.alert.ruleName}` }
}
