// Tests commit polling and auto-deploy against a real database.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { claimLabel, waitingCommits } from '../../../shared/apps/appRecord.ts'
import type { App } from '../../../shared/model/app.ts'
import { appBook, type AppBook } from '../../core/store/appBook.ts'
import { openStore, type Store } from '../../core/store/store.ts'
import { cutOff } from './recordBuild.ts'
import { CommitWatch, type FollowedBranch, type WatchedApp } from './watchCommits.ts'

const minute = 60_000
const began = Date.now()
const commit = (digit: string): string => digit.repeat(40)
const shop: App = {
  name: 'shop',
  serviceId: 'shop',
  source: { url: '/srv/shop', ref: '', path: '' },
  type: 'static',
  port: 80,
  autoDeploy: true,
  before: '',
  blueGreen: false,
  buildOn: '',
  registry: '',
  buildSecrets: [],
  next: null,
  versions: [
    { image: 'shop@a', commit: commit('a').slice(0, 12), at: '2026-12-01T10:00:00Z', subject: '', by: '' },
  ],
  current: 'shop@a',
  url: null,
  running: 1,
  desired: 1,
}
const settled = { state: 'completed', startedAt: null, completedAt: null, message: '' } as const

let folder = ''
let store: Store
let book: AppBook
let newest: string | Error
let deployed: string[]
let listed: number
let looks: number
let pushedAt: number
let refusal: Error | null
let watched: WatchedApp
let branches: FollowedBranch[]
let watch: CommitWatch

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'commits-'))
  const secrets = {
    persistent: false,
    reason: '',
    seal: async () => Promise.reject(new Error('never asked')),
    open: async () => Promise.reject(new Error('never asked')),
  }
  store = await openStore({ dataDir: join(folder, 'data'), secrets, log: () => {} })
  const endpoint = { kind: 'local', socket: '/nowhere' } as const
  const createdAt = new Date().toISOString()
  store.connections.insert({ id: 'lab', name: 'lab', readOnly: false, endpoint, createdAt })
  book = appBook(store.database)
  newest = commit('a')
  deployed = []
  listed = 0
  refusal = null
  looks = 0
  branches = []
  pushedAt = 0
  watched = { connectionId: 'lab', app: shop, service: { labels: {}, update: settled }, readOnly: false }
  watch = new CommitWatch({
    book,
    apps: () => [watched],
    newest: async () => {
      if (newest instanceof Error) throw newest
      return newest
    },
    recent: async () => {
      listed++
      return [newest, commit('a')].map((each) => ({
        commit: String(each),
        subject: 'Round prices',
        by: 'mia',
        at: '2026-12-01T10:00:00Z',
      }))
    },
    deploy: async (_, app) => {
      if (refusal !== null) throw refusal
      deployed.push(app.name)
    },
    followed: () => [
      ...branches,
      {
        id: 'rule',
        repository: { connectionId: 'lab', url: '/srv/stack', follower: 'stack' },
        look: async () => void looks++,
      },
    ],
    pushedAt: () => pushedAt,
    log: () => {},
  })
})
afterEach(() => {
  store.close()
  rmSync(folder, { recursive: true, force: true })
})

it('checks immediately, and only once, after a webhook delivery', async () => {
  await watch.takeTurn(began)
  newest = commit('b')
  pushedAt = began + 1000
  await watch.takeTurn(began + 2000)
  await watch.takeTurn(began + 3000)
  expect([deployed, looks]).toEqual([['shop'], 2])
})

it('never deploys a commit from a fork', async () => {
  const preview = { of: 'web', branch: 'main', pullRequest: null, isFork: true }
  watched = { ...watched, app: { ...shop, preview } }
  newest = commit('b')
  await watch.takeTurn(began)
  expect(deployed).toEqual([])
})

it('deploys a new commit within a minute and ignores one that is already deployed', async () => {
  await watch.takeTurn(began)
  newest = commit('b')
  await watch.takeTurn(began + minute / 2)
  expect(deployed).toEqual([])
  await watch.takeTurn(began + minute)
  expect(deployed).toEqual(['shop'])
  expect(book.commits('lab')).toMatchObject([{ app: 'shop', newest: commit('b'), problem: null }])
})

it('checks the branches that stacks track once a minute', async () => {
  for (const at of [0, 0.5, 1]) await watch.takeTurn(began + at * minute)
  expect(looks).toBe(2)
})

it('deploys a commit found by a manual check on the next poll', async () => {
  await watch.takeTurn(began)
  newest = commit('b')
  await watch.look('lab', shop, new AbortController().signal)
  await watch.takeTurn(began + 10_000)
  expect(deployed).toHaveLength(1)
})

