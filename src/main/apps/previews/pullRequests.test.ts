// Pull requests from a server of one's own, whose kind is not known before. Gitea is asked for real in previews.lab.ts.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { repositoryAt } from '../../stacks/files/gitAddress.ts'
import { openPullRequests } from './pullRequests.ts'

async function read(path: string, answer: unknown, login: string | null = 'ada:token') {
  const server = createServer(({ url, headers }, response) => {
    const isKnown = url?.startsWith(`${path}?`) === true && headers.authorization === 'Bearer token'
    response.writeHead(isKnown ? 200 : 404).end(isKnown ? JSON.stringify(answer) : '')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const bound = server.address()
  const url = `http://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}/shop/web.git`
  return openPullRequests(url, { env: {}, gitLogin: () => login }, new AbortController().signal)
}

it('uses the fetch of the host, which knows the system proxy and certificates', async () => {
  const git = { env: {}, fetch: async () => Response.json([]) }
  expect(
    await openPullRequests('http://127.0.0.1:1/shop/web.git', git, new AbortController().signal),
  ).toEqual([])
})

it('reads merge requests of GitLab', async () => {
  const common = {
    title: 'Search',
    state: 'opened',
    source_branch: 'search',
    sha: 'abc',
    target_project_id: 1,
  }
  const answer = [
    { ...common, iid: 8, web_url: 'data:text/html,', source_project_id: 2 },
    { ...common, iid: 7, web_url: 'https://git.example/7', source_project_id: 1 },
  ]
  expect(await read('/api/v4/projects/shop%2Fweb/merge_requests', answer)).toMatchObject([
    { number: 8, isFork: true, url: '', ref: 'refs/merge-requests/8/head' },
    { number: 7, isFork: false, isOpen: true, branch: 'search', url: 'https://git.example/7' },
  ])
})

it('reads those of GitHub, where one from a deleted fork has no repository', async () => {
  const base = { ref: 'main', sha: 'abc', repo: { id: 1 } }
  const answer = [base.repo, { id: 2 }, null].map((repo) => ({
    number: 1,
    title: '',
    html_url: '',
    state: 'open',
    base,
    head: { ...base, repo },
  }))
  const found = await read('/api/v3/repos/shop/web/pulls', answer)
  expect(found.map(({ isFork }) => isFork)).toEqual([false, true, true])
})

it('says that a login is needed, instead of finding none', async () => {
  await expect(read('/api/v3/repos/shop/web/pulls', [], null)).rejects.toMatchObject({
    message: expect.stringContaining('the server answers with 404'),
    hint: expect.stringContaining('saved login'),
  })
})

it('finds the server of a repository by any of its addresses', () => {
  for (const url of [
    'git@git.example:shop/web.git',
    'ssh://git@git.example:2222/shop/web',
    'https://git.example/shop/web.git/',
  ])
    expect(repositoryAt(url)).toEqual({ origin: 'https://git.example', path: 'shop/web', login: null })
})
