// Tells channels of alerts: one message for what comes together, one for its end, again where a rule says so, after their quiet
// hours, and after a failure. What arrived is noted with each message, so that only the rest is sent again.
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
  /** Through the proxy that this system is set to. */
  readonly fetch?: typeof fetch
}

/** What there is to tell of one cluster. */
export interface ClusterNews {
  readonly cluster: { readonly id: string; readonly name: string }
  readonly lasting: readonly (Lasting & { readonly rule: AlertRule })[]
  /** Those that ended, and of whose end some channel does not know yet. */
  readonly ended: readonly Lasting[]
}
interface Due {
  readonly cluster: ClusterNews['cluster']
  readonly state: 'firing' | 'resolved'
  readonly news: readonly News[]
}
/** A channel that is left alone for a while. */
interface Rest {
  readonly until: number
  readonly tries: number
  /** Null where the service only asked to wait. */
  readonly failure: { readonly clusterId: string; readonly error: AppError } | null
}
export type Channel = Omit<AlertChannel, 'usable'>

const hourMs = 3_600_000
/** After a failure; twice as long after each further one. */
const restMs = 60_000
const longestRestMs = 15 * 60_000
/** Slack takes one message a second. */
const paceMs = 1_100
/** One outage is found piece by piece: it is told once nothing more came for so long, */
const calmMs = 10_000
/** or once its first piece is so old. */
const longestGatherMs = 30_000
/** An end waits so long for the others. */
const endsWaitMs = 2 * 60_000
/** Text of a message that comes after a refusal: the length may have been the reason. */
const shortText = 500

/** Whether more may belong to what happened at these times. */
export function isGathering(times: readonly number[], now: number): boolean {
  const ages = times.map((time) => Math.abs(now - time))
  return ages.length > 0 && Math.min(...ages) < calmMs && Math.max(...ages) < longestGatherMs
}

export class Messenger {
  readonly #parts: MessengerParts
  /** By channel. */
  readonly #rests = new Map<string, Rest>()
  /** Channels to which messages are under way. */
  readonly #busy = new Set<string>()

  constructor(parts: MessengerParts) {
    this.#parts = parts
  }

  /** Tells each channel what it does not know yet, and what it is to be reminded of. */
  inform(all: readonly ClusterNews[], now: number): void {
    for (const channel of this.#parts.book.settings().channels) {
      if (this.#busy.has(channel.id) || now < (this.#rests.get(channel.id)?.until ?? 0)) continue
      const due = all.flatMap((each) => dueOf(each, channel, now))
      if (due.length === 0) continue
      this.#busy.add(channel.id)
      this.#send(channel, due, now)
        .catch((error: unknown) =>
          this.#parts.log('error', 'Alerts could not be noted as told', { error: String(error) }),
        )
        .finally(() => this.#busy.delete(channel.id))
    }
  }

  /** Channels that could not be told of this cluster, and why. */
  failures(clusterId: string): { readonly channel: Channel; readonly error: AppError }[] {
    return this.#parts.book.settings().channels.flatMap((channel) => {
      const failure = this.#rests.get(channel.id)?.failure ?? null
      return failure?.clusterId === clusterId ? [{ channel, error: failure.error }] : []
    })
  }

  /** @throws AppError `alert.undelivered` */
  async test(channelId: string): Promise<string> {
    const channel = this.#parts.book.settings().channels.find(({ id }) => id === channelId)
    if (channel === undefined) throw new AppError('engine.notFound', 'This channel is gone.')
    const text = 'A test from Swarmdeck: alerts arrive here.'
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

  /** Its way was mended: nothing waits any longer. */
  retry(channelId: string): void {
    this.#rests.delete(channelId)
  }

  /** Null where it is not known here. */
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
        return this.#rest(channel, cluster.id, toAppError(thrown, `Telling ${channel.name}`), now)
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
    // Being asked to wait is no failure, unless it never ends.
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
  new AppError('alert.undelivered', `The address of ${name} was not kept when Swarmdeck closed.`, {
    hint: `Edit ${name} on the page Alerts, and enter its address again.`,
  })

/** At most one message of each kind. */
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

/** By the clock of this machine. */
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
