// Creates previews for matching branches and pull requests, and removes them when the branch is deleted or the
// pull request closes. Nothing is removed while the repository cannot be read.
import { action, type Action, type ActionInput } from '#shared/actions/index.ts'
import { readAppAddress } from '#shared/apps/appAddress.ts'
import {
  matchesAnyPattern,
  isAutomatic,
  isDismissed,
  isSameOrigin,
  readPreviewMark,
  previewNames,
  readPreviewSettings,
} from '#shared/apps/appPreviews.ts'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { AppSource } from '#shared/model/apps/app.ts'
import type { PreviewMark, PreviewReport, PullRequest } from '#shared/model/apps/appPreview.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { Branches } from '#core/git/queryGit.ts'
import type { AppStore } from '#core/store/appStore.ts'
import { shouldResumeDeploy } from '../build/recordBuild.ts'
import type { FollowedBranch } from '../autoDeploy/watchCommits.ts'
import type { Repositories } from './repositories.ts'

type LabeledService = Pick<Service, 'name' | 'labels'>

/** A connected cluster that is not read-only. */
export interface PreviewCluster {
  readonly id: string
  readonly services: () => readonly LabeledService[]
  readonly repositories: Repositories
  /** Whether an operation on the named service is in progress. */
  readonly isChanging: (name: string) => boolean
  readonly run: (input: Action) => Promise<unknown>
}

interface Preview {
  readonly name: string
  readonly mark: PreviewMark
  readonly url: string
}

/** A branch that should have a preview. */
interface DesiredPreview {
  readonly mark: PreviewMark
  readonly commit: string
}

/**
 * This interval is long because GitHub allows only 60 unauthenticated requests per hour. A webhook triggers
 * an additional poll.
 */
const PULL_REQUEST_POLL_INTERVAL_MS = 5 * 60_000
/** How long to wait before retrying a preview that was rejected before its build started. */
const RETRY_DELAY_MS = 30 * 60_000

export class PreviewReconciler {
  readonly #store: Pick<AppStore, 'builds' | 'forget'>
  readonly #reports = new Map<string, PreviewReport>()
  readonly #rejected = new Map<
    string,
    { readonly commit: string; readonly at: number; readonly why: string }
  >()
  /**
   * The name of each app's most recently started preview. A preview that is still building has no service
   * yet, so it cannot be found in the service list.
   */
  readonly #lastStarted = new Map<string, string>()

  /**
   * Apps that received a webhook during a deploy, for example after a merge. Their next poll reads fresh pull
   * requests instead of using the cache.
   */
  readonly #pendingWebhooks = new Set<string>()

  constructor(store: Pick<AppStore, 'builds' | 'forget'>) {
    this.#store = store
  }

  report(connectionId: string, app: string): PreviewReport {
    return this.#reports.get(`${connectionId} ${app}`) ?? { problems: [], missing: [] }
  }

