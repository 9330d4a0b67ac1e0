// Each state that must stay quiet is followed by the similar states that are problems.
import { describe, expect, it } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { serviceSeverity } from '#shared/services/serviceSeverity.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import { evaluateService } from './evaluateService.ts'
import { noExits, updateExits } from './restarts.ts'

const DAY = 86_400
const start = Date.parse('2026-01-31T10:00:00Z')
const time = (second: number): string => new Date(start + second * 1000).toISOString()
const nodes = new Map(['node1', 'node2'].map((id) => [id, sampleNode({ id, updatedAt: time(-DAY) })]))
nodes.set('drained', sampleNode({ id: 'drained', availability: 'drain', updatedAt: time(-DAY) }))
nodes.set('off', sampleNode({ id: 'off', state: 'down', updatedAt: time(-DAY) }))
nodes.set('restarted', sampleNode({ id: 'restarted', updatedAt: time(0) }))
nodes.set('activated', sampleNode({ id: 'activated', updatedAt: time(59) }))

/** Times are in seconds. */
const task = (state: Task['state'], created: number, since = created, fields: Partial<Task> = {}): Task =>
  sampleTask({
    id: `t${created}`,
    slot: 1,
    nodeId: 'node1',
    state,
    desiredState: ['failed', 'rejected', 'complete', 'shutdown'].includes(state) ? 'shutdown' : 'running',
    createdAt: time(created),
    startedAt: null,
    since: time(since),
    ...fields,
  })
const held = (created: number, fields = {}) =>
  task('ready', created, created, { desiredState: 'ready', ...fields })
const update = (state: Service['update']['state']) => ({
  update: { state, message: 'early termination of task t0', startedAt: time(0), completedAt: null },
})
const withPort: Partial<Service> = { ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }] }
const withRoute = { labels: { 'traefik.http.routers.web.rule': 'Host(`web.example.test`)' } }

function evaluate(fields: Partial<Service>, tasks: readonly Task[], at: number, previous?: Service): Service {
  const service = sampleService({ createdAt: time(-DAY), updatedAt: time(0), ports: [], ...fields })
  const exits = updateExits(noExits, service, tasks, { before: undefined, history: 5, nodes })
  return evaluateService(service, tasks, { nodes, exits, previous, now: start + at * 1000 })
}
const rate = (...args: Parameters<typeof evaluate>) => serviceSeverity(evaluate(...args))

