// Tests self-hosted Git servers whose product is not known in advance. previews.lab.ts tests against a real
// Gitea server.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished, vi } from 'vitest'
import { parseRepositoryUrl } from '#core/git/gitAddress.ts'
import { listOpenPullRequests } from './pullRequests.ts'

async function read(path: string, body: unknown, login: string | null = 'ada:token') {
  const server = createServer(({ url, headers }, response) => {
    const isKnown = url?.startsWith(`${path}?`) === true && headers.authorization === 'Bearer token'
    response.writeHead(isKnown ? 200 : 404).end(isKnown ? JSON.stringify(body) : '')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const bound = server.address()
  const url = `http://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}/shop/web.git`
  return listOpenPullRequests(url, { env: {}, gitLogin: () => login }, new AbortController().signal)
}

it('uses the injected fetch function, which supports the system proxy and certificates', async () => {
  const git = { env: {}, fetch: async () => Response.json([]) }
  expect(
    await listOpenPullRequests('http://127.0.0.1:1/shop/web.git', git, new AbortController().signal),
  ).toEqual([])
})

it('reads GitLab merge requests', async () => {
  const common = {
    title: 'Search',
    state: 'opened',
    source_branch: 'search',
    sha: 'abc',
    target_project_id: 1,
  }
  const body = [
    { ...common, iid: 8, web_url: 'data:text/html,', source_project_id: 2 },
    { ...common, iid: 7, web_url: 'https://git.example/7', source_project_id: 1 },
  ]
  expect(await read('/api/v4/projects/shop%2Fweb/merge_requests', body)).toMatchObject([
    { number: 8, isFork: true, url: '', ref: 'refs/merge-requests/8/head' },
    { number: 7, isFork: false, isOpen: true, branch: 'search', url: 'https://git.example/7' },
  ])
})

it('reads GitHub pull requests, including one from a deleted fork', async () => {
  const base = { ref: 'main', sha: 'abc', repo: { id: 1 } }
  const body = [base.repo, { id: 2 }, null].map((repo) => ({
    number: 1,
    title: '',
    html_url: '',
    state: 'open',
    base,
    head: { ...base, repo },
  }))
  const found = await read('/api/v3/repos/shop/web/pulls', body)
  expect(found.map(({ isFork }) => isFork)).toEqual([false, true, true])
})

it('reports that credentials are needed instead of returning an empty list', async () => {
  await expect(read('/api/v3/repos/shop/web/pulls', [], null)).rejects.toMatchObject({
    message: expect.stringContaining('the server returned HTTP 404'),
    hint: expect.stringContaining('save credentials'),
  })
})

it('sends no request for any repository until the rate limit resets, unless a token is added', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2026-01-01T10:00:00Z') })
  onTestFinished(() => void vi.useRealTimers())
  const headers = { 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': String(Date.now() / 1000 + 1800) }
  const fetch = vi
    .fn(async () => Response.json([]))
    .mockResolvedValueOnce(Response.json({}, { status: 403, headers }))
  const list = (repository: string, login: string | null = null) =>
    listOpenPullRequests(
      `http://127.0.0.1:2/shop/${repository}`,
      { env: {}, fetch, gitLogin: () => login },
      new AbortController().signal,
    )
  await expect(list('web')).rejects.toThrow(/rate-limited.*10:30/)
  vi.setSystemTime(new Date('2026-01-01T10:29:00Z'))
  await expect(list('api')).rejects.toThrow(/rate-limited/)
  expect(fetch).toHaveBeenCalledTimes(1)
  expect(await list('web', 'ada:token')).toEqual([])
  vi.setSystemTime(new Date('2026-01-01T10:30:00Z'))
  expect(await list('web')).toEqual([])
})

it('reads a public GitLab project without its deploy token, and names the right token for a private one', async () => {
  const list = (isPublic: boolean) => {
    const fetch: typeof globalThis.fetch = async (address, init) => {
      if (!(typeof address === 'string' && address.includes('/api/v4/')))
        return Response.json({}, { status: 404 })
      if (new Headers(init?.headers).has('authorization')) return Response.json({}, { status: 401 })
      return Response.json([], { status: isPublic ? 200 : 404 })
    }
    return listOpenPullRequests(
      'http://127.0.0.1:1/shop/web',
      { env: {}, fetch, gitLogin: () => 'deploy:token' },
      new AbortController().signal,
    )
  }
  expect(await list(true)).toEqual([])
  await expect(list(false)).rejects.toMatchObject({ hint: expect.stringContaining('read_api') })
})

it('finds the server of a repository by any of its addresses', () => {
  for (const url of [
    'git@git.example:shop/web.git',
    'ssh://git@git.example:2222/shop/web',
    'https://git.example/shop/web.git/',
  ])
    expect(parseRepositoryUrl(url)).toEqual({ origin: 'https://git.example', path: 'shop/web', login: null })
})
