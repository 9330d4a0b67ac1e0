// Tests commit polling and auto-deploy against a real database.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { claimLabel, pendingCommits } from '#shared/apps/appStateLabels.ts'
import type { App } from '#shared/model/apps/app.ts'
import { createAppStore, type AppStore } from '#core/store/appStore.ts'
import { openStore, type Store } from '#core/store/store.ts'
import { INTERRUPTED_DETAIL } from '../build/recordBuild.ts'
import { CommitWatch, type FollowedBranch, type WatchedApp } from './watchCommits.ts'

const MINUTE_MS = 60_000
const startTime = Date.now()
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
let apps: AppStore
let newest: string | Error
let deployed: string[]
let listCount: number
let checkCount: number
let pushedAt: number
let deployError: Error | null
let watched: WatchedApp
let branches: FollowedBranch[]
let isOnHost: boolean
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
  apps = createAppStore(store.database)
  newest = commit('a')
  deployed = []
  listCount = 0
  deployError = null
  checkCount = 0
  branches = []
  pushedAt = 0
  isOnHost = false
  watched = { connectionId: 'lab', app: shop, service: { labels: {}, update: settled }, readOnly: false }
  watch = new CommitWatch({
    store: apps,
    isOnHost: () => isOnHost,
    apps: () => [watched],
    newest: async () => {
      if (newest instanceof Error) throw newest
      return newest
    },
    recent: async () => {
      listCount++
      return [newest, commit('a')].map((each) => ({
        commit: String(each),
        subject: 'Round prices',
        by: 'mia',
        at: '2026-12-01T10:00:00Z',
      }))
    },
    deploy: async (_, app) => {
      if (deployError !== null) throw deployError
      deployed.push(app.name)
    },
    followed: () => [
      ...branches,
      {
        id: 'rule',
        repository: { connectionId: 'lab', url: '/srv/stack', follower: 'stack' },
        check: async () => void checkCount++,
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
  await watch.poll(startTime)
  newest = commit('b')
  pushedAt = startTime + 1000
  await watch.poll(startTime + 2000)
  await watch.poll(startTime + 3000)
  expect([deployed, checkCount]).toEqual([['shop'], 2])
})

it('never deploys a commit from a fork', async () => {
  const preview = { of: 'web', branch: 'main', pullRequest: null, isFork: true }
  watched = { ...watched, app: { ...shop, preview } }
  newest = commit('b')
  await watch.poll(startTime)
  expect(deployed).toEqual([])
})

it('deploys a new commit within a minute and ignores one that is already deployed', async () => {
  await watch.poll(startTime)
  newest = commit('b')
  await watch.poll(startTime + MINUTE_MS / 2)
  expect(deployed).toEqual([])
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual(['shop'])
  expect(apps.commits('lab')).toMatchObject([{ app: 'shop', newest: commit('b'), problem: null }])
})

it('checks the branches that stacks track once a minute', async () => {
  for (const at of [0, 0.5, 1]) await watch.poll(startTime + at * MINUTE_MS)
  expect(checkCount).toBe(2)
})

it('deploys a commit found by a manual check on the next poll', async () => {
  await watch.poll(startTime)
  newest = commit('b')
  await watch.check('lab', shop, new AbortController().signal)
  await watch.poll(startTime + 10_000)
  expect(deployed).toHaveLength(1)
})

it('with auto-deploy off, lists pending commits and polls less often', async () => {
  watched = { ...watched, app: { ...shop, autoDeploy: false } }
  await watch.poll(startTime)
  newest = commit('b')
  await watch.poll(startTime + 5 * MINUTE_MS)
  expect(apps.commits('lab')).toMatchObject([{ newest: commit('a') }])
  await watch.poll(startTime + 10 * MINUTE_MS)
  const [waiting] = apps.commits('lab')
  expect(waiting?.newest).toBe(commit('b'))
  expect(pendingCommits(shop, waiting ?? { recent: [] }).map((each) => each.commit)).toEqual([commit('b')])
  await watch.poll(startTime + 20 * MINUTE_MS)
  expect(apps.commits('lab')[0]?.recent).toHaveLength(2)
  expect(listCount).toBe(1)
  expect(deployed).toEqual([])
})

it('ignores a commit whose deploy has already been started', async () => {
  newest = commit('b')
  const claim = { commit: commit('b').slice(0, 12), by: 'mia', at: '2026-12-01T10:00:00Z' }
  watched = { ...watched, service: { labels: claimLabel(claim), update: settled } }
  await watch.poll(startTime)
  expect(deployed).toEqual([])
  newest = commit('c')
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual(['shop'])
})

it('retries an interrupted deploy a limited number of times', async () => {
  newest = commit('b')
  const short = commit('b').slice(0, 12)
  const startedAt = new Date(startTime).toISOString()
  const build = { app: 'shop', commit: short, subject: '', by: 'mia', node: '', seconds: 0, listensOn: null }
  watched = {
    ...watched,
    service: { labels: claimLabel({ commit: short, by: 'mia', at: startedAt }), update: settled },
  }
  const earlierWording = 'Swarmdeck was closed in the middle'
  for (const [index, detail] of [earlierWording, INTERRUPTED_DETAIL, INTERRUPTED_DETAIL].entries()) {
    apps.addBuild('lab', { ...build, state: 'stopped', detail, at: startedAt }, [])
    await watch.poll(startTime + (index + 1) * MINUTE_MS)
  }
  expect(deployed).toEqual(['shop', 'shop'])
})

it('redeploys an earlier version after a force push, unless it was skipped', async () => {
  const later = shop.versions.map((each) => ({ ...each, image: 'shop@b', commit: commit('b').slice(0, 12) }))
  const app = { ...shop, versions: [...later, ...shop.versions], current: 'shop@b' }
  watched = { ...watched, app: { ...app, skipped: commit('a') } }
  await watch.poll(startTime)
  expect(deployed).toEqual([])
  watched = { ...watched, app }
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual(['shop'])
})

it('waits for a new commit after the user deploys an older one', async () => {
  newest = commit('b')
  watched = { ...watched, app: { ...shop, skipped: commit('b') } }
  await watch.poll(startTime)
  expect(deployed).toEqual([])
  newest = commit('c')
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual(['shop'])
})

it('keeps the last known commit while the Git server is not responding', async () => {
  await watch.poll(startTime)
  const before = apps.commits('lab')[0]
  newest = new Error('git.example was not read within 30 s.')
  await watch.poll(startTime + MINUTE_MS)
  expect(apps.commits('lab')).toEqual([{ ...before, problem: 'git.example was not read within 30 s.' }])
})

it('reports why a deploy was rejected and retries after 30 minutes', async () => {
  newest = commit('b')
  deployError = new Error('No node of this swarm is ready and active.')
  await watch.poll(startTime)
  deployError = null
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual([])
  expect(apps.commits('lab')[0]?.problem).toContain('No node of this swarm is ready')
  await watch.poll(startTime + 30 * MINUTE_MS)
  expect(deployed).toEqual(['shop'])
})

it.each([
  ['never resolves', () => new Promise<void>(() => {}), 1],
  ['throws', () => Promise.reject(new Error('broken')), 3],
])('keeps checking other branches if one check %s', async (_, check, calls) => {
  vi.useFakeTimers()
  const checkBranch = vi.fn<() => Promise<void>>(check)
  branches = [{ id: 'bad', check: checkBranch }]
  const stop = watch.start(() => true)
  await vi.advanceTimersByTimeAsync(3 * MINUTE_MS)
  stop()
  vi.useRealTimers()
  expect(checkCount).toBe(3)
  expect(checkBranch).toHaveBeenCalledTimes(calls)
})

it('runs at most four checks at a time, across polls', async () => {
  const finishers: Array<() => void> = []
  const checkBranch = () => new Promise<void>((resolve) => void finishers.push(resolve))
  branches = Array.from({ length: 8 }, (_, index) => ({ id: `slow${index}`, check: checkBranch }))
  void watch.poll(startTime)
  void watch.poll(startTime + MINUTE_MS)
  await expect.poll(() => finishers.length).toBe(4)
  finishers[0]?.()
  await expect.poll(() => finishers.length).toBe(5)
})

it('leaves a commit to the always-on host, and deploys it if the host goes away', async () => {
  newest = commit('b')
  isOnHost = true
  await watch.poll(startTime)
  expect(deployed).toEqual([])
  isOnHost = false
  await watch.poll(startTime + MINUTE_MS)
  expect(deployed).toEqual(['shop'])
})