describe('a stop-first update', () => {
  const updating = update('updating')
  const stopping = task('running', -DAY, -DAY, { desiredState: 'shutdown' })
  const stopped = task('shutdown', -DAY, 10)

  it('is quiet while the old task stops, unless it never does', () => {
    expect(evaluate(updating, [held(0), stopping], 5)).toMatchObject({ health: 'updating', overdue: 0 })
    expect(rate(updating, [held(0), stopping], 85)).toBe('critical')
    const slow = { ...updating, stopGraceMs: 3_600_000 }
    expect([85, 130].map((at) => rate(slow, [held(0), stopping], at))).toEqual([null, 'critical'])
  })

  it('waits for a slow pull, but not for the retry of a failed one', () => {
    expect(rate(updating, [task('preparing', 0), stopped], 60)).toBeNull()
    expect(rate(updating, [task('preparing', 20), task('rejected', 0, 20), stopped], 60)).toBe('critical')
    expect(rate(updating, [task('preparing', 50), task('rejected', 0, 50), stopped], 60)).toBe('critical')
  })

  it('is an outage at once if a rejected task pauses it, unless another replica runs', () => {
    const tasks = [task('preparing', 12), task('rejected', 0, 1), stopped]
    expect(rate(update('paused'), tasks, 15)).toBe('critical')
    const two = { ...update('paused'), mode: { kind: 'replicated', replicas: 2 } } as const
    expect(rate(two, [...tasks, task('running', -60, -60, { slot: 2 })], 15)).toBe('degraded')
    expect(rate(updating, tasks, 15)).toBeNull()
  })

  it('is quiet while the new task waits for the old task’s port', () => {
    const pending = task('pending', 0, 0, { nodeId: null, error: 'no suitable node' })
    const slow = { ...updating, stopGraceMs: 120_000 }
    expect([110, 160].map((at) => rate(slow, [pending, stopping], at))).toEqual([null, 'critical'])
    expect([12, 25].map((at) => rate(slow, [pending, stopped], at))).toEqual([null, 'critical'])
    expect(evaluate(slow, [pending, stopped], 12).reason?.isUpdateStuck).toBeUndefined()
  })

  it('is a problem if a server’s old task keeps its port for minutes, whatever its grace period', () => {
    const tasks = [task('pending', 0, 0, { nodeId: null, error: 'no suitable node' }), stopping]
    const slow = { ...updating, stopGraceMs: 3_600_000 }
    expect([110, 160].map((at) => rate({ ...slow, ...withPort }, tasks, at))).toEqual([null, 'critical'])
    expect(rate(slow, tasks, 1800), 'a worker that finishes its job').toBeNull()
  })

  it('is quiet after a slow pull, and until the image’s health check has passed', () => {
    const tasks = [task('starting', 0, 300), stopped]
    expect([301, 365, 460].map((at) => rate(updating, tasks, at))).toEqual([null, null, 'critical'])
  })

  it('is a problem if the new tasks keep failing', () => {
    expect(rate(updating, [task('starting', 40, 45), task('rejected', 0, 12), stopped], 46)).toBe('critical')
  })
})

describe('three minutes without a running task', () => {
  const slow = { healthCheckMs: 720_000, startPeriodMs: 600_000 }
  const stopped = task('shutdown', -DAY, 0, { containerId: 'c1' })
  const crashed = task('failed', -DAY, 0, { message: 'started' })
  const unhealthy = (created: number) => task('failed', created, created + 80, { message: 'starting' })

  it.each([
    ['still pulling its image', [task('preparing', 0), stopped]],
    ['not healthy yet', [task('starting', 0), crashed]],
    ['not healthy after 2 attempts', [task('starting', 160), unhealthy(80), unhealthy(0), stopped]],
  ])('are an outage of a service that is %s', (progress, tasks) => {
    expect([175, 185].map((at) => rate(slow, tasks, at))).toEqual([null, 'critical'])
    expect(evaluate(slow, tasks, 185).reason?.plain).toContain(progress)
  })

  it('suggest a start period if the first attempt is still starting', () => {
    const getRemedy = (...tasks: Task[]) => evaluate({}, [...tasks, stopped], 185).reason?.remedy
    expect(getRemedy(task('starting', 0))).toContain('start_period')
    expect(getRemedy(task('preparing', 0))).toBeUndefined()
  })

  it('become 30 seconds after an earlier crash, unless a change or a restart of Docker is the cause', () => {
    const before = sampleService({ crashDowntime: { pastMs: 5_000, endedAt: time(-60) } })
    const rateAfter = (last: Task) =>
      [25, 35].map((at) => rate(slow, [task('starting', 0), last], at, before))
    expect(rateAfter(crashed)).toEqual([null, 'critical'])
    expect(rateAfter(stopped)).toEqual([null, null])
    expect(rateAfter({ ...crashed, nodeId: 'restarted', exitCode: 255 })).toEqual([null, null])
  })

  it('count from the return of the service’s node', () => {
    const lost = evaluate({}, [task('new', 0), stopped], 1)
    const waiting = evaluate({}, [task('pending', 0, 0, { error: 'no suitable node' }), stopped], 55, lost)
    const tasks = [task('preparing', 0, 60, { nodeId: 'activated' }), stopped]
    expect([235, 245].map((at) => rate({}, tasks, at, waiting))).toEqual([null, 'critical'])
  })

  it('count again if a task ran while Swarmdeck was asleep', () => {
    const before = evaluate({}, [task('starting', 0), crashed], 1)
    const tasks = [task('starting', 900), task('shutdown', 0, 900, { containerId: 'c2' }), crashed]
    expect(rate({}, tasks, 905, before)).toBeNull()
  })
})

