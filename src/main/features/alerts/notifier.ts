// Sends alerts to channels, and retries. Each delivered message is recorded, so a retry sends only the others.
import { AppError } from '#shared/errors.ts'
import type { Alert } from '#shared/state/alert.ts'
import type { Log } from '#core/deps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { Secrets } from '#core/store/secrets.ts'
import { QUEUED, type AlertStore } from './alertStore.ts'
import { readEndpoint } from './channels/savedEndpoint.ts'
import { deliverMessage, getMaxTextLength } from './deliverMessage.ts'
import { buildMessage, type Message } from './alertMessage.ts'
import { findDueMessages, type Channel, type ClusterAlerts, type DueMessage } from './dueMessages.ts'

export interface NotifierDeps {
  readonly alertStore: Pick<AlertStore, 'settings' | 'markNotified'>
  readonly secrets: Pick<Secrets, 'get'>
  readonly log: Log
  /** A `fetch` implementation that uses the system proxy. */
  readonly fetch?: typeof fetch
  /** Returns true if the always-on host sends this alert to the channel, or is about to. */
  readonly isSentByHost?: (alert: Alert, channelId: string, now: number) => boolean
}

interface Backoff {
  readonly until: number
  readonly attempts: number
  /** Null if the channel is rate limited but has not failed. */
  readonly failure: { readonly clusterId: string; readonly error: AppError } | null
}

/** The delay before the first retry. It doubles after each further failure. */
const INITIAL_BACKOFF_MS = 60_000
const MAX_BACKOFF_MS = 4 * 60_000
/** A server that has rejected a message may block a client that keeps trying. */
const MAX_REJECTED_BACKOFF_MS = 15 * 60_000
/** Slack accepts one message per second. */
const SEND_INTERVAL_MS = 1_100
/** A rate limit or a temporary rejection counts as a failure only after this many attempts. */
const TOLERATED_ATTEMPTS = 4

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
    const { alertStore, isSentByHost, log } = this.#deps
    for (const channel of alertStore.settings().channels) {
      const isOnHost = (alert: Alert): boolean => isSentByHost?.(alert, channel.id, now) === true
      const { messages, added } = findDueMessages(all, channel, now, isOnHost)
      alertStore.markNotified(added, channel.id, QUEUED)
      if (messages.length === 0) this.#forgetOldOutage(channel.id, now)
      const isWaiting = this.#busy.has(channel.id) || now < (this.#backoffs.get(channel.id)?.until ?? 0)
      if (isWaiting || messages.length === 0) continue
      this.#busy.add(channel.id)
      this.#send(channel, messages, now)
        .catch((error: unknown) => {
          // Otherwise, each check would send the message again.
          this.#backoffs.set(channel.id, { until: now + MAX_BACKOFF_MS, attempts: 0, failure: null })
          log('error', 'The delivery of alerts could not be recorded', { error: String(error) })
        })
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

  /** Without a message to retry, nothing would end the failure. A rejection stays, because it needs a change. */
  #forgetOldOutage(channelId: string, now: number): void {
    const { until = now, failure } = this.#backoffs.get(channelId) ?? {}
    if (now - until > MAX_BACKOFF_MS && failure?.error.details?.['rejection'] === undefined)
      this.resetBackoff(channelId)
  }

  async #send(channel: Channel, all: readonly DueMessage[], now: number): Promise<void> {
    const startedAt = performance.now()
    for (const [index, { cluster, state, notifications }] of all.entries()) {
      if (index > 0) await new Promise((resolve) => setTimeout(resolve, SEND_INTERVAL_MS))
      const maxLength = getMaxTextLength(channel.kind, Boolean(this.#backoffs.get(channel.id)?.failure))
      try {
        await this.#deliver(
          channel,
          buildMessage(state, notifications, { cluster, page: channel.page, channel }, maxLength),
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
    const maxMs = rejection === undefined ? MAX_BACKOFF_MS : MAX_REJECTED_BACKOFF_MS
    const backoffMs =
      rejection === 'permanent' ? maxMs : Math.min(INITIAL_BACKOFF_MS * 2 ** (attempts - 1), maxMs)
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