it('with auto-deploy off, lists pending commits and polls less often', async () => {
  watched = { ...watched, app: { ...shop, autoDeploy: false } }
  await watch.takeTurn(began)
  newest = commit('b')
  await watch.takeTurn(began + 5 * minute)
  expect(book.commits('lab')).toMatchObject([{ newest: commit('a') }])
  await watch.takeTurn(began + 10 * minute)
  const [waiting] = book.commits('lab')
  expect(waiting?.newest).toBe(commit('b'))
  expect(waitingCommits(shop, waiting ?? { recent: [] }).map((each) => each.commit)).toEqual([commit('b')])
  await watch.takeTurn(began + 20 * minute)
  expect(book.commits('lab')[0]?.recent).toHaveLength(2)
  expect(listed).toBe(1)
  expect(deployed).toEqual([])
})

it('ignores a commit that is already claimed', async () => {
  newest = commit('b')
  const claim = { commit: commit('b').slice(0, 12), by: 'mia', at: '2026-12-01T10:00:00Z' }
  watched = { ...watched, service: { labels: claimLabel(claim), update: settled } }
  await watch.takeTurn(began)
  expect(deployed).toEqual([])
  newest = commit('c')
  await watch.takeTurn(began + minute)
  expect(deployed).toEqual(['shop'])
})

it('retries an interrupted deploy a limited number of times', async () => {
  newest = commit('b')
  const short = commit('b').slice(0, 12)
  const startedAt = new Date(began).toISOString()
  const build = { app: 'shop', commit: short, subject: '', by: 'mia', node: '', seconds: 0, listensOn: null }
  watched = {
    ...watched,
    service: { labels: claimLabel({ commit: short, by: 'mia', at: startedAt }), update: settled },
  }
  for (const ended of [1, 2, 3]) {
    book.addBuild('lab', { ...build, state: 'stopped', detail: cutOff, at: startedAt }, [])
    await watch.takeTurn(began + ended * minute)
  }
  expect(deployed).toEqual(['shop', 'shop'])
})

it('redeploys an earlier version after a force push, unless it was skipped', async () => {
  const later = shop.versions.map((each) => ({ ...each, image: 'shop@b', commit: commit('b').slice(0, 12) }))
  const app = { ...shop, versions: [...later, ...shop.versions], current: 'shop@b' }
  watched = { ...watched, app: { ...app, skipped: commit('a') } }
  await watch.takeTurn(began)
  expect(deployed).toEqual([])
  watched = { ...watched, app }
  await watch.takeTurn(began + minute)
  expect(deployed).toEqual(['shop'])
})

it('waits for a new commit after the user deploys an older one', async () => {
  newest = commit('b')
  watched = { ...watched, app: { ...shop, skipped: commit('b') } }
  await watch.takeTurn(began)
  expect(deployed).toEqual([])
  newest = commit('c')
  await watch.takeTurn(began + minute)
  expect(deployed).toEqual(['shop'])
})

it('keeps the last known commit while the Git server is not responding', async () => {
  await watch.takeTurn(began)
  const before = book.commits('lab')[0]
  newest = new Error('git.example was not read within 30 s.')
  await watch.takeTurn(began + minute)
  expect(book.commits('lab')).toEqual([{ ...before, problem: 'git.example was not read within 30 s.' }])
})

it('reports why a deploy was rejected and retries after 30 minutes', async () => {
  newest = commit('b')
  refusal = new Error('No node of this swarm is ready and active.')
  await watch.takeTurn(began)
  refusal = null
  await watch.takeTurn(began + minute)
  expect(deployed).toEqual([])
  expect(book.commits('lab')[0]?.problem).toContain('No node of this swarm is ready')
  await watch.takeTurn(began + 30 * minute)
  expect(deployed).toEqual(['shop'])
})

it.each([
  ['never resolves', () => new Promise<void>(() => {}), 1],
  ['throws', () => Promise.reject(new Error('broken')), 3],
])('keeps checking other branches if one check %s', async (_, check, calls) => {
  vi.useFakeTimers()
  const look = vi.fn<() => Promise<void>>(check)
  branches = [{ id: 'bad', look }]
  const stop = watch.start(() => true)
  await vi.advanceTimersByTimeAsync(3 * minute)
  stop()
  vi.useRealTimers()
  expect(looks).toBe(3)
  expect(look).toHaveBeenCalledTimes(calls)
})

it('runs at most four checks at a time, across polls', async () => {
  const finishers: Array<() => void> = []
  const look = () => new Promise<void>((resolve) => void finishers.push(resolve))
  branches = Array.from({ length: 8 }, (_, index) => ({ id: `slow${index}`, look }))
  void watch.takeTurn(began)
  void watch.takeTurn(began + minute)
  await expect.poll(() => finishers.length).toBe(4)
  finishers[0]?.()
  await expect.poll(() => finishers.length).toBe(5)
})
