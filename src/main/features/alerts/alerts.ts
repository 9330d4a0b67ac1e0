// Evaluates the alert rules for all open clusters and sends notifications. If several Swarmdeck processes
// share the database, only one of them does this at a time.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import {
  type Alert,
  type AlertChannel,
  type AlertRule,
  type ChannelDraft,
  type QuietHours,
  NO_CLUSTER,
} from '#shared/state/alert.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { findMissingCredentials } from '#shared/state/channelEndpoint.ts'
import type { Log } from '#core/deps.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'
import type { WakeDetector } from '#core/jobs/wakeDetector.ts'
import type { AlertStore } from './alertStore.ts'
import { mergeCredentials, readEndpoint, saveEndpoint, toPublicFields } from './channels/savedEndpoint.ts'
import { SELF } from './alertMessage.ts'
import { AlertTracker, type TrackerDeps } from './alertTracker.ts'
import { watchNotifications, type NotificationDeps } from './desktopNotifications.ts'
import type { ClusterAlerts } from './dueMessages.ts'
import { missingCredentialsError, Notifier, type NotifierDeps } from './notifier.ts'
import { evaluateRules, type ClusterSnapshot } from './evaluateRules.ts'
import { evaluateSelfRules, type SelfCheck, type SelfChecks } from './evaluateSelfRules.ts'
import { createMonitoringAlert, describeCheckError, describeWriteError } from './monitoringAlert.ts'
import type { Evaluation, FailingCheck } from './observation.ts'
import { pollChanges } from '#core/jobs/watchChanges.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'

export interface AlertsDeps
  extends TrackerDeps, Pick<NotifierDeps, 'isSentByHost'>, Pick<NotificationDeps, 'isWatchedByHost'> {
  /** If the always-on host serves the channel, an address that is lost here matters only once a delivery fails. */
  readonly isChannelOnHost?: (clusterId: string, channelId: string) => boolean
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
  /** Called at every check while a node is down, so that its cause is known in time for the alert. */
  readonly onNodeDown?: (clusterId: string, node: SwarmNode) => void
  readonly log: Log
  readonly fetch?: typeof fetch
}

const POLL_INTERVAL_MS = 5_000

export class Alerts {
  /** Includes the alert that is kept in memory. */
  readonly store: AlertStore
  readonly #deps: AlertsDeps
  readonly #tracker: AlertTracker
  readonly #notifier: Notifier
  readonly #monitoring: ReturnType<typeof createMonitoringAlert>

  constructor(deps: AlertsDeps) {
    this.#deps = deps
    this.#tracker = new AlertTracker(deps)
    this.#notifier = new Notifier(deps)
    this.#monitoring = createMonitoringAlert(deps)
    this.store = this.#monitoring.store
  }

  /** Throws AppError `connection.notConnected` if the cluster is not open. */
  cluster(id: string): ReturnType<AlertsDeps['clusters']>[number] {
    const cluster = this.#deps.clusters().find((each) => each.id === id)
    if (cluster === undefined) throw new AppError('connection.notConnected', 'This cluster is not connected.')
    return cluster
  }

  evaluate(now = Date.now()): void {
    const { alertStore, clusters, self, log } = this.#deps
    const { rules } = alertStore.settings()
    let monitoring: SelfCheck = 'ok'
    // An error in one cluster must not silence the others.
    const attempt = (name: string, work: () => void): void => {
      try {
        work()
      } catch (error) {
        log('error', 'Alerts could not be checked', { error: String(error) })
        monitoring = describeCheckError(name)
      }
    }
    const updates: ClusterAlerts[] = []
    const update = (cluster: typeof SELF, evaluation: Evaluation): void => {
      if (cluster.demo) this.#tracker.update(cluster, evaluation, rules, now)
      else
        updates.push(
          this.#tracker.update(cluster, this.#addChannelChecks(cluster.id, evaluation), rules, now),
        )
    }
    attempt('all clusters', () => {
      for (const cluster of clusters()) {
        if (cluster.isOffline === true) this.#tracker.resetDelays(cluster.id)
        else attempt(cluster.name, () => update(cluster, evaluateRules(rules, cluster, now)))
        for (const node of cluster.connection.state === 'ok' ? cluster.state.nodes.values() : [])
          if (node.state === 'down') this.#deps.onNodeDown?.(cluster.id, node)
      }
      attempt(SELF.name, () => {
        const { checks = {}, isOffline } = self?.() ?? {}
        // Resolve a "Monitoring stopped" alert that was saved at the last exit. Never open one here, because
        // the database may be unwritable: `#monitoring` keeps new ones in memory.
        const saved = monitoring === 'ok' ? 'ok' : 'unknown'
        update(SELF, evaluateSelfRules(rules, { ...checks, monitoring: saved }, isOffline))
      })
      this.#notifier.notify(updates, now)
    })
    this.#monitoring.update(monitoring, now)
  }

  /** Starts polling, and returns a function that stops it. */
  start(lease: Pick<Lease, 'held' | 'error'>, wake: Pick<WakeDetector, 'isSettling'>): () => void {
    const stop = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log: this.#deps.log,
      failureMessage: 'Alerts could not be checked',
      run: () => {
        const isSettling = wake.isSettling()
        if (lease.held && !isSettling) return this.evaluate()
        this.#tracker.resetDelays()
        if (!isSettling)
          this.#monitoring.update(lease.error === null ? 'ok' : describeWriteError(lease.error), Date.now())
      },
    })
    return () => {
      stop()
      this.#monitoring.save(Date.now())
    }
  }

  async *watch(connectionId: string, signal: AbortSignal): AsyncGenerator<Alert[]> {
    yield* pollChanges(() => this.store.listRecent(connectionId), 2_000, signal)
  }

  watchNotifications(signal: AbortSignal): ReturnType<typeof watchNotifications> {
    return watchNotifications({ ...this.#deps, alertStore: this.store }, signal)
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

  /** Raises an alert for each failing notification channel. These alerts are not sent to any channel. */
  #addChannelChecks(clusterId: string, { failing, observe, ...rest }: Evaluation): Evaluation {
    const ruleName = 'Alerts not delivered'
    const toCheck = (
      { id, name }: { id: string; name: string },
      error: AppError,
      minutes: number,
    ): FailingCheck => ({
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
      .map((channel) => toCheck(channel, missingCredentialsError(channel), 1))
    const failed = this.#notifier.failures(clusterId).map(({ channel, error }) => toCheck(channel, error, 0))
    const checks = [...unusable, ...failed]
    return {
      ...rest,
      failing: [...failing, ...checks],
      observe: (key) => (checks.some((each) => each.key === key) ? 'failing' : observe(key)),
    }
  }
}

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
