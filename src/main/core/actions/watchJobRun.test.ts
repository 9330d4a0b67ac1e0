import { afterEach, describe, expect, test } from 'vitest'
import type { Task } from '#shared/model/swarm/task.ts'
import { fakeEngine, type FakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import { JobRun, type JobSnapshot } from './watchJobRun.ts'
import { watchServiceUpdate } from './watchServiceUpdate.ts'

const MINUTE_MS = 60_000
const nodes = new Map([
  ['n1', sampleNode({ id: 'n1', hostname: 'node1', state: 'ready' })],
  ['n2', sampleNode({ id: 'n2', hostname: 'node2', state: 'ready' })],
  ['n3', sampleNode({ id: 'n3', hostname: 'node3', state: 'down' })],
])
const task = (id: string, state: Task['state'], overrides: Partial<Task> = {}): Task =>
  sampleTask({ id, slot: 0, nodeId: 'n1', state, desiredState: 'complete', error: null, ...overrides })
const failed = (id: string, overrides: Partial<Task> = {}): Task =>
  task(id, 'failed', {
    desiredState: 'shutdown',
    exitCode: 3,
    error: 'task: non-zero exit (3)',
    ...overrides,
  })
const onNode = (nodeId: string): Partial<Task> => ({ slot: null, nodeId })

function follow(overrides: Partial<JobSnapshot['service']> = {}, policy: object = {}, earlier: Task[] = []) {
  const run = new JobRun()
  const mode = { kind: 'replicated-job', total: 1, concurrent: 1 } as const
  const service = sampleService({ mode, restart: 'on-failure', ...overrides })
  const spec = { TaskTemplate: { RestartPolicy: policy } }
  let nowMs = 0
  return (tasks: readonly Task[], afterMs = 1000, iteration = 1) =>
    run.check({
      service,
      spec,
      tasks,
      tried: [...tasks, ...earlier],
      nodes,
      iteration,
      nowMs: (nowMs += afterMs),
    })
}

test('a job succeeds when all of its tasks have completed', () => {
  const check = follow({ mode: { kind: 'replicated-job', total: 2, concurrent: 1 } })
  expect(check([])).toMatchObject({ state: 'running', progress: { done: 0, total: 2 } })
  expect(check([task('a', 'complete')]).state).toBe('running')
  const both = [task('a', 'complete'), task('b', 'complete', { slot: 1 })]
  expect(check(both)).toMatchObject({ state: 'converged', exitCode: 0 })
})

test.each([
  ['is down', task('a', 'running', { nodeId: 'n3', desiredState: 'shutdown' }), 'failed'],
  ['has returned', task('a', 'shutdown', { desiredState: 'shutdown' }), 'failed'],
  ['is still stopping it', task('a', 'running', { desiredState: 'shutdown' }), 'running'],
])('a migration was shut down, and its node %s', (_, lost, state) => {
  const check = follow({ mode: { kind: 'replicated', replicas: 1 }, restart: 'none' })
  expect([check([lost]).state, check([lost], 20_000).state]).toEqual(['running', state])
})

test('a job with 0 replicas has nothing to wait for', () => {
  expect(follow({ mode: { kind: 'replicated-job', total: 0, concurrent: 0 } })([]).state).toBe('converged')
})

test('a job without restarts fails with its exit code and node', () => {
  expect(follow({ restart: 'none' })([failed('a')])).toMatchObject({
    state: 'failed',
    exitCode: 3,
    detail: expect.stringMatching(/node1.*code 3/),
  })
})

test('a global job fails if it fails on one node', () => {
  const check = follow({ mode: { kind: 'global-job' }, restart: 'none' })
  const tasks = [task('a', 'complete', onNode('n1')), failed('b', onNode('n2'))]
  expect(check(tasks).state).toBe('running')
  expect(check(tasks, 20_000)).toMatchObject({
    state: 'failed',
    exitCode: 3,
    progress: { done: 1, total: 2 },
  })
})

test.each([
  ['a ready node', 'n2', 'paused'],
  ['a node that is down', 'n3', 'converged'],
])(
  'if a quick run pauses a global service before it reaches %s (%s), the result is %s',
  (_, nodeId, state) => {
    const update = { ...sampleService().update, state: 'paused' } as const
    const check = follow({ mode: { kind: 'global' }, restart: 'none', update }, {}, [
      task('old', 'complete', onNode(nodeId)),
    ])
    const tasks = [task('a', 'complete', onNode('n1'))]
    check(tasks)
    expect(check(tasks, 20_000).state).toBe(state)
  },
)

test('a run is superseded if someone starts the job again', () => {
  const check = follow()
  check([task('a', 'running')])
  expect(check([task('b', 'complete')], 1000, 2).state).toBe('superseded')
})

describe('a job with a restart policy', () => {
  const attempts = (count: number): Task[] => [
    ...Array.from({ length: count }, (_, index) => failed(`f${index}`)),
    task('next', 'ready', { desiredState: 'ready' }),
  ]

  test('succeeds if a retry succeeds', () => {
    const check = follow()
    expect(check(attempts(4)).state).toBe('running')
    expect(check([failed('f0'), task('next', 'complete')]).state).toBe('converged')
  })

  test('fails after a minute of failures if max_attempts is not set', () => {
    const check = follow()
    check(attempts(1))
    expect(check(attempts(5), MINUTE_MS)).toMatchObject({ state: 'failed', exitCode: 3 })
  })

  test('does not fail until it has used up max_attempts', () => {
    const check = follow({}, { MaxAttempts: 5 })
    check(attempts(1))
    expect(check(attempts(5), 5 * MINUTE_MS).state).toBe('running')
    expect(check(attempts(6)).state).toBe('failed')
  })
})

describe('deadlines', () => {
  test('waits up to 24 hours for a running job', () => {
    const check = follow()
    const running = [task('a', 'running')]
    check(running)
    expect(check(running, 23 * 60 * MINUTE_MS).state).toBe('running')
    expect(check(running, 60 * MINUTE_MS)).toMatchObject({
      state: 'failed',
      detail: expect.stringContaining('node1'),
    })
  })

  test('a slow image pull extends the timeout by up to an hour, and the job can start afterward', () => {
    const [check, stuck] = [follow(), follow()]
    const pulling = [task('a', 'preparing')]
    check(pulling)
    expect(check(pulling, 50 * MINUTE_MS).state).toBe('running')
    expect(check([task('a', 'starting')]).state).toBe('running')
    stuck(pulling)
    expect(stuck(pulling, 70 * MINUTE_MS)).toMatchObject({
      state: 'failed',
      detail: expect.stringMatching(/70 min.*node1/),
    })
  })

  test.each([
    ['whose node went down during the pull', [task('a', 'preparing', { nodeId: 'n3' })], 'node3'],
    ['whose node is down', [task('a', 'running', { nodeId: 'n3' })], 'node3'],
    [
      'that no node can take',
      [task('a', 'pending', { nodeId: null, error: 'no suitable node' })],
      'no suitable node',
    ],
    ['without a task', [], 'no task'],
  ])('a job %s fails after 10 minutes', (_, tasks, cause) => {
    const check = follow()
    check(tasks)
    expect(check(tasks, 9 * MINUTE_MS).state).toBe('running')
    expect(check(tasks, MINUTE_MS)).toMatchObject({ state: 'failed', detail: expect.stringContaining(cause) })
  })
})

describe('monitoring a job update', () => {
  let fake: FakeEngine
  afterEach(() => fake.close())

  const rawTask = (ID: string, iteration: number, exitCode: number) => ({
    ID,
    ServiceID: 'job',
    NodeID: 'n1',
    DesiredState: 'complete',
    JobIteration: { Index: iteration },
    Status: {
      State: exitCode === 0 ? 'complete' : 'failed',
      Err: exitCode === 0 ? '' : `task: non-zero exit (${exitCode})`,
      ContainerStatus: { ContainerID: 'c', ExitCode: exitCode },
    },
  })
  async function check(tasks: readonly object[], log: () => FakeResponse = () => ({ body: '' })) {
    const Spec = {
      Name: 'job',
      Mode: { ReplicatedJob: { TotalCompletions: 1 } },
      TaskTemplate: { RestartPolicy: { Condition: 'none' } },
    }
    const service = { ID: 'job', Version: { Index: 1 }, Spec, JobStatus: { JobIteration: { Index: 2 } } }
    fake = await fakeEngine(({ path }) =>
      path.endsWith('/logs') ? log() : { body: path === '/tasks' ? tasks : service },
    )
    return watchServiceUpdate('job', false).poll(fake.engine, nodes, new AbortController().signal)
  }

  test.each([0, 1])('ignores an earlier run that exited with code %i', async (exitCode) => {
    expect((await check([rawTask('old', 1, exitCode)])).state).toBe('running')
  })

  test('reads the output of the failed task by id, and retries if the first response is empty', async () => {
    const responses = ['', '2001-01-01T00:00:00.000000000Z  no disk\n']
    const seen = await check([rawTask('old', 1, 0), rawTask('new', 2, 3)], () => ({
      body: Buffer.from(responses.shift() ?? ''),
    }))
    expect(seen).toMatchObject({ state: 'failed', exitCode: 3 })
    expect(seen.log.at(-1)).toContain('no disk')
    expect(fake.requests.at(-1)?.path).toBe('/tasks/new/logs')
  })
})
