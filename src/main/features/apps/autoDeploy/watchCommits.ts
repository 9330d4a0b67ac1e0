// Polls the repositories of apps and Git-backed stacks for new commits, and deploys apps that have auto-deploy
// enabled. A webhook triggers an immediate check. If several Swarmdeck processes share a data folder, only the
// one that runs background jobs polls.
import { readDeployClaim, newCommitOf } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { App, AppBuild, AppCommits, RepositoryCommit } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { Log } from '#core/deps.ts'
import type { AppStore } from '#core/store/appStore.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { shouldResumeDeploy } from '../build/recordBuild.ts'

export interface WatchedApp {
  readonly connectionId: string
  readonly app: App
  readonly service: Pick<Service, 'labels' | 'update'>
  /** The canary service, if there is one. */
  readonly next?: (Pick<Service, 'health'> & { readonly tasks: readonly Task[] }) | undefined
  /**
   * True while an operation on the app is running. Auto-deploy waits for it to finish. If two builds ran at
   * once, the older one could finish last and replace the newer version.
   */
  readonly isChanging?: boolean
  readonly readOnly: boolean
}

export interface FollowedRepository {
  readonly connectionId: string
  readonly url: string
  /** Display name of the app or stack, such as `shop` or `stack shop`. */
  readonly follower: string
}

/** A polling job. It checks either the branch that a stack is deployed from, or an app's preview branches. */
export interface FollowedBranch {
  /** Must be stable across polls. */
  readonly id: string
  /** Used to match webhooks to this job. Omitted if the repository is unknown. */
  readonly repository?: FollowedRepository | undefined
  /** Checks for new commits and handles them. `isPushed` is true if a webhook reported a change. */
  readonly check: (signal: AbortSignal, isPushed: boolean) => Promise<void>
}

export interface CommitWatchDeps {
  readonly store: Pick<AppStore, 'commits' | 'setCommits' | 'builds'>
  /** The apps of all connected clusters. */
  readonly apps: () => readonly WatchedApp[]
  /** Returns the full hash of the branch's latest commit. */
  readonly newest: (connectionId: string, app: App, signal: AbortSignal) => Promise<string>
  /** Returns the branch's recent commits, newest first. */
  readonly recent: (connectionId: string, app: App, signal: AbortSignal) => Promise<RepositoryCommit[]>
  /** Resolves once the deploy has been accepted, without waiting for it to finish. */
  readonly deploy: (connectionId: string, app: App, signal: AbortSignal) => Promise<void>
  /** Whether the always-on host deploys the app's new commits instead. */
  readonly isOnHost?: (connectionId: string, app: App) => boolean
  readonly followed: () => readonly FollowedBranch[]
  /** Time of the last webhook delivery for the repository, or 0 if there was none. */
  readonly pushedAt: (connectionId: string, url: string) => number
  readonly log: Log
}

const POLL_INTERVAL_MS = 10_000
const CHECK_INTERVAL_MS = { autoDeploy: 60_000, other: 10 * 60_000 }
/** How long to wait before retrying a deploy that could not start, for example because a node was down. */
const RETRY_DELAY_MS = 30 * 60_000
const MAX_CONCURRENT_CHECKS = 4

export class CommitWatch {
  readonly #deps: CommitWatchDeps
  readonly #checkedAt = new Map<string, number>()
  /** Commits whose deploy could not be started. */
  readonly #rejected = new Map<
    string,
    { readonly commit: string; readonly at: number; readonly why: string }
  >()
  readonly #abortController = new AbortController()
  /** The ids of the checks that are running or queued. */
  readonly #inProgress = new Set<string>()
  readonly #slots = new Semaphore(MAX_CONCURRENT_CHECKS)
  #webhookCount = 0
  #holdsLease = (): boolean => false

  constructor(deps: CommitWatchDeps) {
    this.#deps = deps
  }

