// Evaluates the alert rules for all open clusters and sends notifications. If several Swarmdeck processes
// share the database, only one of them does this at a time.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import {
  type Alert,
  type AlertChannel,
  type AlertRule,
  type ChannelDraft,
  type QuietHours,
  isOpenAndUnmuted,
  NO_CLUSTER,
} from '../../../shared/state/alert.ts'
import { findMissingCredentials } from '../../../shared/state/channelEndpoint.ts'
import type { Log } from '../../core/deps.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { WakeDetector } from '../../core/jobs/wakeDetector.ts'
import type { AlertStore } from './alertStore.ts'
import { mergeCredentials, readEndpoint, saveEndpoint, toPublicFields } from './channels/savedEndpoint.ts'
import { FAILURE_ALERT_DURATION_MS } from './failedOperations.ts'
import { buildDesktopNotification, type AlertNotification } from './alertMessage.ts'
import {
  missingCredentialsError,
  isStillGrouping,
  Notifier,
  type ClusterAlerts,
  type NotifierDeps,
} from './notifier.ts'
import {
  evaluateRules,
  evaluateSelfRules,
  type Observation,
  type Evaluation,
  type ClusterSnapshot,
  type SelfChecks,
} from './evaluateRules.ts'
import { pause } from '../../../shared/util/pause.ts'
import { HOUR_MS } from '../../../shared/util/unitSizes.ts'
import { pollChanges } from '../../core/jobs/watchChanges.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import { getProblemKey } from './problemKey.ts'

export interface AlertsDeps extends Pick<NotifierDeps, 'isSentByHost'> {
  /** If the always-on host serves the channel, an address that is lost here matters only once a delivery fails. */
  readonly isChannelOnHost?: (clusterId: string, channelId: string) => boolean
  readonly alertStore: AlertStore
  /** The end of each mute, by problem key. */
  readonly readMutes?: (clusterId: string) => ReadonlyMap<string, string>
  readonly secrets: Pick<Secrets, 'get' | 'save' | 'forget'>
  /** The open clusters. Alerts in the demo are displayed but never sent. */
  readonly clusters: () => ReadonlyArray<
    ClusterSnapshot & {
      readonly id: string
      readonly demo: boolean
      /**
       * True if this computer is offline. The cluster's alerts then neither fire nor resolve, and nothing is
       * sent.
       */
      readonly isOffline?: boolean
    }
  >
  /** Returns the results of the checks on Swarmdeck itself, such as whether its heartbeat is failing. */
  readonly self?: () => { readonly checks: SelfChecks; readonly isOffline: boolean }
  readonly log: Log
  readonly fetch?: typeof fetch
}

const POLL_INTERVAL_MS = 5_000
/**
 * An alert resolves only after its problem has been gone for this long. Otherwise the alert would fire and
 * resolve repeatedly while Docker replaces tasks.
 */
const RESOLVE_DELAY_MS = 60_000
/** A paused update often turns out to be a crash loop within this time. Waiting avoids a second alert. */
const PAUSE_DELAY_MS = 30_000
/** Delays the offline notification, because Wi-Fi takes a few seconds to reconnect after sleep. */
const OFFLINE_NOTICE_DELAY_MS = 20_000

const SELF = { id: NO_CLUSTER, name: 'Swarmdeck', demo: false }

const OFFLINE_NOTICE = {
  connectionId: null,
  title: 'This computer is offline',
  body: 'Alerts for remote clusters are paused until the network is back.',
}

export class Alerts {
  readonly #deps: AlertsDeps
  /** When each problem was first seen. The entry is removed when the alert fires. */
  readonly #pendingSince = new Map<string, number>()
  /** When each problem disappeared. The entry is removed when the alert resolves. */
  readonly #clearedSince = new Map<string, number>()
  readonly #notifier: Notifier

  constructor(deps: AlertsDeps) {
    this.#deps = deps
    this.#notifier = new Notifier(deps)
  }

  /** Throws AppError `connection.notConnected` if the cluster is not open. */
  cluster(id: string): ReturnType<AlertsDeps['clusters']>[number] {
    const cluster = this.#deps.clusters().find((each) => each.id === id)
    if (cluster === undefined) throw new AppError('connection.notConnected', 'This cluster is not connected.')
    return cluster
  }

