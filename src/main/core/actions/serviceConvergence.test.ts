import { describe, expect, test } from 'vitest'
import type { Task } from '#shared/model/swarm/task.ts'
import type { UpdateState } from '#shared/model/swarm/service.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { taskPhaseOf } from '../state/taskPhase.ts'
import { ServiceConvergence, type ServiceSnapshot } from './serviceConvergence.ts'

function task(id: string, slot: number, state: Task['state'], overrides: Partial<Task> = {}): Task {
  const desiredState =
    overrides.desiredState ?? (state === 'failed' || state === 'rejected' ? 'shutdown' : 'running')
  return {
    id,
    version: 1,
    name: `web.${slot}`,
    serviceId: 's',
    slot,
    nodeId: 'n1',
    state,
    phase: taskPhaseOf(state, desiredState),
    message: '',
    error: null,
    exitCode: null,
    containerId: null,
    startedAt: null,
    image: 'web:1',
    restarts: 0,
    since: '2026-01-01T00:00:00Z',
    createdAt: '2026-01-01T00:00:00Z',
    ...overrides,
    desiredState,
  }
}

const nodes = new Map([
  ['n1', sampleNode({ id: 'n1', hostname: 'node1', state: 'ready' })],
  ['n2', sampleNode({ id: 'n2', hostname: 'node2', state: 'down' })],
  ['n3', sampleNode({ id: 'n3', labels: { disk: 'ssd' } })],
  ['paused', sampleNode({ id: 'paused', labels: { disk: 'ssd' }, availability: 'pause' })],
])

/** By default, the service has three replicas and each poll advances the clock by one second. */
function createPoller({ rollback = false, replicas = 3, isUnchanged = false } = {}) {
  const convergence = new ServiceConvergence(rollback, isUnchanged ? 'No changes' : undefined)
  let nowMs = 0
  return (
    tasks: readonly Task[],
    overrides: {
      state?: UpdateState
      message?: string
      spec?: ServiceSpec
      tried?: readonly Task[]
      after?: number
      restartDelayMs?: number
      mode?: ServiceSnapshot['service']['mode']
      restart?: ServiceSnapshot['service']['restart']
    } = {},
  ) => {
    nowMs += overrides.after ?? 1000
    return convergence.check({
      service: {
        mode: overrides.mode ?? { kind: 'replicated', replicas },
        restart: overrides.restart ?? 'any',
        constraints: ['node.labels.disk==ssd'],
        ports: [],
        labels: {},
        healthCheckMs: 0,
        restartDelayMs: overrides.restartDelayMs,
        update: {
          state: overrides.state ?? 'none',
          message: overrides.message ?? '',
          startedAt: null,
          completedAt: null,
        },
      },
      spec: overrides.spec ?? { TaskTemplate: { ContainerSpec: { Image: 'web:1' } } },
      tasks,
      tried: overrides.tried ?? [],
      nodes,
      monitorMs: 5000,
      delayMs: 0,
      nowMs,
    })
  }
}
const running = (count: number, prefix = 'a'): Task[] =>
  Array.from({ length: count }, (_, index) => task(`${prefix}${index + 1}`, index + 1, 'running'))

test('without an update status, converges once all tasks have run for the monitor period', () => {
  const poll = createPoller()
  expect(poll(running(1))).toMatchObject({
    state: 'running',
    progress: { done: 1, total: 3 },
    detail: '1 of 3 running',
  })
  expect(poll(running(3))).toMatchObject({
    state: 'running',
    detail: 'All tasks running; waiting 5 s to verify that they are stable',
  })
  expect(poll(running(3), { after: 4000 })).toMatchObject({ state: 'running' })
  expect(poll(running(3))).toMatchObject({ state: 'converged', detail: 'All 3 tasks running' })
})

test('a task replaced between two polls restarts the monitor period', () => {
  const poll = createPoller()
  poll(running(3))
  poll(running(3, 'b'), { after: 4000 })
  expect(poll(running(3, 'b'))).toMatchObject({ state: 'running' })
  expect(poll(running(3, 'b'), { after: 4000 })).toMatchObject({ state: 'converged' })
})

test('after a task failure, tasks must be stable for longer', () => {
  const poll = createPoller({ replicas: 1 })
  poll([])
  const failed = task('f', 1, 'failed', { error: 'task: non-zero exit (1)' })
  poll([failed, ...running(1)])
  expect(poll([failed, ...running(1)], { after: 6000 })).toMatchObject({ state: 'running' })
  expect(poll([failed, ...running(1)], { after: 4000 })).toMatchObject({ state: 'converged' })
})

