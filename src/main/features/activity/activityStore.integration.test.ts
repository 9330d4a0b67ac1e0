import type { DatabaseSync } from 'node:sqlite'
import { beforeEach, describe, expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { toExit, updateExits, noExits, type Exit } from '#core/state/health/restarts.ts'
import { sampleService, sampleTask } from '#testing/state/samples.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { createActivityStore, type ActivityStore } from './activityStore.ts'

const now = Date.now()
const MINUTE_MS = 60_000
const service = { id: 's1', name: 'shop_web' }
const nodeName = (): string => 'node1'
let database: DatabaseSync
let store: ActivityStore
beforeEach(() => {
  database = openMemoryDatabase()
  store = createActivityStore(database)
})

const event = (id: string, at: number, overrides: Partial<SwarmEvent> = {}): SwarmEvent => ({
  id,
  at: new Date(at).toISOString(),
  type: 'service',
  action: 'update',
  actorId: 's1',
  actorName: 'shop_web',
  text: 'updated',
  tone: 'busy',
  attributes: {},
  ...overrides,
})
/** `at` is in milliseconds after `now`. */
const exit = (id: number, at: number, ranMs = 43_000): Exit =>
  toExit(
    sampleTask({
      id: `t${id}`,
      name: 'shop_web.1',
      state: 'failed',
      desiredState: 'shutdown',
      exitCode: 137,
      error: 'task: non-zero exit (137)',
      createdAt: new Date(now + at - ranMs - 13_000).toISOString(),
      startedAt: new Date(now + at - ranMs).toISOString(),
      since: new Date(now + at).toISOString(),
    }),
  )
const loop = (count: number, intervalMs: number): Exit[] =>
  Array.from({ length: count }, (_, index) => exit(index, (index - count) * intervalMs))
const add = (exits: readonly Exit[], ahead = 0): SwarmEvent[] =>
  store.addExits('swarm', [{ service, exits, clockSkewMs: ahead, nodeName }])

const countSince = (since: number): number => {
  const { before, list } = store.exitsSince('swarm', 's1', since)
  return (list.at(-1)?.number ?? before) - before
}

it('stores an event once, even if two processes report it', () => {
  const other = createActivityStore(database)
  store.add('swarm', [event('a', now, { text: 'first' })])
  const both = other.add('swarm', [event('a', now), event('b', now + 1)])
  expect(both.map(({ text }) => text)).toEqual(['first', 'updated'])
  add(loop(3, MINUTE_MS))
  other.addExits('swarm', [{ service, exits: loop(3, MINUTE_MS), clockSkewMs: 0, nodeName }])
  expect(
    store.list('swarm', { limit: 10, name: 'shop_web' }).filter(({ type }) => type === 'service'),
  ).toHaveLength(2)
  expect(countSince(0)).toBe(3)
})

it('merges consecutive exits into one event, with the runtime of the last task', () => {
  add([exit(1, 0)])
  add([exit(2, MINUTE_MS), exit(3, 2 * MINUTE_MS)])
  add([exit(4, 60 * MINUTE_MS)])
  expect(store.list('swarm', { limit: 10 }).map(({ text }) => text)).toEqual([
    'failed 3 times in 2 min, last: exited with code 137 (killed) after 43 s on node1',
    'exited with code 137 (killed) after 43 s on node1',
  ])
  expect(store.list('swarm', { limit: 10 })[0]?.attributes).toMatchObject({
    summary: 'failed 3 times in 2 min',
    last: 'exited with code 137 (killed) after 43 s on node1',
  })
})

it('converts times to the local clock', () => {
  add([exit(1, 10 * MINUTE_MS)], 10 * MINUTE_MS)
  expect(store.list('swarm', { limit: 1 })[0]?.at).toBe(new Date(now).toISOString())
})

describe('a crash loop that lasts for days', () => {
  it('does not fill the disk or evict updates, and keeps the correct count', () => {
    const all = loop(6000, (5 * 60_000) / 10)
    store.add('swarm', [event('update', now - 5 * 24 * 60 * MINUTE_MS)])
    for (let from = 0; from < all.length; from += 100) add(all.slice(from, from + 100))
    const rows = database.prepare('SELECT count(*) AS count FROM task_exits').get()?.['count']
    expect(rows).toBeLessThan(2000)
    expect(countSince(0)).toBe(6000)
    const day = countSince(now - 24 * 60 * MINUTE_MS)
    // Older exits are downsampled, so the count may be off by one hour's worth (120 exits).
    expect(Math.abs(day - 2880)).toBeLessThanOrEqual(120)
    const events = store.list('swarm', { limit: 10 })
    expect(events.map(({ type }) => type)).toEqual(['service', 'task'])
    expect(events[1]?.text).toContain('failed 6000 times in 50 h')
  })

  it('keeps its restart count after Swarmdeck restarts', () => {
    const tasks = loop(900, MINUTE_MS).map(({ taskId, at, createdAt }) =>
      sampleTask({
        id: taskId,
        serviceId: 's1',
        state: 'failed',
        desiredState: 'shutdown',
        createdAt: new Date(createdAt).toISOString(),
        since: new Date(at).toISOString(),
      }),
    )
    const read = { before: [], history: -1, nodes: new Map() }
    const exits = updateExits(noExits, sampleService(), tasks, read)
    add(exits.list)
    const list = createActivityStore(database).exitsOf('swarm').get('s1')?.list ?? []
    expect(list).toHaveLength(500)
    expect(list.at(-1)).toMatchObject({ count: { restarts: 900 }, series: { restarts: 900 } })
    const next = sampleTask({
      ...tasks[0],
      id: 'next',
      since: new Date(now + 1).toISOString(),
      createdAt: new Date(now).toISOString(),
    })
    const more = updateExits({ ...noExits, list }, sampleService(), [next], read)
    expect(more.list.at(-1)?.count.restarts).toBe(901)
  })
})

it('marks the start of the history and its gaps', () => {
  const hour = 60 * MINUTE_MS
  store.markWatched('swarm', now - 5 * hour, now - 4 * hour)
  store.markWatched('swarm', now - 4 * hour, now - 3 * hour)
  store.markWatched('swarm', now - 3 * hour + 30_000, now - 2 * hour)
  store.markWatched('swarm', now - hour, now)
  const markers = store
    .list('swarm', { limit: 10 })
    .map(({ action, at, attributes }) => [action, at, attributes['since']])
  const time = (ms: number): string => new Date(ms).toISOString()
  expect(markers).toEqual([
    ['begin', time(now - 5 * hour), undefined],
    ['gap', time(now - hour), time(now - 2 * hour)],
  ])
  expect(store.watchedUntil('swarm')).toBe(now)
  expect(store.watchedUntil('other')).toBeNull()
})