  evaluate(now = Date.now()): void {
    const { rules } = this.#deps.alertStore.settings()
    const updates = this.#deps.clusters().map((cluster) => {
      if (cluster.isOffline !== true)
        return this.#updateAlerts(cluster, evaluateRules(rules, cluster, now), rules, now)
      this.#resetDelayTimers(cluster.id)
      return null
    })
    const self = this.#deps.self?.()
    if (self !== undefined)
      updates.push(
        this.#updateAlerts(SELF, evaluateSelfRules(rules, self.checks, self.isOffline), rules, now),
      )
    this.#notifier.notify(
      updates.filter((each) => each !== null),
      now,
    )
  }

  /** Starts polling, and returns a function that stops it. */
  start(holdsLease: () => boolean, wake: Pick<WakeDetector, 'check' | 'onResume'>): () => void {
    const unsubscribe = wake.onResume(() => this.#resetDelayTimers())
    const stop = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log: this.#deps.log,
      failureMessage: 'Alerts could not be checked',
      run: () => {
        wake.check()
        if (holdsLease()) this.evaluate()
      },
    })
    return () => {
      stop()
      unsubscribe()
    }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<Alert[]> {
    yield* pollChanges(() => this.#deps.alertStore.listRecent(connectionId), 2_000, signal)
  }

  /**
   * Yields desktop notifications. If several alerts in a cluster change together, they share one
   * notification.
   */
  async *watchNotifications(
    signal: AbortSignal,
  ): AsyncGenerator<{ connectionId: string | null; title: string; body: string }> {
    let lastCheckedAt = new Date().toISOString()
    // Count polls instead of elapsed time, to exclude time that the computer spent asleep.
    let offlinePolls = 0
    while (!signal.aborted) {
      await pause(POLL_INTERVAL_MS, signal)
      if (signal.aborted) return
      const clusters = this.#deps.clusters()
      offlinePolls = clusters.some(({ isOffline }) => isOffline) ? offlinePolls + 1 : 0
      if (offlinePolls === OFFLINE_NOTICE_DELAY_MS / POLL_INTERVAL_MS) yield OFFLINE_NOTICE
      const now = Date.now()
      const until = new Date(now).toISOString()
      const clusterNames = new Map(
        [...clusters, SELF].flatMap(({ id, name, demo }) => (demo ? [] : [[id, name] as const])),
      )
      const { rules } = this.#deps.alertStore.settings()
      const changed = this.#deps.alertStore
        .listChangedSince(lastCheckedAt)
        .filter((alert) => clusterNames.has(alert.connectionId) && alert.since <= until && !isMuted(alert))
      const times = changed.map(({ since, endedAt }) => Date.parse(endedAt ?? since))
      if (isStillGrouping(times, now)) continue
      const firingAlerts = [...clusterNames.keys()].flatMap((id) => [...this.#deps.alertStore.listFiring(id)])
      const reminders = firingAlerts.flatMap(([key, { alert }]): AlertNotification[] => {
        const { remindHours = 0 } = ruleOf(rules, key) ?? {}
        const isDue =
          remindHours > 0 && crossesInterval(alert.since, remindHours * HOUR_MS, lastCheckedAt, until)
        return isDue && !isMuted(alert) ? [{ alert, isReminder: true }] : []
      })
      const byCluster = Map.groupBy(
        [...changed.map((alert): AlertNotification => ({ alert })), ...reminders],
        ({ alert }) => alert.connectionId,
      )
      for (const [id, all] of byCluster) {
        const connectionId = id === NO_CLUSTER ? null : id
        const resolved = all.filter(({ alert }) => alert.endedAt !== null && alert.endedAt <= until)
        const firing = all.filter((each) => !resolved.includes(each))
        const name = clusterNames.get(id) ?? ''
        // Send "resolved" first, so that the last notification says "firing" if a problem went away and came
        // back.
        if (resolved.length > 0)
          yield { connectionId, ...buildDesktopNotification('resolved', resolved, name) }
        if (firing.length > 0) yield { connectionId, ...buildDesktopNotification('firing', firing, name) }
      }
      lastCheckedAt = until
    }
  }

  rules(): { rules: AlertRule[]; channels: AlertChannel[] } {
    const { rules, channels } = this.#deps.alertStore.settings()
    return {
      rules,
      channels: channels.map((channel) => ({
        ...channel,
        usable: readEndpoint(channel, this.#deps.secrets) !== null,
      })),
    }
  }

  async addChannel(draft: ChannelDraft): Promise<AlertChannel> {
    const { name, page, rules: ruleIds, quiet = null } = draft
    const id = randomUUID()
    const channel = { id, name, ...toPublicFields(draft), quiet, page }
    await saveEndpoint(id, mergeCredentials(draft, null), this.#deps.secrets)
    this.#deps.alertStore.updateSettings(({ rules, channels }) => ({
      rules: subscribeChannel(rules, id, ruleIds),
      channels: [...channels, channel],
    }))
    return { ...channel, usable: true }
  }

  /** Throws AppError `engine.notFound` if the channel does not exist. */
  async changeChannel(id: string, change: ChannelDraft): Promise<void> {
    const { kind, name, page, rules: ruleIds } = change
    const existing = this.#deps.alertStore.settings().channels.find((each) => each.id === id)
    if (existing?.kind !== kind) throw new AppError('engine.notFound', 'This channel no longer exists.')
    const saved = readEndpoint(existing, this.#deps.secrets)
    const endpoint = mergeCredentials(change, saved)
    const [missing] = findMissingCredentials(endpoint)
    if (missing === undefined) await saveEndpoint(id, endpoint, this.#deps.secrets)
    // A channel whose credentials are lost stays editable, because the always-on host may still have them.
    else if (saved !== null) throw new AppError('input.invalid', missing.message, { field: missing.field })
    const publicFields = kind === 'webhook' && missing !== undefined ? {} : toPublicFields(endpoint)
    this.#deps.alertStore.updateSettings(({ rules, channels }) => ({
      rules: subscribeChannel(rules, id, ruleIds),
      channels: channels.map((each) => (each.id === id ? { ...each, name, page, ...publicFields } : each)),
    }))
    this.#notifier.resetBackoff(id)
  }

  removeChannel(id: string): void {
    this.#deps.secrets.forget(owners.alertChannel(id), 0)
    this.#deps.alertStore.updateSettings(({ rules, channels }) => ({
      rules: rules.map((rule) => ({ ...rule, channels: rule.channels.filter((each) => each !== id) })),
      channels: channels.filter((channel) => channel.id !== id),
    }))
  }

  setQuietHours(id: string, quiet: QuietHours | null): void {
    this.#deps.alertStore.updateSettings((before) => ({
      ...before,
      channels: before.channels.map((channel) => (channel.id === id ? { ...channel, quiet } : channel)),
    }))
  }

  /** Sends a test message to a channel. Throws AppError `alert.undelivered` if the delivery fails. */
  test(id: string): Promise<string> {
    return this.#notifier.test(id)
  }

  /**
   * Alerts fire and resolve after a delay. This restarts those delays, so that time spent asleep or offline
   * does not count. Omit `clusterId` to reset all clusters.
   */
  #resetDelayTimers(clusterId?: string): void {
    for (const times of [this.#pendingSince, this.#clearedSince])
      for (const key of times.keys())
        if (clusterId === undefined || key.startsWith(`${clusterId} `)) times.delete(key)
  }

  #updateAlerts(
    cluster: typeof SELF,
    { active: found, isUnknown }: Evaluation,
    rules: readonly AlertRule[],
    now: number,
  ): ClusterAlerts | null {
    const { alertStore } = this.#deps
    const active = [...found, ...(cluster.demo ? [] : this.#findDeliveryFailures(cluster.id))]
    const firingAlerts = alertStore.listFiring(cluster.id)
    const scopedKey = (key: string): string => `${cluster.id} ${key}`
    const activeKeys = new Set(active.map(({ key }) => key))
    const pending = active.flatMap((each) => {
      this.#clearedSince.delete(scopedKey(each.key))
      const existing = firingAlerts.get(each.key)?.alert
      if (existing !== undefined) {
        // An operation's evidence is gone after a restart, so the alert keeps its copy.
        const { text, because, evidence = existing.evidence } = each.details
        const isSame =
          existing.text === text && existing.because === because && existing.evidence === evidence
        if (!isSame) alertStore.updateDetails(existing.id, each.details)
        return []
      }
      const since = this.#pendingSince.get(scopedKey(each.key)) ?? now
      this.#pendingSince.set(scopedKey(each.key), since)
      // Demo alerts fire immediately, to simulate problems that began before Swarmdeck started.
      const delayMs = Math.max(
        each.rule.minutes * 60_000,
        each.finding === 'updatePaused' ? PAUSE_DELAY_MS : 0,
      )
      return [{ ...each, isDue: cluster.demo || now - since >= delayMs }]
    })
    const isNodeLost = pending.some(({ isDue, finding }) => isDue && isIn(NODE_LOSS_FINDINGS, finding))
    const mutes = this.#deps.readMutes?.(cluster.id)
    for (const { key, details, finding, isDue } of pending) {
      // If a node failure caused a service problem, fire the service alert together with the node alert. Do
      // not wait for the usual delay.
      if (!isDue && !(isNodeLost && isIn(DEPENDENT_FINDINGS, finding))) continue
      this.#pendingSince.delete(scopedKey(key))
      const mutedUntil = mutes?.get(getProblemKey({ connectionId: cluster.id, key }, rules))
      alertStore.create(cluster.id, key, details, now, mutedUntil)
    }
    for (const existing of this.#pendingSince.keys()) {
      const key = existing.slice(cluster.id.length + 1)
      if (existing.startsWith(`${cluster.id} `) && !activeKeys.has(key) && !isUnknown(key))
        this.#pendingSince.delete(existing)
    }
    for (const [key, { alert }] of firingAlerts) {
      if (activeKeys.has(key)) continue
      const rule = ruleOf(rules, key)
      // An alert resolves after its problem has been gone for `RESOLVE_DELAY_MS`, but never while the state
      // is unknown. If its rule was disabled or removed, it resolves immediately, without a notification.
      if (rule?.on && isUnknown(key)) continue
      const clearedAt = this.#clearedSince.get(scopedKey(key)) ?? now
      this.#clearedSince.set(scopedKey(key), clearedAt)
      if (rule?.on && now - clearedAt < RESOLVE_DELAY_MS) continue
      this.#clearedSince.delete(scopedKey(key))
      alertStore.resolve(alert.id, now, shouldReportResolution(alert, rule, now))
    }
    if (cluster.demo) return null
    const open = alertStore.listFiring(cluster.id)
    const unmuted = [...open].flatMap(([key, each]) => {
      const rule = ruleOf(rules, key)
      return rule?.on && !isMuted(each.alert) ? [{ ...each, rule }] : []
    })
    // Do not send "resolved" for a problem that is firing again, even if the new alert is muted.
    const resolved = alertStore.listPendingResolved(cluster.id, now).filter(({ key }) => !open.has(key))
    return { cluster, firing: unmuted, resolved }
  }

  /** Raises an alert for each failing notification channel. These alerts are not sent to any channel. */
  #findDeliveryFailures(clusterId: string): Observation[] {
    const ruleName = 'Alerts not delivered'
    const toObservation = (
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
      details: {
        ruleName,
        severity: 'degraded',
        text: `Alerts to ${name} are not being delivered`,
        because: error.message,
        remedy: error.hint,
        link: null,
      },
    })
    // Wait a minute before alerting on missing credentials, because the keychain may be slow to provide them.
    const unusable = this.rules()
      .channels.filter(({ usable }) => !usable && clusterId !== NO_CLUSTER)
      .filter(({ id }) => this.#deps.isChannelOnHost?.(clusterId, id) !== true)
      .map((channel) => toObservation(channel, missingCredentialsError(channel), 1))
    const existing = new Set(unusable.map(({ key }) => key))
    const failed = this.#notifier
      .failures(clusterId)
      .map(({ channel, error }) => toObservation(channel, error, 0))
      .filter(({ key }) => !existing.has(key))
    return [...unusable, ...failed]
  }
}

