// Sends alerts to channels. Handles grouping, resolutions, reminders, quiet hours and retries. Each delivered
// message is recorded, so a retry sends only the rest.
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '../../../shared/errors.ts'
import type { Alert, AlertChannel, AlertRule, QuietHours } from '../../../shared/model/alert.ts'
import type { Log } from '../../core/deps.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { AlertBook, Lasting } from './alertBook.ts'
import { callWebhook, runCommand } from './deliver.ts'
import { longestText, messageOf, type Message, type News } from './message.ts'

export interface MessengerParts {
  readonly book: Pick<AlertBook, 'settings' | 'tell'>
  readonly secrets: Pick<Secrets, 'one'>
  readonly log: Log
  /** Uses the system proxy. */
  readonly fetch?: typeof fetch
}

export interface ClusterNews {
  readonly cluster: { readonly id: string; readonly name: string }
  readonly lasting: readonly (Lasting & { readonly rule: AlertRule })[]
  /** Resolved alerts whose resolution has not yet reached every channel. */
  readonly ended: readonly Lasting[]
}
interface Due {
  readonly cluster: ClusterNews['cluster']
  readonly state: 'firing' | 'resolved'
  readonly news: readonly News[]
}
interface Rest {
  readonly until: number
  readonly tries: number
  /** Null if the channel is only rate limited. */
  readonly failure: { readonly clusterId: string; readonly error: AppError } | null
}
export type Channel = Omit<AlertChannel, 'usable'>

const hourMs = 3_600_000
/** Doubles after each further failure. */
const restMs = 60_000
const longestRestMs = 15 * 60_000
/** Slack accepts one message per second. */
const paceMs = 1_100
/** An outage raises its alerts gradually, so they are sent once no new alert has fired for this long. */
const calmMs = 10_000
/** Measured from the first alert of a group. */
const longestGatherMs = 30_000
/** How long a resolved alert waits for others to resolve. */
const endsWaitMs = 2 * 60_000
/** A retry is shorter, in case the message was rejected for its length. */
const shortText = 500

/** Whether to wait for more alerts before sending the ones that fired at these times. */
export function isGathering(times: readonly number[], now: number): boolean {
  const ages = times.map((time) => Math.abs(now - time))
  return ages.length > 0 && Math.min(...ages) < calmMs && Math.max(...ages) < longestGatherMs
}

export class Messenger {
  readonly #parts: MessengerParts
  /** By channel id. */
  readonly #rests = new Map<string, Rest>()
  /** Ids of channels with a delivery in progress. */
  readonly #busy = new Set<string>()

  constructor(parts: MessengerParts) {
    this.#parts = parts
  }

  /** Sends each channel its new alerts, resolutions and due reminders. */
  inform(all: readonly ClusterNews[], now: number): void {
    for (const channel of this.#parts.book.settings().channels) {
      if (this.#busy.has(channel.id) || now < (this.#rests.get(channel.id)?.until ?? 0)) continue
      const due = all.flatMap((each) => dueOf(each, channel, now))
      if (due.length === 0) continue
      this.#busy.add(channel.id)
      this.#send(channel, due, now)
        .catch((error: unknown) =>
          this.#parts.log('error', 'The delivery of alerts could not be recorded', { error: String(error) }),
        )
        .finally(() => this.#busy.delete(channel.id))
    }
  }

  /** The channels that failed to receive this cluster's alerts. */
  failures(clusterId: string): { readonly channel: Channel; readonly error: AppError }[] {
    return this.#parts.book.settings().channels.flatMap((channel) => {
      const failure = this.#rests.get(channel.id)?.failure ?? null
      return failure?.clusterId === clusterId ? [{ channel, error: failure.error }] : []
    })
  }