  /** Returns one polling job per app. Skips apps that have no previews, unless automatic previews are on. */
  followed(cluster: PreviewCluster): FollowedBranch[] {
    const urls = new Map<string, string>()
    for (const { name, labels } of cluster.services()) {
      const url = readAppRecord(labels)?.source.url
      if (url === undefined) continue
      const of = readPreviewMark(labels)?.of
      if (of !== undefined && !urls.has(of)) urls.set(of, url)
      if (of === undefined && isAutomatic(readPreviewSettings(labels))) urls.set(name, url)
    }
    for (const key of this.#reports.keys())
      if (key.startsWith(`${cluster.id} `) && !urls.has(key.slice(cluster.id.length + 1)))
        this.#reports.delete(key)
    return [...urls].map(([app, url]) => ({
      id: `previews ${cluster.id} ${app}`,
      repository: { connectionId: cluster.id, url, follower: `previews of ${app}` },
      check: (signal, isPushed) => this.reconcile(cluster, app, isPushed, signal),
    }))
  }

  /** @param isPushed whether a webhook triggered this call. If so, cached pull requests are not used. */
  async reconcile(
    cluster: PreviewCluster,
    app: string,
    isPushed: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const key = `${cluster.id} ${app}`
    if (isPushed) this.#pendingWebhooks.add(key)
    if (cluster.isChanging(app)) return
    const maxAgeMs = this.#pendingWebhooks.delete(key) ? 0 : PULL_REQUEST_POLL_INTERVAL_MS
    const problems = new Set<string>()
    const tryOrReport = <T>(work: Promise<T>): Promise<T | null> =>
      work.catch((error: unknown) => {
        signal.throwIfAborted()
        problems.add(errorMessage(error))
        return null
      })
    const run = (input: ActionInput) => cluster.run(action.parse(input))
    const service = cluster.services().find(({ name }) => name === app)
    const previews = previewsIn(cluster, app)
    if (service === undefined) {
      for (const { name } of previews.filter((each) => !cluster.isChanging(each.name)))
        await tryOrReport(run({ kind: 'app.remove', app: name, because: `${app} was removed` }))
      return
    }
    const source = readAppRecord(service.labels)?.source
    if (source === undefined) return
    const { repositories } = cluster
    const settings = readPreviewSettings(service.labels)
    const branches = await tryOrReport(repositories.branches(source.url, signal))
    const needsPullRequests = settings.pullRequests || previews.some(({ mark }) => mark.pullRequest !== null)
    const openPullRequests =
      branches && needsPullRequests
        ? await tryOrReport(repositories.pullRequests(source.url, maxAgeMs, signal))
        : null

    const getRemovalReason = async ({
      mark: { branch, pullRequest, isFork },
      url,
    }: Preview): Promise<string | null> => {
      // Keep the previews if the repository has no branches: it is probably being moved or restored.
      if (branches === null || branches.commits.size === 0) return null
      const isListed = isFork || branches.commits.has(branch)
      if (!isListed && !(await repositories.branches(url, signal, branch)).commits.has(branch))
        return `the branch ${branch} was deleted`
      if (
        pullRequest === null ||
        openPullRequests === null ||
        openPullRequests.some(({ number }) => number === pullRequest.number)
      )
        return null
      const { isOpen } = await repositories.pullRequest(url, pullRequest.number, maxAgeMs, signal)
      return isOpen ? null : `pull request #${pullRequest.number} is closed`
    }
    for (const preview of previews) {
      const because = await tryOrReport(getRemovalReason(preview))
      if (because !== null && !cluster.isChanging(preview.name))
        await tryOrReport(run({ kind: 'app.remove', app: preview.name, because }))
    }

    const { missing: previouslyMissing } = this.report(cluster.id, app)
    const isRepositoryReadable = branches !== null && (openPullRequests !== null || !settings.pullRequests)
    const desiredPreviews =
      branches &&
      getDesiredPreviews(service, source, branches, settings.pullRequests ? (openPullRequests ?? []) : [])
    const missing =
      desiredPreviews === null
        ? previouslyMissing
        : await this.#createMissing(cluster, service, desiredPreviews)
    // A preview that never started can still have a build history. Delete that history when the branch is
    // deleted.
    for (const { name, branch } of previouslyMissing)
      if (
        isRepositoryReadable &&
        !branches.commits.has(branch) &&
        !cluster.services().some((each) => each.name === name)
      ) {
        this.#store.forget(cluster.id, name)
        this.#rejected.delete(`${cluster.id} ${name}`)
      }
    this.#reports.set(key, { problems: [...problems], missing })
  }

  /**
   * Starts at most one preview, so that a new branch pattern does not flood the nodes with builds.
   * @returns the branches that still have no preview
   */
  async #createMissing(
    cluster: PreviewCluster,
    app: LabeledService,
    desiredPreviews: readonly DesiredPreview[],
  ): Promise<PreviewReport['missing']> {
    const key = `${cluster.id} ${app.name}`
    const services = cluster.services()
    const previews = previewsIn(cluster, app.name)
    const { most: maxPreviews } = readPreviewSettings(app.labels)
    const domain = readAppAddress(app.name, app.labels)?.domains[0] ?? ''
    const missing: PreviewReport['missing'] = []
    let isBuilding = cluster.isChanging(this.#lastStarted.get(key) ?? '')
    for (const { mark, commit } of desiredPreviews) {
      if (previews.some((each) => isSameOrigin(each.mark, mark))) continue
      const { name } = previewNames(mark, domain, services)
      if (cluster.isChanging(name)) continue
      const pullRequest = mark.pullRequest?.number ?? null
      const reportMissing = (state: PreviewReport['missing'][number]['state'], why: string): void =>
        void missing.push({ name, branch: mark.branch, pullRequest, state, why })
      const failure = this.#findEarlierFailure(cluster.id, name, commit)
      if (isDismissed(app.labels, mark.branch, commit))
        reportMissing('removed', 'The next commit will recreate the preview')
      else if (failure !== null) reportMissing('failed', failure)
      else if (previews.length >= maxPreviews)
        reportMissing('waiting', `The limit of ${pluralize(maxPreviews, 'preview')} has been reached`)
      else if (isBuilding) reportMissing('waiting', 'Waiting for another preview to finish building')
      else {
        const origin = pullRequest === null ? { branch: mark.branch } : { pullRequest }
        try {
          await cluster.run(action.parse({ kind: 'app.preview', app: app.name, ...origin, automatic: true }))
          this.#lastStarted.set(key, name)
          isBuilding = true
        } catch (error) {
          this.#rejected.set(`${cluster.id} ${name}`, { commit, at: Date.now(), why: errorMessage(error) })
          reportMissing('failed', errorMessage(error))
        }
      }
    }
    return missing
  }

  /**
   * Returns the error from the last attempt to deploy this commit, or null if the commit may be deployed now.
   */
  #findEarlierFailure(connectionId: string, name: string, commit: string): string | null {
    const rejection = this.#rejected.get(`${connectionId} ${name}`)
    if (rejection?.commit === commit && Date.now() - rejection.at < RETRY_DELAY_MS) return rejection.why
    const builds = this.#store.builds(connectionId, name)
    const build = builds.find((each) => commit.startsWith(each.commit))
    return build === undefined || build.state === 'deployed' || shouldResumeDeploy(builds, commit)
      ? null
      : build.detail
  }
}

