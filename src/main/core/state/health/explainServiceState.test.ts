// The error messages are real output of Engine 20.10 and SwarmKit's scheduler.
import { describe, expect, it } from 'vitest'
import { remedyFor } from './taskFailure.ts'
import { explainServiceState } from './explainServiceState.ts'
import { sampleNode, sampleService, sampleTask } from '#testing/state/samples.ts'
import { describeSchedulingError } from './schedulingError.ts'

const nodes = new Map([['node1', sampleNode({ id: 'node1', hostname: 'alpha' })]])
const now = Date.parse('2026-01-31T10:00:30Z')
const failed = (error: string, overrides: object = {}) =>
  sampleTask({ state: 'failed', desiredState: 'shutdown', error, ...overrides })
const plain = (error: string, overrides: object = {}): string | undefined =>
  explainServiceState(sampleService({ running: 0 }), [failed(error, overrides)], nodes, now)?.plain

it('does not advise creating a host folder that the service had on another node', () => {
  const rejected = failed('bind source path does not exist: /srv/a', { nodeId: 'node2', containerId: null })
  const earlier = sampleTask({ state: 'shutdown', desiredState: 'shutdown', containerId: 'c1' })
  const [fresh, moved] = [[rejected], [rejected, earlier]].map(
    (tasks) => explainServiceState(sampleService({ running: 0 }), tasks, nodes, now)?.remedy,
  )
  expect(fresh).toContain('create it on one node, and pin the service there')
  expect(moved).toContain('has run on alpha')
  expect(moved).not.toMatch(/create/i)
})

describe('scheduler errors', () => {
  const service = sampleService({
    constraints: ['node.labels.disk==ssd'],
    ports: [{ published: 8080, target: 80, protocol: 'tcp', mode: 'host' }],
  })
  it.each([
    [
      'no suitable node (scheduling constraints not satisfied on 3 nodes)',
      'No node meets its constraints (node.labels.disk==ssd)',
    ],
    [
      'no suitable node (insufficient resources on 3 nodes)',
      'No node has enough free resources for the service’s reservations',
    ],
    ['no suitable node (host-mode port already in use on 3 nodes)', 'No node has port 8080 free'],
    ['no suitable node (3 nodes not available for new tasks)', 'Every node is drained, paused or down'],
    [
      'no suitable node (max replicas per node limit exceed)',
      'Every eligible node has reached the “max replicas per node” limit',
    ],
    ['no suitable node (unsupported platform on 2 nodes)', 'No node has a platform that the image supports'],
    [
      'no suitable node (scheduling constraints not satisfied on 2 nodes; 1 node not available for new tasks)',
      'No node is suitable: 2 do not meet its constraints (node.labels.disk==ssd), 1 is drained, paused or down',
    ],
    ['no suitable node (something new on 1 node)', 'No node can take the task'],
    ['no suitable node', 'No node can take the task'],
  ])('%s', (engine, expected) => expect(describeSchedulingError(engine, service)).toBe(expected))

  it('names the missing plugin', () => {
    const needs = { ...service.needs, plugins: [{ type: 'Log' as const, name: 'loki' }] }
    expect(
      describeSchedulingError('no suitable node (missing plugin on 3 nodes)', { ...service, needs }),
    ).toBe('No node has the log plugin loki')
  })
})

