// Repository access for preview environments. The demo uses a fake implementation.
import type { AppSource, AppOverrides } from '#shared/model/apps/app.ts'
import type { PullRequest } from '#shared/model/apps/appPreview.ts'
import { listBranches, type Branches } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { inspectSource, type InspectedSource } from '../build/inspectSource.ts'
import { getPullRequest, listOpenPullRequests } from './pullRequests.ts'

/**
 * Errors have `git.*` codes. Pass `maxAgeMs` to accept a cached response, which helps to stay within the Git
 * server's rate limit.
 */
export interface Repositories {
  /** @param only the name of a single branch to query. Without it, a very long branch list is truncated. */
  branches(url: string, signal: AbortSignal, only?: string): Promise<Branches>
  /** The most recent open pull requests. */
  pullRequests(url: string, maxAgeMs: number, signal: AbortSignal): Promise<readonly PullRequest[]>
  pullRequest(url: string, number: number, maxAgeMs: number, signal: AbortSignal): Promise<PullRequest>
  inspect(source: AppSource, overrides: AppOverrides, signal: AbortSignal): Promise<InspectedSource>
}

export function createRepositories(git: GitDeps): Repositories {
  const listCache = createResponseCache<readonly PullRequest[]>()
  const pullRequestCache = createResponseCache<PullRequest>()
  return {
    branches: (url, signal, only) => listBranches(url, git, signal, only),
    pullRequests: (url, maxAgeMs, signal) =>
      listCache(url, maxAgeMs, () => listOpenPullRequests(url, git, signal)),
    pullRequest: (url, number, maxAgeMs, signal) =>
      pullRequestCache(`${number} ${url}`, maxAgeMs, () => getPullRequest(url, number, git, signal)),
    inspect: (source, overrides, signal) => inspectSource(source, overrides, git, signal),
  }
}

const CACHE_TTL_MS = 10 * 60_000

function createResponseCache<T>() {
  const cache = new Map<string, { readonly at: number; readonly response: T }>()
  return async (key: string, maxAgeMs: number, load: () => Promise<T>): Promise<T> => {
    const at = Date.now()
    for (const [other, each] of cache) if (at - each.at > CACHE_TTL_MS) cache.delete(other)
    const cached = cache.get(key)
    if (cached !== undefined && at - cached.at < maxAgeMs) return cached.response
    const response = await load()
    cache.set(key, { at, response })
    return response
  }
}
