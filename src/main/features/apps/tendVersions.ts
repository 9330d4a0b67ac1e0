// Looks after apps of which two versions run, in one program at a time: the new one gets more requests step by step, loses them
// where it fails, and replaces the old one half an hour after it has them all. Where somebody removed the new one by hand, the
// requests go back, too.
import type { Action } from '../../../shared/actions/index.ts'
import { nextShare, shareStepMs, weightKey } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { App } from '../../../shared/model/app.ts'
import type { Task } from '../../../shared/model/task.ts'
import type { Log } from '../../core/deps.ts'
import { each } from '../../core/jobs/several.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { WatchedApp } from './watchCommits.ts'

/** Milliseconds. */
const everyMs = 15_000
/** So long all requests can be sent back at once. */
const keptMs = 30 * 60_000
/** What was begun takes some minutes, and is not begun twice. */
const againMs = 15 * 60_000
/** So many error lines a minute are borne, however few there were before. */
const borneErrors = 10

const atOnce = 4

interface Turns<T> {
  /** Milliseconds. */
  readonly every: number
  readonly all: () => readonly T[]
  /** Whether this program is the one that does it. */
  readonly isOurs: () => boolean
  readonly log: Log
}

export interface TendedParts {
  readonly apps: () => readonly WatchedApp[]
  /** Error lines that a service wrote in the last minute; null where its log cannot be read. */
  readonly errors: (connectionId: string, serviceId: string) => Promise<number | null>
  readonly run: (connectionId: string, wish: Action) => Promise<unknown>
  readonly log: Log
}

/** Does `work` for each of `all` again and again, one turn at a time. @returns how to stop */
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

/** @returns how to stop @param isOurs whether this program is the one that does it */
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

/** @param errors of the new version in the last minute; null where they are not known */
export function dueFor(
  { app, service, next: beside, readOnly }: Omit<WatchedApp, 'connectionId'>,
  now: number,
  errors: number | null,
): Action | null {
  const { name, next } = app
  if (readOnly) return null
  // Without a new version beside it, its settings are written with its weight.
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

/** Why the new version loses its requests; null where it does well. */
function whyBack(
  { since, errorsBefore }: NonNullable<App['next']>,
  beside: WatchedApp['next'],
  errors: number | null,
): string | null {
  if (beside?.health === 'crashLooping') return 'Its tasks end again and again.'
  if (beside?.tasks.some((task) => isAnew(task, Date.parse(since))) === true) return 'One of its tasks ended.'
  return errors !== null && errors > borneErrors && errors > 2 * (errorsBefore ?? 0)
    ? `It wrote ${errors} error lines in a minute, after ${errorsBefore ?? 0} before.`
    : null
}

/** It stands in for one that ended without being told to. */
const isAnew = ({ restarts, createdAt }: Task, since: number): boolean =>
  restarts > 0 && Date.parse(createdAt) > since