export function shouldReportResolution(alert: Alert, rule: AlertRule | undefined, endedAt: number): boolean {
  // An alert about a failed operation expires after a day, even if nothing was fixed. A "resolved"
  // notification would be misleading in that case.
  const isExpired =
    rule?.when.kind === 'failed' && endedAt - Date.parse(alert.since) >= FAILURE_ALERT_DURATION_MS - HOUR_MS
  // The "Swarmdeck was down" alert fires after Swarmdeck is back, so it needs no "resolved" notification.
  const isDowntime = rule?.when.kind === 'self' && rule.when.what === 'downtime'
  return rule?.on === true && !isMuted(alert) && !isExpired && !isDowntime
}

const NODE_LOSS_FINDINGS = ['quorumLost', 'nodeDown', 'managerUnreachable'] as const
/** Service problems that can be a side effect of a node failure. */
const DEPENDENT_FINDINGS = ['serviceDown', 'serviceDegraded', 'crashLooping'] as const
const isIn = (kinds: readonly Observation['finding'][], kind: Observation['finding']): boolean =>
  kind !== undefined && kinds.includes(kind)

/**
 * Adds the channel to the rules in `ruleIds` and removes it from all other rules. Null selects every rule.
 */
const subscribeChannel = (
  rules: readonly AlertRule[],
  channelId: string,
  ruleIds: readonly string[] | null,
): AlertRule[] =>
  rules.map((rule) => {
    const others = rule.channels.filter((each) => each !== channelId)
    return { ...rule, channels: ruleIds?.includes(rule.id) === false ? others : [...others, channelId] }
  })

const ruleOf = (rules: readonly AlertRule[], key: string): AlertRule | undefined =>
  rules.find(({ id }) => id === key.split(' ')[0])

/**
 * For a timer that starts at `start` and fires every `intervalMs`, returns whether it fires between `from`
 * and `until`.
 */
export function crossesInterval(start: string, intervalMs: number, from: string, until: string): boolean {
  const count = (time: string): number => Math.floor((Date.parse(time) - Date.parse(start)) / intervalMs)
  return count(until) > Math.max(0, count(from))
}

const isMuted = (alert: Alert): boolean => !isOpenAndUnmuted({ ...alert, endedAt: null }, Date.now())
