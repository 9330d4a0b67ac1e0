// Tests automatic preview creation and removal against a real Git repository.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import { dismissedLabel, toPreviewMarkLabel, previewSettingsLabel } from '#shared/apps/appPreviews.ts'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { AppBuild } from '#shared/model/apps/app.ts'
import { previewSettings, type PreviewSettings, type PullRequest } from '#shared/model/apps/appPreview.ts'
import { createRepositories } from './repositories.ts'
import { PreviewReconciler } from './previewReconciler.ts'

let folder = ''
let url = ''
let services: Array<{ name: string; labels: Record<string, string> }>
let requests: PullRequest[] | Error
let builds: AppBuild[]
let changing: string[]
let reconciler: PreviewReconciler

const git = (...args: string[]): string =>
  execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', '-C', url, ...args], {
    encoding: 'utf8',
  }).trim()
const record = () =>
  toAppRecordLabel({ source: { url, ref: '', path: '' }, type: 'static', port: 80, versions: [] })
const shop = (settings: Partial<PreviewSettings> = {}, labels = {}) => ({
  name: 'shop',
  labels: { ...record(), ...previewSettingsLabel(previewSettings.parse(settings)), ...labels },
})
const preview = (branch: string, number?: number) => ({
  name: `shop-preview-${branch}`,
  labels: {
    ...record(),
    ...toPreviewMarkLabel({
      of: 'shop',
      branch,
      pullRequest: number ? { number, title: '', url: '' } : null,
      isFork: false,
    }),
  },
})
const request = (number: number, branch: string, more: Partial<PullRequest> = {}): PullRequest => ({
  number,
  branch,
  title: '',
  url: '',
  by: '',
  commit: '',
  ref: '',
  isFork: false,
  isOpen: true,
  ...more,
})

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'previews-'))
  url = folder
  git('init', '-q', '-b', 'main', 'shop')
  url = join(folder, 'shop')
  git('commit', '-q', '--allow-empty', '-m', 'first')
  for (const branch of ['a', 'b', 'c']) git('branch', branch)
  requests = []
  builds = []
  changing = []
  reconciler = new PreviewReconciler({
    builds: (_, app) => builds.filter((each) => each.app === app),
    forget: () => {},
  })
})
afterEach(() => rmSync(folder, { recursive: true }))

/** Polls the repository once and returns the actions that the reconciler ran. */
async function reconcile(): Promise<Action[]> {
  const ran: Action[] = []
  const listRequests = async (): Promise<PullRequest[]> =>
    requests instanceof Error ? Promise.reject(requests) : requests
  const followed = reconciler.followed({
    id: 'lab',
    services: () => services,
    repositories: {
      ...createRepositories({ env: process.env }),
      pullRequests: async () => (await listRequests()).filter(({ isOpen }) => isOpen),
      pullRequest: async (_, number) =>
        (await listRequests()).find((each) => each.number === number) ?? Promise.reject(new Error('404')),
    },
    isChanging: (name) => changing.includes(name),
    run: async (action) => void ran.push(action),
  })
  for (const { check: poll } of followed) await poll(new AbortController().signal, false)
  return ran
}
const missing = (): string[] =>
  reconciler.report('lab', 'shop').missing.map(({ branch, state }) => `${branch} ${state}`)

it('creates previews for matching branches one at a time, up to the limit, skipping the app’s branch', async () => {
  services = [shop({ branches: ['*'], most: 2 })]
  expect(await reconcile()).toEqual([{ kind: 'app.preview', app: 'shop', branch: 'a', automatic: true }])
  changing = ['shop-preview-a']
  expect(await reconcile()).toEqual([])
  changing = []
  services.push(preview('a'))
  expect(await reconcile()).toMatchObject([{ branch: 'b' }])
  services.push(preview('b'))
  expect(await reconcile()).toEqual([])
  expect(missing()).toEqual(['c waiting'])
})

it('does not retry a commit that failed or whose preview was removed', async () => {
  const commit = git('rev-parse', 'main').slice(0, 12)
  services = [shop({ branches: ['a', 'b'] }, dismissedLabel({}, 'b', commit))]
  const about = { id: 1, subject: '', by: '', at: '', seconds: 1, node: '', listensOn: null }
  builds = [{ ...about, app: 'shop-preview-a', commit, state: 'failed', detail: 'npm ci failed' }]
  expect(await reconcile()).toEqual([])
  expect(missing()).toEqual(['a failed', 'b removed'])
  git('commit', '-q', '--allow-empty', '-m', 'second')
  git('branch', '-f', 'b')
  expect(await reconcile()).toMatchObject([{ branch: 'b' }])
})

it('removes the preview of a deleted branch, but not while the repository is unreachable or empty', async () => {
  services = [shop(), preview('a'), preview('b')]
  git('branch', '-D', 'a')
  renameSync(url, `${url}.away`)
  expect(await reconcile()).toEqual([])
  expect(reconciler.report('lab', 'shop').problems).toEqual([expect.stringContaining('could not be read')])
  execFileSync('git', ['init', '-q', url])
  expect(await reconcile()).toEqual([])
  rmSync(url, { recursive: true })
  renameSync(`${url}.away`, url)
  expect(await reconcile()).toMatchObject([
    { kind: 'app.remove', app: 'shop-preview-a', because: 'the branch a was deleted' },
  ])
})

it('keeps a preview whose branch is missing from a truncated list', async () => {
  const commit = git('rev-parse', 'main')
  const names = Array.from(
    { length: 1500 },
    (_, at) => `${commit} refs/heads/d/${String(at).padStart(100, '0')}\n`,
  )
  writeFileSync(join(url, '.git', 'packed-refs'), names.join(''))
  git('branch', 'z')
  services = [shop(), preview('z')]
  expect(await reconcile()).toEqual([])
})

it('previews open pull requests except forks, and removes a preview only once the server reports it closed', async () => {
  services = [shop({ pullRequests: true })]
  requests = [request(2, 'b', { isFork: true }), request(1, 'a')]
  expect(await reconcile()).toMatchObject([{ kind: 'app.preview', pullRequest: 1 }])
  services.push(preview('a', 1))
  expect(await reconcile()).toEqual([])
  for (requests of [new Error('The server is not responding.'), []]) expect(await reconcile()).toEqual([])
  requests = [request(1, 'a', { isOpen: false })]
  expect(await reconcile()).toMatchObject([{ kind: 'app.remove', because: 'pull request #1 is closed' }])
})

it('removes previews whose app was removed outside Swarmdeck', async () => {
  services = [preview('a')]
  expect(await reconcile()).toMatchObject([{ kind: 'app.remove', app: 'shop-preview-a' }])
})
