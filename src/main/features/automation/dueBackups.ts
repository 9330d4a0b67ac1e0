// Retries a scheduled backup until it has succeeded, and decides when its failure is worth an alert.
import type { AutomationRule, AutomationRun } from '#shared/state/automation.ts'
import { toSentence } from '#shared/text/strings.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import type { RuleBackupState } from '../backups/index.ts'
import { getDueBackup, getRunErrors, isBackupRule, needsOtherActions } from './backupRuns.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import type { Readiness } from './readiness.ts'
import type { Runner } from './ruleRunner.ts'
import type { StoredRule } from './ruleStore.ts'

/** One entry for each retry. Waiting for the cluster, a node or the destination uses none. */
const RETRY_DELAYS_MINUTES = [0.5, 2, 10, 10, 60, 240]
/** For a backup that pauses or stops services. */
const DISRUPTIVE_RETRY_DELAYS_MINUTES = [0.5, 10]
/** A rule that does not catch up must not run far from its time. */
const NO_CATCH_UP_WINDOW_MS = HOUR_MS
/** Also gives the cleanup of an interrupted backup time to restart its services. */
const PROBE_INTERVAL_MS = 30_000
const SLOW_PROBE_INTERVAL_MS = 5 * MINUTE_MS
/** Long enough for a retry to start after a short outage, and short enough to notify within five minutes. */
const FAILURE_ALERT_DELAY_MS = 150_000
const MIN_RECOVERY_INTERVAL_MS = 5000

interface Probe {
  /** The failed run that the probe follows. */
  readonly runId: number
  /** Null while the probe is running. */
  endedAt: number | null
  obstacle: string | null
}

export class DueBackups {
  readonly #deps: AutomationDeps
  readonly #runner: Runner
  readonly #readiness: Readiness
  /** Keyed by rule ID. */
  readonly #probes = new Map<string, Probe>()
  /** Keyed by rule ID. Null while the check is running. */
  readonly #recoveryCheckedAt = new Map<string, number | null>()

  constructor(deps: AutomationDeps, runner: Runner, readiness: Readiness) {
    this.#deps = deps
    this.#runner = runner
    this.#readiness = readiness
  }

