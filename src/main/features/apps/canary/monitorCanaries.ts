// Monitors canary deployments. A canary's traffic is increased in steps, and the canary is promoted after 30
// minutes at 100%. If the canary fails or is removed manually, all traffic goes back to the live version. If
// several Swarmdeck processes are running, only the one that runs background jobs monitors canaries.
import type { Action } from '#shared/actions/index.ts'
import { nextShare, SHARE_STEP_MS, weightKey } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Log } from '#core/deps.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { WatchedApp } from '../autoDeploy/watchCommits.ts'

const POLL_INTERVAL_MS = 15_000
/**
 * Delay before promotion. Until then, the old version keeps running so traffic can be switched back
 * instantly.
 */
const PROMOTE_AFTER_MS = 30 * 60_000
/** The delay is long because the previous attempt may still be running. */
const RETRY_DELAY_MS = 15 * 60_000
/** Error lines in a canary's log can trigger a rollback only if they exceed this rate. */
const TOLERATED_ERRORS_PER_MINUTE = 10

const CONCURRENCY = 4

interface PeriodicOptions<T> {
  readonly intervalMs: number
  readonly all: () => readonly T[]
  readonly holdsLease: () => boolean
  readonly log: Log
}

export interface CanaryMonitorDeps {
  readonly apps: () => readonly WatchedApp[]
  /** Counts a service's error lines in the last minute. Null if the log cannot be read. */
  readonly errors: (connectionId: string, serviceId: string) => Promise<number | null>
  readonly run: (connectionId: string, action: Action) => Promise<unknown>
  readonly log: Log
}

/** Runs `work` for every item on each interval. Runs never overlap. Returns a function that stops the job. */
export function forEachPeriodically<T>(
  { intervalMs, all, holdsLease, log }: PeriodicOptions<T>,
  work: (item: T, signal: AbortSignal) => Promise<void>,
): () => void {
  const failureMessage = 'App maintenance failed'
  return startPeriodicJob({
    intervalMs,
    holdsLease,
    log,
    failureMessage,
    failureLevel: 'warn',
    run: (signal) =>
      forEachConcurrent(all(), CONCURRENCY, (item) =>
        work(item, signal).catch((error: unknown) => {
          if (!signal.aborted) log('warn', failureMessage, { error: String(error) })
        }),
      ),
  })
}

/** Returns a function that stops monitoring. */
export function monitorCanaries(
  { apps, errors, run, log }: CanaryMonitorDeps,
  holdsLease: () => boolean,
): () => void {
  const startedAt = new Map<string, number>()
  const check = async (watched: WatchedApp): Promise<void> => {
    const { connectionId, app } = watched
    const { next } = app
    const hasTraffic = !watched.readOnly && next !== null && next.percent > 0
    const errorCount = hasTraffic ? await errors(connectionId, next.serviceId) : null
    const now = Date.now()
    const action = getDueAction(watched, now, errorCount)
    if (action === null) return
    const key = [connectionId, app.name, app.next?.since, JSON.stringify(action)].join(' ')
    if (now - (startedAt.get(key) ?? 0) < RETRY_DELAY_MS) return
    startedAt.set(key, now)
    try {
      await run(connectionId, action)
    } catch (error) {
      if (!(error instanceof AppError && error.code === 'data.atRisk')) throw error
      // Promotion could lose data, so a user must confirm it. Set the canary's traffic to 0%, which stops
      // further attempts. The app's page shows `why`.
      const why =
        'The new version might not use the app’s current data. Replacing the old version requires your confirmation.'
      await run(connectionId, { kind: 'app.share', app: app.name, percent: 0, grows: false, why })
    }
  }
  return forEachPeriodically({ intervalMs: POLL_INTERVAL_MS, all: apps, holdsLease, log }, check)
}

/**
 * Returns the next automatic action for an app's canary, or null if there is nothing to do.
 * @param errors the number of error lines that the canary logged in the last minute, or null if unknown
 */
export function getDueAction(
  { app, service, next: canary, readOnly, isChanging }: Omit<WatchedApp, 'connectionId'>,
  now: number,
  errors: number | null,
): Action | null {
  const { name, next } = app
  if (readOnly) return null
  // If the canary was removed manually, the app may be left with a Traefik weight of 0 and get no requests.
  // Running `app.settings` with no changes removes that weight.
  if (next === null)
    return service.labels[weightKey(name)] === '0' ? { kind: 'app.settings', app: name } : null
  const why = next.percent === 0 ? null : getRollbackReason(next, canary, errors)
  if (why !== null) return { kind: 'app.share', app: name, percent: 0, grows: false, why }
  // A running deploy is about to give the canary another version.
  if (isChanging === true || next.running === 0 || next.running < next.desired) return null
  const sinceMs = now - Date.parse(next.since)
  if (next.percent === 100)
    return sinceMs < PROMOTE_AFTER_MS ? null : { kind: 'app.settle', app: name, keep: 'next' }
  return next.grows && sinceMs >= SHARE_STEP_MS
    ? { kind: 'app.share', app: name, percent: nextShare(next.percent), grows: true, why: '' }
    : null
}

/** Returns null if the canary is healthy. */
function getRollbackReason(
  { since, errorsBefore }: NonNullable<App['next']>,
  canary: WatchedApp['next'],
  errors: number | null,
): string | null {
  if (canary?.health === 'crashLooping') return 'The new version’s tasks keep crashing.'
  if (canary?.tasks.some((task) => isRestart(task, Date.parse(since))) === true)
    return 'A task of the new version exited.'
  return errors !== null && errors > TOLERATED_ERRORS_PER_MINUTE && errors > 2 * (errorsBefore ?? 0)
    ? `The new version logged ${errors} error lines in one minute, up from ${errorsBefore ?? 0}.`
    : null
}

/** Whether the task was created after `since` to replace a task that exited unexpectedly. */
const isRestart = ({ restarts, createdAt }: Task, since: number): boolean =>
  restarts > 0 && Date.parse(createdAt) > since