test('converges as soon as Docker reports the update as completed', () => {
  const poll = createPoller()
  expect(poll(running(1), { state: 'updating' })).toMatchObject({ state: 'running' })
  expect(poll(running(3), { state: 'updating', after: 60_000 })).toMatchObject({ state: 'running' })
  expect(poll(running(3), { state: 'completed' })).toMatchObject({ state: 'converged' })
})

test('a slow image pull extends the timeout by up to an hour', () => {
  const poll = createPoller({ replicas: 1 })
  const pulling = [task('a', 1, 'preparing')]
  poll(pulling)
  expect(poll(pulling, { after: 65 * 60_000 }).state).toBe('running')
  expect(poll(pulling, { after: 6 * 60_000 })).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/70 min.*node1/),
  })
})

test('scaling down waits for the extra tasks to stop, unless their node is down', () => {
  const poll = createPoller({ replicas: 1 })
  const surplus = task('x', 2, 'running', { desiredState: 'remove' })
  expect(poll([...running(1), surplus])).toMatchObject({ state: 'running', detail: '1 task stopping' })
  const lost = { ...surplus, nodeId: 'n2' }
  poll([...running(1), lost])
  expect(poll([...running(1), lost], { after: 5000 })).toMatchObject({
    state: 'converged',
    detail: '1 task running',
  })
})

test('scaling to 0 converges when no tasks are running', () => {
  const poll = createPoller({ replicas: 0 })
  expect(poll([])).toMatchObject({ state: 'converged', detail: 'No tasks running, as requested' })
})

test('distinguishes a paused update, a rollback and a paused rollback, with the reason from Docker', () => {
  expect(
    createPoller()(running(2), { state: 'paused', message: 'update paused due to failure' }),
  ).toMatchObject({
    state: 'paused',
    detail: 'The update is paused: update paused due to failure',
  })
  const poll = createPoller()
  poll(running(2), { state: 'updating' })
  const back = {
    spec: { TaskTemplate: { ContainerSpec: { Image: 'web:0' } } },
    message: 'update rolled back due to failure of task x',
  }
  expect(poll(running(2), { state: 'rollback_started', ...back })).toMatchObject({
    state: 'running',
    detail: 'Rolling back: update rolled back due to failure of task x',
  })
  expect(poll(running(3), { state: 'rollback_completed', ...back })).toMatchObject({ state: 'rolledBack' })
  expect(
    createPoller({ rollback: true })(running(1), { state: 'rollback_paused', message: 'm' }),
  ).toMatchObject({
    state: 'paused',
  })
})

test('waits for the next task if Docker paused only because it canceled a task itself', () => {
  const tried = [task('x', 1, 'rejected', { error: 'rpc error: code = Canceled desc = context canceled' })]
  const paused = {
    state: 'rollback_paused',
    message: 'update paused due to failure of task x',
    tried,
  } as const
  const recovering = createPoller({ rollback: true, replicas: 1 })
  expect(recovering(tried, paused).state).toBe('running')
  expect(recovering(running(1), paused).state).toBe('running')
  expect(recovering(running(1), { ...paused, after: 11_000 }).state).toBe('converged')
  const automatic = createPoller({ replicas: 1 })
  expect([automatic(tried, paused).state, automatic(running(1), paused).state]).toEqual([
    'running',
    'rolledBack',
  ])
  // Docker does not update the other replicas.
  const stuck = createPoller({ rollback: true })
  expect([stuck(running(1), paused).state, stuck(running(1), { ...paused, after: 50_000 }).state]).toEqual([
    'running',
    'paused',
  ])
})

test.each([
  [60_000, 'running'],
  [86_400_000, 'paused'],
])(
  '45 seconds after a canceled task with a restart delay of %i ms, the update is %s',
  (restartDelayMs, state) => {
    const tried = [task('x', 1, 'rejected', { error: 'Canceled: context canceled' })]
    const message = 'update paused due to failure of task x'
    const paused = { state: 'paused', message, tried, restartDelayMs } as const
    const poll = createPoller({ replicas: 1 })
    const tasks = [...tried, task('y', 1, 'ready', { desiredState: 'ready' })]
    poll(tasks, paused)
    expect(poll(tasks, { ...paused, after: 45_000 }).state).toBe(state)
    expect(poll(tasks, { ...paused, after: 60_000 }).state).toBe('paused')
  },
)

