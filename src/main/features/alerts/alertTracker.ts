// Opens and ends alerts according to the results of their checks.
import { isDeepStrictEqual } from 'node:util'
import { isOpenAndUnmuted, type Alert, type AlertRule } from '#shared/state/alert.ts'
import type { FindingKind } from '#shared/state/findingKinds.ts'
import { REPEAT_WINDOW_MS } from '#core/state/health/downtime.ts'
import { QUEUED, type AlertStore, type StoredAlert } from './alertStore.ts'
import type { ClusterAlerts } from './dueMessages.ts'
import { FLAPPING_WINDOW_MS, getRelapseHoldMs, getResolutionHoldMs, isSameOutage } from './flapping.ts'
import { findRule, type Evaluation } from './observation.ts'
import { getProblemKey, parseAlertKey } from './problemKey.ts'

export interface TrackerDeps {
  readonly alertStore: AlertStore
  /** The end of each mute, by problem key. */
  readonly readMutes?: (clusterId: string) => ReadonlyMap<string, string>
}

/** An alert ends only after its problem has been gone for this long, because Docker keeps replacing tasks. */
const RESOLVE_DELAY_MS = 60_000

const NODE_LOSS_FINDINGS = new Set<FindingKind | undefined>(['quorumLost', 'nodeDown', 'managerUnreachable'])
/** If a node has failed, these fire together with its alert instead of after their own delay. */
const DEPENDENT_FINDINGS = new Set<FindingKind | undefined>([
  'serviceDown',
  'serviceDegraded',
  'crashLooping',
])

/** When each problem without an alert was first seen, by key. */
type Pending = Map<string, number>
/** When each alert's problem went away, and whether its check has been ok since then. */
type Cleared = Map<string, { readonly since: number; readonly wasOk: boolean }>

/** The total time of a problem's recent outages that raised no alert, by key. */
type Totals = Map<string, { readonly ms: number; readonly seenAt: number }>
type Timers = Readonly<{ pending: Pending; cleared: Cleared; totals: Totals; startedAt: number }>

interface Round extends Evaluation {
  readonly cluster: ClusterAlerts['cluster'] & { readonly demo: boolean }
  readonly rules: readonly AlertRule[]
  readonly now: number
  readonly open: ReadonlyMap<string, StoredAlert>
  /** The alerts of the last hours about the same outage. */
  readonly listRecent: (key: string) => Alert[]
}

export const isMuted = (alert: Alert): boolean => !isOpenAndUnmuted({ ...alert, endedAt: null }, Date.now())

const startTimers = (startedAt: number): Timers => ({
  pending: new Map(),
  cleared: new Map(),
  totals: new Map(),
  startedAt,
})

export class AlertTracker {
  readonly #deps: TrackerDeps
  /** By cluster ID. */
  readonly #timers = new Map<string, Timers>()

  constructor(deps: TrackerDeps) {
    this.#deps = deps
  }

  /** Restarts the delays of one cluster or of all, so that time without checks does not count. */
  resetDelays(clusterId?: string): void {
    if (clusterId === undefined) this.#timers.clear()
    else this.#timers.delete(clusterId)
  }

  /** Returns the alerts that channels may need to be notified of. */
  update(
    cluster: Round['cluster'],
    evaluation: Evaluation,
    rules: readonly AlertRule[],
    now: number,
  ): ClusterAlerts {
    const { alertStore } = this.#deps
    const { failing, observe } = evaluation
    const round = {
      ...evaluation,
      cluster,
      rules,
      now,
      open: alertStore.listFiring(cluster.id),
      listRecent: this.#createHistoryLookup(cluster.id, now),
    }
    const timers = this.#timers.get(cluster.id) ?? startTimers(now)
    const pending = this.#openDue(round, timers)
    this.#timers.set(cluster.id, { ...timers, pending, cleared: this.#endCleared(round, timers.cleared) })
    const open = alertStore.listFiring(cluster.id)
    const isOver = (key: string): boolean => !open.has(key) && ['ok', 'removed'].includes(observe(key))
    for (const { key, alert, isUnconfirmed } of alertStore.listHeld(cluster.id, now))
      if (isOver(key) && (!isUnconfirmed || observe(key) === 'ok')) alertStore.release(alert.id, now)
    const checks = new Map(failing.map((each) => [each.key, each]))
    return {
      cluster,
      firing: [...open.values()].flatMap((each) => {
        const rule = findRule(rules, each.key)
        const { isCausedByTasks = false, pinnedTo } = checks.get(each.key) ?? {}
        return rule?.on && !isMuted(each.alert)
          ? { ...each, rule, observation: observe(each.key), isCausedByTasks, pinnedTo }
          : []
      }),
      resolved: alertStore.listPendingResolved(cluster.id, now).filter(({ key }) => isOver(key)),
    }
  }

