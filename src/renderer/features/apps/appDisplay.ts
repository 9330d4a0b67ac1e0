// Display text and statuses for apps, commits and builds.
import { newCommitOf, pendingCommits } from '#shared/apps/appStateLabels.ts'
import {
  MAX_COMMITS,
  type App,
  type AppBuild,
  type AppCommits,
  type AppSource,
  type AppType,
  type AppVersion,
} from '#shared/model/apps/app.ts'
import type { Status, LabeledStatus } from '#ui/status/status.ts'

/** Example: `github.com/example/shop · main · web`. */
export const formatSource = ({ url, ref, path }: AppSource): string =>
  [
    url
      .replace(/^folder::(.*)/, '$1 (on another computer)')
      .replace(/^[a-z]+:\/\/(?:[^@/]*@)?/, '')
      .replace(/^[^@/]+@/, '')
      .replace(/\.git$/, ''),
    ref,
    path,
  ]
    .filter((part) => part !== '')
    .join(' · ')

/** The version in the service's spec, which may not run. Undefined if the image was changed manually. */
export const currentVersion = ({ versions, current }: App): AppVersion | undefined =>
  versions.find(({ image }) => image === current)

/** The versions that have a running task. The outgoing version of an update comes first. */
export const listLiveVersions = ({ versions, current, runningImages = [] }: App): AppVersion[] =>
  versions
    .filter(({ image }) => runningImages.includes(image))
    .toSorted((a, b) => Number(a.image === current) - Number(b.image === current))

export const isLiveCommit = (app: App, commit: string): boolean =>
  listLiveVersions(app).some((version) => version.commit === commit)

/** Finds the version built from the commit. Returns undefined if no image is stored for the commit. */
export const findBuiltVersion = ({ versions }: App, commit: string): AppVersion | undefined =>
  versions.find((version) => commit.startsWith(version.commit))

export interface CommitStatus {
  readonly status: Status
  readonly text: string
  /** The new commit to deploy, as a 12-character hash. Null if there is no new commit. */
  readonly commit: string | null
  /** An explanation of the status, or an empty string. */
  readonly detail: string
}

/** Summarizes the commits that have not been deployed yet. */
export function getCommitStatus(
  app: App,
  commits: AppCommits | undefined,
  builds: readonly AppBuild[],
  formatTime: (iso: string) => string,
): CommitStatus {
  if (commits === undefined) return { status: 'idle', text: 'Not checked yet', commit: null, detail: '' }
  const newCommit = newCommitOf(app, commits)?.slice(0, 12) ?? null
  const shortHash = newCommit?.slice(0, 7) ?? ''
  const { length } = pendingCommits(app, commits)
  const pendingText =
    length === 0
      ? `New commit ${shortHash}`
      : length === 1
        ? '1 pending commit'
        : `${length === MAX_COMMITS ? 'Over ' : ''}${length} pending commits`
  const lastBuild = builds.find((each) => each.app === app.name && each.commit === newCommit)
  if (lastBuild !== undefined && lastBuild.state !== 'deployed')
    return {
      status: 'bad',
      text: `Deploy of ${shortHash} failed`,
      commit: newCommit,
      detail: lastBuild.detail,
    }
  if (commits.problem !== null) {
    const text =
      commits.readAt === null ? 'Not checked yet' : `Not checked since ${formatTime(commits.readAt)}`
    return newCommit === null
      ? { status: 'warn', text, commit: null, detail: commits.problem }
      : { status: 'warn', text: pendingText, commit: newCommit, detail: commits.problem }
  }
  const current = currentVersion(app)
  if (newCommit === null && current && app.runningImages?.some((image) => image !== current.image))
    return { status: 'busy', text: `Switching to ${current.commit.slice(0, 7)}`, commit: null, detail: '' }
  const skippedCommit = app.autoDeploy && commits.newest === app.skipped ? commits.newest : null
  // The latest commit has already been built, but the user has switched the app to another version.
  if (newCommit === null && skippedCommit !== null && findBuiltVersion(app, skippedCommit) !== current)
    return {
      status: 'idle',
      text: `Skipping ${skippedCommit.slice(0, 7)}`,
      commit: null,
      detail: 'Auto-deploy will skip the latest commit and wait for the next one.',
    }
  return newCommit === null
    ? { status: 'ok', text: 'No new commit', commit: null, detail: '' }
    : {
        status: 'warn',
        text: pendingText,
        commit: newCommit,
        detail:
          skippedCommit !== null
            ? 'Another commit was deployed instead. Auto-deploy will wait for the next new commit.'
            : '',
      }
}

export const typeNames: Readonly<Record<AppType, string>> = {
  dockerfile: 'Dockerfile',
  nodejs: 'Node.js',
  static: 'Static site',
  python: 'Python',
  go: 'Go',
  php: 'PHP',
  java: 'Java',
  ruby: 'Ruby',
  rust: 'Rust',
  dotnet: '.NET',
  deno: 'Deno',
}

export const buildStateLabels: Readonly<Record<AppBuild['state'], LabeledStatus>> = {
  deployed: { status: 'ok', word: 'Deployed' },
  failed: { status: 'bad', word: 'Failed' },
  stopped: { status: 'idle', word: 'Stopped' },
}

/** @param app undefined if the app was removed */
export function buildStatus({ state, commit }: AppBuild, app: App | undefined): LabeledStatus {
  if (state !== 'deployed') return buildStateLabels[state]
  if (app === undefined) return { status: 'done', word: 'Removed' }
  if (isLiveCommit(app, commit)) return { status: 'ok', word: 'Live' }
  if (app.next?.version.commit === commit) return { status: 'busy', word: 'Switching' }
  return currentVersion(app)?.commit === commit
    ? { status: 'idle', word: 'Not running' }
    : { status: 'done', word: 'Replaced' }
}
