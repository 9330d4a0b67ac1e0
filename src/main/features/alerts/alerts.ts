// Evaluates the alert rules for all open clusters and sends notifications. Only one process does this at a time.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type {
  Alert,
  AlertChannel,
  AlertRule,
  ChannelChange,
  ChannelDraft,
  QuietHours,
} from '../../../shared/model/alert.ts'
import { isLoud, NO_CLUSTER } from '../../../shared/model/alert.ts'
import type { Log } from '../../core/deps.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { WakeWatch } from '../../core/jobs/wakeWatch.ts'
import type { AlertBook } from './alertBook.ts'
import { failureLastsMs } from './failures.ts'
import { noticeOf, type News } from './message.ts'
import { addressUnknown, isGathering, Messenger, type ClusterNews } from './messenger.ts'
import {
  observe,
  observeSelf,
  type Observation,
  type Observed,
  type Seen,
  type SelfChecks,
} from './observe.ts'
import { pause } from '../../../shared/util/pause.ts'
import { pollChanges } from '../../core/jobs/changesOf.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'

export interface AlertParts {
  readonly book: AlertBook
  readonly secrets: Pick<Secrets, 'one' | 'keep' | 'forget'>
  /** The open clusters. Alerts in the demo are displayed but never sent. */
  readonly clusters: () => ReadonlyArray<
    Seen & {
      readonly id: string
      readonly demo: boolean
      /** Unreachable because this computer is offline: its alerts neither start nor end, and no channel is notified. */
      readonly isOffline?: boolean
    }
  >
  /** The state of Swarmdeck itself. */
  readonly self?: () => { readonly checks: SelfChecks; readonly isOffline: boolean }
  readonly log: Log
  readonly fetch?: typeof fetch
}

const lookEvery = 5_000
/** A problem that returns within this time is not resolved, because tasks are replaced all the time. */
const quietMs = 60_000
const hourMs = 3_600_000
/** Wi-Fi needs some seconds after a wake, which is not worth a notification. */
const OFFLINE_NOTICE_DELAY_MS = 20_000

const SELF = { id: NO_CLUSTER, name: 'Swarmdeck', demo: false }

const OFFLINE_NOTICE = {
  connectionId: null,
  title: 'This computer is offline',
  body: 'Alerts for remote clusters are paused until the network is back.',
}

export class Alerts {
  readonly #parts: AlertParts
  /** When each problem was first seen, until its alert fires. */
  readonly #found = new Map<string, number>()
  /** When each problem disappeared, until its alert is resolved. */
  readonly #gone = new Map<string, number>()
  readonly #messenger: Messenger

  constructor(parts: AlertParts) {
    this.#parts = parts
    this.#messenger = new Messenger(parts)
  }

  /** @throws AppError `connection.notConnected` */
  cluster(id: string): ReturnType<AlertParts['clusters']>[number] {
    const cluster = this.#parts.clusters().find((each) => each.id === id)
    if (cluster === undefined) throw new AppError('connection.notConnected', 'This cluster is not connected.')
    return cluster
  }

