import { describe, expect, it } from 'vitest'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { clusterHealth } from '../health/health.ts'
import { normalizeClusterInfo } from '../records/clusterRecord.ts'
import manager from '#testing/data/engine/info.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarm.json' with { type: 'json' }
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { MAX_BATCHED_SERVICES } from '../read/tasksByService.ts'
import { diffStates, mergeChanges, splitChange, toResetChange } from './clusterChanges.ts'
import { delayAfterPoll } from './syncClusterState.ts'
import { reuseMapById, reuseList } from './reuseUnchanged.ts'
import { withServices, withTasks, type FeedSnapshot } from './feedSnapshot.ts'
import { WakeableTimer } from '../../jobs/wakeableTimer.ts'
import { TaskPollScheduler } from './taskPollScheduler.ts'

const before = sampleState({ nodes: [sampleNode()], services: [sampleService()], tasks: [sampleTask()] })

describe('the delay after a slow poll', () => {
  it('stays short in a small swarm, so one stalled request does not leave its state stale', () => {
    expect(delayAfterPoll(15_000, 1_500, 100)).toEqual({ waitMs: 3_000, pauseMs: 3_000 })
  })

  it('grows in a large swarm', () => {
    expect(delayAfterPoll(4_000, 5_000, 10_000)).toEqual({ waitMs: 12_000, pauseMs: 4_000 })
  })
})

describe('the diff of two states', () => {
  it('is null if only the timestamp differs', () => {
    expect(diffStates(before, { ...before, asOf: '2026-01-31T11:00:00.000Z' })).toBeNull()
  })

  it('contains only changed and removed objects', () => {
    const node = sampleNode({ id: 'node2' })
    const after = { ...before, nodes: new Map([...before.nodes, [node.id, node]]), tasks: new Map() }
    const change = diffStates(before, after)
    expect(change).toMatchObject({ reset: false, nodes: [node], removed: { tasks: ['task1'] } })
    expect(change).not.toHaveProperty('services')
    expect(change).not.toHaveProperty('health')
  })

  it('contains the health if it changed', () => {
    const service = sampleService({ running: 0, desired: 1, health: 'degraded' })
    const after = { ...before, services: new Map([[service.id, service]]) }
    expect(diffStates(before, after)?.health?.overall).toBe('critical')
  })
})

describe('merging two changes', () => {
  const change = { reset: false, synced: true, asOf: null }
  it('keeps newer and re-added objects, and drops removed objects', () => {
    const older = {
      ...change,
      tasks: [sampleTask(), sampleTask({ id: 'b' })],
      removed: { tasks: ['c', 'd'] },
    }
    const newer = { ...change, tasks: [sampleTask({ id: 'c' })], removed: { tasks: ['b'] } }
    const merged = mergeChanges(older, newer)
    expect(merged.tasks?.map((each) => each.id)).toEqual(['task1', 'c'])
    expect(merged.removed?.tasks?.sort()).toEqual(['b', 'd'])
  })

  it('keeps an unconsumed reset, and fields that only the older change has', () => {
    const merged = mergeChanges(toResetChange(before), {
      ...change,
      services: [sampleService({ version: 2 })],
    })
    expect(merged.reset).toBe(true)
    expect(merged.services?.[0]?.version).toBe(2)
    expect(merged.nodes).toHaveLength(1)
    expect(merged.health?.overall).toBe('healthy')
  })

  it('returns the newer change if it is a reset', () => {
    const fresh = toResetChange(before)
    expect(mergeChanges({ ...change, removed: { tasks: ['x'] } }, fresh)).toBe(fresh)
  })

  it('clears a resolved problem', () => {
    const problem = { code: 'swarm.locked', message: '', hint: '', retryable: false } as const
    expect(mergeChanges({ ...change, problem }, { ...change, problem: null }).problem).toBeNull()
  })
})

describe('a large change', () => {
  it('is split into chunks, and only the last is marked as synced', () => {
    const tasks = Array.from({ length: 4_500 }, (_, i) => sampleTask({ id: `t${i}` }))
    const whole = toResetChange({ ...before, tasks: new Map(tasks.map((each) => [each.id, each])) })
    const chunks: ClusterChange[] = []
    for (let rest: ClusterChange | null = whole; rest !== null;) {
      const [first, later] = splitChange(rest)
      chunks.push(first)
      rest = later
    }
    expect(chunks.map(({ reset, synced }) => [reset, synced])).toEqual([
      [true, false],
      [false, false],
      [false, true],
    ])
    expect(chunks.reduce(mergeChanges)).toMatchObject({ ...whole, tasks })
  })
})