test('a rollback reports why the new version did not start, even after it completes', () => {
  const poll = createPoller()
  poll(running(2), { state: 'updating' })
  const error = 'No such image: web:9'
  const tried = [task('culprit', 1, 'rejected', { image: 'web:9', error }), task('later', 2, 'failed')]
  const spec = { TaskTemplate: { ContainerSpec: { Image: 'web:0' } } }
  const message = 'update rolled back due to failure or early termination of task culprit'
  const why = `the image cannot be pulled on node1: web:9 (engine: ${error})`
  expect(poll(running(2), { state: 'rollback_started', message, spec, tried }).detail).toBe(
    `Rolling back: ${why}`,
  )
  const done = { state: 'rollback_completed', message: 'rollback completed', spec } as const
  expect(poll(running(3), done)).toMatchObject({ state: 'rolledBack', detail: why })
})

test('a requested rollback converges', () => {
  const poll = createPoller({ rollback: true })
  const manual = { message: 'manually requested rollback' }
  expect(poll(running(1), { state: 'rollback_started', ...manual })).toMatchObject({ state: 'running' })
  expect(poll(running(3), { state: 'rollback_completed', ...manual })).toMatchObject({ state: 'converged' })
})

test('is superseded if someone else changes the service or rolls it back', () => {
  const poll = createPoller()
  poll(running(1))
  expect(poll(running(1), { spec: { TaskTemplate: { ContainerSpec: { Image: 'web:9' } } } })).toMatchObject({
    state: 'superseded',
  })
  const other = createPoller()
  other(running(1), { state: 'updating' })
  expect(
    other(running(1), {
      state: 'rollback_started',
      spec: { TaskTemplate: { ContainerSpec: { Image: 'web:0' } } },
      message: 'manually requested rollback',
    }),
  ).toMatchObject({ state: 'superseded' })
})

test('fails after three failures in one slot, and logs each once', () => {
  const poll = createPoller({ replicas: 1 })
  const failed = (n: number): Task => task(`f${n}`, 1, 'failed', { error: 'task: non-zero exit (3)' })
  const next = task('next', 1, 'ready', { desiredState: 'ready' })
  poll([next])
  expect(poll([failed(1), next]).log).toEqual(['web.1 failed on node1: task: non-zero exit (3)'])
  expect(poll([failed(1), failed(2), next])).toMatchObject({
    state: 'running',
    detail: expect.stringMatching(/^Waiting: exits with code 3/),
  })
  expect(poll([failed(1), failed(2), failed(3), next])).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/^The service’s tasks keep failing: .*non-zero exit \(3\)/),
  })
})

test('ignores failures from before the change, and leaves failures during an update to Docker', () => {
  const poll = createPoller({ replicas: 1 })
  const old = [1, 2, 3].map((n) => task(`f${n}`, 1, 'failed'))
  expect(poll(old)).toMatchObject({ state: 'running', log: [] })
  const updating = createPoller({ replicas: 1 })
  updating([], { state: 'updating' })
  expect(updating(old, { state: 'updating' })).toMatchObject({ state: 'running' })
})

test('fails if a failed task is not restarted', () => {
  const poll = createPoller({ replicas: 1 })
  poll([])
  const failed = [task('f', 1, 'failed', { error: 'task: non-zero exit (1)' })]
  expect(poll(failed)).toMatchObject({ state: 'running' })
  expect(poll(failed, { after: 15_000 })).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/not restarted/),
  })
})

test('waits for a suitable node, gives the reason, and fails after ten minutes without progress', () => {
  const poll = createPoller({ replicas: 1 })
  const stuck = [
    task('p', 1, 'pending', {
      nodeId: null,
      error: 'no suitable node (scheduling constraints not satisfied on 2 nodes)',
    }),
  ]
  expect(poll(stuck)).toMatchObject({
    state: 'running',
    detail:
      'Waiting: no node meets its constraints (node.labels.disk==ssd) (engine: no suitable node (scheduling constraints not satisfied on 2 nodes))',
  })
  expect(poll(stuck, { after: 9 * 60_000 })).toMatchObject({ state: 'running' })
  expect(poll(stuck, { after: 2 * 60_000 })).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/^No progress for 10 min/),
  })
})

