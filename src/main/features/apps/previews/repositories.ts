// What previews ask of an app's repository. The demo has a stand-in.
import type { AppSource, AppWishes } from '../../../../shared/model/app.ts'
import type { PullRequest } from '../../../../shared/model/appPreview.ts'
import { branchesOf, type Branches, type GitDeps } from '../../../core/git/cloneGit.ts'
import { lookAtSource, type FoundApp } from '../lookAtSource.ts'
import { onePullRequest, openPullRequests } from './pullRequests.ts'

/** Errors of all: `git.*`. `maxAgeMs`: an answer that is no older will do, since servers limit how often their API is asked. */
export interface Repositories {
  /** @param only asks for this one: a list of thousands is cut short */
  branches(url: string, signal: AbortSignal, only?: string): Promise<Branches>
  /** The newest open ones. */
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