  /** @throws AppError `alert.undelivered` */
  async test(channelId: string): Promise<string> {
    const channel = this.#parts.book.settings().channels.find(({ id }) => id === channelId)
    if (channel === undefined) throw new AppError('engine.notFound', 'This channel no longer exists.')
    const text = 'This is a test alert from Swarmdeck.'
    const url = channel.page === '' ? null : channel.page
    const answer = await this.#deliver(channel, {
      cluster: '',
      state: 'test',
      text,
      url,
      alerts: [],
      total: 0,
    })
    this.retry(channelId)
    return answer
  }

  retry(channelId: string): void {
    this.#rests.delete(channelId)
  }

  /** The command or webhook URL. Null if the URL is not available to this process. */
  address({ id, kind, target }: Pick<Channel, 'id' | 'kind' | 'target'>): string | null {
    return kind === 'command' ? target : this.#parts.secrets.one(owners.alertChannel(id))
  }

  async #send(channel: Channel, all: readonly Due[], now: number): Promise<void> {
    for (const [index, { cluster, state, news }] of all.entries()) {
      if (index > 0) await pause(paceMs)
      const failure = this.#rests.get(channel.id)?.failure ?? null
      const longest = failure === null ? longestText : shortText
      try {
        await this.#deliver(channel, messageOf(state, news, { cluster, page: channel.page }, longest))
      } catch (thrown) {
        return this.#rest(channel, cluster.id, toAppError(thrown, `Notifying ${channel.name}`), now)
      }
      this.#rests.delete(channel.id)
      const at = state === 'firing' ? new Date(now).toISOString() : null
      this.#parts.book.tell(
        news.map(({ alert }) => alert.id),
        channel.id,
        at,
      )
    }
  }

  #rest({ id, name }: Channel, clusterId: string, error: AppError, now: number): void {
    const { tries: before = 0, failure = null } = this.#rests.get(id) ?? {}
    const tries = before + 1
    const waitMs = error.details?.['waitMs']
    // Rate limiting counts as a failure only if it persists.
    if (typeof waitMs === 'number' && waitMs <= restMs && tries < 5) {
      this.#rests.set(id, { until: now + waitMs, tries, failure })
      return
    }
    const restsFor = typeof waitMs === 'number' ? waitMs : Math.min(restMs * 2 ** (tries - 1), longestRestMs)
    this.#rests.set(id, { until: now + restsFor, tries, failure: { clusterId, error } })
    this.#parts.log('warn', 'An alert could not be delivered', { channel: name, error: error.message })
  }

  async #deliver(channel: Channel, message: Message): Promise<string> {
    const address = this.address(channel)
    if (address === null) throw addressUnknown(channel)
    return channel.kind === 'webhook'
      ? callWebhook(address, message, this.#parts.fetch)
      : runCommand(address, message)
  }
}

export const addressUnknown = ({ name }: Pick<Channel, 'name'>): AppError =>
  new AppError('alert.undelivered', `The address of ${name} was not saved when Swarmdeck closed.`, {
    hint: `Edit ${name} on the Alerts page and enter its address again.`,
  })

/** Returns at most one firing and one resolved message. */
function dueOf({ cluster, lasting, ended }: ClusterNews, channel: Channel, now: number): Due[] {
  const own = lasting.filter(
    ({ rule, alert }) => rule.channels.includes(channel.id) && !isQuiet(channel.quiet, alert, now),
  )
  const fresh = own.filter(({ told }) => told[channel.id] === undefined).map(({ alert }) => ({ alert }))
  const reminders = own.flatMap(({ rule, alert, told }) => {
    const last = told[channel.id]
    const isDue =
      last !== undefined && rule.remindHours > 0 && now - Date.parse(last) >= rule.remindHours * hourMs
    return isDue ? [{ alert, isReminder: true }] : []
  })
  const over = ended.flatMap(({ alert, told }) =>
    told[channel.id] === undefined || isQuiet(channel.quiet, alert, now) ? [] : [{ alert }],
  )
  const oldestEnd = Math.min(...over.map(({ alert }) => Date.parse(alert.endedAt ?? alert.since)))
  const isLast = lasting.every(({ told }) => told[channel.id] === undefined)
  const isFiring =
    fresh.length + reminders.length > 0 &&
    !isGathering(
      fresh.map(({ alert }) => Date.parse(alert.since)),
      now,
    )
  return [
    ...(isFiring ? [{ cluster, state: 'firing' as const, news: [...fresh, ...reminders] }] : []),
    ...(over.length > 0 && (isLast || now - oldestEnd >= endsWaitMs)
      ? [{ cluster, state: 'resolved' as const, news: over }]
      : []),
  ]
}

/** Quiet hours are in this computer's local time. */
export function isQuiet(
  quiet: QuietHours | null,
  { severity }: Pick<Alert, 'severity'>,
  now: number,
): boolean {
  if (quiet === null || (quiet.exceptCritical && severity === 'critical')) return false
  const date = new Date(now)
  const time = `${String(date.getHours()).padStart(2, '0')}:${String(date.getMinutes()).padStart(2, '0')}`
  return quiet.from <= quiet.to
    ? time >= quiet.from && time < quiet.to
    : time >= quiet.from || time < quiet.to
}