test.each([
  ['starting', 'running'],
  ['pending', 'failed'],
] as const)('with a task that is %s during a long start period, the update is %s', (state, result) => {
  const poll = createPoller({ replicas: 1 })
  const spec = { TaskTemplate: { ContainerSpec: { Healthcheck: { StartPeriod: 30 * 60e9 } } } }
  const states = [0, 29, 12].map(
    (minutes) => poll([task('a', 1, state)], { spec, after: minutes * 60_000 }).state,
  )
  expect(states).toEqual(['running', result, 'failed'])
})

test('a global service converges when a task is running on each node', () => {
  const poll = createPoller()
  const mode = { kind: 'global' } as const
  expect(poll([], { mode })).toMatchObject({ state: 'running' })
  const one = task('g1', 0, 'running', { slot: null, nodeId: 'n1' })
  poll([one], { mode })
  expect(poll([one], { mode, after: 5000 })).toMatchObject({
    state: 'converged',
    progress: { done: 1, total: 1 },
  })
})

describe('a service that runs once', () => {
  const once = { restart: 'on-failure' } as const
  const at = (second: number) => ({ createdAt: `2026-01-01T00:00:0${second}Z` })
  const done = (slot: number, second = 0) =>
    task(`done${slot}`, slot, 'complete', { desiredState: 'shutdown', ...at(second) })

  test.each(['none', 'on-failure'] as const)('converges once its task has completed (%s)', (restart) => {
    expect(createPoller({ replicas: 1 })([done(1)], { restart })).toMatchObject({
      state: 'converged',
      progress: { done: 1, total: 1 },
      detail: '1 task completed',
    })
  })

  test('converges only when every task is running or completed', () => {
    const poll = createPoller({ replicas: 2 })
    expect(poll([done(1)], once)).toMatchObject({ state: 'running', detail: '1 of 2 completed' })
    const other = task('a2', 2, 'running')
    expect(poll([done(1), other], once)).toMatchObject({
      state: 'running',
      detail: 'All tasks running or completed; waiting 5 s to verify that they are stable',
    })
    expect(poll([done(1), done(2)], once)).toMatchObject({
      state: 'converged',
      detail: 'Both tasks completed',
    })
  })

  test('may fail before it completes', () => {
    const poll = createPoller({ replicas: 2 })
    poll([], once)
    const failed = [1, 2, 3].map((n) => task(`f${n}`, 1, 'failed', at(n)))
    const next = task('a2', 2, 'preparing')
    poll([...failed.slice(0, 1), next], once)
    expect(poll([...failed, done(1, 4), next], once)).toMatchObject({
      state: 'running',
      detail: '1 of 2 completed; pulling the image on node1',
    })
    expect(poll([...failed, done(1, 4), done(2)], { ...once, after: 20_000 })).toMatchObject({
      state: 'converged',
    })
  })

  test('fails if its last task failed', () => {
    const poll = createPoller({ replicas: 1 })
    poll([], once)
    const tasks = [done(1), task('f', 1, 'failed', at(1))]
    poll(tasks, once)
    expect(poll(tasks, { ...once, after: 15_000 })).toMatchObject({ state: 'failed' })
  })

  test('in global mode, counts a completed task even if its node is now down', () => {
    const mode = { kind: 'global' } as const
    const on = (nodeId: string) => ({ ...done(0), id: nodeId, slot: null, nodeId })
    expect(createPoller()([on('n1'), on('n2')], { ...once, mode })).toMatchObject({
      state: 'converged',
      progress: { done: 2, total: 2 },
    })
  })

  test('converges even if Docker treats the early exit as a failure and pauses the update', () => {
    const paused = {
      ...once,
      state: 'paused',
      message: 'update paused due to failure or early termination of task done1',
    } as const
    expect(createPoller({ replicas: 1 })([done(1)], paused)).toMatchObject({ state: 'converged' })
    expect(createPoller({ replicas: 2 })([done(1)], paused)).toMatchObject({ state: 'paused' })
  })

  test('does not count completed tasks if the restart condition is `any`', () => {
    expect(createPoller({ replicas: 1 })([done(1)])).toMatchObject({
      state: 'running',
      detail: 'Waiting: its command exits on its own (exit code 0)',
    })
  })
})

test('reports when the first health check is due', () => {
  const poll = createPoller({ replicas: 1 })
  const check = { Test: ['CMD', 'true'], Interval: 300e9, StartInterval: 5e9, StartPeriod: 60e9 }
  const spec = { TaskTemplate: { ContainerSpec: { Healthcheck: check } } }
  const waiting = task('a', 1, 'starting', { since: new Date(0).toISOString() })
  expect(poll([waiting], { spec }).detail).toBe('0 of 1 running; first health check in 4 s')
})

