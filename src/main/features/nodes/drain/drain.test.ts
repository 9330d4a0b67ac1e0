import { expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { planDrain, type DrainContext } from './drainPlan.ts'
import { drainPreview } from './drainPreview.ts'
import { requirementsOf, byId, manager, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'

const hostPort: Service['ports'] = [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }]
const replicated = (count: number) => ({ mode: { kind: 'replicated', replicas: count } }) as const

function createContext(overrides: Partial<DrainContext> = {}): DrainContext {
  const nodes = overrides.nodes ?? byId([manager('node1'), nodeOf('node2'), nodeOf('node3')])
  return {
    node: nodes.get('id-node3') ?? nodeOf('node3'),
    nodes,
    together: new Set(),
    services: byId([serviceOf('web')]),
    tasks: [taskOf('web.1', 'node3')],
    ...overrides,
  }
}
const drain = (
  context: DrainContext,
  overrides: { scaleUpFirst?: boolean; from?: 'active' | 'pause' | 'drain' } = {},
) =>
  drainPreview(
    { kind: 'node.drain', node: 'node3', scaleUpFirst: false, ...overrides },
    context,
    runToCompletion(planDrain(context)),
  )
const previewLines = (context: DrainContext, overrides = {}) =>
  drain(context, overrides).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())
/** A single service, web, whose only task is on node3. */
const webWithTemplate = (template: Record<string, unknown>, overrides: Partial<DrainContext> = {}) =>
  createContext({ services: byId([serviceOf('web', requirementsOf(template))]), ...overrides })
const planOf = (context: DrainContext) => runToCompletion(planDrain(context))
const unplacedReason = (context: DrainContext) => planOf(context).moves[0]?.why

test('lists the tasks that move and the downtime, and notes that the node accepts no new tasks', () => {
  const context = createContext({
    services: byId([serviceOf('web'), serviceOf('api', replicated(2))]),
    tasks: [taskOf('web.1', 'node3'), taskOf('api.1', 'node3'), taskOf('api.2', 'node1')],
  })
  expect(drain(context)).toMatchObject({
    title: 'Drain node3?',
    confirm: 'Drain node3',
    destructive: true,
    commands: ['docker node update --availability drain node3'],
  })
  expect(previewLines(context)).toEqual([
    '2 tasks will move. api and web',
    'web will be down briefly. All its tasks are on this node.',
    'The node will not accept new tasks until you activate it.',
  ])
})

test('predicts no downtime for a timer, and starts no extra run', () => {
  const context = createContext({
    services: byId([serviceOf('report', { restartDelayMs: 3_600_000 })]),
    tasks: [taskOf('report.1', 'node3', { state: 'ready', desiredState: 'ready', phase: 'starting' })],
  })
  expect(planOf(context)).toMatchObject({ moves: [{ placed: 1 }], scaleUps: [], notScaled: [] })
  expect(previewLines({ ...context, node: nodeOf('node3', { availability: 'drain' }) })).toEqual([
    'Nothing will change. node3 is already drained.',
  ])
})

test('lists the task count and eligible nodes of each service', () => {
  const context = createContext({
    services: byId([
      serviceOf('web', {
        ...replicated(3),
        ...requirementsOf({ Placement: { Constraints: ['node.role==worker'] } }),
      }),
      serviceOf('agent', { mode: { kind: 'global' } }),
    ]),
    tasks: [
      taskOf('web.1', 'node3'),
      taskOf('web.2', 'node3'),
      taskOf('agent.node3', 'node3', { slot: null }),
    ],
  })
  expect(drain(context).places).toEqual([
    { service: 'agent', tasks: 1, fate: 'ends', to: [], note: 'Global service: one task per node.' },
    { service: 'web', tasks: 2, fate: 'moves', to: ['node2'], note: '' },
  ])
  expect(previewLines(context)).toContain(
    '1 global task will stop. agent: global services run one task per node, so their tasks do not move.',
  )
})

test('cannot place a task if no other ready node meets its constraints', () => {
  const context = webWithTemplate({ Placement: { Constraints: ['node.hostname==node3'] } })
  expect(previewLines(context)[0]).toBe(
    'web: no other node can run its task. No other available node satisfies the placement constraints: node.hostname==node3.',
  )
  expect(drain(context).places?.[0]).toMatchObject({ fate: 'nowhere', to: [] })
})

