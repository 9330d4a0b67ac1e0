// Sends alerts to channels. Handles grouping, resolutions, reminders, quiet hours and retries. Each delivered
// message is recorded, so a retry sends only the undelivered messages.
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '../../../shared/errors.ts'
import type { Alert, AlertChannel, AlertRule, QuietHours } from '../../../shared/state/alert.ts'
import { HOUR_MS } from '../../../shared/util/unitSizes.ts'
import type { Log } from '../../core/deps.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { Secrets } from '../../core/store/secrets.ts'
import type { AlertStore, StoredAlert } from './alertStore.ts'
import { readEndpoint } from './channels/savedEndpoint.ts'
import { deliverMessage, getMaxTextLength } from './deliverMessage.ts'
import { buildMessage, type Message, type AlertNotification } from './alertMessage.ts'

export interface NotifierDeps {
  readonly alertStore: Pick<AlertStore, 'settings' | 'markNotified'>
  readonly secrets: Pick<Secrets, 'get'>
  readonly log: Log
  /** A `fetch` implementation that uses the system proxy. */
  readonly fetch?: typeof fetch
  /** Returns true if the always-on host sends this alert to the channel, or is about to. */
  readonly isSentByHost?: (alert: Alert, channelId: string, now: number) => boolean
}

export interface ClusterAlerts {
  readonly cluster: { readonly id: string; readonly name: string }
  readonly firing: readonly (StoredAlert & { readonly rule: AlertRule })[]
  /** Resolved alerts for which at least one channel still needs the "resolved" message. */
  readonly resolved: readonly StoredAlert[]
}
interface DueMessage {
  readonly cluster: ClusterAlerts['cluster']
  readonly state: 'firing' | 'resolved'
  readonly notifications: readonly AlertNotification[]
}
interface Backoff {
  readonly until: number
  readonly attempts: number
  /** Null if the channel is rate limited but has not failed. */
  readonly failure: { readonly clusterId: string; readonly error: AppError } | null
}
export type Channel = Omit<AlertChannel, 'usable'>

/** The delay before the first retry. It doubles after each further failure. */
const INITIAL_BACKOFF_MS = 60_000
const MAX_BACKOFF_MS = 15 * 60_000
/** Slack accepts one message per second. */
const SEND_INTERVAL_MS = 1_100
/**
 * How long to wait for further alerts before sending a group. One outage often raises several alerts in
 * succession.
 */
const GROUP_WAIT_MS = 10_000
/** The maximum time that the first alert of a group waits for further alerts. */
const MAX_GROUP_WAIT_MS = 30_000
/** How long to delay a "resolved" message, so that it can be grouped with other resolutions. */
const RESOLVED_GROUP_WAIT_MS = 2 * 60_000
/** A rate limit or a temporary rejection counts as a failure only after this many attempts. */
const TOLERATED_ATTEMPTS = 4

/**
 * Returns true if sending should wait for more alerts. `times` holds the firing times of the pending alerts.
 */
export function isStillGrouping(times: readonly number[], now: number): boolean {
  const ages = times.map((time) => Math.abs(now - time))
  return ages.length > 0 && Math.min(...ages) < GROUP_WAIT_MS && Math.max(...ages) < MAX_GROUP_WAIT_MS
}

export class Notifier {
  readonly #deps: NotifierDeps
  /** The retry state of each failing or rate-limited channel, by channel id. */
  readonly #backoffs = new Map<string, Backoff>()
  /** Ids of channels with a delivery in progress. */
  readonly #busy = new Set<string>()

  constructor(deps: NotifierDeps) {
    this.#deps = deps
  }

  /** Sends each channel its new alerts, resolutions and due reminders. */
  notify(all: readonly ClusterAlerts[], now: number): void {
    for (const channel of this.#deps.alertStore.settings().channels) {
      if (this.#busy.has(channel.id) || now < (this.#backoffs.get(channel.id)?.until ?? 0)) continue
      const due = all.flatMap((each) => findDueMessages(each, channel, now, this.#deps.isSentByHost))
      if (due.length === 0) continue
      this.#busy.add(channel.id)
      this.#send(channel, due, now)
        .catch((error: unknown) =>
          this.#deps.log('error', 'The delivery of alerts could not be recorded', { error: String(error) }),
        )
        .finally(() => this.#busy.delete(channel.id))
    }
  }

  /** The channels that failed to receive this cluster's alerts. */
  failures(clusterId: string): { readonly channel: Channel; readonly error: AppError }[] {
    return this.#deps.alertStore.settings().channels.flatMap((channel) => {
      const failure = this.#backoffs.get(channel.id)?.failure ?? null
      return failure?.clusterId === clusterId ? [{ channel, error: failure.error }] : []
    })
  }

  /** Sends a test message. Throws AppError `alert.undelivered` if the delivery fails. */
  async test(channelId: string): Promise<string> {
    const channel = this.#deps.alertStore.settings().channels.find(({ id }) => id === channelId)
    if (channel === undefined) throw new AppError('engine.notFound', 'This channel no longer exists.')
    const text = 'This is a test alert from Swarmdeck.'
    const url = channel.page === '' ? null : channel.page
    const response = await this.#deliver(channel, {
      cluster: '',
      state: 'test',
      text,
      url,
      alerts: [],
      total: 0,
    })
    this.resetBackoff(channelId)
    return response
  }