  /** Returns a function that stops polling. */
  start(holdsLease: () => boolean): () => void {
    this.#holdsLease = holdsLease
    const stop = startPeriodicJob({
      intervalMs: POLL_INTERVAL_MS,
      log: this.#deps.log,
      failureMessage: 'Could not check for new commits',
      // Does not wait for the checks, so that a slow repository does not delay the others.
      run: () => this.#startPoll(),
    })
    return () => {
      stop()
      this.#abortController.abort()
    }
  }

  /** Starts a poll immediately. Checks that are already in progress are repeated when they finish. */
  checkNow(): void {
    this.#webhookCount++
    this.#startPoll()
  }

  #startPoll(): void {
    if (!this.#holdsLease() || this.#abortController.signal.aborted) return
    this.poll().catch((error: unknown) =>
      this.#deps.log('error', 'Could not check for new commits', { error: String(error) }),
    )
  }

  repositories(): FollowedRepository[] {
    return [
      ...this.#deps
        .apps()
        .map(({ connectionId, app }) => ({ connectionId, url: app.source.url, follower: app.name })),
      ...this.#deps.followed().flatMap(({ repository }) => repository ?? []),
    ]
  }

  /** Checks every repository that is due. */
  async poll(now = Date.now()): Promise<void> {
    const { apps, followed, pushedAt } = this.#deps
    const checkedAt = (key: string): number => this.#checkedAt.get(key) ?? 0
    const dueApps = apps().filter(({ connectionId, app }) => {
      const intervalMs = app.autoDeploy ? CHECK_INTERVAL_MS.autoDeploy : CHECK_INTERVAL_MS.other
      const at = checkedAt(keyOf(connectionId, app))
      return now - at >= intervalMs || pushedAt(connectionId, app.source.url) > at
    })
    const checks = dueApps.map((watched) => {
      const key = keyOf(watched.connectionId, watched.app)
      return this.#runCheck(`app ${key}`, async () => {
        const commits = await this.check(watched.connectionId, watched.app, this.#abortController.signal)
        this.#checkedAt.set(key, now)
        await this.#deployNewCommit(watched, commits, now)
      })
    })
    const branchChecks = followed().map(async ({ id, repository, check: checkBranch }) => {
      const isPushed =
        repository !== undefined && pushedAt(repository.connectionId, repository.url) > checkedAt(id)
      if (!isPushed && now - checkedAt(id) < CHECK_INTERVAL_MS.autoDeploy) return
      await this.#runCheck(`branch ${id}`, () => {
        this.#checkedAt.set(id, now)
        return checkBranch(this.#abortController.signal, isPushed)
      })
    })
    await Promise.all([...checks, ...branchChecks])
  }

  /**
   * Runs a check unless the same check is already running. This keeps a slow repository from using more than
   * one concurrency slot.
   */
  async #runCheck(id: string, check: () => Promise<void>): Promise<void> {
    if (this.#inProgress.has(id)) return
    this.#inProgress.add(id)
    const webhookCount = this.#webhookCount
    let release: (() => void) | undefined
    try {
      release = await this.#slots.acquire(this.#abortController.signal)
      await check()
    } catch (error) {
      if (!this.#abortController.signal.aborted)
        this.#deps.log('error', 'A branch could not be checked for new commits', { id, error: String(error) })
    } finally {
      this.#inProgress.delete(id)
      release?.()
      if (webhookCount !== this.#webhookCount) this.#startPoll()
    }
  }

  /** Checks one repository now. If the check fails, the result has the error message in its `problem` field. */
  async check(connectionId: string, app: App, signal: AbortSignal): Promise<AppCommits> {
    const { store, newest, recent } = this.#deps
    const storedCommits = store.commits(connectionId).find((each) => each.app === app.name)
    let next: AppCommits
    try {
      const readAt = new Date().toISOString()
      const commit = await newest(connectionId, app, signal)
      const problem = this.#findRejectionReason(connectionId, app, commit)
      // A commit that is about to be deployed automatically does not count as pending.
      const isPending = newCommitOf(app, { newest: commit }) !== null && (!app.autoDeploy || problem !== null)
      const isListed = storedCommits?.recent[0]?.commit === commit
      // Ignore a failure to list recent commits, because deploying needs only the latest commit.
      const list = !isPending
        ? []
        : isListed
          ? storedCommits.recent
          : await recent(connectionId, app, signal).catch(() => [])
      next = { app: app.name, newest: commit, recent: list, readAt, problem }
    } catch (error) {
      signal.throwIfAborted()
      next = {
        app: app.name,
        newest: null,
        recent: [],
        readAt: null,
        ...storedCommits,
        problem: errorMessage(error),
      }
    }
    store.setCommits(connectionId, next)
    // A manual check may find a new commit. Clear the time of the last check, so that the next poll deploys
    // the commit without waiting for the full interval.
    if (app.autoDeploy && newCommitOf(app, next) !== null) this.#checkedAt.delete(keyOf(connectionId, app))
    return next
  }

  /** Lists the branch's recent commits and updates the app's stored commit status. Throws AppError `git.*`. */
  async list(connectionId: string, app: App, signal: AbortSignal): Promise<RepositoryCommit[]> {
    const readAt = new Date().toISOString()
    const recent = await this.#deps.recent(connectionId, app, signal)
    const newest = recent[0]?.commit ?? null
    const problem = newest === null ? null : this.#findRejectionReason(connectionId, app, newest)
    const isPending = newCommitOf(app, { newest }) !== null
    const storedCommits = { app: app.name, newest, recent: isPending ? recent : [], readAt, problem }
    this.#deps.store.setCommits(connectionId, storedCommits)
    return recent
  }

  /** Returns why the deploy of this commit could not start, or null. */
  #findRejectionReason(connectionId: string, app: App, commit: string): string | null {
    const rejection = this.#rejected.get(keyOf(connectionId, app))
    return rejection?.commit === commit ? rejection.why : null
  }

  async #deployNewCommit(watched: WatchedApp, commits: AppCommits, now: number): Promise<void> {
    const { connectionId, app } = watched
    const key = keyOf(connectionId, app)
    const commit = commitToDeploy(watched, commits, this.#deps.store.builds(connectionId, app.name))
    if (commit === null || this.#deps.isOnHost?.(connectionId, app) === true) return
    const rejection = this.#rejected.get(key)
    const wasRejected = rejection?.commit === commit
    // Do not deploy if the last repository check failed, because the commit may be outdated.
    if (commits.problem !== null && !wasRejected) return
    if (wasRejected && now - rejection.at < RETRY_DELAY_MS) return
    try {
      await this.#deps.deploy(connectionId, app, this.#abortController.signal)
    } catch (error) {
      this.#abortController.signal.throwIfAborted()
      // The commit is already being deployed by another Swarmdeck instance or through another connection to the
      // same swarm.
      if (error instanceof AppError && error.details?.['claimed'] === true) return
      const why = `${commit.slice(0, 12)} could not be deployed: ${errorMessage(error)}`
      this.#rejected.set(key, { commit, at: now, why })
      this.#deps.store.setCommits(connectionId, { ...commits, problem: why })
    }
  }
}

/**
 * Returns the commit to deploy automatically, or null. Ignores commits that the user skipped. A commit is
 * retried only if Swarmdeck exited during its deploy.
 */
export function commitToDeploy(
  { app, service, readOnly, isChanging }: Omit<WatchedApp, 'connectionId'>,
  commits: AppCommits,
  builds: readonly AppBuild[],
): string | null {
  const commit = newCommitOf(app, commits)
  if (commit === null || commit === app.skipped || !app.autoDeploy || readOnly) return null
  if (app.preview?.isFork === true || isChanging === true) return null
  if (service.update.state === 'updating' || service.update.state === 'rollback_started') return null
  const claim = readDeployClaim(service.labels)
  const isClaimed = claim !== null && commit.startsWith(claim.commit) && !shouldResumeDeploy(builds, commit)
  return isClaimed ? null : commit
}

const keyOf = (connectionId: string, { name }: App): string => `${connectionId} ${name}`