describe('every wait has a deadline', () => {
  const after = 11 * 60_000

  test('an update that is blocked by a down node times out and names the node', () => {
    const poll = createPoller()
    const onNode = (id: string, nodeId: string, state: Task['state']) =>
      task(id, 0, state, { slot: null, nodeId })
    const tasks = [onNode('a', 'n1', 'running'), onNode('b', 'n2', 'assigned')]
    const update = { state: 'updating', mode: { kind: 'global' } } as const
    const detail = expect.stringContaining('node2')
    expect(poll(tasks, update)).toMatchObject({ state: 'running', detail })
    expect(poll(tasks, { ...update, after })).toMatchObject({ state: 'failed', detail })
  })

  test('an automatic rollback that hangs times out', () => {
    const poll = createPoller()
    expect(poll(running(1), { state: 'rollback_started' }).state).toBe('running')
    expect(poll(running(1), { state: 'rollback_started', after }).state).toBe('failed')
  })

  test('a task that keeps exiting with code 0 and restarting times out', () => {
    const poll = createPoller({ replicas: 1 })
    const states = Array.from({ length: 12 }, (_, round) => {
      poll(running(1, `round${round}`), { after: 60_000 })
      return poll([task(`next${round}`, 1, 'ready')]).state
    })
    expect([states[0], states.at(-1)]).toEqual(['running', 'failed'])
  })
})

describe('a service that already has the requested spec', () => {
  /** The poller's clock starts at 0. */
  const at = (second: number): string => new Date(second * 1000).toISOString()
  const crash = (id: string, created: number) =>
    task(id, 1, 'failed', {
      createdAt: at(created),
      since: at(created + 20),
      error: 'task: non-zero exit (3)',
    })
  const running = (second: number) => task('now', 1, 'running', { createdAt: at(second), since: at(second) })
  const unchanged = () => createPoller({ replicas: 1, isUnchanged: true })

  test('succeeds at once if its task has been running, even after old crashes or a pause', () => {
    const tasks = [running(-700), crash('b', -720), crash('a', -740)]
    for (const state of ['none', 'paused'] as const)
      expect(unchanged()(tasks, { state })).toMatchObject({ state: 'converged', detail: 'No changes' })
  })

  test('fails at the next crash of a crash loop, although its last update completed', () => {
    const poll = unchanged()
    const earlier = [crash('b', -20), crash('a', -40)]
    expect(poll([running(0), ...earlier], { state: 'completed', after: 15_000 }).state).toBe('running')
    expect(poll([crash('now', 0), ...earlier], { state: 'completed', after: 6000 }).state).toBe('failed')
  })

  test('succeeds once its task has outlived the crashed task', () => {
    const tasks = [running(0), crash('b', -20), crash('a', -40)]
    expect(unchanged()(tasks, { after: 31_000 }).state).toBe('converged')
  })

  test.for([
    ['was not restarted', crash('a', -900)],
    ['cannot start', task('a', 1, 'pending', { createdAt: at(-900), error: 'no suitable node' })],
  ] as const)('fails without the long timeout if its task %s', ([reason, down]) => {
    const poll = unchanged()
    expect(poll([down]).state).toBe('running')
    expect(poll([down], { after: 15_000 })).toMatchObject({
      state: 'failed',
      detail: expect.stringContaining(reason),
    })
  })
})

test('waits for a node to release a removed network, but fails if the overlap stays', () => {
  const poll = createPoller({ replicas: 1 })
  const error = 'invalid pool request: Pool overlaps with other one on this address space'
  const tasks = ['a', 'b', 'c'].map((id) => task(id, 1, 'rejected', { error }))
  poll([])
  expect(poll(tasks).state).toBe('running')
  expect(poll(tasks, { after: 60_000 }).state).toBe('running')
  expect(poll(tasks, { after: 60_000 }).detail).toContain('keep failing')
})

