// The fake swarm emits no events, so only a read for the action can find the changes in these tests.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode, rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { FakeConnection } from '#testing/state/fakeConnection.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { WorkTracker } from '#core/jobs/runningWork.ts'
import { ClusterFeed } from '#core/state/clusterFeed.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { actionRegistry } from '#testing/actions/runAction.ts'
import { hasOutdatedPlacement } from '../services/index.ts'
import { Operations } from './operations.ts'

const { signal } = new AbortController()
const namesOf = ({ services }: ClusterState): string[] => [...services.values()].map(({ name }) => name)
const removeWeb = { kind: 'service.remove', service: 'web' } as const

async function setUp(names = ['web'], tasksPerService = 1) {
  const swarm = await fakeSwarm({
    nodes: [rawNode('node1', 'leader'), rawNode('node2')],
    services: names.map((name) => rawService(name, tasksPerService)),
    tasks: names.flatMap((name) =>
      Array.from({ length: tasksPerService }, (_, index) => rawTask(name, index + 1, 'node1')),
    ),
  })
  // The fake swarm ignores the filters of the service list, and reports no task counts.
  swarm.intercept = ({ path, query }) => {
    if (path !== '/services') return undefined
    const filters = query.get('filters')
    const ServiceStatus = { RunningTasks: tasksPerService, DesiredTasks: tasksPerService }
    const found = [...swarm.services.values()].filter(({ ID }) => filters?.includes(`"${ID}"`) ?? true)
    return { body: found.map((each) => ({ ...each, ServiceStatus })) }
  }
  const connection = new FakeConnection(swarm.engine)
  const feed = new ClusterFeed(connection, () => {}, { restartMs: 0 })
  onTestFinished(async () => {
    feed.close()
    await swarm.close()
  })
  connection.connect()
  await feed.readSince(performance.now(), signal)
  swarm.requests.length = 0

  /** Starts an action whose `run` is replaced with `work`. Resolves to the action's tools. */
  async function start(input: ActionInput, work: (tools: ActionContext['tools']) => Promise<unknown>) {
    let actionTools = toolsWith({}) as ActionContext['tools']
    const operations = new Operations({
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only these methods are called
      clusters: {
        connection: () => ({ name: 'prod', readOnly: false }),
        engine: async () => swarm.engine,
        snapshot: () => feed.state,
        get: () => ({ feed: Object.assign(feed, { refresh: () => {} }) }),
      } as never,
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only these methods are called
      audit: { add: () => 1, settle: () => {} } as never,
      log: () => {},
      tools: () => toolsWith({ clusterState: (each) => feed.synced(each) }),
      unfinished: { note: () => {}, forget: () => {} },
      work: new WorkTracker(),
      actions: actionRegistry,
      guard: {
        run: async (parsed, { tools }) => {
          actionTools = tools
          await work(tools)
          const target = { kind: 'service', id: 'id-web', name: 'web' } as const
          return { target, follow: { kind: 'nothing', detail: '' }, warnings: [], undo: null, action: parsed }
        },
      },
    })
    await operations.run('c1', action.parse(input), { via: 'rest', user: 'ana' })
    return actionTools
  }
  async function stateIn(input: ActionInput): Promise<ClusterState> {
    let state = feed.state
    await start(input, async (tools) => (state = await tools.clusterState(signal)))
    return state
  }
  const add = (name: string) => swarm.services.set(`id-${name}`, rawService(name, 1))
  const count = (url: string): number => swarm.urls().filter((each) => each === url).length
  return { swarm, start, stateIn, add, count }
}