describe('a poll without changes', () => {
  it('returns the same map and list instances', () => {
    const known = new Map([['node1', sampleNode()]])
    expect(reuseMapById(known, [sampleNode()])).toBe(known)
    expect(reuseMapById(known, [sampleNode({ state: 'down' })])).not.toBe(known)
    expect(reuseMapById(known, [])).not.toBe(known)
    const list = [sampleTask()]
    expect(reuseList(list, [sampleTask()])).toBe(list)
    expect(reuseList(list, [sampleTask(), sampleTask({ id: 'b' })])[0]).toBe(list[0])
  })
})

describe('the feed snapshot', () => {
  const empty: FeedSnapshot = {
    state: { ...before, services: new Map(), tasks: new Map() },
    tasksOf: new Map(),
    exitsOf: new Map(),
  }
  it("derives a service's reason from its tasks, and removes the tasks with the service", () => {
    const service = sampleService({ running: 0, desired: 1 })
    const failure = sampleTask({
      state: 'rejected',
      desiredState: 'shutdown',
      error: 'No such image: web:1.0',
    })
    const shown = withServices(empty, [service], new Set(['web']), 0)
    const { snapshot: state, changed } = withTasks(shown, new Map([['web', [failure]]]), 0)
    expect([...changed]).toEqual(['web'])
    expect(state.state.services.get('web')?.reason?.plain).toContain('The image cannot be pulled')
    expect([...state.state.tasks.keys()]).toEqual(['task1'])
    const gone = withServices(state, [], new Set(), 0)
    expect([gone.state.services.size, gone.state.tasks.size, gone.tasksOf.size]).toEqual([0, 0, 0])
  })

  it('keeps only the last failure of a slot without a running task', () => {
    const history = Array.from({ length: 50 }, (_, i) =>
      sampleTask({
        id: `t${i}`,
        slot: (i % 2) + 1,
        state: 'failed',
        desiredState: 'shutdown',
        since: `2026-01-31T10:00:${String(i).padStart(2, '0')}Z`,
      }),
    )
    const shown = withServices(empty, [sampleService({ running: 1, desired: 2 })], null, 0)
    const tasks = [sampleTask({ id: 'runs', slot: 1 }), ...history]
    const { snapshot: state } = withTasks(shown, new Map([['web', tasks]]), 0)
    expect([...state.state.tasks.keys()].sort()).toEqual(['runs', 't49'])
    expect(state.tasksOf.get('web')).toHaveLength(51)
  })

  it('keeps the start time of a task, which Docker drops when the task exits', () => {
    const shown = withServices(empty, [sampleService()], null, 0)
    const runs = sampleTask({ startedAt: '2026-01-31T10:00:00Z' })
    const failed = sampleTask({ state: 'failed', desiredState: 'shutdown', since: '2026-01-31T10:00:43Z' })
    const before = withTasks(shown, new Map([['web', [runs]]]), 0).snapshot
    const { tasksOf, exitsOf } = withTasks(before, new Map([['web', [failed]]]), 0).snapshot
    expect(tasksOf.get('web')).toMatchObject([{ startedAt: runs.startedAt }])
    const [exit] = exitsOf.get('web')?.list ?? []
    expect((exit?.at ?? 0) - (exit?.startedAt ?? 0)).toBe(43_000)
  })

  it("detects a crash loop by the manager's clock, regardless of the local time", () => {
    const start = Date.parse('2026-01-31T10:00:00Z')
    const at = (second: number): string => new Date(start + second * 1000).toISOString()
    const info = normalizeClusterInfo({ ...manager, SystemTime: at(0) }, swarm, '1.41', start + 600_000)
    const shown = withServices(
      { ...empty, state: { ...empty.state, info } },
      [sampleService({ createdAt: at(0), updatedAt: at(0) })],
      null,
      0,
    )
    const crashes = [10, 20, 30].map((second) =>
      sampleTask({
        id: `t${second}`,
        state: 'failed',
        desiredState: 'shutdown',
        createdAt: at(second - 5),
        since: at(second),
      }),
    )
    const { snapshot: state } = withTasks(shown, new Map([['web', crashes]]), start + 640_000)
    expect(state.state.services.get('web')?.health).toBe('crashLooping')
    expect(clusterHealth(state.state).ongoing.map(({ text }) => text)).toEqual([
      'this computer’s clock is 10 min ahead of the cluster’s',
    ])
  })

  it('is the same instance if nothing changed', () => {
    const shown = withServices(empty, [sampleService()], null, 0)
    expect(withServices(shown, [sampleService()], new Set(['web']), 0)).toBe(shown)
  })
})