  #openDue({ cluster, failing, observe, rules, now, open, listRecent }: Round, timers: Timers): Pending {
    const { pending: before, totals, startedAt } = timers
    for (const [key, { seenAt }] of totals)
      if (open.has(key) || now - seenAt > REPEAT_WINDOW_MS) totals.delete(key)
    const { alertStore, readMutes } = this.#deps
    // A manager that reports a lost quorum has responded, so the network gaps before and after it are separate.
    const pending = new Map(
      [...before].filter(([key]) => observe(key) === 'unknown' && findRule(rules, key)?.when.kind !== 'away'),
    )
    // Several findings can share a key, such as two blocked ports of one node.
    const unique = new Map(failing.toReversed().map((each) => [each.key, each]))
    const waiting = [...unique.values()].toReversed().flatMap((check) => {
      const { key, rule, details, minDelayMs = 0, maxDelayMs = Infinity } = check
      const existing = open.get(key)?.alert
      if (existing !== undefined) {
        // An operation's evidence is gone after a restart, so the alert keeps its copy.
        const { text, because, impact, evidence = existing.evidence } = details
        const stored = [existing.text, existing.because, existing.impact, existing.evidence]
        if (!isDeepStrictEqual(stored, [text, because, impact, evidence]))
          alertStore.updateDetails(existing.id, details)
        return []
      }
      const since = before.get(key) ?? now
      pending.set(key, since)
      const delayMs = Math.max(Math.min(rule.minutes * 60_000, maxDelayMs), minDelayMs)
      const { ms = 0, seenAt = now } = totals.get(key) ?? {}
      if (check.addsUp) totals.set(key, { ms: ms + now - Math.max(seenAt, since), seenAt: now })
      else totals.delete(key)
      const outageMs = Math.min(check.outageMs ?? totals.get(key)?.ms ?? 0, now - startedAt)
      // That time counts only from the second check, because the first may have seen outdated tasks.
      const waitedMs = now === since ? 0 : Math.max(now - since, outageMs)
      const from = Math.min(since, check.beganAt ?? since)
      const period = { from: new Date(from).toISOString(), isRepeated: outageMs > now - from }
      // Demo alerts fire immediately, to simulate problems that began before Swarmdeck started.
      return { ...check, details: { ...details, period }, isDue: cluster.demo || waitedMs >= delayMs }
    })
    const isNodeLost = waiting.some(
      ({ isDue, finding, details }) =>
        isDue && details.severity === 'critical' && NODE_LOSS_FINDINGS.has(finding),
    )
    const mutes = readMutes?.(cluster.id)
    for (const { key, details, finding, isDue } of waiting) {
      if (!isDue && !(isNodeLost && DEPENDENT_FINDINGS.has(finding))) continue
      pending.delete(key)
      const recent = listRecent(key)
      const mutedUntil = mutes?.get(getProblemKey({ connectionId: cluster.id, key }, rules))
      const id = alertStore.create(cluster.id, key, details, now, mutedUntil)
      for (const { id: heldId, endedAt, heldUntil, severity } of recent)
        if (endedAt !== null && heldUntil !== undefined && severity === details.severity)
          alertStore.continueAlert(heldId, id, now + getRelapseHoldMs(recent))
    }
    return pending
  }

  #endCleared({ observe, findEnd, rules, now, open, listRecent }: Round, before: Cleared): Cleared {
    const cleared: Cleared = new Map()
    for (const [key, { alert, told }] of open) {
      const observation = observe(key)
      if (observation === 'failing' || observation === 'unknown') continue
      const rule = findRule(rules, key)
      const since = before.get(key)?.since ?? now
      const wasOk = rule?.on === true && (observation === 'ok' || before.get(key)?.wasOk === true)
      // Unlike a service, a host or heartbeat that was removed does not come back.
      const isFinal = !rule?.on || (rule.when.kind === 'self' && observation === 'removed')
      if (!isFinal && now - since < RESOLVE_DELAY_MS) {
        cleared.set(key, { since, wasOk })
        continue
      }
      // Each failed deploy or operation is a separate event, so it cannot flap.
      const isEvent = rule?.when.kind === 'failed' && rule.when.what !== 'automation'
      const holdMs = isEvent ? 0 : getResolutionHoldMs(alert, listRecent(key))
      const to = new Date(Math.min(since, findEnd?.(key) ?? since)).toISOString()
      const period = alert.period && { ...alert.period, to }
      // Only a channel that has received the alert needs to know that it ended while muted, or without a recovery.
      for (const [channelId, at] of wasOk && !isMuted(alert) ? [] : Object.entries(told))
        if (at === QUEUED) this.#deps.alertStore.markNotified([alert.id], channelId, null)
      this.#deps.alertStore.resolve(alert.id, now, wasOk, holdMs, period)
    }
    return cleared
  }

  /** Reads the history at most once, because thousands of alerts can change together. */
  #createHistoryLookup(clusterId: string, now: number): Round['listRecent'] {
    let bySubject: Map<string | undefined, Array<Pick<StoredAlert, 'key' | 'alert'>>> | undefined
    return (key) => {
      bySubject ??= Map.groupBy(
        this.#deps.alertStore.listHistory(clusterId, new Date(now - FLAPPING_WINDOW_MS).toISOString()),
        (each) => parseAlertKey(each.key).objectId,
      )
      return (bySubject.get(parseAlertKey(key).objectId) ?? []).flatMap((each) =>
        isSameOutage(key, each.key) ? each.alert : [],
      )
    }
  }
}