  resetBackoff(channelId: string): void {
    this.#backoffs.delete(channelId)
  }

  async #send(channel: Channel, all: readonly DueMessage[], now: number): Promise<void> {
    const startedAt = performance.now()
    for (const [index, { cluster, state, notifications }] of all.entries()) {
      if (index > 0) await pause(SEND_INTERVAL_MS)
      const maxLength = getMaxTextLength(channel.kind, Boolean(this.#backoffs.get(channel.id)?.failure))
      try {
        await this.#deliver(
          channel,
          buildMessage(state, notifications, { cluster, page: channel.page }, maxLength),
        )
        this.#backoffs.delete(channel.id)
      } catch (thrown) {
        const error = toAppError(thrown, `Notifying ${channel.name}`)
        // A server's waiting time starts with its response.
        if (error.details?.['rejection'] !== 'partial')
          return this.#backOff(channel, cluster.id, error, now + performance.now() - startedAt)
        this.#backoffs.set(channel.id, { until: 0, attempts: 0, failure: { clusterId: cluster.id, error } })
      }
      const at = state === 'firing' ? new Date(now).toISOString() : null
      this.#deps.alertStore.markNotified(
        notifications.map(({ alert }) => alert.id),
        channel.id,
        at,
      )
    }
  }

  #backOff({ id, name }: Channel, clusterId: string, error: AppError, now: number): void {
    const { attempts: previousAttempts = 0, failure = null } = this.#backoffs.get(id) ?? {}
    const attempts = previousAttempts + 1
    const { waitMs, rejection } = error.details ?? {}
    const backoffMs =
      rejection === 'permanent'
        ? MAX_BACKOFF_MS
        : Math.min(INITIAL_BACKOFF_MS * 2 ** (attempts - 1), MAX_BACKOFF_MS)
    const delayMs = typeof waitMs === 'number' ? waitMs : backoffMs
    const isTemporary = typeof waitMs === 'number' ? waitMs <= INITIAL_BACKOFF_MS : rejection === 'temporary'
    if (isTemporary && attempts <= TOLERATED_ATTEMPTS) {
      this.#backoffs.set(id, { until: now + delayMs, attempts, failure })
      return
    }
    this.#backoffs.set(id, { until: now + delayMs, attempts, failure: { clusterId, error } })
    this.#deps.log('warn', 'An alert could not be delivered', { channel: name, error: error.message })
  }

  async #deliver(channel: Channel, message: Message): Promise<string> {
    const endpoint = readEndpoint(channel, this.#deps.secrets)
    if (endpoint === null) throw missingCredentialsError(channel)
    return deliverMessage(endpoint, message, this.#deps.fetch)
  }
}

export const missingCredentialsError = ({ name, kind }: Channel): AppError =>
  new AppError(
    'alert.undelivered',
    `The credentials of the channel “${name}” were lost when Swarmdeck closed, because they were not stored permanently.`,
    {
      hint: `Under Automation ▸ Alerts, edit the channel and enter its ${kind === 'webhook' ? 'address' : 'credentials'} again.`,
    },
  )

/** Returns the messages that are ready to send: at most one for firing alerts and one for resolved alerts. */
function findDueMessages(
  { cluster, firing, resolved }: ClusterAlerts,
  channel: Channel,
  now: number,
  isSentByHost: NotifierDeps['isSentByHost'],
): DueMessage[] {
  const subscribed = firing.filter(
    ({ rule, alert }) =>
      rule.channels.includes(channel.id) &&
      !isQuiet(channel.quiet, alert, now) &&
      isSentByHost?.(alert, channel.id, now) !== true,
  )
  const unsent = subscribed
    .filter(({ told: notifiedAt }) => notifiedAt[channel.id] === undefined)
    .map(({ alert }) => ({ alert }))
  const reminders = subscribed.flatMap(({ rule, alert, told: notifiedAt }) => {
    const last = notifiedAt[channel.id]
    const isDue =
      last !== undefined && rule.remindHours > 0 && now - Date.parse(last) >= rule.remindHours * HOUR_MS
    return isDue ? [{ alert, isReminder: true }] : []
  })
  const resolutions = resolved.flatMap(({ alert, told: notifiedAt }) =>
    notifiedAt[channel.id] === undefined || isQuiet(channel.quiet, alert, now) ? [] : [{ alert }],
  )
  const oldestEnd = Math.min(...resolutions.map(({ alert }) => Date.parse(alert.endedAt ?? alert.since)))
  const areAllResolved = firing.every(({ told: notifiedAt }) => notifiedAt[channel.id] === undefined)
  const isFiring =
    unsent.length + reminders.length > 0 &&
    !isStillGrouping(
      unsent.map(({ alert }) => Date.parse(alert.since)),
      now,
    )
  return [
    ...(isFiring ? [{ cluster, state: 'firing' as const, notifications: [...unsent, ...reminders] }] : []),
    ...(resolutions.length > 0 && (areAllResolved || now - oldestEnd >= RESOLVED_GROUP_WAIT_MS)
      ? [{ cluster, state: 'resolved' as const, notifications: resolutions }]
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
