// Monitors canaries: increases their traffic in steps, sends it back to the live version if they fail, and
// promotes them after 30 minutes at 100%. Also restores traffic if a canary was removed manually. Runs only in
// the process that holds the lease.
import type { Action } from '../../../shared/actions/index.ts'
import { nextShare, shareStepMs, weightKey } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { App } from '../../../shared/model/app.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Log } from '../../core/deps.ts'
import { each } from '../../core/jobs/several.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { WatchedApp } from './watchCommits.ts'

const everyMs = 15_000
/** The old version keeps running this long, so that traffic can be switched back instantly. */
const keptMs = 30 * 60_000
/** Actions can take minutes, so the same one is not started again within this time. */
const againMs = 15 * 60_000
/** Up to this many error lines never trigger a rollback, however low the baseline was. */
const borneErrors = 10

const atOnce = 4

interface Turns<T> {
  readonly every: number
  readonly all: () => readonly T[]
  readonly isOurs: () => boolean
  readonly log: Log
}

export interface TendedParts {
  readonly apps: () => readonly WatchedApp[]
  /** Counts a service's error lines in the last minute. Null if the log cannot be read. */
  readonly errors: (connectionId: string, serviceId: string) => Promise<number | null>
  readonly run: (connectionId: string, wish: Action) => Promise<unknown>
  readonly log: Log
}

/** Runs `work` for every item on each interval. Runs never overlap. Returns a function that stops the job. */
export function inTurns<T>(
  { every, all, isOurs, log }: Turns<T>,
  work: (one: T, signal: AbortSignal) => Promise<void>,
): () => void {
  const failureMessage = 'App maintenance failed'
  return startPeriodicJob({
    intervalMs: every,
    holdsLease: isOurs,
    log,
    failureMessage,
    failureLevel: 'warn',
    run: (signal) =>
      each(all(), atOnce, (one) =>
        work(one, signal).catch((error: unknown) => {
          if (!signal.aborted) log('warn', failureMessage, { error: String(error) })
        }),
      ),
  })
}

/** Returns a function that stops monitoring. */
export function tendVersions({ apps, errors, run, log }: TendedParts, isOurs: () => boolean): () => void {
  const begun = new Map<string, number>()
  const tend = async (watched: WatchedApp): Promise<void> => {
    const { connectionId, app } = watched
    const { next } = app
    const isTried = !watched.readOnly && next !== null && next.percent > 0
    const found = isTried ? await errors(connectionId, next.serviceId) : null
    const now = Date.now()
    const wish = dueFor(watched, now, found)
    if (wish === null) return
    const key = [connectionId, app.name, app.next?.since, JSON.stringify(wish)].join(' ')
    if (now - (begun.get(key) ?? 0) < againMs) return
    begun.set(key, now)
    try {
      await run(connectionId, wish)
    } catch (error) {
      if (!(error instanceof AppError && error.code === 'data.atRisk')) throw error
      // Only a user can confirm. Returning the requests shows the reason on the app's page and ends the retries.
      const why = 'Replacing the old version can leave its data behind and needs your confirmation.'
      await run(connectionId, { kind: 'app.share', app: app.name, percent: 0, grows: false, why })
    }
  }
  return inTurns({ every: everyMs, all: apps, isOurs, log }, tend)
}

/** @param errors the canary's error lines in the last minute, or null if unknown */
export function dueFor(
  { app, service, next: beside, readOnly }: Omit<WatchedApp, 'connectionId'>,
  now: number,
  errors: number | null,
): Action | null {
  const { name, next } = app
  if (readOnly) return null
  // The canary is gone. An empty settings change removes the leftover zero weight.
  if (next === null)
    return service.labels[weightKey(name)] === '0' ? { kind: 'app.settings', app: name } : null
  const why = next.percent === 0 ? null : whyBack(next, beside, errors)
  if (why !== null) return { kind: 'app.share', app: name, percent: 0, grows: false, why }
  if (next.running === 0 || next.running < next.desired) return null
  const sinceMs = now - Date.parse(next.since)
  if (next.percent === 100) return sinceMs < keptMs ? null : { kind: 'app.settle', app: name, keep: 'next' }
  return next.grows && sinceMs >= shareStepMs
    ? { kind: 'app.share', app: name, percent: nextShare(next.percent), grows: true, why: '' }
    : null
}

/** Returns null if the canary is healthy. */
function whyBack(
  { since, errorsBefore }: NonNullable<App['next']>,
  beside: WatchedApp['next'],
  errors: number | null,
): string | null {
  if (beside?.health === 'crashLooping') return 'Its tasks keep crashing.'
  if (beside?.tasks.some((task) => isAnew(task, Date.parse(since))) === true)
    return 'One of its tasks exited.'
  return errors !== null && errors > borneErrors && errors > 2 * (errorsBefore ?? 0)
    ? `It logged ${errors} error lines in one minute, up from ${errorsBefore ?? 0}.`
    : null
}

/** Whether the task replaces one that exited unexpectedly. */
const isAnew = ({ restarts, createdAt }: Task, since: number): boolean =>
  restarts > 0 && Date.parse(createdAt) > since
