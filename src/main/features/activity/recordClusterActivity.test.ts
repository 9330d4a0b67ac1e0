import { afterEach, beforeEach, expect, it } from 'vitest'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { ClusterFeed } from '#core/state/clusterFeed.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { FakeConnection } from '#testing/state/fakeConnection.ts'
import { eventually } from '#testing/lab/eventually.ts'
import info from '#testing/data/engine/info.json' with { type: 'json' }
import networks from '#testing/data/engine/networks.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import services from '#testing/data/engine/services.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarm.json' with { type: 'json' }
import { openMemoryDatabase } from '#core/store/database.ts'
import { createActivityStore, type ActivityStore } from './activityStore.ts'
import { recordClusterActivity, type ContainerExit } from './recordClusterActivity.ts'

const web = services.find((each) => each.Spec.Name === 'read_web')
const container = web?.Spec.TaskTemplate.ContainerSpec
const withImage = (Image: string, Env: readonly string[]): object => ({
  ...web?.Spec,
  TaskTemplate: { ...web?.Spec.TaskTemplate, ContainerSpec: { ...container, Image, Env } },
})
const updated = {
  ...web,
  Version: { Index: 9999 },
  PreviousSpec: withImage('web:1.0', ['DB_PASSWORD=hunter1', 'LOG_LEVEL=info']),
  Spec: withImage('web:2.0', ['DB_PASSWORD=hunter2', 'LOG_LEVEL=debug']),
}
const event = (action: string, attributes: object = {}, type = 'service', id = web?.ID): object => ({
  Type: type,
  Action: action,
  scope: 'swarm',
  timeNano: Date.now() * 1e6,
  Actor: { ID: id, Attributes: { name: 'read_web', ...attributes } },
})

const containerEnd = async (): Promise<ContainerExit> => ({
  outOfMemory: true,
  startedAt: Date.parse(ended.at) - 43_000,
})
const ended = { at: new Date(Date.now() - 30_000).toISOString() }
/** One task of `read_web` that was killed. */
const killed = {
  ID: 'killed',
  ServiceID: web?.ID,
  Slot: 1,
  NodeID: nodes.find(({ Description }) => Description.Hostname === 'node1')?.ID,
  CreatedAt: new Date(Date.parse(ended.at) - 56_000).toISOString(),
  DesiredState: 'shutdown',
  Status: {
    Timestamp: ended.at,
    State: 'failed',
    Err: 'task: non-zero exit (137)',
    ContainerStatus: { ContainerID: 'c1', ExitCode: 137 },
  },
}

let fake: FakeEngine
let link: FakeConnection
let store: ActivityStore
let feeds: ClusterFeed[]
let stop: () => void
let startedAt: number
beforeEach(async () => {
  fake = await fakeEngine(
    bodiesByPath({
      '/info': info,
      '/swarm': swarm,
      '/nodes': nodes,
      '/services': services,
      '/networks': networks,
      '/tasks': [],
      '/events': Buffer.from(''),
    }),
  )
  link = new FakeConnection(fake.engine)
  store = createActivityStore(openMemoryDatabase())
  feeds = []
  startedAt = Date.now()
  watch()
})
afterEach(async () => {
  stop()
  for (const feed of feeds) feed.close()
  await fake.close()
})

function watch(): void {
  const feed = new ClusterFeed(link, () => {})
  feeds.push(feed)
  stop = recordClusterActivity({
    store,
    feed,
    engine: () => fake.engine,
    log: () => {},
    containerEnd,
    notify: () => {},
  })
}
/** Excludes events from before the test started. */
const listed = (): SwarmEvent[] =>
  store
    .list(swarm.ID, { name: 'read_web', since: startedAt, limit: 100 })
    .filter(({ type }) => type === 'service')
const waitUntilWatched = async (): Promise<void> => {
  await eventually(() => expect(store.watchedUntil(swarm.ID)).not.toBeNull())
}

it('records the changes of an external update without secrets, and skips no-op updates', async () => {
  link.connect()
  await waitUntilWatched()
  fake.stub('/services', { body: [...services.filter(({ ID }) => ID !== web?.ID), updated] })
  fake.emit(event('update', { 'image.old': 'web:1.0', 'image.new': 'web:2.0' }))
  fake.emit(event('update', { 'updatestate.new': 'updating' }))
  await eventually(() => expect(listed()).toHaveLength(1))
  // Simulate an internal update by the managers, which should not be recorded.
  fake.emit(event('update'))
  fake.emit(event('update', { 'updatestate.new': 'completed' }))
  await eventually(() => expect(listed().at(-1)?.text).toBe('update completed'))
  const [change, ...others] = listed()
  expect(others).toHaveLength(1)
  expect(change?.text).toBe(
    'updated: image web:1.0 → web:2.0, environment.DB_PASSWORD changed, environment.LOG_LEVEL info → debug',
  )
  expect(JSON.stringify(listed())).not.toMatch(/hunter/)
})

it('skips temporary services, but not a service with a similar name', async () => {
  link.connect()
  await waitUntilWatched()
  const temporary = ['swarmdeck-backup-0123456789ab', 'swarmdeck-network-test-mesh', 'read_web-run-0123abcd']
  const others = ['swarmdeck-backup-nightly', 'tests-run-0123abcd']
  for (const name of [...temporary, ...others]) fake.emit(event('remove', { name }, 'service', name))
  const listRemoved = () => store.list(swarm.ID, { limit: 100, matches: ({ action }) => action === 'remove' })
  await eventually(() =>
    expect(
      listRemoved()
        .map(({ actorName }) => actorName)
        .sort(),
    ).toEqual(others),
  )
})

it('catches up after downtime, from Docker events and from the current state', async () => {
  link.connect()
  await waitUntilWatched()
  stop()
  feeds[0]?.close()
  // Timestamps have millisecond resolution, so wait briefly to make them differ.
  const tick = () => new Promise((resolve) => setTimeout(resolve, 5))
  await tick()
  const missed = { ...updated, UpdatedAt: new Date().toISOString(), UpdateStatus: null }
  fake.stub('/services', { body: [...services.filter(({ ID }) => ID !== web?.ID), missed] })
  await tick()
  const removed = event('remove', { name: 'old_job' }, 'service', 'gone')
  fake.stub('/events', { body: Buffer.from(`${JSON.stringify(removed)}\n`) })
  watch()
  await eventually(() => expect(listed().at(-1)?.text).toMatch(/^updated: image web:1.0 → web:2.0/))
  expect(store.list(swarm.ID, { name: 'old_job', limit: 5 }).at(-1)).toMatchObject({ text: 'removed' })
})

it('records how long a task ran and that it ran out of memory, and restores the restart count after reconnecting', async () => {
  fake.stub('/tasks', { body: [killed] })
  link.connect()
  const exits = (): SwarmEvent[] =>
    store.list(swarm.ID, { name: 'read_web', limit: 10 }).filter(({ type }) => type === 'task')
  await eventually(() => expect(exits()[0]?.text).toBe('ran out of memory after 43 s on node1'))
  fake.stub('/tasks', { body: [] })
  const next = new ClusterFeed(link, () => {}, { exitsOf: (swarmId) => store.exitsOf(swarmId) })
  feeds.push(next)
  await next.synced(AbortSignal.timeout(10_000))
  expect(next.exits(web?.ID ?? '').list).toMatchObject([{ taskId: 'killed', count: { restarts: 1 } }])
})
