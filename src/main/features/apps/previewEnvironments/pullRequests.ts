// Reads pull requests from the GitHub, GitLab or Gitea API. Git itself does not know which pull requests are
// open or come from a fork.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { PullRequest } from '#shared/model/apps/appPreview.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { parseRepositoryUrl, redactUrl } from '#core/git/gitAddress.ts'

/** The UI shows a pull request's URL as a link, so only HTTP and HTTPS URLs are allowed. */
const httpUrlSchema = z
  .string()
  .regex(/^https?:\/\//i)
  .catch('')
const branchRefSchema = z.object({
  ref: z.string(),
  sha: z.string(),
  repo: z.object({ id: z.number() }).nullish(),
})

/** Also parses Gitea's pull requests, which have the same format as GitHub's. */
const gitHubPullRequest = z
  .object({
    number: z.number().int(),
    title: z.string(),
    html_url: httpUrlSchema,
    state: z.enum(['open', 'closed']),
    user: z.object({ login: z.string() }).nullish(),
    head: branchRefSchema,
    base: branchRefSchema,
  })
  .transform(({ number, title, html_url: url, state, user, head, base }): PullRequest => {
    const ref = `refs/pull/${number}/head`
    // Two special cases also count as forks:
    // - The fork was deleted, so `head.repo` is missing.
    // - The pull request has no branch. On Gitea, anyone with read access can open such a pull request, so it
    // is untrusted.
    const isFork = !head.repo || head.repo.id !== base.repo?.id || head.ref === ref
    const by = user?.login ?? ''
    return {
      number,
      title,
      url,
      by,
      branch: head.ref,
      commit: head.sha,
      ref,
      isFork,
      isOpen: state === 'open',
    }
  })

const gitLabMergeRequest = z
  .object({
    iid: z.number().int(),
    title: z.string(),
    web_url: httpUrlSchema,
    state: z.string(),
    author: z.object({ username: z.string() }).nullish(),
    source_branch: z.string(),
    sha: z.string().nullish(),
    source_project_id: z.number().nullish(),
    target_project_id: z.number(),
  })
  .transform((found): PullRequest => ({
    number: found.iid,
    title: found.title,
    url: found.web_url,
    by: found.author?.username ?? '',
    branch: found.source_branch,
    commit: found.sha ?? '',
    ref: `refs/merge-requests/${found.iid}/head`,
    isFork: found.source_project_id !== found.target_project_id,
    isOpen: found.state !== 'closed' && found.state !== 'merged',
  }))

interface Api {
  /** The list endpoint. Append a number to get one pull request. */
  readonly url: string
  /** Query string for the most recent open pull requests. */
  readonly open: string
  readonly item: z.ZodType<PullRequest>
  readonly authorization: string | null
}

/**
 * Lists the APIs to try, because the URL of a self-hosted server does not reveal which product it runs.
 * Credentials are sent only to the repository's own server.
 */
function getCandidateApis(url: string, { gitLogin }: GitDeps): Api[] {
  const { origin, path, login: urlCredentials } = parseRepositoryUrl(url)
  if (origin === null) return []
  const credentials = urlCredentials ?? gitLogin?.(origin) ?? null
  const bearer = credentials && `Bearer ${credentials.slice(credentials.indexOf(':') + 1)}`
  const gitHub = (base: string): Api => ({
    url: `${base}/repos/${path}/pulls`,
    open: 'state=open&per_page=100',
    item: gitHubPullRequest,
    authorization: bearer,
  })
  const gitLab = {
    url: `${origin}/api/v4/projects/${encodeURIComponent(path)}/merge_requests`,
    open: 'state=opened&per_page=100',
    item: gitLabMergeRequest,
    authorization: bearer,
  }
  if (origin === 'https://github.com') return [gitHub('https://api.github.com')]
  if (origin === 'https://gitlab.com') return [gitLab]
  // Gitea may be hosted under a subpath.
  const segments = path.split('/')
  const gitea = {
    url: [origin, ...segments.slice(0, -2), 'api/v1/repos', ...segments.slice(-2), 'pulls'].join('/'),
    open: 'state=open&limit=50',
    item: gitHubPullRequest,
    authorization: credentials && `Basic ${Buffer.from(credentials).toString('base64')}`,
  }
  return [gitea, gitLab, gitHub(`${origin}/api/v3`)]
}

const TIMEOUT_MS = 20_000
const MIN_RATE_LIMIT_WAIT_MS = 60_000
const MAX_RATE_LIMIT_WAIT_MS = 3_600_000
/** When each rate limit expires, keyed by server and token. GitHub may ban clients that ignore the limit. */
const rateLimitedUntil = new Map<string, number>()

/** Throws AppError `git.failed`. */
async function requestApi<T>(
  url: string,
  git: GitDeps,
  buildRequest: (api: Api) => readonly [address: string, answer: z.ZodType<T>],
  signal: AbortSignal,
): Promise<T> {
  const readError = (reason: string, hint: string): AppError =>
    new AppError('git.failed', `Could not read pull requests from ${redactUrl(url)}: ${reason}.`, { hint })
  const apis = getCandidateApis(url, git)
  if (apis.length === 0)
    throw readError('the repository is not hosted on a Git server', 'Create a preview from a branch instead.')
  const statuses: number[] = []
  for (const api of apis) {
    const [address, schema] = buildRequest(api)
    const { origin } = new URL(address)
    const request = async (authorization: string | null) => {
      const key = `${origin} ${authorization}`
      const throwIfLimited = (): void => {
        const until = rateLimitedUntil.get(key) ?? 0
        if (until <= Date.now()) return void rateLimitedUntil.delete(key)
        const time = new Date(until).toISOString().slice(11, 16)
        throw readError(
          `requests to ${origin} are rate-limited until ${time} UTC`,
          authorization === null
            ? 'Save credentials for this server. Requests with a token have a higher rate limit.'
            : 'Swarmdeck will retry when the rate limit resets.',
        )
      }
      throwIfLimited()
      const response = await get(address, authorization, git, signal).catch(() => {
        signal.throwIfAborted()
        throw readError(`${origin} is not responding`, 'Check the network connection to the server.')
      })
      rateLimitedUntil.set(key, rateLimitEnd(response))
      throwIfLimited()
      return response
    }
    const firstResponse = await request(api.authorization)
    // Retry anonymously after a 401. GitLab's API rejects deploy tokens, even for public projects.
    const { status, text } =
      firstResponse.status === 401 && api.authorization !== null ? await request(null) : firstResponse
    const found = status === 200 ? schema.safeParse(tryParseJson(text)) : null
    if (found?.success === true) return found.data
    statuses.push(firstResponse.status)
  }
  const status = statuses.find((each) => each !== 404) ?? 404
  throw readError(
    status === 200 ? 'the server is not GitHub, GitLab or Gitea' : `the server returned HTTP ${status}`,
    'If the repository is private, save credentials for it. The token must be able to read pull requests. On GitLab, use an access token with the scope read_api; a deploy token does not work.',
  )
}

/** Returns the time when the rate limit expires, or 0 if the request was not rate limited. */
function rateLimitEnd({ status, headers, text }: Awaited<ReturnType<typeof get>>): number {
  if (status !== 403 && status !== 429) return 0
  const now = Date.now()
  const retryAfterMs = Number(headers.get('retry-after')) * 1000
  const resetMs =
    headers.get('x-ratelimit-remaining') === '0' ? Number(headers.get('x-ratelimit-reset')) * 1000 : 0
  if (status === 403 && !retryAfterMs && !resetMs && !/rate limit/i.test(text)) return 0
  const waitMs = retryAfterMs || resetMs - now || 0
  return now + Math.min(Math.max(waitMs, MIN_RATE_LIMIT_WAIT_MS), MAX_RATE_LIMIT_WAIT_MS)
}

async function get(address: string, authorization: string | null, git: GitDeps, signal: AbortSignal) {
  const response = await (git.fetch ?? fetch)(address, {
    headers: { accept: 'application/json', ...(authorization ? { authorization } : {}) },
    signal: withTimeout(signal, TIMEOUT_MS),
  })
  return { status: response.status, headers: response.headers, text: await response.text() }
}

/** Newest first. Returns an empty list for a local folder. Throws AppError `git.failed`. */
export const listOpenPullRequests = async (
  url: string,
  git: GitDeps,
  signal: AbortSignal,
): Promise<PullRequest[]> =>
  parseRepositoryUrl(url).origin === null
    ? []
    : requestApi(url, git, (api) => [`${api.url}?${api.open}`, z.array(api.item)], signal)

/** Throws AppError `git.failed`, including when the pull request does not exist. */
export const getPullRequest = (
  url: string,
  number: number,
  git: GitDeps,
  signal: AbortSignal,
): Promise<PullRequest> => requestApi(url, git, (api) => [`${api.url}/${number}`, api.item], signal)
