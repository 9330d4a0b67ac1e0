// Keeps an app's previews in sync with its repository: creates the ones its settings call for and removes those
// whose branch or pull request is gone. Nothing is removed while the repository cannot be read.
import { action, type Action, type ActionInput } from '../../../../shared/actions/index.ts'
import { addressIn } from '../../../../shared/apps/appAddress.ts'
import {
  fitsAny,
  isAutomatic,
  isDismissed,
  isSameOrigin,
  markIn,
  previewNames,
  previewSettingsIn,
} from '../../../../shared/apps/appPreviews.ts'
import { recordIn } from '../../../../shared/apps/appRecord.ts'
import type { AppSource } from '../../../../shared/model/app.ts'
import type { PreviewMark, PreviewReport, PullRequest } from '../../../../shared/model/appPreview.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import { counted } from '../../../core/actions/consequence.ts'
import type { Branches } from '../../../core/git/cloneGit.ts'
import type { AppBook } from '../../../core/store/appBook.ts'
import { isCutOff } from '../recordBuild.ts'
import type { FollowedBranch } from '../watchCommits.ts'
import type { Repositories } from './repositories.ts'

type Labelled = Pick<Service, 'name' | 'labels'>

/** A connected cluster that is not read-only. */
export interface TendedCluster {
  readonly id: string
  readonly services: () => readonly Labelled[]
  readonly repositories: Repositories
  /** Whether an operation on the named service is in progress. */
  readonly isChanging: (name: string) => boolean
  readonly run: (wish: Action) => Promise<unknown>
}

interface Preview {
  readonly name: string
  readonly mark: PreviewMark
  readonly url: string
}

/** A branch that should have a preview. */
interface Wanted {
  readonly mark: PreviewMark
  readonly commit: string
}

/** Applies between webhook deliveries. GitHub allows 60 unauthenticated requests per hour. */
const pullRequestsEveryMs = 5 * 60_000
/** How long to wait before retrying a preview that was rejected before its build started. */
const againMs = 30 * 60_000

export class PreviewTending {
  readonly #book: Pick<AppBook, 'builds' | 'forget'>
  readonly #reports = new Map<string, PreviewReport>()
  readonly #refused = new Map<
    string,
    { readonly commit: string; readonly at: number; readonly why: string }
  >()
  /** The most recently started preview per app. Tracked here because it has no service until it is built. */
  readonly #begun = new Map<string, string>()

  /** Remembers webhooks that arrive while the app is being deployed, for example after a merge. */
  readonly #pushed = new Set<string>()

  constructor(book: Pick<AppBook, 'builds' | 'forget'>) {
    this.#book = book
  }

  report(connectionId: string, app: string): PreviewReport {
    return this.#reports.get(`${connectionId} ${app}`) ?? { problems: [], missing: [] }
  }

