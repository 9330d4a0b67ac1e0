import { beforeAll, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { getDrainStatus, watchDrain } from './watchDrain.ts'
import { getRemovalStatus } from './watchRemoval.ts'
import { pollProgress } from './pollProgress.ts'
import { merge, operationChanges } from '../../features/operations/operationChanges.ts'
import type { PollStatus } from './progressPoller.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

test('waits for a lost connection and logs it once', async () => {
  let calls = 0
  const fake = await fakeEngine(({ path }) => (path === '/tasks' ? { body: [] } : undefined))
  const seen: PollStatus[] = []
  const deps = {
    engine: async () => {
      calls += 1
      if (calls <= 2) throw new AppError('link.lost', 'The connection to lab was lost.')
      return fake.engine
    },
    nodes: () => new Map(),
  }
  const plan = { kind: 'tasksGone', serviceId: 's' } as const
  for await (const status of pollProgress(plan, 'web', deps, new AbortController().signal)) seen.push(status)
  expect(seen.map(({ state }) => state)).toEqual(['running', 'running', 'converged'])
  expect(seen.map(({ log }) => log[0])).toEqual([
    'Waiting for the cluster: The connection to lab was lost',
    undefined,
    'Connection restored',
  ])
  await fake.close()
})

test('after demoting the connected manager, tells the user to connect to another manager, even if the node still responds', async () => {
  const demotedNode = {
    ID: 'id1',
    Spec: { Role: 'worker', Availability: 'active' },
    Description: { Hostname: 'node1' },
  }
  const plan = { kind: 'roleSettles', nodeId: 'id1', role: 'worker' } as const
  for (const [connected, detail] of [
    [true, 'node1 is now a worker; connect to another manager to manage the swarm'],
    [false, 'node1 is a worker'],
  ] as const) {
    const fake = await fakeEngine(() => ({ body: demotedNode }))
    const deps = { engine: () => Promise.resolve(fake.engine), nodes: () => new Map() }
    const seen: PollStatus[] = []
    const signal = new AbortController().signal
    for await (const each of pollProgress({ ...plan, connected }, 'node1', deps, signal)) seen.push(each)
    expect(seen).toMatchObject([{ state: 'converged', detail }])
    await fake.close()
  }
})

test('a removal distinguishes stopping tasks from tasks on down nodes', () => {
  expect(getRemovalStatus(2, 3, 0)).toMatchObject({ state: 'running', progress: { done: 1, total: 3 } })
  expect(getRemovalStatus(0, 3, 1)).toMatchObject({
    state: 'converged',
    detail: 'Service and tasks removed; 1 task on a down node will stop when the node is back',
  })
})

test('a drain finishes when no task is left, and is superseded if the node is reactivated', () => {
  const seen = new Set<string>()
  const node = { name: 'node3', availability: 'drain', down: false, jobs: [] } as const
  const leaving = { id: 'b', phase: 'stopping', desiredState: 'shutdown' } as const
  expect(
    getDrainStatus(
      { ...node, tasks: [{ id: 'a', phase: 'running', desiredState: 'running' }, leaving] },
      seen,
    ),
  ).toMatchObject({
    state: 'running',
    progress: { done: 0, total: 2 },
  })
  expect(
    getDrainStatus(
      { ...node, tasks: [{ id: 'a', phase: 'ended', desiredState: 'shutdown' }, leaving] },
      seen,
    ),
  ).toMatchObject({
    state: 'running',
    progress: { done: 1, total: 2 },
    detail: '1 task is still on node3',
  })
  expect(getDrainStatus({ ...node, down: true, tasks: [leaving] }, seen)).toMatchObject({
    state: 'converged',
  })
  expect(getDrainStatus({ ...node, tasks: [] }, seen)).toMatchObject({
    state: 'converged',
    progress: { done: 2, total: 2 },
  })
  expect(getDrainStatus({ ...node, availability: 'active', tasks: [leaving] }, seen)).toMatchObject({
    state: 'superseded',
  })
})

test('a drain names the jobs that it does not stop', async () => {
  const task = {
    ID: 't',
    ServiceID: 'j',
    NodeID: 'n3',
    DesiredState: 'complete',
    Status: { State: 'running' },
  }
  const fake = await fakeEngine(({ path }) => {
    if (path === '/tasks') return { body: [task] }
    if (path === '/services') return { body: [{ ID: 'j', Spec: { Name: 'backup' } }] }
    return { body: { ID: 'n3', Spec: { Availability: 'drain' }, Description: { Hostname: 'node3' } } }
  })
  const drain = watchDrain('n3')
  const look = () => drain.poll(fake.engine, new Map(), new AbortController().signal)
  expect((await look()).detail).toBe('1 task is still on node3; waiting for job backup to finish')
  await look()
  expect(fake.requests.filter(({ path }) => path === '/services')).toHaveLength(1)
  task.Status.State = 'complete'
  expect(await look()).toMatchObject({ state: 'converged', progress: { done: 1, total: 1 } })
  await fake.close()
})

const operation = (id: string, detail: string): Operation => ({
  id,
  connectionId: 'c',
  action: { kind: 'service.restart', service: 'web' },
  title: '',
  commands: [],
  target: { kind: 'service', id: null, name: 'web' },
  state: 'running',
  progress: null,
  steps: [],
  ending: 'detach',
  detail,
  error: null,
  startedAt: '2026-01-01T00:00:00.000Z',
  endedAt: null,
  log: [],
  undo: null,
})

test('the operations stream sends the full list, then changes and removals', async () => {
  const all = new Map([['a', operation('a', 'one')]])
  let announce: (id: string) => void = () => {}
  const end = new AbortController()
  const list = {
    all: () => [...all.values()],
    find: (id: string) => all.get(id),
    subscribe: (listener: (id: string) => void) => {
      announce = listener
      return () => {}
    },
  }
  const items = operationChanges(list, end.signal)[Symbol.asyncIterator]()
  expect((await items.next()).value).toMatchObject({ reset: true, operations: [{ id: 'a' }] })
  all.set('b', operation('b', 'new'))
  all.delete('a')
  announce('b')
  announce('a')
  expect((await items.next()).value).toMatchObject({
    reset: false,
    operations: [{ id: 'b' }],
    removed: ['a'],
  })
  end.abort()
  expect((await items.next()).done).toBe(true)
})

test('merging two queued items keeps the newer state of each operation', () => {
  const older = { reset: true, operations: [operation('a', 'old'), operation('b', 'x')], removed: [] }
  const newer = { reset: false, operations: [operation('a', 'new')], removed: ['b'] }
  expect(merge(older, newer)).toMatchObject({
    reset: true,
    operations: [{ id: 'a', detail: 'new' }],
    removed: ['b'],
  })
})

test.each([
  ['ready', 'converged'],
  ['running', 'running'],
] as const)('a drain with a prepared task whose desired state is %s is %s', (desiredState, state) => {
  const tasks = [{ id: 'a', phase: 'starting', desiredState }] as const
  expect(
    getDrainStatus({ name: 'node2', availability: 'drain', down: false, tasks, jobs: [] }, new Set()).state,
  ).toBe(state)
})
