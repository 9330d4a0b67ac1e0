// Most of these tests cover situations in which Docker's replica counts are misleading.
import { describe, expect, it } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { evaluateService } from './evaluateService.ts'
import { updateExits, noExits, type Exits } from './restarts.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'

const start = Date.parse('2026-01-31T10:00:00Z')
const time = (second: number): string => new Date(start + second * 1000).toISOString()
const nodes = new Map(
  [sampleNode({ id: 'node1' }), sampleNode({ id: 'node2' }), sampleNode({ id: 'dead', state: 'down' })].map(
    (node) => [node.id, node],
  ),
)

/**
 * @param created when the task was created, in seconds after the start time
 * @param since when the task entered `state`, in seconds after the start time
 */
function task(
  slot: number,
  state: Task['state'],
  created: number,
  since = created,
  overrides: Partial<Task> = {},
): Task {
  const isOver = ['failed', 'rejected', 'complete', 'shutdown'].includes(state)
  return {
    ...sampleTask({
      id: `${slot}-${created}`,
      slot,
      state,
      desiredState: isOver ? 'shutdown' : 'running',
      createdAt: time(created),
      since: time(since),
      ...overrides,
    }),
    // Like `normalizeTask`, treat a task as stopped if its node is down.
    ...(overrides.nodeId === 'dead' ? { phase: 'ended' } : {}),
  }
}
const crash = { error: 'task: non-zero exit (3)', exitCode: 3 }

/**
 * @param at seconds after the start
 * @param history the task history limit
 */
function evaluate(service: Partial<Service>, tasks: readonly Task[], at: number, history = 5): Service {
  const sample = sampleService({ createdAt: time(0), updatedAt: time(0), ...service })
  const exits = updateExits(noExits, sample, tasks, { before: undefined, history, nodes })
  return evaluateService(sample, tasks, { nodes, exits, now: start + at * 1000 })
}

describe('replicas on a node that is down', () => {
  it('do not count as running, whatever Docker reports', () => {
    const lost = task(1, 'running', 0, 1, { nodeId: 'dead', desiredState: 'shutdown' })
    const error =
      'no suitable node (scheduling constraints not satisfied on 2 nodes; 1 node not available for new tasks)'
    const next = task(1, 'pending', 100, 100, { nodeId: null, error })
    expect(evaluate({ running: 1 }, [lost, next], 110)).toMatchObject({
      running: 0,
      desired: 1,
      health: 'degraded',
    })
  })

  it('name the node as the cause only if it explains every missing replica', () => {
    const lost = task(1, 'running', 0, 1, { nodeId: 'dead', desiredState: 'shutdown' })
    const pending = (slot: number) =>
      task(slot, 'pending', 100, 100, { nodeId: null, error: 'no suitable node' })
    const causes = (tasks: readonly Task[], service: Partial<Service> = {}) =>
      evaluate({ mode: { kind: 'replicated', replicas: 2 }, ...service }, tasks, 200).reason?.unavailableNodes
    const running = task(2, 'running', 0, 1, { nodeId: 'node1' })
    expect(causes([lost, pending(1), running])).toEqual(['dead'])
    expect(causes([pending(1), pending(2)], { constraints: ['node.id==dead'] })).toEqual(['dead'])
    expect(causes([lost, pending(1), pending(2)])).toBeUndefined()
    expect(
      causes([lost, task(1, 'failed', 100, 101, { ...crash, nodeId: 'node2' }), running]),
    ).toBeUndefined()
    expect(causes([task(1, 'shutdown', 0, 1, { nodeId: 'dead' }), pending(1), running])).toBeUndefined()
  })

  it('do not count as surplus for a replicated or global service', () => {
    const lost = task(1, 'running', 0, 1, { nodeId: 'dead', desiredState: 'shutdown' })
    const filled = [lost, task(1, 'running', 50), task(2, 'running', 0)]
    const replicated = { mode: { kind: 'replicated', replicas: 2 }, running: 3, desired: 2 } as const
    expect(evaluate(replicated, filled, 100)).toMatchObject({ running: 2, desired: 2, health: 'running' })
    const onEach = ['node1', 'node2', 'dead'].map((nodeId, i) => ({
      ...task(0, 'running', i, i, { nodeId }),
      slot: null,
    }))
    const global = { mode: { kind: 'global' }, running: 3, desired: 2 } as const
    expect(evaluate(global, onEach, 100)).toMatchObject({ running: 2, desired: 2, health: 'running' })
  })

  it('a surplus task in one slot does not hide a missing one in another', () => {
    const tasks = [task(1, 'running', 0), task(1, 'running', 50), task(2, 'rejected', 0)]
    const service = { mode: { kind: 'replicated', replicas: 2 }, running: 2, desired: 2 } as const
    expect(evaluate(service, tasks, 100)).toMatchObject({ running: 1, overdue: 1, health: 'degraded' })
  })
})