it('a first start may take as long as Docker allows, unless it hangs', () => {
  const first = { createdAt: time(0) }
  expect([1700, 1900].map((at) => rate(first, [task('starting', 0)], at))).toEqual([null, 'critical'])
})

it('a replica that never becomes healthy gets no new grace period with each attempt', () => {
  const two = { mode: { kind: 'replicated', replicas: 2 }, healthCheckMs: 120_000 } as const
  const attempts = [task('starting', 100), task('failed', 0, 100, { message: 'starting' })]
  expect(rate(two, [...attempts, task('running', 0, 0, { slot: 2 })], 160)).toBe('degraded')
})

it('a global server is down if it loses its last node, unless that node’s alert reports it', () => {
  const agent = { mode: { kind: 'global' as const }, constraints: ['node.labels.edge==true'] }
  const server = { ...agent, ...withPort }
  const tasks = [task('shutdown', -DAY, 0, { slot: null })]
  expect([rate(server, tasks, 5), rate(server, [], 5, sampleService())]).toEqual(['critical', 'critical'])
  expect([rate(agent, tasks, 5), rate(server, [], 5)]).toEqual([null, null])
  expect(rate({ ...server, constraints: ['node.id==off'] }, tasks, 5)).toBeNull()
})

describe('a timer', () => {
  const timer = { restartDelayMs: DAY * 1000 }
  const run = task('complete', 0, 2)

  it('is healthy between its runs, and has the time of the next run only then', () => {
    const waiting = evaluate(timer, [held(2), run], 600)
    expect(waiting).toMatchObject({ health: 'running', desired: 0, restarts: 0, nextRunAt: time(DAY + 2) })
    expect(evaluate(waiting, [task('running', 2, DAY + 3), run], DAY + 4)).not.toHaveProperty('nextRunAt')
  })

  it('stays a timer if it has a health check', () => {
    const checked = { ...timer, healthCheckMs: 900_000 }
    expect(evaluate(checked, [held(8), task('complete', 0, 8)], 600)).toMatchObject({
      health: 'running',
      desired: 0,
      restarts: 0,
    })
  })

  it('may run for minutes before its first health check', () => {
    const checked = { ...timer, healthCheckMs: 900_000 }
    expect(rate(checked, [task('starting', 2, DAY + 3), run], DAY + 240)).toBeNull()
  })

  it('needs no eligible node if it is global and has a health check', () => {
    const global = { mode: { kind: 'global' as const }, constraints: ['node.labels.edge==true'] }
    const tasks = [task('shutdown', -DAY, 0, { slot: null })]
    expect(rate({ ...timer, ...global, healthCheckMs: 120_000 }, tasks, 5)).toBeNull()
  })

  it('is quiet when its next run starts, unless that run never does', () => {
    const tasks = [task('ready', 2), run]
    expect([5, 60].map((at) => rate(timer, tasks, DAY + at))).toEqual([null, 'critical'])
  })

  it.each<[string, Partial<Service>, Task[]]>([
    ['its last run failed', {}, [held(2), task('failed', 0, 2)]],
    ['its health check stopped the last run', {}, [held(2), { ...run, phase: 'failed' }]],
    ['its last run is unknown', {}, [held(2)]],
    ['its next task was rejected', {}, [held(2, { state: 'rejected', error: 'No such image' }), run]],
    ['no node accepts its next task', {}, [held(2, { state: 'pending', error: 'no suitable node' }), run]],
    ['it has a port', { ...withPort, healthCheckMs: 600_000 }, [held(2), run]],
    ['it has a route', withRoute, [held(2), run]],
  ])('is a problem if %s', (_, fields, tasks) => {
    expect(rate({ ...timer, ...fields }, tasks, 120)).toBe('critical')
  })

  it('is a problem as soon as a run has failed, unless the next one is due in seconds', () => {
    const tasks = [held(2), task('failed', 0, 2)]
    expect([timer, {}].map((fields) => rate(fields, tasks, 3))).toEqual(['critical', null])
  })

  it('blames the update only if its first run failed', () => {
    const getHealth = (...tasks: Task[]) =>
      evaluate({ ...timer, ...update('paused') }, tasks, DAY + 60).health
    const later = [held(DAY + 4), task('failed', 2, DAY + 4)]
    expect(getHealth(...later, run)).toBe('degraded')
    expect(getHealth(...later), 'after Docker has pruned the first run').toBe('degraded')
    expect(getHealth(...later, task('failed', 0, 2))).toBe('paused')
  })

  it('may have a port if it is labeled as a job', () => {
    const labels = { 'swarmdeck.run-once': 'true' }
    expect(rate({ ...timer, ...withPort, labels }, [held(2), run], 120)).toBeNull()
  })

  it('ignores the pause after a quick run, unless the update skipped a node', () => {
    const paused = { ...timer, ...update('paused'), mode: { kind: 'global' } } as const
    const on = (nodeId: string, ...tasks: Task[]) => tasks.map((each) => ({ ...each, slot: null, nodeId }))
    const updated = on('node1', held(2), run)
    expect(rate(paused, on('node1', task('running', 0)), 3), 'before the tasks are polled').toBeNull()
    expect(rate(paused, updated, 60)).toBeNull()
    expect(
      evaluate(paused, [...updated, ...on('node2', held(-50), task('complete', -60))], 60),
    ).toMatchObject({
      health: 'paused',
      reason: { remedy: expect.stringContaining('failure action') },
    })
  })
})

