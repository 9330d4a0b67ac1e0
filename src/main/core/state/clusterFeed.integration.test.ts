// Tests ClusterFeed against a fake Docker Engine over a real socket.
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { ClusterFeed } from './clusterFeed.ts'
import { bodiesByPath, errorResponse, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { FakeConnection } from '#testing/state/fakeConnection.ts'
import { summarizeCluster } from './health/clusterSummary.ts'
import { clusterHealth } from './health/health.ts'
import { eventually } from '#testing/lab/eventually.ts'
import info from '#testing/data/engine/info.json' with { type: 'json' }
import networks from '#testing/data/engine/networks.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import services from '#testing/data/engine/services.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarm.json' with { type: 'json' }
import tasks from '#testing/data/engine/tasks.json' with { type: 'json' }
import { sleep, startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const healthyBodies = {
  '/info': info,
  '/swarm': swarm,
  '/nodes': nodes,
  '/services': services,
  '/networks': networks,
}
const web = services.filter((each) => each.Spec.Name === 'read_web')
const [webId = ''] = web.map((each) => each.ID)
const event = (action: string, id: string): object => ({
  Type: 'service',
  Action: action,
  scope: 'swarm',
  timeNano: Date.now() * 1e6,
  Actor: { ID: id, Attributes: { name: 'read_web' } },
})

let fake: FakeEngine
let link: FakeConnection
let feed: ClusterFeed
let controller: AbortController

beforeEach(async () => {
  fake = await fakeEngine(
    bodiesByPath({
      ...healthyBodies,
      '/services': web,
      '/tasks': tasks.filter((t) => t.ServiceID === webId),
    }),
  )
  link = new FakeConnection(fake.engine)
  feed = new ClusterFeed(link, () => {})
  controller = new AbortController()
})
afterEach(async () => {
  controller.abort()
  feed.close()
  await fake.close()
})

const streams = (): string[] => fake.urls().filter((each) => each.startsWith('/events'))

function collect(): ClusterChange[] {
  const changes: ClusterChange[] = []
  const watching = async (): Promise<void> => {
    for await (const change of feed.watch(controller.signal)) changes.push(change)
  }
  void watching()
  return changes
}

describe('the cluster feed', () => {
  it('syncs on connect and sends watchers the full state', async () => {
    const changes = collect()
    await eventually(() => expect(changes[0]).toMatchObject({ reset: true, synced: false }))
    link.connect()
    const state = await feed.synced(controller.signal)
    expect(state.nodes.size).toBe(3)
    expect([...state.services.values()][0]?.name).toBe('read_web')
    await eventually(() => expect(changes.at(-1)).toMatchObject({ reset: true, synced: true }))
    expect(changes.at(-1)?.tasks?.length).toBeGreaterThan(0)
    expect(changes.at(-1)?.health?.overall).toBe('healthy')
  })

  it('requests the full task list once and never polls it', async () => {
    link.connect()
    await feed.synced(controller.signal)
    await eventually(
      () => expect(fake.urls().filter((each) => each.startsWith('/services')).length).toBeGreaterThan(2),
      8000,
    )
    expect(fake.urls().filter((each) => each === '/tasks')).toHaveLength(1)
    expect(fake.urls().some((each) => each.startsWith('/tasks?filters={"service":['))).toBe(true)
  })

  it('returns the services early if the tasks are slow to load', async () => {
    const changes = collect()
    const late = Promise.withResolvers<unknown>()
    fake.stub(
      '/tasks',
      late.promise.then((body) => ({ body })),
    )
    link.connect()
    const early = await feed.current(controller.signal)
    expect([...early.services.values()]).toMatchObject([{ name: 'read_web', health: 'running' }])
    expect(early).toMatchObject({ synced: false, tasks: new Map() })
    await eventually(() => expect(changes.at(-1)).toMatchObject({ synced: false, services: [{ id: webId }] }))
    late.resolve(tasks.filter((t) => t.ServiceID === webId))
    expect((await feed.synced(controller.signal)).tasks.size).toBeGreaterThan(0)
    await eventually(() => expect(changes.at(-1)).toMatchObject({ reset: true, synced: true }))
  })

  it('publishes the services of a large swarm before it requests the tasks', async () => {
    const counts = { RunningTasks: 30_000, DesiredTasks: 30_000 }
    fake.stub('/info', { body: { ...info, Swarm: { ...info.Swarm, Nodes: 500 } } })
    fake.stub('/services', { body: web.map((each) => ({ ...each, ServiceStatus: counts })) })
    let earlierUrls: readonly string[] | undefined
    feed.onDifference((change) => {
      if (change.services?.length === 1) earlierUrls ??= fake.urls()
    })
    link.connect()
    expect((await feed.synced(controller.signal)).tasks.size).toBeGreaterThan(0)
    expect(earlierUrls).toContain('/services?status=true')
    expect(earlierUrls).not.toContain('/tasks')
    expect(fake.urls()).toContain('/tasks')
  })

  describe('for a large, unwatched swarm', () => {
    const [lost = '', ...others] = nodes.map(({ ID }) => ID)
    const serve = (down: string | null): void => {
      const all = [lost, ...others, 'fourth'].map((ID, at) => {
        const node = nodes[at % nodes.length]
        return {
          ...node,
          ID,
          Description: { ...node?.Description, Hostname: ID },
          Status: { ...node?.Status, State: ID === down ? 'down' : 'ready' },
        }
      })
      fake.stub('/nodes', { body: all })
    }
    const requests = (): string[] => fake.urls().filter((each) => each.startsWith('/tasks'))
    beforeEach(() => {
      const ServiceStatus = { RunningTasks: 300, DesiredTasks: 300 }
      const settled = Array.from({ length: 80 }, (_, at) => ({
        ...web[0],
        ID: `settled${at}`,
        ServiceStatus,
      }))
      fake.stub('/info', { body: { ...info, Swarm: { ...info.Swarm, Nodes: 500 } } })
      fake.stub('/services', { body: [...settled, ...web] })
      serve(null)
    })

    it('evaluates health without the tasks of stable services, and loads them on demand', async () => {
      link.connect()
      const state = await feed.partiallySynced(controller.signal)
      expect(summarizeCluster('large', state)).toMatchObject({
        overall: 'healthy',
        figures: { phases: { running: 24_003 } },
      })
      expect(requests()).not.toContain('/tasks')
      const changes = collect()
      expect((await feed.synced(controller.signal)).partial).toBeUndefined()
      expect(requests()).toContain('/tasks')
      await eventually(() => expect(changes.at(-1)?.synced).toBe(true))
      expect(changes[0]).toMatchObject({ reset: true, synced: false })
    })

    it.each(['before', 'after'])(
      'does not count tasks on a node that went down %s the first sync',
      async (when) => {
        if (when === 'before') serve(lost)
        link.connect()
        await feed.partiallySynced(controller.signal)
        serve(lost)
        feed.refresh()
        await eventually(() => expect(feed.state.services.get(webId)?.running).toBe(2))
        expect(requests()).not.toContain('/tasks')
      },
    )
  })

  it('publishes a change right after its event, without unchanged records', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const changes = collect()
    await eventually(() => expect(changes).toHaveLength(1))
    const changed = structuredClone(web)
    for (const each of changed) Object.assign(each.Spec.Labels, { changed: 'yes' })
    for (const each of changed) each.Version.Index += 1
    fake.stub('/services', { body: changed })
    fake.emit(event('update', webId))
    const took = await eventually(
      () => expect(feed.state.services.get(webId)?.labels).toHaveProperty('changed'),
      1000,
    )
    expect(took).toBeLessThan(1000)
    await eventually(() => expect(changes.at(-1)?.services).toHaveLength(1))
    expect(changes.at(-1)).not.toHaveProperty('nodes')
  })

  it('detects a change from the task counts, without an event', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const changed = structuredClone(web)
    for (const each of changed) each.ServiceStatus.RunningTasks = 1
    const ended = structuredClone(tasks.filter((t) => t.ServiceID === webId))
    for (const each of ended.slice(1))
      Object.assign(each, { DesiredState: 'shutdown', Status: { State: 'failed' } })
    fake.stub('/tasks', { body: ended })
    fake.stub('/services', { body: changed })
    await eventually(() => expect(feed.state.services.get(webId)?.health).toBe('degraded'))
  })

  it('keeps the state while disconnected and resyncs afterward', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const changes = collect()
    const error = {
      code: 'link.lost',
      message: 'The connection was interrupted.',
      hint: '',
      retryable: true,
    } as const
    const since = new Date().toISOString()
    const outage = { since, lastLiveAt: since, attempt: 1, nextTryAt: null, error }
    link.setState({ state: 'reconnecting', ...outage })
    await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'link.lost' })
    expect(feed.state.services.size).toBe(1)
    await eventually(() => expect(changes.at(-1)?.link).toMatchObject({ state: 'reconnecting' }))
    fake.stub('/services', { body: [] })
    link.connect()
    expect((await feed.synced(controller.signal)).services.size).toBe(0)
    await eventually(() => expect(changes.at(-1)).toMatchObject({ reset: true, services: [] }))
  })

  it('resumes a closed event stream from the last event, without a full resync', async () => {
    const past = event('update', webId)
    link.connect()
    await feed.synced(controller.signal)
    fake.emit(past)
    const sinceParam = `since=${(Math.floor(Number(Reflect.get(past, 'timeNano')) / 1e6) / 1000).toFixed(3)}`
    await eventually(() => expect(streams()).toHaveLength(1))
    await sleep(200)
    fake.stub('/nodes', { body: nodes.slice(0, 2) })
    fake.dropStreams()
    await eventually(() => expect(feed.state.nodes.size).toBe(2))
    expect(streams()[1]).toContain(sinceParam)
    expect(fake.urls().filter((each) => each === '/tasks')).toHaveLength(1)
    expect(feed.state.problem).toBeNull()
  })

  it('backs off if the event stream keeps closing, and continues to poll', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const dropTimer = setInterval(() => fake.dropStreams(), 10)
    const before = fake.urls().filter((each) => each.startsWith('/services')).length
    await sleep(4000)
    clearInterval(dropTimer)
    // With backoff (0.3, 0.6, 1.2, 2.4 s), there is time for at most four retries. Without it, there would be a dozen.
    expect(streams().length).toBeGreaterThan(2)
    expect(streams().length).toBeLessThan(7)
    expect(fake.urls().filter((each) => each === '/tasks')).toHaveLength(1)
    expect(fake.urls().filter((each) => each.startsWith('/services')).length).toBeGreaterThan(before)
    expect(feed.state).toMatchObject({ synced: true, problem: null })
  })

  it('reports why the swarm cannot be read, and recovers automatically', async () => {
    fake.stub('/info', { body: { ...info, Swarm: { ...info.Swarm, LocalNodeState: 'locked' } } })
    link.connect()
    await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.locked' })
    expect(feed.state.problem?.code).toBe('swarm.locked')
    fake.stub('/info', { body: info })
    await eventually(() => expect(feed.state).toMatchObject({ problem: null, synced: true }))
  })

  describe('reread', () => {
    const none = { ...info, Swarm: { ...info.Swarm, LocalNodeState: 'inactive', ControlAvailable: false } }

    it('detects a new swarm immediately and never returns the old error', async () => {
      fake.stub('/info', { body: none })
      link.connect()
      await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.none' })
      const changes = collect()
      fake.stub('/info', { body: info })
      feed.reread()
      expect((await feed.synced(controller.signal)).nodes.size).toBe(3)
      await eventually(() => expect(changes.at(-1)).toMatchObject({ problem: null, synced: true }))
    })

    it('detects immediately that the node has left the swarm', async () => {
      link.connect()
      await feed.synced(controller.signal)
      const changes = collect()
      fake.stub('/info', { body: none })
      feed.reread()
      await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.none' })
      expect(feed.state).toMatchObject({ synced: false, info: null })
      expect(feed.state.nodes.size).toBe(0)
      await eventually(() => expect(changes.at(-1)?.problem).toMatchObject({ code: 'swarm.none' }))
    })

    it('rejects waiting callers if the problem is unchanged', async () => {
      fake.stub('/info', { body: none })
      link.connect()
      await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.none' })
      feed.reread()
      await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.none' })
    })

    it('publishes a persistent problem once, not on every poll', async () => {
      fake.stub('/info', { body: none })
      link.connect()
      await expect(feed.synced(controller.signal)).rejects.toMatchObject({ code: 'swarm.none' })
      const changes = collect()
      await eventually(() => expect(changes).toHaveLength(1))
      for (let poll = 0; poll < 3; poll += 1) {
        const requests = fake.urls().filter((each) => each === '/info').length
        feed.refresh()
        await eventually(
          () => expect(fake.urls().filter((each) => each === '/info').length).toBeGreaterThan(requests),
          1000,
        )
      }
      expect(changes).toHaveLength(1)
    })

    it('does nothing while disconnected, because connecting syncs anyway', async () => {
      feed.reread()
      await sleep(50)
      expect(fake.urls()).toEqual([])
    })
  })

  it('does not present the previous manager’s state as fresh after a switch', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const other = await fakeEngine(bodiesByPath({ ...healthyBodies, '/tasks': [] }))
    onTestFinished(() => other.close())
    link.connect()
    expect(feed.fresh, 'the same manager').toBe(true)
    const freshness: boolean[] = []
    feed.onChange(() => void freshness.push(feed.fresh))
    link.engine = () => other.engine
    link.connect()
    expect(freshness).toEqual([false])
  })

  it('keeps the last state during a quorum loss or a possible Docker restart, then drops it', async () => {
    feed.close()
    feed = new ClusterFeed(link, () => {}, { restartMs: 1500 })
    link.connect()
    await feed.synced(controller.signal)
    const lost = errorResponse(503, 'rpc error: code = Unknown desc = The swarm does not have a leader.')
    fake.stub('/services', lost)
    fake.stub('/swarm', lost)
    await eventually(() => expect(feed.state.problem?.code).toBe('swarm.noQuorum'))
    expect(feed.state.nodes.size).toBe(3)
    fake.stub('/info', { body: { ...info, Swarm: { ...info.Swarm, ControlAvailable: false } } })
    feed.refresh()
    await eventually(() => expect(feed.state.problem?.message).toMatch(/^Docker on .* is restarting/))
    expect(feed.state.nodes.size).toBe(3)
    await eventually(() => expect(feed.state.problem?.code).toBe('swarm.notManager'))
    expect(feed.state.nodes.size).toBe(0)
  })

  it('streams the tasks of a watched service, including stopped tasks, until it is removed', async () => {
    link.connect()
    await feed.synced(controller.signal)
    const seen: number[] = []
    const watching = (async () => {
      for await (const list of feed.watchTasks(webId, controller.signal)) seen.push(list.length)
    })()
    const ofWeb = tasks.filter((each) => each.ServiceID === webId)
    await eventually(() => expect(seen).toEqual([ofWeb.length]))
    fake.stub('/tasks', { body: ofWeb.slice(1) })
    await eventually(() => expect(seen).toEqual([ofWeb.length, ofWeb.length - 1]))
    fake.stub('/services', { body: [] })
    fake.emit(event('remove', webId))
    await expect(watching).rejects.toMatchObject({ code: 'engine.notFound' })
  })
})