describe('a timer', () => {
  const timer = { restartDelayMs: 86_400_000 }
  const paused = {
    ...timer,
    state: 'paused',
    message: 'update paused due to early termination of task a',
  } as const
  const next = { desiredState: 'ready', createdAt: '2026-01-01T00:00:01Z' } as const
  const afterRun = (state: Task['state']) => [
    task('a', 1, state, { desiredState: 'shutdown' }),
    task('b', 1, 'ready', next),
  ]

  test.each([false, true])('converges between its runs (unchanged: %s)', (isUnchanged) => {
    const tasks = afterRun('complete')
    expect(createPoller({ replicas: 1, isUnchanged })(tasks, timer).state).toBe('converged')
    expect(createPoller({ replicas: 1, isUnchanged })(tasks, { ...paused, tried: tasks }).state).toBe(
      'converged',
    )
  })

  test('waits for its next task if its quick run has paused the update', () => {
    const tasks = [task('a', 1, 'complete')]
    expect(createPoller({ replicas: 1 })(tasks, { ...paused, tried: tasks }).state).toBe('running')
  })

  test('fails without waiting for the next run if its last run failed', () => {
    const poll = createPoller({ replicas: 1 })
    expect(poll(afterRun('failed'), timer).state).toBe('running')
    expect(poll(afterRun('failed'), { ...timer, after: 20_000 }).state).toBe('failed')
  })

  test.each([
    ['any', 'paused', 'converged'],
    ['none', 'paused', 'converged'],
    ['none', 'n3', 'paused'],
  ] as const)(
    'with the restart condition %s and an old task on the node %s, is %s',
    (restart, skipped, state) => {
      const onNode = (nodeId: string, prefix: string) =>
        afterRun('complete')
          .slice(0, restart === 'any' ? 2 : 1)
          .map((each) => ({ ...each, id: prefix + each.id, slot: null, nodeId }))
      const tasks = onNode('n1', '')
      const tried = [...tasks, ...onNode(skipped, 'old')]
      expect(createPoller()(tasks, { ...paused, restart, mode: { kind: 'global' }, tried }).state).toBe(state)
    },
  )

  test('does not converge if the paused update has skipped a node', () => {
    const onNode = (nodeId: string, prefix: string) =>
      afterRun('complete').map((each) => ({ ...each, id: prefix + each.id, slot: null, nodeId }))
    const tasks = onNode('n1', '')
    const tried = [...tasks, ...onNode('n3', 'old')]
    expect(createPoller()(tasks, { ...paused, mode: { kind: 'global' }, tried })).toMatchObject({
      state: 'paused',
      detail: expect.stringContaining('failure action'),
    })
  })
})

test('an unchanged worker that exits regularly need not outlive its predecessor', () => {
  const at = (second: number) => new Date(second * 1000).toISOString()
  const tasks = (lifetime: number) => [
    ...[1, 2].map((n) =>
      task(`old${n}`, 1, 'complete', { createdAt: at(-n * lifetime), since: at((1 - n) * lifetime) }),
    ),
    task('new', 1, 'running', { createdAt: at(0), since: at(5) }),
  ]
  const check = (lifetime: number) =>
    createPoller({ replicas: 1, isUnchanged: true })(tasks(lifetime), { after: 9000 }).state
  expect([check(95), check(10)]).toEqual(['converged', 'running'])
})

test('names the node that is pulling the image', () => {
  const poll = createPoller({ replicas: 1 })
  expect(poll([task('a', 1, 'preparing')]).detail).toBe('0 of 1 running; pulling the image on node1')
  expect(poll([task('a', 1, 'starting')]).detail).toBe('0 of 1 running')
})

test.for([
  ['a check after 4 s', { Test: ['CMD', 'true'], StartInterval: 4e9 }, 4, 1],
  ['a check after 10 s', { Test: ['CMD', 'true'], Interval: 10e9 }, 10, 0],
  ['a check after 1 s, on a node that starts tasks slowly', { Test: ['CMD', 'true'], Interval: 1e9 }, 4, 4],
  ['a check that the image makes earlier', { Test: ['CMD', 'true'], Interval: 10e9 }, 1, 4],
  ['a disabled check', { Test: ['NONE'] }, 4, 5],
  ['no check', {}, 4, 5],
] as const)(
  'the time before the first health check counts as stable: %s',
  ([, check, startingS, watchedS]) => {
    const poll = createPoller({ replicas: 1 })
    const spec = { TaskTemplate: { ContainerSpec: { Healthcheck: check } } }
    for (let second = 0; second < startingS; second += 1) poll([task('a1', 1, 'starting')], { spec })
    const states = Array.from({ length: 6 }, () => poll(running(1), { spec }).state)
    expect(states.indexOf('converged')).toBe(watchedS)
  },
)