  /**
   * Starts a retry if the rule's backup is still due, and a probe has found that it can make progress.
   * @returns what the retry is waiting for, or null
   */
  retry({ rule, nextAt }: StoredRule): RuleBlocker | null {
    if (!isBackupRule(rule)) return null
    const { ruleStore } = this.#deps
    const run = ruleStore.lastResult(rule.id)
    const due = getDueBackup(rule, run)
    const delayMs = due && getRetryDelayMs(rule, due)
    if (!run || !due || delayMs === undefined || ruleStore.isRunning(rule.id)) return null
    if (ruleStore.runsOf([rule.id], 1)[0]?.code === 'stackStopped') return null

    const probe = this.#findProbe(run)
    const waiting: RuleBlocker = {
      code: 'backupRetry',
      text: `${toSentence(probe?.obstacle ?? run.errors?.backup?.message ?? run.detail)} The backup will be retried.`,
    }
    const readyMs = this.#readiness.readyMs(rule.connectionId)
    const waitedMs = Math.min(readyMs, elapsedMs(run.endedAt ?? run.beganAt))
    // An outage or a sleep since the run started may explain its failure, so there is no need to back off.
    const hadOutage = readyMs < elapsedMs(run.beganAt)
    if (waitedMs < (hadOutage ? PROBE_INTERVAL_MS : delayMs) || probe?.endedAt === null) return waiting

    const probeAgeMs = elapsedMs(probe?.endedAt ?? 0)
    if (probe?.obstacle === null && probeAgeMs < PROBE_INTERVAL_MS) {
      const retries = due.retries + 1
      this.#runner.start(
        rule,
        { trigger: 'catchUp', why: `schedule, retry ${retries}`, dueBackup: { ...due, retries } },
        nextAt,
      )
      return null
    }
    if (probeAgeMs >= (waitedMs < SLOW_PROBE_INTERVAL_MS ? PROBE_INTERVAL_MS : SLOW_PROBE_INTERVAL_MS))
      void this.#probe(rule, due.since, { runId: run.id, endedAt: null, obstacle: probe?.obstacle ?? null })
    return waiting
  }

  /** Ends the rule's backup failure if its data has been backed up in another way. */
  checkRecovery(rule: AutomationRule): void {
    const { ruleStore, backups, caller, isConnected } = this.#deps
    if (!isBackupRule(rule) || needsOtherActions(rule) || !isConnected(rule.connectionId)) return
    // A new backup does not make up for a failed test.
    if (rule.actions.some(({ kind }) => kind === 'backup.test')) return
    const run = ruleStore.lastResult(rule.id)
    if (!run?.endedAt || getRunErrors(rule, run).backup === undefined || ruleStore.isRunning(rule.id)) return
    const newestAt = backups.findNewestTime(rule)
    const checkedAt = this.#recoveryCheckedAt.get(rule.id)
    if (newestAt === undefined || newestAt <= run.endedAt || checkedAt === null) return
    // The result rarely changes long after a backup.
    const intervalMs = Math.min(SLOW_PROBE_INTERVAL_MS, MIN_RECOVERY_INTERVAL_MS + elapsedMs(newestAt) / 4)
    if (elapsedMs(checkedAt ?? 0) < intervalMs) return
    this.#recoveryCheckedAt.set(rule.id, null)
    const failed = { since: run.dueBackup?.since ?? run.beganAt, failedAt: run.endedAt }
    void backups
      .isBackedUp(rule, { ...caller, ruleId: rule.id }, failed)
      .then((isBackedUp) => (isBackedUp ? ruleStore.markBackedUp(run) : undefined))
      // The failure stays until a later check succeeds.
      .catch(() => {})
      .finally(() => this.#recoveryCheckedAt.set(rule.id, Date.now()))
  }

  /** @param run the rule's last result */
  stateOf({ rule, nextAt }: StoredRule, run: AutomationRun | null): RuleBackupState {
    if (!isBackupRule(rule)) return { state: 'ok' }
    const error = getRunErrors(rule, run).backup
    const due = getDueBackup(rule, run)
    const latest = this.#deps.ruleStore.latestRun(rule.id)
    const readyMs = this.#readiness.readyMs(rule.connectionId)
    if (run !== null && error !== undefined) {
      const failingMs = Math.min(readyMs, elapsedMs(due?.failingSince ?? 0))
      // The alert waits for a running retry if this is the first failure, or if a sleep or an outage explains it.
      const isExcused = run.dueBackup?.failingSince === undefined || readyMs < elapsedMs(run.beganAt)
      const mayRecover =
        due !== undefined &&
        (failingMs < FAILURE_ALERT_DELAY_MS || (latest?.outcome === 'running' && isExcused))
      const cause = this.#findProbe(run)?.obstacle ?? error.message
      if (!mayRecover)
        return { state: 'failed', destination: error.destination, cause, since: due?.since ?? run.beganAt }
    }
    const isConnected = this.#deps.isConnected(rule.connectionId)
    const missed = latest?.outcome === 'missed' ? latest : undefined
    const isWaiting = nextAt !== null && Date.now() - nextAt.getTime() > MINUTE_MS
    const since = due?.failingSince ?? missed?.beganAt ?? (isWaiting ? nextAt.toISOString() : undefined)
    if (since === undefined)
      return { state: latest !== null && this.#isCatchingUp(latest) ? 'unknown' : 'ok' }
    // An outage has its own alert, so the backup gets one only if the outage lasts.
    // A run that the outage interrupted can take a long time to fail, so the hour counts from its start.
    const lateMs = Math.max(elapsedMs(since), elapsedMs(due?.since ?? since))
    const isLasting =
      lateMs >= HOUR_MS && this.#readiness.awakeMs() >= (lateMs >= DAY_MS ? 10 * MINUTE_MS : HOUR_MS)
    if (!isConnected && isLasting)
      return { state: 'overdue', cause: 'The cluster is unavailable', since: due?.since ?? since }
    if (missed !== undefined && readyMs >= FAILURE_ALERT_DELAY_MS)
      return {
        state: 'overdue',
        cause: `${missed.detail} at the scheduled time, and the rule does not catch up`,
        since,
      }
    return { state: 'unknown' }
  }

  /** An overdue backup has not recovered until this run succeeds. */
  #isCatchingUp({ ruleId, outcome, trigger }: AutomationRun): boolean {
    if (outcome !== 'running') return false
    return trigger === 'catchUp' || this.#deps.ruleStore.runsOf([ruleId], 2)[1]?.outcome === 'missed'
  }

  #findProbe({ id, ruleId }: AutomationRun): Probe | undefined {
    const probe = this.#probes.get(ruleId)
    return probe?.runId === id ? probe : undefined
  }

  async #probe(rule: AutomationRule, retryingSince: string, probe: Probe): Promise<void> {
    const { backups, caller } = this.#deps
    this.#probes.set(rule.id, probe)
    // A broken probe must not prevent the backup.
    probe.obstacle = await backups
      .findObstacle(rule, { ...caller, ruleId: rule.id, retryingSince })
      .catch(() => null)
    probe.endedAt = Date.now()
  }
}

/** Never negative, so that nothing waits for a clock that was set back. */
const elapsedMs = (since: string | number): number => Math.abs(Date.now() - new Date(since).getTime())

/** Returns undefined if no retry is left. */
function getRetryDelayMs(
  rule: AutomationRule,
  { since, retries }: NonNullable<AutomationRun['dueBackup']>,
): number | undefined {
  const { actions, when } = rule
  if (when.kind !== 'schedule' || (!when.catchUp && elapsedMs(since) > NO_CATCH_UP_WINDOW_MS))
    return undefined
  if (needsOtherActions(rule)) return undefined
  const isDisruptive = actions.some((each) => each.kind === 'backup.create' && each.meanwhile !== 'run')
  const minutes = (isDisruptive ? DISRUPTIVE_RETRY_DELAYS_MINUTES : RETRY_DELAYS_MINUTES)[retries]
  return minutes === undefined ? undefined : minutes * MINUTE_MS
}