describe('the task poll scheduler', () => {
  const many = (count: number) =>
    new Map(
      Array.from({ length: count }, (_, i) => {
        const service = sampleService({ name: `s${i}`, running: 1, desired: 1 })
        return [service.id, service] as const
      }),
    )
  const settled = (id: string) => [sampleTask({ serviceId: id })]

  it('picks one stable service per poll, in rotation', () => {
    const scheduler = new TaskPollScheduler()
    const services = many(3)
    const read: string[] = []
    for (let turn = 1; turn <= 3; turn += 1) {
      for (const id of scheduler.next(services, settled, turn * 1000)) {
        read.push(id)
        scheduler.done(id, turn * 1000, false)
      }
    }
    expect(read.sort()).toEqual(['s0', 's1', 's2'])
  })

  it('never picks all services, however many are unstable', () => {
    const services = new Map<string, ReturnType<typeof sampleService>>(
      [...many(1000)].map(([id, service]) => [id, { ...service, running: 0, health: 'degraded' as const }]),
    )
    services.set('calm', sampleService({ id: 'calm', running: 0, desired: 0 }))
    expect(new TaskPollScheduler().next(services, () => [], 10_000).length).toBeLessThanOrEqual(
      MAX_BATCHED_SERVICES,
    )
  })

  it('picks changed and watched services on every poll', () => {
    const scheduler = new TaskPollScheduler()
    const services = many(10)
    for (const id of services.keys()) scheduler.done(id, 10_000, false)
    scheduler.touch('s7', 10_000)
    scheduler.hold('s8')
    for (const now of [10_100, 11_100]) {
      const next = scheduler.next(services, settled, now)
      expect(next).toEqual(expect.arrayContaining(['s7', 's8']))
      expect(next).toHaveLength(3)
    }
    scheduler.release('s8')
    expect(scheduler.isBusy(11_000)).toBe(true)
    expect(scheduler.isBusy(20_000)).toBe(false)
  })

  it('picks every changed service, even after its fast-polling period has passed', () => {
    const scheduler = new TaskPollScheduler()
    const services = many(1000)
    for (const id of services.keys()) scheduler.touch(id, 0)
    const left = new Set(services.keys())
    for (let now = 0; now < 30_000; now += 3_000)
      for (const id of scheduler.next(services, settled, now)) {
        left.delete(id)
        scheduler.done(id, now, false)
      }
    expect(left.size).toBe(0)
  })

  it('picks an unstable service less often while nothing changes', () => {
    const scheduler = new TaskPollScheduler()
    const service = sampleService({ running: 0, desired: 1 })
    const services = new Map([[service.id, service]])
    let polls = 0
    for (let now = 1_000; now <= 60_000; now += 1_000) {
      if (!scheduler.next(services, () => [], now).includes('web')) continue
      polls += 1
      scheduler.done('web', now, false)
    }
    expect(polls).toBeGreaterThan(10)
    expect(polls).toBeLessThan(25)
  })
})

describe('WakeableTimer.wait', () => {
  it('resolves on wake(), even if wake() was called first', async () => {
    const pulse = new WakeableTimer()
    const { signal } = new AbortController()
    pulse.wake()
    await pulse.wait(60_000, signal)
    const waiting = pulse.wait(60_000, signal)
    pulse.wake()
    await waiting
  })

  it('resolves when the signal aborts', async () => {
    const controller = new AbortController()
    const waiting = new WakeableTimer().wait(60_000, controller.signal)
    controller.abort()
    await waiting
  })
})