it('a global service without an eligible node reports the reason', () => {
  const nowhere = {
    mode: { kind: 'global' as const },
    running: 0,
    desired: 0,
    constraints: ['node.labels.gpu==1'],
  }
  expect(evaluate(nowhere, [], 100)).toMatchObject({
    health: 'stopped',
    reason: { plain: 'No node meets its constraints (node.labels.gpu==1)' },
  })
})

describe('a crash loop', () => {
  const crashes = [0, 100, 200, 300].map((at) => task(1, 'failed', at, at + 90, crash))
  const now = task(1, 'running', 400)

  it('is reported with its count and cause, even while a task runs between two crashes', () => {
    expect(evaluate({}, [...crashes, now], 600, -1)).toMatchObject({
      health: 'crashLooping',
      running: 1,
      restarts: 4,
      restartsAtLeast: false,
      crashLoop: { restarts: 4, since: time(90), replicas: 1 },
      reason: { plain: 'Crash looping: 4 restarts in 9 min, exit 3' },
    })
  })

  it('says "at least" if the task history is full', () => {
    const { reason, restartsAtLeast } = evaluate({}, [...crashes, now], 600, 5)
    expect([reason?.plain, restartsAtLeast]).toEqual([
      'Crash looping: at least 4 restarts in 9 min, exit 3',
      true,
    ])
  })

  it('remembers exits that Swarm has pruned', () => {
    const service = sampleService()
    const read = (known: Exits, from: number, to: number, before?: readonly Task[]): Exits =>
      updateExits(known, service, crashes.slice(from, to), { before, history: 2, nodes })
    const first = read(noExits, 0, 2)
    const second = read(read(noExits, 0, 1), 0, 2, crashes.slice(0, 1))
    const third = read(second, 1, 3, crashes.slice(0, 2))
    expect(third.list).toHaveLength(3)
    expect([first.cut.size, third.cut.size]).toEqual([1, 0])
  })

  it('ends ten minutes after the last crash, or immediately after an update', () => {
    expect(evaluate({}, [...crashes, now], 1000)).toMatchObject({
      health: 'running',
      reason: null,
      restarts: 4,
    })
    const update = { state: 'completed', message: '', startedAt: time(395), completedAt: time(410) } as const
    expect(evaluate({ update }, [...crashes, now], 420)).toMatchObject({ health: 'running', restarts: 0 })
    const back = { ...update, state: 'rollback_completed', startedAt: time(-60) } as const
    expect(
      evaluate({ update: back }, [...crashes, now], 420),
      'a failed update does not count either',
    ).toMatchObject({
      restarts: 0,
    })
  })

  it('ends sooner if the tasks were crashing within seconds', () => {
    const quick = [0, 10, 20].map((at) => task(1, 'failed', at, at + 2, crash))
    expect(evaluate({}, [...quick, task(1, 'running', 30)], 60).health).toBe('crashLooping')
    expect(evaluate({}, [...quick, task(1, 'running', 30)], 90).health).toBe('running')
  })

  it('includes a command that keeps exiting with code 0', () => {
    const ends = [0, 10, 20, 30].map((at) => task(1, 'complete', at, at + 1, { exitCode: 0 }))
    expect(evaluate({}, ends, 36, -1)).toMatchObject({
      health: 'crashLooping',
      reason: {
        plain: 'Its command exits on its own (exit code 0), and Swarm restarts it: 4 restarts in 1 min',
      },
    })
  })

  it('excludes tasks that were killed by Docker restarts on their node', () => {
    const mode = { kind: 'global' } as const
    const service = sampleService({ mode, createdAt: time(0), updatedAt: time(0) })
    const killed = { slot: null, nodeId: 'node2', error: 'task: non-zero exit (137)', exitCode: 137 }
    const ends = [30, 60, 90].map((at) => task(0, 'failed', at - 30, at, killed))
    let exits = noExits
    for (const [index, at] of [30, 60, 90].entries()) {
      const back = new Map([['node2', sampleNode({ id: 'node2', updatedAt: time(at) })]])
      const tasks = ends.slice(0, index + 1)
      // Simulate a delay: one poll reports the task exit, and only the next poll reports the node update.
      exits = updateExits(exits, service, tasks, { before: tasks, history: 5, nodes })
      exits = updateExits(exits, service, tasks, { before: tasks, history: 5, nodes: back })
    }
    const now = start + 100_000
    const currentTasks = task(0, 'running', 91, 92, { slot: null, nodeId: 'node2' })
    expect(evaluateService(service, [...ends, currentTasks], { nodes, exits, now })).toMatchObject({
      health: 'running',
      restarts: 0,
      crashLoop: null,
    })
  })

  it('includes exits that coincide with a node update if other tasks on the node kept running', () => {
    const service = sampleService({ createdAt: time(0), updatedAt: time(0) })
    const other = task(1, 'running', 0, 0, { serviceId: 'other' })
    const killed = crashes.map((each) => ({ ...each, error: 'task: non-zero exit (137)', exitCode: 137 }))
    const read = (known: Exits, count: number, currentTasks?: () => Iterable<Task>): Exits => {
      const changed = new Map([['node1', sampleNode({ id: 'node1', updatedAt: time(count * 100 - 9) })]])
      const tasks = killed.slice(0, count)
      return updateExits(known, service, tasks, {
        before: tasks,
        history: 5,
        nodes: changed,
        currentTasks,
      })
    }
    const exits = [1, 2, 3].reduce((known, count) => read(known, count, () => [other]), noExits)
    expect(exits.list).toHaveLength(3)
    expect(read(exits, 3).list, 'also when only this service is read').toHaveLength(3)
    expect([1, 2, 3].reduce((known, count) => read(known, count, () => killed), noExits).list).toEqual([])
  })

  it('excludes containers that never started', () => {
    const error = 'starting container failed: unable to find user nobody2: no matching entries in passwd file'
    const tries = [0, 10, 20, 30].map((at) => task(1, 'failed', at, at + 1, { error, exitCode: 128 }))
    expect(evaluate({}, tries, 36)).toMatchObject({ health: 'degraded', crashLoop: null, running: 0 })
  })
})

