import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { previousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { openMemoryDatabase } from '../store/database.ts'
import { SnapshotStore } from './feed/snapshotStore.ts'
import { withServices } from './feed/feedSnapshot.ts'
import type { DataFacts } from './health/dataFacts.ts'
import { serviceFindings } from './health/serviceFindings.ts'
import { recordDataHistory, savedDataHistories } from './recordDataHistory.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const day = (number: number): string => `2026-03-0${number}T00:00:00.000Z`
const node = (id: string, more: Partial<SwarmNode> = {}) => sampleNode({ id, hostname: id, ...more })
const running = (nodeId: string, created: number, more: Partial<Task> = {}): Task =>
  sampleTask({
    id: `${nodeId}${created}`,
    nodeId,
    slot: 1,
    containerId: 'container',
    createdAt: day(created),
    startedAt: day(created),
    since: day(created),
    storage: { sources: ['db', '/srv/up'], constraints: [] },
    ...more,
  })
const killed = (nodeId: string, created: number, more: Partial<Task> = {}): Task =>
  running(nodeId, created, { state: 'failed', desiredState: 'shutdown', exitCode: 137, ...more })
const replicas = (count: number): Partial<Service> => ({ mode: { kind: 'replicated', replicas: count } })
const pinnedTo = (hostname: string) => ({ constraints: [`node.hostname==${hostname}`] })
const moved = [running('b', 3), killed('a', 2)]

function start(isLocalVolume = async (_node: string) => true, database = openMemoryDatabase()) {
  const store = new SnapshotStore(sampleState({}).link)
  const feed = {
    fresh: false,
    get state() {
      return store.state
    },
    get tasksOf() {
      return store.snapshot.tasksOf
    },
    onChange: (listener: () => void) => store.onChange(listener),
    setDataFacts: (facts: Partial<DataFacts>) => store.setDataFacts(facts),
  }
  const saved = savedDataHistories(database, 'connection')
  const stop = recordDataHistory(feed, { saved, isLocalVolume, log: () => {} })
  const left = () =>
    [...store.state.services.values()].flatMap((each) => each.withoutData.map((entry) => entry.node))
  return {
    saved,
    left,
    setDataFacts: feed.setDataFacts,
    finding: () => serviceFindings(store.state).find(({ kind }) => kind === 'dataLeft'),
    restart: () => {
      stop()
      return start(isLocalVolume, database)
    },
    /** Publishes a poll's result, and returns the nodes on which the service has left data. */
    poll: (tasks: Task[], given: Partial<Service> | null = {}, nodes = [node('a'), node('b'), node('c')]) => {
      const data = { written: ['db'], localVolumes: ['db'], hostPaths: [] }
      const service = sampleService({ name: 'app', createdAt: day(1), data, ...replicas(1), ...given })
      const state = { ...store.state, ...sampleState({ nodes, services: [] }) }
      const snapshot = { state, tasksOf: new Map([[service.id, tasks]]), exitsOf: new Map() }
      feed.fresh = true
      store.publish(withServices(snapshot, given ? [service] : [], null, Date.parse(day(9))))
      return left()
    },
  }
}

describe('a service that left its data', () => {
  it('is offered both pins', () => {
    const { poll, finding } = start()
    poll(moved)
    expect(finding()).toMatchObject({
      text: 'app started on b without its data',
      because: 'its data is on a',
      action: { label: 'Return to a', action: { pins: [{ service: 'app', node: 'a' }] } },
      alternative: { label: 'Stay on b', action: { pins: [{ service: 'app', node: 'b' }] } },
    })
  })

  it.each([
    ['is down', [node('a', { state: 'down' })], 'Start a'],
    ['is drained', [node('a', { availability: 'drain' })], 'Activate a'],
    ['was removed', [], 'Restore db'],
  ])('cannot return to a node that %s', (state, nodes, remedy) => {
    const { poll, finding } = start()
    poll([running('a', 2)])
    poll([running('b', 3)], {}, [...nodes, node('b')])
    expect(finding()).toMatchObject({
      because: `its data is on a, which ${state}`,
      remedy: expect.stringContaining(remedy),
      action: null,
    })
  })

  it('is noticed although Docker pruned the old task while Swarmdeck was closed', () => {
    const app = start()
    expect(app.poll([running('a', 2)])).toEqual([])
    expect(app.restart().poll([running('b', 8)])).toEqual(['a'])
  })

  it.each<[string, Task[], Partial<Service>]>([
    ['an update', [running('b', 5)], { updatedAt: day(5) }],
    ['a stop', [], replicas(0)],
    ['a temporary pin', moved, { constraints: [previousTaskConstraint(), 'node.id==b'] }],
    ['a constraint that is no pin', moved, { constraints: ['node.hostname!=a'] }],
    ['a pin under which it has not started', moved, pinnedTo('typo')],
  ])('is still reported after %s', (_, tasks, change) => {
    const app = start()
    app.poll(moved)
    expect(app.poll(tasks, change)).toEqual(['a'])
    expect(app.restart().poll([running('b', 6)])).toEqual(['a'])
  })

  it('is still reported after it is removed and created again, unless its nodes are gone', () => {
    const { poll } = start()
    poll(moved)
    poll([], null)
    expect(poll([running('b', 5)], { id: 'second' })).toEqual(['a'])
    expect(poll([running('c', 6)], { id: 'third' }, [node('c')])).toEqual([])
  })

  it('still needs a decision if Swarm happens to move it back', () => {
    const { poll, finding } = start()
    expect(poll([running('a', 4), killed('b', 3), killed('a', 2)])).toEqual(['b'])
    expect(finding()?.text).toBe('app started on a with old data')
  })

  it('stays for good, even if a pipeline then removes the pin', () => {
    const app = start()
    app.poll(moved)
    expect(app.poll(moved, pinnedTo('b'))).toEqual([])
    expect(app.restart().poll(moved)).toEqual([])
  })

  it('returns once it has started on the old node, which a new installation sees too', () => {
    const returned = [running('a', 4, { storage: { sources: ['db'], ...pinnedTo('a') } }), killed('b', 3)]
    const { poll } = start()
    expect(poll(moved, pinnedTo('a'))).toEqual(['a'])
    expect(poll(returned, pinnedTo('a'))).toEqual([])
    expect(start().poll(returned)).toEqual([])
  })

  it('is reported if a start-first return fails, and the other task keeps running', () => {
    const { poll } = start()
    expect(poll([killed('a', 4, { exitCode: 1 }), ...moved])).toEqual(['a'])
  })

  it.each([
    ['folder', '/srv/up', ['a']],
    ['file', '/srv/app.db', ['a']],
    ['file', '/srv/app.conf', []],
  ] as const)(
    'remembers whether the %s %s is data until the nodes are inspected again',
    (kind, realPath, left) => {
      const inFolder = { data: { written: ['/srv/up'], localVolumes: [], hostPaths: ['/srv/up'] } }
      const app = start()
      app.poll([running('a', 2)], inFolder)
      const info = { kind, realPath, fileSystem: 'ext4' }
      app.setDataFacts({ hostPaths: new Map([['a', new Map([['/srv/up', info]])]]) })
      expect(app.restart().poll(moved, inFolder)).toEqual(left)
    },
  )
})

describe('a server with the name of the pinned node', () => {
  const nodes = [node('new', { hostname: 'a' })]
  const startThere = () => {
    const app = start()
    app.poll([running('a', 2)], pinnedTo('a'))
    expect(app.poll([running('new', 3)], pinnedTo('a'), nodes)).toEqual(['a'])
    return app
  }

  it('needs a pin to its ID', () => {
    const { poll, finding } = startThere()
    expect(finding()?.remedy).toContain('node.id==new')
    expect(poll([running('new', 3)], { constraints: ['node.id==new'] }, nodes)).toEqual([])
  })

  it('has the data if it rejoined', () => {
    const app = startThere()
    app.setDataFacts({ rejoined: new Map([['a', 'new']]) })
    expect(app.restart().poll([running('new', 3)], pinnedTo('a'), nodes)).toEqual([])
  })
})

describe('nothing is reported', () => {
  it.each<[string, Partial<Task>]>([
    ['was rejected', { state: 'rejected' }],
    ['had no container', { containerId: null }],
    ['could not start', { error: 'starting container failed: no such file' }],
    ['did not mount the volume yet', { storage: undefined }],
    ['exited with an error at once', { exitCode: 1 }],
    ['never became healthy', { message: 'starting', since: day(3) }],
  ])('if the earlier task %s', (_, old) => {
    expect(start().poll([running('b', 3), killed('a', 2, old)])).toEqual([])
  })

  it('if a task that was seen running fails at once, unlike one that fails later', () => {
    const afterFailure = (since: string) => {
      const { poll } = start()
      poll([running('a', 2)])
      return poll([running('b', 3), killed('a', 2, { exitCode: 1, since })])
    }
    expect([afterFailure(day(2)), afterFailure(day(3))]).toEqual([[], ['a']])
  })

  it('for data that is now disposable', () => {
    const { poll } = start()
    poll(moved)
    expect(poll(moved, { data: { written: [], localVolumes: [], hostPaths: [] } })).toEqual([])
  })

  it('for the tasks that remain after scaling to 0', () => {
    expect(start().poll([killed('b', 3), killed('a', 2)], replicas(0))).toEqual([])
  })

  it('for a new service with the name of a removed one, whose history is deleted', async () => {
    const { poll, saved } = start()
    poll([running('a', 2)])
    expect(poll([running('b', 3)], { id: 'second' })).toEqual([])
    poll([], null)
    await vi.runAllTimersAsync()
    expect(saved.read()).toEqual([])
  })
})

it.each([
  [[], []],
  [['a'], ['a']],
  [['b'], ['a']],
])('an external volume that is local on %j leaves data on %j', async (local: string[], expected) => {
  const isLocal = vi.fn(async (id: string) => local.includes(id)).mockRejectedValueOnce(new Error('timeout'))
  const { poll, left } = start(isLocal)
  poll(moved)
  await vi.advanceTimersByTimeAsync(1000)
  expect(left()).toEqual(['a'])
  await vi.runAllTimersAsync()
  expect(left()).toEqual(expected)
})

it('reports one of several replicas until its data is in use, ruled out or scaled away', () => {
  const other = running('c', 2, { slot: 2 })
  const after = (tasks: Task[], change: Partial<Service> = {}) => {
    const { poll, finding } = start()
    poll([...moved, other], replicas(2))
    expect(finding()).toMatchObject({ action: null, remedy: expect.stringContaining('node.hostname!=a') })
    return poll(tasks, { ...replicas(2), ...change })
  }
  expect(after([running('b', 5), other])).toEqual(['a'])
  expect(after([...moved, other], { constraints: ['node.hostname!=a'] })).toEqual([])
  const temporary = { constraints: [previousTaskConstraint(), 'node.id!=a'] }
  expect(after([...moved, other], temporary)).toEqual(['a'])
  expect(after([...moved, other, running('a', 5, { slot: 3 })], replicas(3))).toEqual([])
  expect(after([other], replicas(1))).toEqual([])
})

it('reports a replica’s own volume although another replica runs on its node', () => {
  const sources = ['db-{{.Task.Slot}}']
  const tasks = [...moved, running('a', 2, { id: 'other', slot: 2 })].map((task) => ({
    ...task,
    storage: { sources, constraints: [] },
  }))
  const data = { written: sources, localVolumes: sources, hostPaths: [] }
  expect(start().poll(tasks, { ...replicas(2), data })).toEqual(['a'])
})

it('reports a host folder that is inspected only after the move', () => {
  const inFolder = { data: { written: ['/srv/up'], localVolumes: [], hostPaths: ['/srv/up'] } }
  const { poll, setDataFacts } = start()
  expect(poll(moved, inFolder)).toEqual([])
  const info = { kind: 'folder', realPath: '/srv/up', fileSystem: 'ext4' } as const
  setDataFacts({ hostPaths: new Map([['a', new Map([['/srv/up', info]])]]) })
  expect(poll([running('b', 3)], inFolder)).toEqual(['a'])
})

it('saves the history once the disk has space again', async () => {
  const { poll, saved } = start()
  vi.spyOn(saved, 'write').mockImplementationOnce(() => expect.fail('The disk is full.'))
  poll(moved)
  await vi.runAllTimersAsync()
  expect(saved.read()).toHaveLength(1)
})