test.each([
  ['paused', byId([nodeOf('node1', { availability: 'pause' }), nodeOf('node3')])],
  ['down', byId([nodeOf('node1', { state: 'down' }), nodeOf('node3')])],
  ['absent', byId([nodeOf('node3')])],
])('cannot place a task if the other nodes are %s', (_, nodes) => {
  expect(unplacedReason(createContext({ nodes }))).toBe('No other node is ready and active.')
})

test('subtracts reserved memory and reports the shortfall', () => {
  const nodes = byId([
    nodeOf('node1', { memoryBytes: 4 * 2 ** 30 }),
    nodeOf('node2', { memoryBytes: 2 ** 30 }),
    nodeOf('node3'),
  ])
  const reserving = (gib: number) =>
    requirementsOf({ Resources: { Reservations: { MemoryBytes: gib * 2 ** 30 } } })
  const context = createContext({
    nodes,
    services: byId([serviceOf('web', reserving(2)), serviceOf('db', reserving(3))]),
    tasks: [taskOf('web.1', 'node3'), taskOf('db.1', 'node1')],
  })
  expect(unplacedReason(context)).toBe(
    'node1 has 1 GiB of memory free, but web reserves 2 GiB; node2 has 1 GiB of memory free, but web reserves 2 GiB.',
  )
})

test('checks reserved CPUs, except on nodes that report no CPU count', () => {
  const six = { Resources: { Reservations: { NanoCPUs: 6e9 } } }
  expect(unplacedReason(webWithTemplate(six))).toMatch(/^node1 has 4 cores free, but web reserves 6/)
  const unreported = byId([nodeOf('node1', { nanoCpus: 0 }), nodeOf('node3')])
  expect(planOf(webWithTemplate(six, { nodes: unreported })).moves[0]?.placed).toBe(1)
})

test('counts the reservations of tasks placed earlier in the plan', () => {
  const half = requirementsOf({ Resources: { Reservations: { NanoCPUs: 3e9 } } })
  const context = createContext({
    services: byId([serviceOf('web', { ...replicated(3), ...half })]),
    tasks: ['web.1', 'web.2', 'web.3'].map((name) => taskOf(name, 'node3')),
  })
  expect(planOf(context).moves[0]).toMatchObject({ tasks: 3, placed: 2 })
  expect(previewLines(context)[0]).toBe('2 tasks will move. web (2)')
  expect(previewLines(context)[1]).toMatch(
    /^web: no other node can run 1 of 3 tasks\. node1 has 1 core free, but web reserves 3 cores/,
  )
  expect(drain(context).places?.[0]).toMatchObject({ fate: 'partly', to: ['node1', 'node2'] })
})

test('compares the generic resources of nodes with the reservations of tasks', () => {
  const gpus = (Value: number) =>
    requirementsOf({
      Resources: { Reservations: { GenericResources: [{ DiscreteResourceSpec: { Kind: 'gpu', Value } }] } },
    })
  const context = createContext({
    nodes: byId([nodeOf('node1', { generic: { gpu: 4 } }), nodeOf('node2'), nodeOf('node3')]),
    services: byId([serviceOf('web', gpus(2)), serviceOf('train', gpus(3))]),
  })
  expect(planOf(context).moves[0]?.to.map(({ hostname }) => hostname)).toEqual(['node1'])
  expect(unplacedReason({ ...context, tasks: [...context.tasks, taskOf('train.1', 'node1')] })).toBe(
    'node1 has 1 gpu free, but web reserves 2; node2 has no gpu free, but web reserves 2.',
  )
})

test('requires the log driver on nodes that report log plugins', () => {
  const withLogPlugin = (name: string) => ({ plugins: [{ type: 'Log', name }] })
  const nodes = byId([
    nodeOf('node1', withLogPlugin('json-file')),
    nodeOf('node2', withLogPlugin('loki:latest')),
    nodeOf('node4', { plugins: [{ type: 'Volume', name: 'local' }] }),
    nodeOf('node3'),
  ])
  const to = (Name: string) =>
    planOf(webWithTemplate({ LogDriver: { Name } }, { nodes })).moves[0]?.to.map(({ hostname }) => hostname)
  expect(to('loki')).toEqual(['node2', 'node4'])
  expect(to('none')).toEqual(['node1', 'node2', 'node4'])
})

test('excludes nodes on which any service already uses the host port', () => {
  const context = createContext({
    services: byId([serviceOf('web', { ports: hostPort }), serviceOf('other', { ports: hostPort })]),
    tasks: [taskOf('web.1', 'node3'), taskOf('other.1', 'node1')],
  })
  expect(planOf(context).moves[0]?.to.map(({ hostname }) => hostname)).toEqual(['node2'])
  const full = { ...context, tasks: [...context.tasks, taskOf('other.2', 'node2')] }
  expect(unplacedReason(full)).toBe('node1 already uses port 80/tcp; node2 already uses port 80/tcp.')
})