describe('a starting service', () => {
  it('is still starting after one failure, and degraded only after the grace period', () => {
    const tries = [task(1, 'failed', 0, 2, crash), task(1, 'starting', 7)]
    expect(evaluate({}, tries, 10)).toMatchObject({ health: 'starting', overdue: 0 })
    expect(evaluate({}, tries, 40)).toMatchObject({ health: 'degraded', overdue: 1 })
  })

  it('gets extra time for its health check and for an image pull', () => {
    const starting = [task(1, 'starting', 0)]
    expect(evaluate({ healthCheckMs: 120_000 }, starting, 100).health).toBe('starting')
    expect(evaluate({}, [task(1, 'preparing', 0)], 300).health).toBe('starting')
  })

  it('is starting right after a scale-up', () => {
    const service = { mode: { kind: 'replicated', replicas: 2 }, updatedAt: time(500) } as const
    const tasks = [task(1, 'running', 0), task(2, 'preparing', 500)]
    expect(evaluate(service, tasks, 505)).toMatchObject({ running: 1, desired: 2, health: 'starting' })
    expect(evaluate(service, tasks.slice(0, 1), 505)).toMatchObject({
      running: 1,
      desired: 2,
      health: 'starting',
    })
  })

  it('includes a job between two tasks, unless the job makes no progress', () => {
    const mode = { kind: 'replicated-job', total: 3, concurrent: 1 } as const
    const job = { mode, running: 0, desired: 1, completed: 1 }
    const done = task(0, 'complete', 100, 130)
    expect(evaluate(job, [done], 140)).toMatchObject({ health: 'starting', overdue: 0 })
    expect(evaluate(job, [done], 170)).toMatchObject({ health: 'degraded', overdue: 1 })
    expect(evaluate(job, [done, task(1, 'preparing', 131)], 300).health).toBe('starting')
    const failing = [done, task(1, 'failed', 131, 135, crash), task(1, 'starting', 171)]
    expect(evaluate(job, failing, 175).health).toBe('degraded')
  })
})