describe('why a service is unhealthy', () => {
  it.each([
    ['No such image: registry.lab:5000/nope:9.9', 'The image cannot be pulled on alpha: web:1.0'],
    [
      'pull access denied for web, repository does not exist or may require docker login',
      'The image web:1.0 cannot be pulled on alpha: the registry denied access',
    ],
    [
      'task: non-zero exit (137): dockerexec: unhealthy container',
      'Its health check fails, so Docker stops the container',
    ],
    [
      'invalid mount config for type "bind": bind source path does not exist: /nope',
      'A bind mount failed: /nope does not exist on alpha',
    ],
    [
      'starting container failed: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "/nonexistent": stat /nonexistent: no such file or directory: unknown',
      'The command “/nonexistent” was not found in the image on alpha',
    ],
    [
      'starting container failed: driver failed programming external connectivity on endpoint: Bind for 0.0.0.0:8080 failed: port is already allocated',
      'A published port is already in use on alpha',
    ],
    ['task: non-zero exit (3)', 'Exits with code 3 right after start'],
    ['task: non-zero exit (137)', 'Exits with code 137 (killed) right after start'],
    ['something unheard of', 'The task cannot run on alpha: something unheard of'],
    [
      'starting container failed: unable to find user nobody2: no matching entries in passwd file',
      'The image on alpha has no user named “nobody2”',
    ],
  ])('explains "%s"', (engine, expected) => {
    const reason = explainServiceState(sampleService({ running: 0 }), [failed(engine)], nodes, now)
    expect(reason).toMatchObject({ plain: expected, engine })
  })

  it('omits "right after start" for a task that ran for a while', () => {
    expect(plain('task: non-zero exit (1)', { createdAt: '2026-01-31T09:00:00Z' })).toBe('Exits with code 1')
  })

  it('ignores the failure of a replica that is running again', () => {
    const tasks = [
      sampleTask({ id: 'new' }),
      failed('task: non-zero exit (3)', { id: 'old' }),
      sampleTask({ id: 'stuck', slot: 2, state: 'pending', nodeId: null, error: 'no suitable node' }),
    ]
    const service = sampleService({ running: 1, desired: 2 })
    expect(explainServiceState(service, tasks, nodes, now)?.plain).toBe('No node can take the task')
  })

  it('is null for a healthy service, even if a task failed earlier', () => {
    expect(explainServiceState(sampleService(), [failed('task: non-zero exit (3)')], nodes, now)).toBeNull()
  })

  it('reports starting tasks if nothing failed', () => {
    const service = sampleService({ running: 0, desired: 2 })
    const tasks = [sampleTask({ state: 'preparing' }), sampleTask({ id: 'b', slot: 2, state: 'starting' })]
    expect(explainServiceState(service, tasks, nodes, now)).toEqual({
      plain: '2 tasks are starting',
      engine: null,
    })
  })

  it('keeps the task’s error next to the output of its health check', () => {
    const taskError = 'task: non-zero exit (137): dockerexec: unhealthy container'
    const tasks = [failed(taskError, { healthCheck: 'exit code 1' })]
    expect(explainServiceState(sampleService({ running: 0 }), tasks, nodes, now)).toMatchObject({
      engine: 'Last health check, exit code 1',
      taskError,
    })
  })

  it('keeps the message of a paused update and adds the cause', () => {
    const message = 'update paused due to failure or early termination of task t1'
    const update = { state: 'paused', message, startedAt: null, completedAt: null } as const
    const reason = explainServiceState(
      sampleService({ update }),
      [failed('task: non-zero exit (3)', { slot: 2 })],
      nodes,
      now,
    )
    expect(reason).toMatchObject({
      plain: 'The update is paused: exits with code 3 right after start',
      engine: message,
      taskError: 'task: non-zero exit (3)',
    })
    const back = { ...update, state: 'rollback_paused', message: '' } as const
    expect(explainServiceState(sampleService({ update: back }), [], nodes, now)).toEqual({
      plain: 'The rollback is paused',
      engine: null,
    })
  })
})

it('explains an illegal instruction with missing processor features', () => {
  expect(
    remedyFor(
      { error: 'task: non-zero exit (132)', phase: 'failed', image: 'web:1' },
      { name: 'web', stack: null },
    ),
  ).toContain('AVX')
})

it('advises waiting if the pull limit was reached', () => {
  expect(
    remedyFor(
      { error: 'toomanyrequests: Too Many Requests', phase: 'failed', image: 'web:1' },
      { name: 'web', stack: null },
    ),
  ).toMatch(/^Wait/)
})

it('names the export that paused an update, after the task has recovered elsewhere', () => {
  const error =
    'failed to mount local volume: mount :/srv:/var/lib/docker/volumes/a/_data, data: addr=nas: permission denied'
  const update = { ...sampleService().update, message: 'early termination of task t1' }
  const service = { ...sampleService({ update }), health: 'paused' } as const
  expect(explainServiceState(service, [failed(error, { id: 't1' }), sampleTask()], nodes, now)).toMatchObject(
    {
      plain: expect.stringContaining('nas does not let this node mount /srv'),
      remedy: expect.stringContaining('No NFS server yet?'),
    },
  )
})

it.each([
  ["wget: bad address 'app'", true],
  ["wget: bad address 'shop_app:8080'", true],
  ['curl: (6) Could not resolve host: tasks.app', true],
  ['dial tcp: lookup app on 127.0.0.11:53: no such host', true],
  ['curl: (6) Could not resolve host: app.example.test', false],
  ['Error: getaddrinfo ENOTFOUND db at /app/check.js', false],
  ['curl: (7) Failed to connect to app port 80', false],
])('recognizes a health check that needs its own name: %s', (output, isExplained) => {
  const task = { error: 'unhealthy container', phase: 'failed', image: 'web:1' } as const
  const remedy = remedyFor({ ...task, healthCheck: `exit 1: ${output}` }, { name: 'shop_app', stack: 'shop' })
  expect(remedy?.includes('127.0.0.1') ?? false).toBe(isExplained)
})