  /** Returns one entry per app that has previews or creates them automatically. */
  followed(cluster: TendedCluster): FollowedBranch[] {
    const urls = new Map<string, string>()
    for (const { name, labels } of cluster.services()) {
      const url = recordIn(labels)?.source.url
      if (url === undefined) continue
      const of = markIn(labels)?.of
      if (of !== undefined && !urls.has(of)) urls.set(of, url)
      if (of === undefined && isAutomatic(previewSettingsIn(labels))) urls.set(name, url)
    }
    for (const key of this.#reports.keys())
      if (key.startsWith(`${cluster.id} `) && !urls.has(key.slice(cluster.id.length + 1)))
        this.#reports.delete(key)
    return [...urls].map(([app, url]) => ({
      id: `previews ${cluster.id} ${app}`,
      repository: { connectionId: cluster.id, url, follower: `previews of ${app}` },
      look: (signal, isPushed) => this.tend(cluster, app, isPushed, signal),
    }))
  }

  /** @param isPushed whether a webhook reported a change */
  async tend(cluster: TendedCluster, app: string, isPushed: boolean, signal: AbortSignal): Promise<void> {
    const key = `${cluster.id} ${app}`
    if (isPushed) this.#pushed.add(key)
    if (cluster.isChanging(app)) return
    const maxAgeMs = this.#pushed.delete(key) ? 0 : pullRequestsEveryMs
    const problems = new Set<string>()
    const tried = <T>(work: Promise<T>): Promise<T | null> =>
      work.catch((error: unknown) => {
        signal.throwIfAborted()
        problems.add(errorMessage(error))
        return null
      })
    const run = (wish: ActionInput) => cluster.run(action.parse(wish))
    const service = cluster.services().find(({ name }) => name === app)
    const previews = previewsIn(cluster, app)
    if (service === undefined) {
      for (const { name } of previews.filter((each) => !cluster.isChanging(each.name)))
        await tried(run({ kind: 'app.remove', app: name, because: `${app} was removed` }))
      return
    }
    const source = recordIn(service.labels)?.source
    if (source === undefined) return
    const { repositories } = cluster
    const settings = previewSettingsIn(service.labels)
    const branches = await tried(repositories.branches(source.url, signal))
    const asksApi = settings.pullRequests || previews.some(({ mark }) => mark.pullRequest !== null)
    const open =
      branches && asksApi ? await tried(repositories.pullRequests(source.url, maxAgeMs, signal)) : null

    const endOf = async ({ mark: { branch, pullRequest, isFork }, url }: Preview): Promise<string | null> => {
      // A repository without any branch is being moved or restored.
      if (branches === null || branches.commits.size === 0) return null
      const isListed = isFork || branches.commits.has(branch)
      if (!isListed && !(await repositories.branches(url, signal, branch)).commits.has(branch))
        return `the branch ${branch} was deleted`
      if (pullRequest === null || open === null || open.some(({ number }) => number === pullRequest.number))
        return null
      const { isOpen } = await repositories.pullRequest(url, pullRequest.number, maxAgeMs, signal)
      return isOpen ? null : `pull request #${pullRequest.number} is closed`
    }
    for (const preview of previews) {
      const because = await tried(endOf(preview))
      if (because !== null && !cluster.isChanging(preview.name))
        await tried(run({ kind: 'app.remove', app: preview.name, because }))
    }

    const { missing: before } = this.report(cluster.id, app)
    const isKnown = branches !== null && (open !== null || !settings.pullRequests)
    const wanted = branches && wantedOf(service, source, branches, settings.pullRequests ? (open ?? []) : [])
    const missing = wanted === null ? before : await this.#make(cluster, service, wanted)
    // When a branch is deleted, also delete the build history of a preview that never started.
    for (const { name, branch } of before)
      if (
        isKnown &&
        !branches.commits.has(branch) &&
        !cluster.services().some((each) => each.name === name)
      ) {
        this.#book.forget(cluster.id, name)
        this.#refused.delete(`${cluster.id} ${name}`)
      }
    this.#reports.set(key, { problems: [...problems], missing })
  }

  /**
   * Starts at most one preview, so that a new branch pattern does not flood the nodes with builds.
   * @returns the branches that still have no preview
   */
  async #make(
    cluster: TendedCluster,
    app: Labelled,
    wanted: readonly Wanted[],
  ): Promise<PreviewReport['missing']> {
    const key = `${cluster.id} ${app.name}`
    const services = cluster.services()
    const previews = previewsIn(cluster, app.name)
    const { most } = previewSettingsIn(app.labels)
    const domain = addressIn(app.name, app.labels)?.domains[0] ?? ''
    const missing: PreviewReport['missing'] = []
    let isBuilding = cluster.isChanging(this.#begun.get(key) ?? '')
    for (const { mark, commit } of wanted) {
      if (previews.some((each) => isSameOrigin(each.mark, mark))) continue
      const { name } = previewNames(mark, domain, services)
      if (cluster.isChanging(name)) continue
      const pullRequest = mark.pullRequest?.number ?? null
      const note = (state: PreviewReport['missing'][number]['state'], why: string): void =>
        void missing.push({ name, branch: mark.branch, pullRequest, state, why })
      const failure = this.#failureOf(cluster.id, name, commit)
      if (isDismissed(app.labels, mark.branch, commit))
        note('removed', 'The next commit recreates the preview')
      else if (failure !== null) note('failed', failure)
      else if (previews.length >= most) note('waiting', `The limit of ${counted(most, 'preview')} is reached`)
      else if (isBuilding) note('waiting', 'Waiting for another preview to finish building')
      else {
        const what = pullRequest === null ? { branch: mark.branch } : { pullRequest }
        try {
          await cluster.run(action.parse({ kind: 'app.preview', app: app.name, ...what, automatic: true }))
          this.#begun.set(key, name)
          isBuilding = true
        } catch (error) {
          this.#refused.set(`${cluster.id} ${name}`, { commit, at: Date.now(), why: errorMessage(error) })
          note('failed', errorMessage(error))
        }
      }
    }
    return missing
  }

  /** Returns the earlier failure that prevents retrying this commit, or null. */
  #failureOf(connectionId: string, name: string, commit: string): string | null {
    const refused = this.#refused.get(`${connectionId} ${name}`)
    if (refused?.commit === commit && Date.now() - refused.at < againMs) return refused.why
    const builds = this.#book.builds(connectionId, name)
    const build = builds.find((each) => commit.startsWith(each.commit))
    return build === undefined || build.state === 'deployed' || isCutOff(builds, commit) ? null : build.detail
  }
}

const previewsIn = ({ services }: TendedCluster, app: string): Preview[] =>
  services().flatMap(({ name, labels }) => {
    const mark = markIn(labels)
    const url = mark?.of === app ? recordIn(labels)?.source.url : undefined
    return mark === null || url === undefined ? [] : [{ name, mark, url }]
  })

/** Pull requests come first, newest first. Excludes duplicates and the app's own branch. */
function wantedOf(
  { name: of, labels }: Labelled,
  source: AppSource,
  { head, commits }: Branches,
  open: readonly PullRequest[],
): Wanted[] {
  const patterns = previewSettingsIn(labels).branches
  const requested = open.filter(({ isFork }) => !isFork)
  const fitting = [...commits.keys()].filter((branch) => fitsAny(patterns, branch))
  return [...new Set([...requested.map(({ branch }) => branch), ...fitting])].flatMap((branch) => {
    const commit = commits.get(branch)
    if (commit === undefined || branch === (source.ref || head)) return []
    // A branch that matches a pattern keeps its preview even after its pull request closes.
    const pullRequest = fitsAny(patterns, branch)
      ? null
      : (requested.find((each) => each.branch === branch) ?? null)
    return [{ mark: { of, branch, pullRequest, isFork: false }, commit }]
  })
}