  look(now = Date.now()): void {
    const { rules } = this.#parts.book.settings()
    const news = this.#parts.clusters().map((cluster) => {
      if (cluster.isOffline !== true) return this.#judge(cluster, observe(rules, cluster, now), rules, now)
      this.#restartWaiting(cluster.id)
      return null
    })
    const self = this.#parts.self?.()
    if (self !== undefined)
      news.push(this.#judge(SELF, observeSelf(rules, self.checks, self.isOffline), rules, now))
    this.#messenger.inform(
      news.filter((each) => each !== null),
      now,
    )
  }

  /** Starts polling, and returns a function that stops it. */
  start(isOurs: () => boolean, wake: Pick<WakeWatch, 'check' | 'onResume'>): () => void {
    const unsubscribe = wake.onResume(() => this.#restartWaiting())
    const stop = startPeriodicJob({
      intervalMs: lookEvery,
      log: this.#parts.log,
      failureMessage: 'Alerts could not be checked',
      run: () => {
        wake.check()
        if (isOurs()) this.look()
      },
    })
    return () => {
      stop()
      unsubscribe()
    }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<Alert[]> {
    yield* pollChanges(() => this.#parts.book.latest(connectionId), 2_000, signal)
  }

  /** Desktop notifications. Alerts of one cluster that fire or resolve together share a notification. */
  async *news(
    signal: AbortSignal,
  ): AsyncGenerator<{ connectionId: string | null; title: string; body: string }> {
    let last = new Date().toISOString()
    // Counted in polls, so that time asleep does not count.
    let offlinePolls = 0
    while (!signal.aborted) {
      await pause(lookEvery, signal)
      if (signal.aborted) return
      const clusters = this.#parts.clusters()
      offlinePolls = clusters.some(({ isOffline }) => isOffline) ? offlinePolls + 1 : 0
      if (offlinePolls === OFFLINE_NOTICE_DELAY_MS / lookEvery) yield OFFLINE_NOTICE
      const now = Date.now()
      const until = new Date(now).toISOString()
      const real = new Map(
        [...clusters, SELF].flatMap(({ id, name, demo }) => (demo ? [] : [[id, name] as const])),
      )
      const { rules } = this.#parts.book.settings()
      const changed = this.#parts.book
        .since(last)
        .filter((alert) => real.has(alert.connectionId) && alert.since <= until && !isMuted(alert))
      const times = changed.map(({ since, endedAt }) => Date.parse(endedAt ?? since))
      if (isGathering(times, now)) continue
      const lasting = [...real.keys()].flatMap((id) => [...this.#parts.book.lasting(id)])
      const reminders = lasting.flatMap(([key, { alert }]): News[] => {
        const { remindHours = 0 } = ruleOf(rules, key) ?? {}
        const isDue = remindHours > 0 && isPassed(alert.since, remindHours * hourMs, last, until)
        return isDue && !isMuted(alert) ? [{ alert, isReminder: true }] : []
      })
      const own = Map.groupBy(
        [...changed.map((alert): News => ({ alert })), ...reminders],
        ({ alert }) => alert.connectionId,
      )
      for (const [id, all] of own) {
        const connectionId = id === NO_CLUSTER ? null : id
        const ended = all.filter(({ alert }) => alert.endedAt !== null && alert.endedAt <= until)
        const firing = all.filter((each) => !ended.includes(each))
        const name = real.get(id) ?? ''
        // In this order, so that "resolved" is never the last notice about a problem that came back.
        if (ended.length > 0) yield { connectionId, ...noticeOf('resolved', ended, name) }
        if (firing.length > 0) yield { connectionId, ...noticeOf('firing', firing, name) }
      }
      last = until
    }
  }

  rules(): { rules: AlertRule[]; channels: AlertChannel[] } {
    const { rules, channels } = this.#parts.book.settings()
    return {
      rules,
      channels: channels.map((channel) => ({
        ...channel,
        usable: this.#messenger.address(channel) !== null,
      })),
    }
  }

  async addChannel(draft: ChannelDraft): Promise<AlertChannel> {
    const { kind, name, target, page, rules: chosen } = draft
    const quiet = (kind === 'webhook' && draft.quiet) || null
    const id = randomUUID()
    const channel = { id, name, kind, target: shownTarget(kind, target), quiet, page }
    if (kind === 'webhook') await this.#parts.secrets.keep(owners.alertChannel(id), 0, target)
    this.#parts.book.change(({ rules, channels }) => ({
      rules: telling(rules, id, chosen),
      channels: [...channels, channel],
    }))
    return { ...channel, usable: true }
  }

  /** @throws AppError `engine.notFound` */
  async changeChannel(id: string, { kind, name, target, page, rules: chosen }: ChannelChange): Promise<void> {
    const known = this.#parts.book.settings().channels.find((each) => each.id === id)
    if (known?.kind !== kind) throw new AppError('engine.notFound', 'This channel no longer exists.')
    const isKept = kind === 'webhook' && target === ''
    if (kind === 'webhook' && !isKept) await this.#parts.secrets.keep(owners.alertChannel(id), 0, target)
    const shown = isKept ? known.target : shownTarget(kind, target)
    this.#parts.book.change(({ rules, channels }) => ({
      rules: telling(rules, id, chosen),
      channels: channels.map((each) => (each.id === id ? { ...each, name, page, target: shown } : each)),
    }))
    this.#messenger.retry(id)
  }

  removeChannel(id: string): void {
    this.#parts.secrets.forget(owners.alertChannel(id), 0)
    this.#parts.book.change(({ rules, channels }) => ({
      rules: rules.map((rule) => ({ ...rule, channels: rule.channels.filter((each) => each !== id) })),
      channels: channels.filter((channel) => channel.id !== id),
    }))
  }

  setQuietHours(id: string, quiet: QuietHours | null): void {
    this.#parts.book.change((before) => ({
      ...before,
      channels: before.channels.map((channel) => (channel.id === id ? { ...channel, quiet } : channel)),
    }))
  }

  /** @throws AppError `alert.undelivered` */
  test(id: string): Promise<string> {
    return this.#messenger.test(id)
  }

  /** Time in which nothing could be observed does not count toward a rule's waiting time. @param clusterId default: all */
  #restartWaiting(clusterId?: string): void {
    for (const times of [this.#found, this.#gone])
      for (const key of times.keys())
        if (clusterId === undefined || key.startsWith(`${clusterId} `)) times.delete(key)
  }

  #judge(
    cluster: typeof SELF,
    { holding: found, isUnknown }: Observed,
    rules: readonly AlertRule[],
    now: number,
  ): ClusterNews | null {
    const { book } = this.#parts
    const holding = [...found, ...(cluster.demo ? [] : this.#untold(cluster.id))]
    const lasting = book.lasting(cluster.id)
    const of = (key: string): string => `${cluster.id} ${key}`
    const present = new Set(holding.map(({ key }) => key))
    const fresh = holding.flatMap((each) => {
      this.#gone.delete(of(each.key))
      const known = lasting.get(each.key)?.alert
      if (known !== undefined) {
        const isSame = known.text === each.found.text && known.because === each.found.because
        if (!isSame) book.retell(known.id, each.found)
        return []
      }
      const since = this.#found.get(of(each.key)) ?? now
      this.#found.set(of(each.key), since)
      // The demo's problems are meant to predate the process, so they fire immediately.
      return [{ ...each, isDue: cluster.demo || now - since >= each.rule.minutes * 60_000 }]
    })
    const isLoss = fresh.some(({ isDue, finding }) => isDue && isIn(losses, finding))
    for (const { key, found: what, finding, isDue } of fresh) {
      // Service problems caused by a lost node fire together with the node's alert, not minutes later.
      if (!isDue && !(isLoss && isIn(lostWithNode, finding))) continue
      this.#found.delete(of(key))
      book.begin(cluster.id, key, what, now)
    }
    for (const known of this.#found.keys()) {
      const key = known.slice(cluster.id.length + 1)
      if (known.startsWith(`${cluster.id} `) && !present.has(key) && !isUnknown(key))
        this.#found.delete(known)
    }
    for (const [key, { alert }] of lasting) {
      if (present.has(key)) continue
      const rule = ruleOf(rules, key)
      // An alert whose rule was disabled or removed resolves immediately, without a notification.
      if (rule?.on && isUnknown(key)) continue
      const gone = this.#gone.get(of(key)) ?? now
      this.#gone.set(of(key), gone)
      if (rule?.on && now - gone < quietMs) continue
      this.#gone.delete(of(key))
      // A failure that expired without being fixed must not be announced as resolved.
      const isOld = rule?.when.kind === 'failed' && now - Date.parse(alert.since) >= failureLastsMs - hourMs
      // Downtime is reported after it is over, so there is nothing to resolve.
      const isDowntime = rule?.when.kind === 'self' && rule.when.what === 'downtime'
      book.end(alert.id, now, rule?.on === true && !isMuted(alert) && !isOld && !isDowntime)
    }
    if (cluster.demo) return null
    const open = book.lasting(cluster.id)
    const loud = [...open].flatMap(([key, each]) => {
      const rule = ruleOf(rules, key)
      return rule?.on && !isMuted(each.alert) ? [{ ...each, rule }] : []
    })
    // A problem that came back is not reported as resolved until it has ended again, even if it is muted.
    const ended = book.ended(cluster.id, now).filter(({ key }) => !open.has(key))
    return { cluster, lasting: loud, ended }
  }

  /** A channel that cannot be notified raises its own alert, which is shown only in Swarmdeck. */
  #untold(clusterId: string): Observation[] {
    const ruleName = 'Alerts not delivered'
    const about = (
      { id, name }: { id: string; name: string },
      error: AppError,
      minutes: number,
    ): Observation => ({
      rule: {
        id: 'channel',
        name: ruleName,
        on: true,
        when: { kind: 'away' },
        minutes,
        only: [],
        channels: [],
        remindHours: 0,
      },
      key: `channel ${id}`,
      found: {
        ruleName,
        severity: 'degraded',
        text: `Alerts to ${name} are not being delivered`,
        because: error.message,
        remedy: error.hint,
        link: null,
      },
    })
    // Wait a minute, because the keychain may be slow to respond.
    const unknown = this.rules()
      .channels.filter(({ usable }) => !usable && clusterId !== NO_CLUSTER)
      .map((channel) => about(channel, addressUnknown(channel), 1))
    const known = new Set(unknown.map(({ key }) => key))
    const refused = this.#messenger
      .failures(clusterId)
      .map(({ channel, error }) => about(channel, error, 0))
      .filter(({ key }) => !known.has(key))
    return [...unknown, ...refused]
  }
}