describe('the cluster state of an action', () => {
  it('has the services, nodes, networks and tasks that changed just before the action', async () => {
    const { swarm, stateIn, add } = await setUp(['web', 'api', 'cache'])
    add('db')
    swarm.nodes.delete('id-node2')
    swarm.stub('/networks', { body: [] })
    // The replica counts stay the same.
    swarm.tasks = ['web', 'api', 'cache'].map((name) => ({ ...rawTask(name, 1, 'node1'), ID: `new-${name}` }))
    const state = await stateIn(removeWeb)
    expect(namesOf(state)).toContain('db')
    expect([state.nodes.size, state.networks.size]).toEqual([1, 0])
    expect([...state.tasks.keys()].sort()).toEqual(['new-api', 'new-cache', 'new-web'])
  })

  it('does not come from a read that began before the action', async () => {
    const { swarm, stateIn, add } = await setUp()
    const [isRequested, mayRespond] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()]
    const { intercept } = swarm
    swarm.intercept = (request) => {
      if (request.path !== '/tasks') return intercept(request)
      isRequested.resolve()
      return mayRespond.promise
    }
    const first = stateIn(removeWeb)
    await isRequested.promise
    add('db')
    const second = stateIn(removeWeb)
    await new Promise(setImmediate)
    mayRespond.resolve(undefined)
    expect((await Promise.all([first, second])).map(namesOf)).toEqual([['web'], ['web', 'db']])
  })

  it('is read once for concurrent actions and their repeated checks', async () => {
    const { start, count } = await setUp()
    const checkTwice = async (tools: ActionContext['tools']) => [
      await tools.clusterState(signal),
      await tools.clusterState(signal),
    ]
    await Promise.all(Array.from({ length: 20 }, () => start(removeWeb, checkTwice)))
    expect(count('/services?status=true')).toBe(1)
  })

  it('is read again after slow work', async () => {
    const { start, add } = await setUp()
    await start(removeWeb, async (tools) => {
      await tools.clusterState(signal)
      add('db')
      const now = performance.now.bind(performance)
      const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 6_000)
      onTestFinished(() => clock.mockRestore())
      expect(namesOf(await tools.clusterState(signal))).toContain('db')
    })
  })

  it('is read again for each step', async () => {
    const { start, add } = await setUp()
    const tools = await start(removeWeb, (each) => each.clusterState(signal))
    add('db')
    expect(namesOf(await tools.clusterState(signal))).toContain('db')
  })

  it('is read once more for the checks of a step that shares it, and again after them', async () => {
    const { start, add } = await setUp()
    const tools = await start(removeWeb, (each) => each.clusterState(signal))
    add('db')
    const stopSharing = tools.shareState?.()
    expect(namesOf(await tools.clusterState(signal))).toContain('db')
    add('cache')
    expect(namesOf(await tools.clusterState(signal))).not.toContain('cache')
    stopSharing?.()
    expect(namesOf(await tools.clusterState(signal))).toContain('cache')
  })

  it('has the tasks of every changed service in a large swarm, and skips the other tasks', async () => {
    const names = Array.from({ length: 130 }, (_, index) => `s${index}`)
    const { swarm, stateIn, count } = await setUp(names, 8)
    await stateIn(removeWeb)
    expect(count('/tasks')).toBe(0)
    for (const service of swarm.services.values()) service.Version = { Index: 6 }
    swarm.tasks = []
    expect((await stateIn(removeWeb)).tasks.size).toBe(0)
  })

  it('shows a task’s outdated placement in a large swarm, also after later reads', async () => {
    const { swarm, stateIn } = await setUp(['db', 'web'], 600)
    const ContainerSpec = { Image: 'db', Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] }
    const db = rawService('db', 600)
    swarm.services.set(
      db.ID,
      Object.assign(db, { Version: { Index: 9 }, Spec: { ...db.Spec, TaskTemplate: { ContainerSpec } } }),
    )
    const Spec = { ContainerSpec, Placement: { Constraints: ['node.id==id-node1'] } }
    swarm.tasks = swarm.tasks.with(0, Object.assign(rawTask('db', 1, 'node1'), { ID: 'pinned', Spec }))
    for (const { services, tasks } of [await stateIn(removeWeb), await stateIn(removeWeb)])
      expect(hasOutdatedPlacement(services.get(db.ID), tasks.values())).toBe(true)
  })

  it.each([removeWeb, { kind: 'service.restart', service: 'web' } as const])(
    'is an error for $kind if the read fails',
    async (input) => {
      const { swarm, stateIn } = await setUp()
      swarm.state = 'inactive'
      await expect(stateIn(input)).rejects.toMatchObject({ code: 'swarm.none' })
    },
  )

  it('is not read for an action that does not use it', async () => {
    const { swarm, start } = await setUp()
    swarm.manager = false
    await start({ kind: 'swarm.leave', force: true }, async () => {})
    expect(swarm.urls()).toEqual([])
  })
})

describe('the cluster state of a scale or restart', () => {
  it('has the current service, tasks and nodes, without a read of the other services', async () => {
    const { swarm, stateIn, count } = await setUp(['web', 'api'])
    swarm.services.set('id-web', rawService('web', 3))
    swarm.nodes.delete('id-node2')
    swarm.tasks = []
    const state = await stateIn({ kind: 'service.scale', service: 'web', replicas: 2 })
    expect(state.services.get('id-web')?.mode).toEqual({ kind: 'replicated', replicas: 3 })
    expect([...state.tasks.values()].map(({ serviceId }) => serviceId)).toEqual(['id-api'])
    expect(state.nodes.size).toBe(1)
    expect(count('/services?status=true')).toBe(0)
  })

  it('is shared by concurrent actions', async () => {
    const names = Array.from({ length: 50 }, (_, index) => `s${index}`)
    const { stateIn, count } = await setUp(names)
    await Promise.all(names.map((service) => stateIn({ kind: 'service.restart', service })))
    expect([count('/nodes'), count('/services?status=true')]).toEqual([2, 0])
  })

  it.each(['db', 'web'])('is read in full if the cache does not have the ID of %s', async (service) => {
    const { swarm, stateIn } = await setUp()
    swarm.services.clear()
    swarm.services.set('new', { ...rawService(service, 1), ID: 'new' })
    expect([...(await stateIn({ kind: 'service.restart', service })).services.keys()]).toEqual(['new'])
  })
})
