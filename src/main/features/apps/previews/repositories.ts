// Repository access for previews. The demo uses a fake implementation.
import type { AppSource, AppWishes } from '../../../../shared/model/app.ts'
import type { PullRequest } from '../../../../shared/model/appPreview.ts'
import { branchesOf, type Branches, type GitDeps } from '../../../core/git/cloneGit.ts'
import { lookAtSource, type FoundApp } from '../lookAtSource.ts'
import { onePullRequest, openPullRequests } from './pullRequests.ts'

/** All methods throw `git.*`. Git servers have rate limits, so `maxAgeMs` allows a cached response. */
export interface Repositories {
  /** @param only query a single branch, because very long branch lists are truncated */
  branches(url: string, signal: AbortSignal, only?: string): Promise<Branches>
  /** The most recent open pull requests. */
  pullRequests(url: string, maxAgeMs: number, signal: AbortSignal): Promise<readonly PullRequest[]>
  pullRequest(url: string, number: number, maxAgeMs: number, signal: AbortSignal): Promise<PullRequest>
  look(source: AppSource, wishes: AppWishes, signal: AbortSignal): Promise<FoundApp>
}

export function repositories(git: GitDeps): Repositories {
  const lists = recentAnswers<readonly PullRequest[]>()
  const single = recentAnswers<PullRequest>()
  return {
    branches: (url, signal, only) => branchesOf(url, git, signal, only),
    pullRequests: (url, maxAgeMs, signal) => lists(url, maxAgeMs, () => openPullRequests(url, git, signal)),
    pullRequest: (url, number, maxAgeMs, signal) =>
      single(`${number} ${url}`, maxAgeMs, () => onePullRequest(url, number, git, signal)),
    look: (source, wishes, signal) => lookAtSource(source, wishes, git, signal),
  }
}

const keptMs = 10 * 60_000

function recentAnswers<T>() {
  const known = new Map<string, { readonly at: number; readonly answer: T }>()
  return async (key: string, maxAgeMs: number, ask: () => Promise<T>): Promise<T> => {
    const at = Date.now()
    for (const [other, each] of known) if (at - each.at > keptMs) known.delete(other)
    const before = known.get(key)
    if (before !== undefined && at - before.at < maxAgeMs) return before.answer
    const answer = await ask()
    known.set(key, { at, answer })
    return answer
  }
}