const losses = ['quorumLost', 'nodeDown', 'managerUnreachable'] as const
/** Service findings that the loss of a node can cause. */
const lostWithNode = ['serviceDown', 'serviceDegraded', 'crashLooping'] as const
const isIn = (kinds: readonly Observation['finding'][], kind: Observation['finding']): boolean =>
  kind !== undefined && kinds.includes(kind)

/** A webhook URL is a secret, so only its host is shown. */
const shownTarget = (kind: AlertChannel['kind'], target: string): string =>
  kind === 'webhook' ? new URL(target).host : target

/** @param ruleIds the rules that notify the channel, or null for all rules */
const telling = (
  rules: readonly AlertRule[],
  channelId: string,
  chosen: readonly string[] | null,
): AlertRule[] =>
  rules.map((rule) => {
    const others = rule.channels.filter((each) => each !== channelId)
    return { ...rule, channels: chosen?.includes(rule.id) === false ? others : [...others, channelId] }
  })

const ruleOf = (rules: readonly AlertRule[], key: string): AlertRule | undefined =>
  rules.find(({ id }) => id === key.split(' ')[0])

/** Whether `start` plus a multiple of `intervalMs` falls between `from` and `until`. */
function isPassed(start: string, every: number, from: string, until: string): boolean {
  const count = (time: string): number => Math.floor((Date.parse(time) - Date.parse(start)) / every)
  return count(until) > Math.max(0, count(from))
}

const isMuted = (alert: Alert): boolean => !isLoud({ ...alert, endedAt: null }, Date.now())