describe('a worker that exits with 0', () => {
  const cycles = (seconds: number, fields = {}) => [
    held(0),
    ...[1, 2, 3, 4].map((n) => ({ ...task('complete', -n * seconds, (1 - n) * seconds), ...fields })),
  ]

  it('is healthy after real work', () => {
    expect(evaluate({}, cycles(95), 2)).toMatchObject({ health: 'running', restarts: 0 })
  })

  it.each([
    ['exits at once', {}, cycles(8)],
    ['exits at once after a short delay', { restartDelayMs: 30_000 }, cycles(32)],
    ['is stopped by its health check', {}, cycles(95, { phase: 'failed' })],
    ['is a server', withRoute, cycles(95)],
  ])('is crash looping if it %s', (_, fields, tasks) => {
    expect(evaluate(fields, tasks, 2).health).toBe('crashLooping')
  })
})

describe('a service that Swarm does not restart after exit code 0', () => {
  const once = { restart: 'on-failure' } as const

  it('is complete after a migration, or a short run with a port', () => {
    expect(evaluate(once, [task('complete', -3600, 0)], 60).health).toBe('complete')
    expect(evaluate({ ...once, ...withPort }, [task('complete', -10, 0)], 60).health).toBe('complete')
  })

  it.each([
    ['has a port', withPort, 600],
    ['outlived its health check', { healthCheckMs: 120_000 }, 900],
    ['ran for days', {}, 2 * DAY],
  ])('needs a restart if it %s', (_, fields, seconds) => {
    const service = evaluate({ ...once, ...fields }, [task('complete', -seconds, 0)], 5)
    expect([serviceSeverity(service), service.reason?.needsRestart]).toEqual(['critical', true])
  })

  it('ignores the pause after a quick run, unless it skipped a node that accepts tasks', () => {
    const paused = { ...once, ...update('paused'), mode: { kind: 'global' } } as const
    const skip = (nodeId: string) => [
      task('complete', 0, 2, { slot: null }),
      task('complete', -120, -118, { slot: null, nodeId }),
    ]
    expect(rate(paused, skip('activated'), 60), 'before its new task is polled').toBeNull()
    expect(['drained', 'node2'].map((id) => rate(paused, skip(id), 60))).toEqual([null, 'degraded'])
  })

  it('counts a replica as updated if the same change added it', () => {
    const paused = { ...once, ...update('paused'), mode: { kind: 'replicated', replicas: 2 } } as const
    const tasks = (created: number) => [task('complete', 0, 2), task('complete', created, 2, { slot: 2 })]
    expect([-0.05, -10].map((created) => rate(paused, tasks(created), 60))).toEqual([null, 'degraded'])
  })

  it('is quiet when a scheduler starts its next run', () => {
    const tasks = [task('assigned', 0), task('complete', -120, -118)]
    expect([2, 60].map((at) => rate({ restart: 'none' }, tasks, at))).toEqual([null, 'critical'])
  })
})