test('excludes nodes that have reached the maximum replicas per node', () => {
  const context = createContext({
    services: byId([
      serviceOf('web', { ...replicated(3), ...requirementsOf({ Placement: { MaxReplicas: 1 } }) }),
    ]),
    tasks: [taskOf('web.1', 'node3'), taskOf('web.2', 'node1'), taskOf('web.3', 'node2')],
  })
  expect(unplacedReason(context)).toMatch(/^node1 is at its maximum of 1 replica/)
})

test('excludes nodes with another architecture or without the volume plugin', () => {
  const arm = { Placement: { Platforms: [{ Architecture: 'arm64', OS: 'linux' }] } }
  expect(unplacedReason(webWithTemplate(arm))).toMatch(
    /^node1’s platform is linux\/x86_64, which the image does not support/,
  )
  const amd = { Placement: { Platforms: [{ Architecture: 'amd64', OS: 'linux' }] } }
  expect(unplacedReason(webWithTemplate(amd))).toBe('')
  const mount = {
    Type: 'volume',
    Source: 'data',
    Target: '/d',
    VolumeOptions: { DriverConfig: { Name: 'nfs-plugin' } },
  }
  const plugged = { ContainerSpec: { Image: 'web:1', Mounts: [mount] } }
  const nodes = byId([
    nodeOf('node1', { plugins: [{ type: 'Volume', name: 'local' }] }),
    nodeOf('node2', { plugins: [{ type: 'Volume', name: 'nfs-plugin:latest' }] }),
    nodeOf('node3'),
  ])
  const plan = planOf(webWithTemplate(plugged, { nodes }))
  expect(plan.moves[0]?.to.map(({ hostname }) => hostname)).toEqual(['node2'])
  expect(plan.moves[0]?.localVolumes).toEqual([])
})

test('lists the local volumes that stay behind', () => {
  const mount = { Type: 'volume', Source: 'cache', Target: '/c' }
  const context = webWithTemplate({ ContainerSpec: { Mounts: [mount] } })
  expect(previewLines(context)).toContain(
    'Local volumes will stay on node3. cache of web: the task will start with an empty volume on the new node.',
  )
  expect(drain(context).places?.[0]?.note).toBe('cache will stay on this node.')
})

test('does not predict an empty volume for a task that no other node can run', () => {
  const context = webWithTemplate({
    ContainerSpec: { Mounts: [{ Type: 'volume', Source: 'cache', Target: '/c' }] },
    Placement: { Constraints: ['node.hostname==node3'] },
  })
  const text = previewLines(context).join(' ')
  expect(text).toContain('no other node can run its task')
  expect(text).not.toMatch(/empty volume|briefly/)
})

test('names local volumes and host paths, but not shares or system paths', () => {
  const share = (type: string) => ({
    Type: 'volume',
    Source: `on-${type}`,
    Target: '/s',
    VolumeOptions: { DriverConfig: { Name: 'local', Options: { type, device: ':/srv' } } },
  })
  const bind = (Source: string, ReadOnly = false) => ({ Type: 'bind', Source, Target: Source, ReadOnly })
  const mounts = [
    ...['nfs', 'nfs4', 'cifs', 'ext4'].map(share),
    bind('/srv/pg'),
    bind('/etc/app', true),
    bind('/var/run/docker.sock'),
    bind('/proc'),
  ]
  const context = webWithTemplate({ ContainerSpec: { Mounts: mounts } })
  expect(previewLines(context).filter((line) => line.includes('node3.'))).toEqual([
    'Local volumes will stay on node3. on-ext4 of web: the task will start with an empty volume on the new node.',
  ])
  expect(drain(context).places?.[0]?.note).toBe('on-ext4 and /srv/pg will stay on this node.')
})

test('stops tasks with restart condition none, with or without scaling up first', () => {
  const context = createContext({ services: byId([serviceOf('web', { restart: 'none' })]) })
  for (const scaleUpFirst of [false, true]) {
    expect(previewLines(context, { scaleUpFirst })).toEqual([
      '1 task will stop and will not be restarted. The restart condition is “none” for web.',
      'The node will not accept new tasks until you activate it.',
    ])
  }
  expect(drain(context).places).toEqual([
    { service: 'web', tasks: 1, fate: 'ends', to: [], note: 'Will not be restarted.' },
  ])
})