const previewsIn = ({ services }: PreviewCluster, app: string): Preview[] =>
  services().flatMap(({ name, labels }) => {
    const mark = readPreviewMark(labels)
    const url = mark?.of === app ? readAppRecord(labels)?.source.url : undefined
    return mark === null || url === undefined ? [] : [{ name, mark, url }]
  })

/**
 * Returns the previews that should exist, without duplicates. Previews of pull requests come first, newest
 * first. The branch that the app itself deploys is excluded.
 */
function getDesiredPreviews(
  { name: of, labels }: LabeledService,
  source: AppSource,
  { head, commits }: Branches,
  openPullRequests: readonly PullRequest[],
): DesiredPreview[] {
  const patterns = readPreviewSettings(labels).branches
  const nonForkPullRequests = openPullRequests.filter(({ isFork }) => !isFork)
  const matching = [...commits.keys()].filter((branch) => matchesAnyPattern(patterns, branch))
  return [...new Set([...nonForkPullRequests.map(({ branch }) => branch), ...matching])].flatMap((branch) => {
    const commit = commits.get(branch)
    if (commit === undefined || branch === (source.ref || head)) return []
    // A branch that matches a pattern keeps its preview even after its pull request closes.
    const pullRequest = matchesAnyPattern(patterns, branch)
      ? null
      : (nonForkPullRequests.find((each) => each.branch === branch) ?? null)
    return [{ mark: { of, branch, pullRequest, isFork: false }, commit }]
  })
}