describe('a job', () => {
  const job = { mode: { kind: 'replicated-job', total: 1, concurrent: 1 }, running: 0, desired: 1 } as const
  const runOnce = { restart: 'none', labels: { 'swarmdeck.run-once': 'true' } } as const

  it.each([job, runOnce])('has failed once Docker starts no other task', (service) => {
    const failed = task(1, 'failed', 1, 5, crash)
    expect(evaluate(service, [failed], 10)).toMatchObject({ health: 'degraded', reason: { final: true } })
    expect(evaluate(service, [failed, task(1, 'ready', 5)], 60).reason?.final).toBeUndefined()
  })

  it('is not down after Swarm has deleted its finished task', () => {
    const one = { mode: { kind: 'replicated', replicas: 1 }, running: 0, desired: 1 } as const
    expect(evaluate({ ...one, ...runOnce }, [], 60)).toMatchObject({ health: 'stopped', overdue: 0 })
    expect(evaluate({ ...one, ...runOnce }, [], 5).health).toBe('starting')
    expect(evaluate({ ...one, restart: 'none' }, [], 60).health).toBe('degraded')
  })

  it('does not run on a node that is down', () => {
    const lost = task(1, 'running', 1, 1, { nodeId: 'dead', desiredState: 'complete' })
    expect(evaluate({ ...job, running: 1 }, [lost], 60)).toMatchObject({ running: 0, overdue: 1 })
  })

  it('is complete after a rollback, although Docker never finishes the rollback', () => {
    const update = { state: 'rollback_started', message: '', startedAt: time(0), completedAt: null } as const
    expect(evaluate({ ...job, completed: 1, update }, [task(1, 'complete', 1)], 60).health).toBe('complete')
  })
})

describe('a service with limited restart attempts', () => {
  const limited = { mode: { kind: 'replicated', replicas: 1 }, maxAttempts: 1 } as const
  const failed = task(1, 'failed', 0, 100, { error: 'No such container: web.1' })

  it.for([
    ['failed', failed],
    ['was lost with its node', task(1, 'running', 0, 1, { nodeId: 'dead', desiredState: 'shutdown' })],
  ] as const)('needs a restart as soon as its last task %s', ([, last]) => {
    expect(evaluate(limited, [last], 101)).toMatchObject({
      health: 'degraded',
      reason: { plain: expect.stringContaining('gave up after 1 restart attempt'), needsRestart: true },
    })
  })

  it('needs no restart while Swarm replaces the task', () => {
    expect(evaluate(limited, [task(1, 'ready', 100), failed], 101).reason?.needsRestart).toBeUndefined()
    expect(evaluate(limited, [{ ...failed, desiredState: 'running' }], 101).health).toBe('starting')
  })
})

it('reports a crash loop whether or not a task is running, although the crashes paused the update', () => {
  const update = { state: 'paused', message: '', startedAt: time(0), completedAt: null } as const
  const crashes = [12, 6, 0].map((created) => task(1, 'failed', created, created + 1, crash))
  for (const state of ['running', 'ready'] as const)
    expect(evaluate({ update }, [task(1, state, 18), ...crashes], 25).health).toBe('crashLooping')
})

it('counts a crash that updates its idle node, but not a task that Docker stopped', () => {
  const updated = new Map([['node1', sampleNode({ id: 'node1', updatedAt: time(13) })]])
  const context = { before: undefined, history: 5, nodes: updated, currentTasks: () => [] }
  const count = (exitCode: number) =>
    updateExits(
      noExits,
      sampleService({}),
      [task(1, 'failed', 0, 12, { nodeId: 'node1', exitCode })],
      context,
    ).list.length
  expect([count(3), count(255)]).toEqual([1, 0])
})
