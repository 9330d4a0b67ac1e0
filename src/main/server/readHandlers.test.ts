// Tests the read handlers against a fake engine.
import { createNetworkTestStore } from '../features/nodes/network/networkTestStore.ts'
import { NetworkMonitor } from '../features/nodes/network/networkMonitor.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { Activity } from '../features/activity/activity.ts'
import { createActivityStore } from '../features/activity/activityStore.ts'
import { ClusterFeed } from '#core/state/clusterFeed.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { FakeConnection } from '#testing/state/fakeConnection.ts'
import info from '#testing/data/engine/info.json' with { type: 'json' }
import networks from '#testing/data/engine/networks.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import services from '#testing/data/engine/services.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarm.json' with { type: 'json' }
import tasks from '#testing/data/engine/tasks.json' with { type: 'json' }
import { fakeNodeConnections } from '#testing/docker/fakeNodeConnections.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { clusterHandlers } from '../features/activity/handlers.ts'
import { logsHandlers } from '../features/logs/handlers.ts'
import { nodesHandlers } from '../features/nodes/handlers.ts'
import { servicesHandlers } from '../features/services/handlers.ts'
import { stackListHandlers } from '../features/stacks/stackReader.ts'

const connectionId = 'c1'
let fake: FakeEngine
let feed: ClusterFeed
let controller: AbortController
let clusters: ClusterReader
const context = () => ({ signal: controller.signal, caller: { via: 'desktop', user: 'tester' } as const })

beforeEach(async () => {
  const web = services.find((each) => each.Spec.Name === 'read_web')
  fake = await fakeEngine(
    bodiesByPath({
      '/info': info,
      '/swarm': swarm,
      '/nodes': nodes,
      '/services': services,
      '/services/read_web': web,
      '/networks': networks,
      '/tasks': tasks,
    }),
  )
  const link = new FakeConnection(fake.engine)
  feed = new ClusterFeed(link, () => {})
  controller = new AbortController()
  clusters = {
    engine: async (id) => {
      if (id !== connectionId) throw new AppError('connection.notFound', 'There is no such connection.')
      if (link.state.state !== 'connected') link.connect()
      return fake.engine
    },
    get: () => {
      if (link.state.state !== 'connected') link.connect()
      return { feed }
    },
  }
})
afterEach(async () => {
  controller.abort()
  feed.close()
  await fake.close()
})

const createClusterHandlers = () =>
  clusterHandlers(
    clusters,
    new Activity({
      getStore: () => createActivityStore(openMemoryDatabase()),
      swarmOf: () => null,
      containerEnd: () => Promise.reject(new Error('unused')),
      log: () => {},
    }),
    async () => {},
  )
const createNodeHandlers = () =>
  nodesHandlers({
    clusters,
    nodeConnections: fakeNodeConnections(),
    network: new NetworkMonitor({
      store: createNetworkTestStore(openMemoryDatabase()),
      getState: () => null,
      nodeConnections: fakeNodeConnections(),
      reportBrokenRoutes: () => {},
      log: () => {},
    }),
    getConnectionName: () => 'prod',
    audit: { add: () => 1 },
  })

describe('the read handlers', () => {
  it('connect on first use and derive statistics and health from the live state', async () => {
    const handlers = createClusterHandlers()
    expect(await handlers.statistics({ connectionId }, context())).toMatchObject({
      nodes: { total: 3 },
      services: { total: services.length },
    })
    expect((await handlers.health({ connectionId }, context())).overall).toBe('critical')
    expect(fake.urls().filter((each) => each === '/tasks')).toHaveLength(1)
  })

  it('fetch lists and single objects from Docker on every call', async () => {
    expect(await createNodeHandlers().list({ connectionId }, context())).toHaveLength(3)
    const list = await servicesHandlers(clusters).list({ connectionId }, context())
    expect(list.map((each) => each.name)).toEqual(services.map((each) => each.Spec.Name).sort())
    expect(list.find((each) => each.name === 'read_con')?.reason).toMatchObject({
      plain: 'No node meets its constraints (node.labels.disk==ssd)',
      engine: 'no suitable node (scheduling constraints not satisfied on 3 nodes)',
    })
    // Remove a service without sending a Docker event. The next `list` call must still omit that service.
    fake.stub('/services', { body: services.slice(1) })
    expect(await servicesHandlers(clusters).list({ connectionId }, context())).toHaveLength(
      services.length - 1,
    )
    fake.stub('/services', { body: services })
    const webQuery = { connectionId, service: 'read_web' }
    expect(await servicesHandlers(clusters).get(webQuery, context())).toMatchObject({ name: 'read_web' })
    expect(await servicesHandlers(clusters).inspect(webQuery, context())).toHaveProperty('Spec.TaskTemplate')
    expect(await stackListHandlers(clusters).list({ connectionId }, context())).toMatchObject([
      { name: 'readst', services: 1, networks: ['read_net'] },
    ])
    expect(await createClusterHandlers().networks({ connectionId }, context())).toHaveLength(networks.length)
  })

  it('stream the tasks of a service', async () => {
    const query = { connectionId, service: 'read_web' }
    for await (const list of servicesHandlers(clusters).watchTasks(query, context())) {
      expect(list.map((each) => each.serviceId)).toContain(
        services.find((each) => each.Spec.Name === 'read_web')?.ID,
      )
      break
    }
  })

  it('stream the tasks of a known service ID without asking Docker for the service', async () => {
    const service = services.find((each) => each.Spec.Name === 'read_web')?.ID ?? ''
    await servicesHandlers(clusters).list({ connectionId }, context())
    for await (const list of servicesHandlers(clusters).watchTasks({ connectionId, service }, context())) {
      expect(list.map((each) => each.serviceId)).toContain(service)
      break
    }
    expect(fake.requests.filter(({ path }) => path.includes('/services/'))).toEqual([])
  })

  it('pass on connection errors', async () => {
    const unknownConnection = { connectionId: 'c2' }
    await expect(createNodeHandlers().list(unknownConnection, context())).rejects.toMatchObject({
      code: 'connection.notFound',
    })
    const query = {
      ...unknownConnection,
      target: { kind: 'service', id: 'x' },
      follow: false,
      tail: 10,
    } as const
    const noHost = { host: () => Promise.reject(new Error('unused')) }
    const log = logsHandlers(clusters, noHost).read(query, context())[Symbol.asyncIterator]()
    await expect(log.next()).rejects.toMatchObject({ code: 'connection.notFound' })
    await expect(
      createClusterHandlers().events({ ...unknownConnection, limit: 1 }, context()),
    ).rejects.toMatchObject({
      code: 'connection.notFound',
    })
  })
})