it('a paused update names the faulty node after the replica has recovered on another', () => {
  const error =
    'starting container failed: iptables failed: iptables -t nat -A DOCKER: No chain/target/match by that name.'
  const tasks = [task('running', 5, 5, { nodeId: 'node2' }), task('failed', 0, 2, { error })]
  expect(evaluate(update('paused'), tasks, 60).reason).toMatchObject({
    plain: expect.stringContaining('node1'),
    taskError: error,
  })
})

it.each(['t0', 'pruned'])(
  'a paused start-first update names its cause if Docker blames the task %s',
  (id) => {
    const paused = { update: { ...update('paused').update, message: `early termination of task ${id}` } }
    const old = [task('running', -60), task('failed', -DAY, -60, { exitCode: 1 })]
    const rejected = task('rejected', 0, 1, { error: 'bind source path does not exist: /srv/web' })
    expect(evaluate(paused, [...old, rejected], 60).reason).toMatchObject({
      plain: 'The update is paused: a bind mount failed: /srv/web does not exist on node1',
      remedy: expect.any(String),
    })
    expect(evaluate(paused, old, 60).reason?.plain).toBe('The update is paused')
  },
)

it.each([1, 4])('a relay that has exited %i times names its port and node', (count) => {
  const relay = { labels: { 'swarmdeck.relay.ports': '127.0.0.1:8000:web:80' } }
  const explain = (fields: Partial<Service>, exitCode: number) => {
    const exits = [0, 10, 20, 30].slice(0, count).map((at) => task('failed', at, at + 3, { exitCode }))
    return JSON.stringify(evaluate(fields, [held(33), ...exits], 35).reason)
  }
  expect(explain(relay, 1)).toMatch(/cannot listen on 127.0.0.1:8000 on node1.*Stop the program/)
  expect(explain(relay, 137) + explain({}, 1)).not.toContain('listen')
})

it('a cron job has not failed if a later run succeeded, even if its update is paused', () => {
  const cron = {
    ...update('paused'),
    restart: 'none',
    labels: { 'swarm.cronjob.schedule': '@daily' },
  } as const
  expect(evaluate(cron, [task('complete', -60), task('failed', -120)], 60).reason).not.toHaveProperty('final')
})

it('a paused update is over once every new task has run for ten minutes', () => {
  const tasks = [task('running', 5), task('failed', 0, 2)]
  expect([60, 700].map((at) => evaluate(update('paused'), tasks, at).health)).toEqual(['paused', 'running'])
  expect(evaluate(update('paused'), [...tasks, task('running', -DAY)], 700).health).toBe('paused')
})

it('a global service does not miss a replica on a node that its constraints exclude', () => {
  const tasks = [
    task('running', 0, 0, { slot: null }),
    task('rejected', 1, 1, { slot: null, nodeId: 'node2' }),
  ]
  const global = { mode: { kind: 'global' } } as const
  expect(evaluate({ ...global, constraints: ['node.id!=node2'] }, tasks, 60)).toMatchObject({
    desired: 1,
    health: 'running',
  })
  expect(rate(global, tasks, 60)).toBe('degraded')
})