test('waits for jobs to finish on the node', () => {
  const context = createContext({
    services: byId([
      serviceOf('backup', { mode: { kind: 'replicated-job', total: 3, concurrent: 1 } }),
      serviceOf('sweep', { mode: { kind: 'global-job' } }),
    ]),
    tasks: [taskOf('backup.0', 'node3'), taskOf('sweep.node3', 'node3', { slot: null })],
  })
  expect(previewLines(context)[0]).toBe(
    '2 job tasks will run to completion on this node. The drain will wait for backup and sweep. Swarm will stop sweep on this node as soon as another task of the same job finishes.',
  )
  expect(drain(context).places?.[0]).toEqual({
    service: 'backup',
    tasks: 1,
    fate: 'finishes',
    to: [],
    note: 'The drain will wait for this job to finish.',
  })
})

test('scales eligible services up first and shows the commands', () => {
  const context = createContext({
    services: byId([serviceOf('web'), serviceOf('api', replicated(2)), serviceOf('free', replicated(2))]),
    tasks: [
      taskOf('web.1', 'node3'),
      taskOf('api.1', 'node3'),
      taskOf('api.2', 'node3'),
      taskOf('free.1', 'node3'),
      taskOf('free.2', 'node1'),
    ],
  })
  expect(planOf(context).scaleUps.map(({ name, from, to }) => [name, from, to])).toEqual([
    ['api', 2, 3],
    ['web', 1, 2],
  ])
  expect(drain(context, { scaleUpFirst: true }).commands).toEqual([
    'docker node update --availability pause node3',
    'docker service scale api=3 web=2',
    'docker node update --availability drain node3',
    'docker service scale api=2 web=1',
  ])
  expect(previewLines(context, { scaleUpFirst: true })).toContain(
    'api and web will remain available. Each service will run an extra task on another node until the drain is complete.',
  )
})

test('does not scale up if a second task is unsafe or cannot be placed', () => {
  const volume = { ContainerSpec: { Image: 'x', Mounts: [{ Type: 'volume', Source: 'pg', Target: '/d' }] } }
  const readOnly = {
    ContainerSpec: { Image: 'x', Mounts: [{ Type: 'bind', Source: '/etc', Target: '/e', ReadOnly: true }] },
  }
  const context = createContext({
    services: byId([
      serviceOf('db', requirementsOf(volume)),
      serviceOf('edge', { ports: hostPort }),
      serviceOf('tied', requirementsOf({ Placement: { Constraints: ['node.hostname==node3'] } })),
      serviceOf('busy', { health: 'updating' }),
      serviceOf('reads', requirementsOf(readOnly)),
      serviceOf('job', { mode: { kind: 'replicated-job', total: 1, concurrent: 1 } }),
      serviceOf('once', { restart: 'none' }),
    ]),
    tasks: ['db', 'edge', 'tied', 'busy', 'reads', 'job', 'once'].map((name) => taskOf(`${name}.1`, 'node3')),
  })
  const plan = planOf(context)
  expect(plan.scaleUps.map(({ name }) => name)).toEqual(['reads'])
  expect(plan.notScaled.map(({ name, why: reason }) => `${name}: ${reason}`)).toEqual([
    'busy: its update is in progress',
    'db: two tasks would write to pg at once',
    'edge: it publishes 80/tcp in host mode',
    'once: its restart condition is “none”',
  ])
  expect(previewLines(context, { scaleUpFirst: true })).toContain(
    'db will still have brief downtime. The service cannot run a second task because two tasks would write to pg at once.',
  )
})

test('notes that the node is the last active one and stays a manager', () => {
  const nodes = byId([nodeOf('node1', { availability: 'drain' }), manager('node3')])
  expect(previewLines(createContext({ nodes }))).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^node3 is the last active node\./),
      expect.stringMatching(/^node3 will remain a manager\./),
    ]),
  )
})

test('only waits for the remaining tasks if the node is already set to drain', () => {
  const nodes = byId([nodeOf('node1'), nodeOf('node3', { availability: 'drain' })])
  expect(previewLines(createContext({ nodes, tasks: [] }))).toEqual([
    'Nothing will change. node3 is already drained.',
  ])
  expect(previewLines(createContext({ nodes }))).toEqual([
    '1 task is still on the node. node3 is already set to drain. Swarmdeck will wait until the node has no tasks.',
  ])
})

test('refuses if the availability changed since the user saw it', () => {
  expect(() => drain(createContext(), { from: 'pause' })).toThrow(
    expect.objectContaining({ code: 'engine.conflict', details: { was: 'pause', now: 'active' } }),
  )
})