describe('with the container events of the nodes', () => {
  let node: FakeEngine

  async function follow(nodeCount: number): Promise<void> {
    node = await fakeEngine()
    onTestFinished(node.close)
    link.connect()
    await feed.synced(controller.signal)
    for (const { ID } of nodes.slice(0, nodeCount))
      feed.followNode(ID, node.engine, controller.signal).catch(() => {})
    await eventually(() => expect(node.requests).toHaveLength(nodeCount))
    await sleep(2000)
  }

  async function countRequests(ms: number) {
    const before = fake.requests.length
    await sleep(ms)
    const paths = fake.requests.slice(before).map(({ path }) => path)
    return { all: paths.length, services: paths.filter((path) => path === '/services').length }
  }

  function killTasks(): void {
    const failed = tasks
      .filter((task) => task.ServiceID === webId)
      .map((task) => ({ ...task, Status: { ...task.Status, State: 'failed' } }))
    fake.stub('/tasks', { body: failed })
    const Attributes = { 'com.docker.swarm.service.id': webId }
    node.emit({ Type: 'container', Action: 'die', Actor: { ID: 'container', Attributes } })
  }
  const countRunning = (): number | undefined => feed.state.services.get(webId)?.running

  it('polls little while a page is visible, and still shows a dead task within 2 s', async () => {
    collect()
    await follow(3)
    const { all, services } = await countRequests(60_000)
    expect(services).toBeLessThanOrEqual(1)
    expect(all).toBeLessThanOrEqual(14)
    expect(countRunning()).toBeGreaterThan(0)
    killTasks()
    await sleep(2000)
    expect(countRunning()).toBe(0)
  }, 60_000)

  it('polls less while no page is visible, and still reports a dead task for alerts', async () => {
    await follow(3)
    await sleep(30_000)
    expect((await countRequests(60_000)).all).toBeLessThanOrEqual(2)
    expect(clusterHealth(feed.state).overall).toBe('healthy')
    const before = fake.requests.length
    killTasks()
    await sleep(2000)
    expect(clusterHealth(feed.state).overall).not.toBe('healthy')
    // The counts of jobs and global services come with the service's spec.
    const reads = fake.requests.slice(before).filter(({ path }) => path === '/services')
    expect(new Set(reads.map(({ query }) => query.get('filters')))).toEqual(new Set([`{"id":["${webId}"]}`]))
  }, 60_000)

  it('polls the services at the full rate if a node is not followed', async () => {
    collect()
    await follow(2)
    expect((await countRequests(8000)).services).toBeGreaterThanOrEqual(4)
  })

  it('lists a large swarm rarely without a page or events, and still finds an outage within two minutes', async () => {
    const stopped = { RunningTasks: 0, DesiredTasks: 0 }
    const others = Array.from({ length: 1000 }, (_, index) => ({
      ID: `other${index}`,
      Version: { Index: 1 },
      Spec: { Name: `other${index}`, Mode: { Replicated: { Replicas: 0 } } },
      ServiceStatus: stopped,
    }))
    fake.stub('/services', { body: [...others, ...web] })
    await follow(0)
    killTasks()
    fake.stub('/services', {
      body: [...others, { ...web[0], ServiceStatus: { ...stopped, DesiredTasks: 1 } }],
    })
    expect((await countRequests(60_000)).services).toBe(0)
    await sleep(60_000)
    expect(countRunning()).toBe(0)
  }, 120_000)

  it('returns to the full rate if a stream ends', async () => {
    collect()
    await follow(3)
    node.dropStreams()
    expect((await countRequests(8000)).services).toBeGreaterThanOrEqual(4)
  })
})
