import { expect, test } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { serviceDraft } from '#shared/services/serviceSpec.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { byId, nodeOf as node, serviceOf, taskOf as task } from '#testing/services/swarmFixtures.ts'
import { availabilityPreview, type NodeContext } from '../nodes/drain/availabilityPreview.ts'
import { eligibleNodes, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { createPreview } from './createService.ts'
import { AppError } from '#shared/errors.ts'
import { editPreview } from './editService.ts'
import { labelsPreview } from '../nodes/labelsPreview.ts'
import { removePreview } from './removeService.ts'
import { scalePreview } from './scale.ts'
import { withFileChange } from '../stacks/fileSync/syncStackFile.ts'
import type { ServiceContext } from './servicePreviewContext.ts'
import { imagePreview } from './changeImage.ts'
import { restartPreview } from './restart.ts'
import { rollbackPreview } from './rollBack.ts'

const service = (name: string, overrides: Partial<Service> = {}): Service =>
  serviceOf(name, { mode: { kind: 'replicated', replicas: 3 }, running: 3, desired: 3, ...overrides })

const spec = (overrides: Record<string, unknown> = {}, template: Record<string, unknown> = {}) =>
  rawSpec.parse({
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: 'web:1' }, ...template },
    Mode: { Replicated: { Replicas: 3 } },
    ...overrides,
  })
function createContext(
  overrides: Partial<ServiceContext> & {
    spec?: ReturnType<typeof spec>
    previous?: ReturnType<typeof spec>
  } = {},
): ServiceContext {
  const subject = overrides.service ?? service('web')
  const tasks = overrides.tasks ?? [task('web.1', 'node1'), task('web.2', 'node2'), task('web.3', 'node1')]
  return {
    service: subject,
    raw: {
      ID: subject.id,
      Version: { Index: 1 },
      Spec: overrides.spec ?? spec(),
      PreviousSpec: overrides.previous ?? null,
    },
    tasks,
    nodes: overrides.nodes ?? byId([node('node1'), node('node2')]),
    services: overrides.services ?? byId([subject]),
    clusterTasks: overrides.clusterTasks ?? tasks.map((each) => ({ ...each, serviceId: subject.id })),
  }
}
const parsed = <K extends ActionInput['kind']>(input: Extract<ActionInput, { kind: K }>) =>
  action.parse(input)
function scale(replicas: number, fixture = createContext(), from?: number) {
  const action = parsed({
    kind: 'service.scale',
    service: 'web',
    replicas,
    ...(from === undefined ? {} : { from }),
  })
  if (action.kind !== 'service.scale') throw new Error('not a scale')
  return scalePreview(action, fixture)
}
const texts = ({ consequences }: { consequences: ReadonlyArray<{ text: string }> }) =>
  consequences.map(({ text }) => text)

test('scaling down shows how many tasks stop, where they run and how to undo it', () => {
  const result = scale(1)
  expect(result).toMatchObject({
    title: 'Scale web from 3 to 1?',
    destructive: true,
    note: 'Can be undone by scaling back to 3.',
  })
  expect(texts(result)).toEqual(['2 of 3 tasks will stop.', '1 task will keep running.'])
  expect(result.consequences[0]?.detail).toContain('web.1 on node1, web.2 on node2 and web.3 on node1')
})

test('scaling to zero warns that the service and its ports become unavailable', () => {
  const ports = [{ published: 8080, target: 80, protocol: 'tcp', mode: 'ingress' }] as const
  const result = scale(0, createContext({ service: service('web', { ports: [...ports] }) }))
  expect(result.consequences[0]).toMatchObject({
    tone: 'bad',
    text: 'The service will become unavailable.',
    detail: 'It will stop responding on 8080/tcp.',
  })
  expect(texts(result)[1]).toBe('3 tasks will stop.')
})

test('scaling a single task to zero uses the singular', () => {
  const result = scale(0, createContext({ tasks: [task('web.1', 'node1')] }))
  expect(texts(result)[1]).toBe('1 task will stop.')
})

test('scaling up lists the eligible nodes and the reserved resources', () => {
  const limited = spec(
    {},
    {
      Resources: { Reservations: { NanoCPUs: 5e8, MemoryBytes: 64 * 1024 ** 2 } },
      Placement: { Constraints: ['node.hostname==node2'] },
    },
  )
  const result = scale(5, createContext({ spec: limited }))
  expect(result.destructive).toBe(false)
  expect(texts(result)).toEqual([
    '2 more tasks will start.',
    'The new tasks can be scheduled: 1 of 2 nodes has capacity (node.hostname==node2).',
  ])
  expect(result.consequences[0]?.detail).toBe('Together, the new tasks will reserve 1 core and 128 MiB.')
})

test('scaling up shows how many tasks fit in the free capacity', () => {
  const half = spec({}, { Resources: { Reservations: { MemoryBytes: 512 * 1024 ** 2 } } })
  const small = byId([node('node1', { memoryBytes: 1024 ** 3 }), node('node2', { memoryBytes: 1024 ** 3 })])
  const result = scale(9, createContext({ spec: half, nodes: small }))
  expect(result.consequences[1]).toMatchObject({ tone: 'warn', text: '2 tasks cannot be scheduled.' })
  expect(result.consequences[1]?.detail).toMatch(
    /^There is capacity for only 4 more tasks\. node1 has 0 B of memory free/,
  )
})

test('scaling up warns about unavailable nodes, host-mode ports and per-node limits', () => {
  const nowhere = createContext({
    nodes: byId([node('node1', { availability: 'drain' }), node('node2', { state: 'down' })]),
  })
  expect(texts(scale(4, nowhere))[1]).toBe('No node can run the new tasks right now.')
  const ports: Service['ports'] = [{ published: 80, target: 80, protocol: 'tcp', mode: 'host' }]
  expect(texts(scale(4, createContext({ service: service('web', { ports }) })))[1]).toBe(
    '1 task cannot be scheduled.',
  )
  expect(texts(scale(5, createContext({ spec: spec({}, { Placement: { MaxReplicas: 2 } }) })))[1]).toBe(
    '1 task cannot be scheduled.',
  )
})

test('scaling to the same count is a no-op; a stale count and a global service are rejected', () => {
  expect(scale(3)).toMatchObject({ title: 'web is already scaled to 3', note: null })
  expect(() => scale(5, createContext(), 2)).toThrow(
    expect.objectContaining({ code: 'engine.conflict', details: { was: 2, now: 3 } }),
  )
  expect(() => scale(5, createContext({ spec: spec({ Mode: { Global: {} } }) }))).toThrow(
    expect.objectContaining({ code: 'input.invalid', field: 'replicas' }),
  )
})

test('an update shows the restart count, pace, estimated duration and failure action', () => {
  const action = parsed({ kind: 'service.image', service: 'web', image: 'web:2' })
  if (action.kind !== 'service.image') throw new Error('not an image')
  const slow = spec({
    UpdateConfig: { Parallelism: 1, Delay: 60e9, FailureAction: 'rollback', Order: 'start-first' },
  })
  const result = imagePreview(action, createContext({ spec: slow }))
  expect(result).toMatchObject({ title: 'Update web to web:2?', note: 'To undo, roll back the service.' })
  expect(texts(result)).toEqual([
    '3 tasks will restart, one at a time; about 2 min.',
    'If new tasks fail, Docker will roll back automatically.',
    'The service currently runs web:1.',
    expect.stringContaining('If docker.io accepts this computer’s credentials'),
  ])
  expect(result.consequences[0]?.detail).toMatch(/will start before the old one stops/)
})

test('an update to the same tag does not promise a restart', () => {
  const action = parsed({ kind: 'service.image', service: 'web', image: 'web:1', newest: 'build' })
  if (action.kind !== 'service.image') throw new Error('not an image')
  const pinned = spec({ TaskTemplate: { ContainerSpec: { Image: `web:1@sha256:${'a'.repeat(64)}` } } })
  const tones = (preview: ReturnType<typeof imagePreview>) => preview.consequences.map(({ tone }) => tone)
  expect(tones(imagePreview(action, createContext({ spec: pinned })))).not.toContain('busy')
  // Adding a digest to the image restarts the service.
  expect(tones(imagePreview(action, createContext()))).toContain('busy')
})

test('notes that the service’s credentials do not go to a different registry', () => {
  const action = parsed({ kind: 'service.image', service: 'web', image: 'ghcr.io/shop/web:2' })
  if (action.kind !== 'service.image') throw new Error('not an image')
  expect(JSON.stringify(imagePreview(action, createContext()))).toContain(
    'only to its current registry, docker.io',
  )
  expect(texts(imagePreview({ ...action, withRegistryAuth: true }, createContext())).join()).not.toMatch(
    /without credentials/,
  )
})

test('a pending task does not hide downtime, and a service that is down gets no such warning', () => {
  const pending = { ...task('web.1', 'node1'), id: 'new', phase: 'pending' } as const
  const preview = (...tasks: ServiceContext['tasks']) =>
    texts(restartPreview(createContext({ tasks }))).join()
  expect(preview(task('web.1', 'node1'), pending)).toMatch(/1 task will restart.*unavailable/)
  expect(preview(pending)).not.toContain('unavailable')
})

test.each([
  ['complete', 'The service will run again now.'],
  ['failed', '1 task will restart; about 10 s.'],
] as const)('a restart runs a migration again whose task is %s', (state, text) => {
  const context = createContext({})
  const tasks = context.tasks
    .slice(0, 1)
    .map((each) => ({ ...each, state, phase: state, desiredState: 'shutdown' as const }))
  const service = { ...context.service, restart: 'on-failure' as const, ports: [] }
  expect(texts(restartPreview({ ...context, service, tasks }))[0]).toBe(text)
})

test('warns about downtime if all tasks stop at once', () => {
  const all = spec({ UpdateConfig: { Parallelism: 0, FailureAction: 'continue' } })
  expect(texts(restartPreview(createContext({ spec: all })))).toEqual([
    '3 tasks will restart, all at once; about 10 s.',
    'The service will be unavailable during the update.',
    'If new tasks fail, the update will continue anyway.',
  ])
  expect(texts(restartPreview(createContext({ tasks: [] })))).toEqual([
    'No tasks are running, so nothing will restart.',
  ])
})

test('a rollback shows current and resulting values, and masks possible secrets', () => {
  const previous = spec(
    { Mode: { Replicated: { Replicas: 2 } } },
    { ContainerSpec: { Image: 'web:0', Env: ['TOKEN=hunter1', 'GONE=1'] } },
  )
  const current = spec(
    { Labels: { a: 'b' } },
    { ContainerSpec: { Image: 'web:1', Env: ['TOKEN=hunter2', 'ADDED=1'] } },
  )
  const result = rollbackPreview(createContext({ spec: current, previous }))
  expect(result.settings?.changed.map(({ name, now, after }) => [name, now, after])).toEqual([
    ['image', 'web:1', 'web:0'],
    ['replicas', '3', '2'],
    ['environment.GONE', null, '1'],
    ['environment.TOKEN', '••••••', 'another value'],
    ['deploy.labels.a', 'b', null],
    ['environment.ADDED', '1', null],
  ])
  expect(JSON.stringify(result)).not.toMatch(/hunter/)
  expect(() => rollbackPreview(createContext())).toThrow(
    expect.objectContaining({ code: 'input.invalid', field: 'service' }),
  )
})

test('a rollback of the replicas restarts no tasks', () => {
  const previous = spec({ Mode: { Replicated: { Replicas: 2 } } })
  const text = texts(rollbackPreview(createContext({ previous }))).join()
  expect(text).toMatch(/^1 .*will stop/)
  expect(text).not.toContain('restart')
})

test('warns about a rollback to a version with 0 replicas', () => {
  const stopped = spec({ Mode: { Replicated: { Replicas: 0 } } })
  const result = rollbackPreview(createContext({ previous: stopped }))
  expect(result).toMatchObject({
    destructive: true,
    consequences: [{ tone: 'bad', text: 'The service will become unavailable.' }],
  })
})

test('a removal requires typing the name, and lists what is removed and what is kept', () => {
  const mounts = [{ Type: 'volume', Source: 'db-data', Target: '/data' }]
  const subject = service('web', {
    stack: 'shop',
    ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'ingress' }],
  })
  const result = removePreview(
    createContext({
      service: subject,
      spec: spec({}, { ContainerSpec: { Image: 'web:1', Mounts: mounts } }),
    }),
  )
  expect(result).toMatchObject({ typedName: 'web', destructive: true, note: 'Cannot be undone.' })
  expect(result.intro).toContain('3 tasks will stop')
  expect(texts(result)).toEqual([
    'Current tasks: web.1 on node1, web.2 on node2 and web.3 on node1.',
    'Port 80/tcp will close.',
    'The service’s previous configuration will also be removed.',
    'The service belongs to the stack shop.',
    'The volume db-data will be kept, including the data.',
  ])
})

test('creating warns about a name conflict, a missing network and insufficient capacity', () => {
  const state = {
    nodes: byId([node('node1'), node('node2')]),
    services: byId([
      service('web', { ports: [{ published: 80, target: 80, protocol: 'tcp', mode: 'ingress' }] }),
    ]),
    networks: new Map(),
  }
  const draft = serviceDraft.parse({
    name: 'web',
    image: 'nginx',
    mode: { kind: 'replicated', replicas: 5 },
    ports: [{ published: 80, target: 80 }],
    networks: ['back'],
    maxPerNode: 2,
  })
  expect(texts(createPreview(draft, state))).toEqual([
    'A service named web already exists.',
    '5 tasks will start.',
    'Only 4 of 5 tasks can be scheduled.',
    'There is no network named back in the swarm.',
    'Image nginx:latest.',
  ])
})

function createNodeContext(overrides: Partial<NodeContext> = {}): NodeContext {
  const nodes =
    overrides.nodes ??
    byId([
      node('node1', { role: 'manager', manager: { leader: true, reachability: 'reachable', address: '' } }),
      node('node2'),
      node('node3'),
    ])
  return {
    node: nodes.get('id-node3') ?? node('node3'),
    tasks: [],
    nodes,
    services: byId([service('web'), service('db'), service('agent', { mode: { kind: 'global' } })]),
    ...overrides,
  }
}
const set = (availability: 'active' | 'pause', fixture = createNodeContext()) =>
  availabilityPreview({ availability }, fixture)

test('pausing a node keeps its tasks, and activating it does not move tasks back', () => {
  expect(texts(set('pause', createNodeContext({ tasks: [task('web.1', 'node3')] })))).toEqual([
    'node3 will stop accepting new tasks.',
    '1 task will keep running on the node.',
  ])
  expect(texts(set('active'))).toEqual(['Nothing will change.'])
  const paused = byId([node('node1'), node('node3', { availability: 'pause' })])
  expect(texts(set('active', createNodeContext({ nodes: paused })))).toEqual([
    'node3 will accept new tasks.',
    'Tasks that moved to other nodes will not move back automatically.',
  ])
})

test('a node label change lists the services whose placement is affected', () => {
  const rule = ['node.labels.disk==ssd']
  const services = byId([
    service('db', { constraints: rule }),
    service('bulk', { constraints: ['node.labels.disk!=ssd'] }),
    service('agent', { constraints: ['node.labels.disk==hdd'], mode: { kind: 'global' } }),
    service('free'),
  ])
  const subject = node('node3', { labels: { disk: 'ssd', rack: '1' } })
  const result = labelsPreview(
    { disk: 'hdd', zone: 'a' },
    { node: subject, tasks: [task('db.1', 'node3')], services },
  )
  expect(result.destructive).toBe(true)
  expect(texts(result)).toEqual([
    'Adds zone=a.',
    'Changes disk=ssd to disk=hdd.',
    'Removes rack=1.',
    'db will lose 1 task on this node.',
    'bulk will be able to run on this node.',
    'agent will start a task on this node.',
  ])
  expect(texts(labelsPreview({ ...subject.labels, x: '1' }, { node: subject, tasks: [], services }))).toEqual(
    ['Adds x=1.', 'No service depends on these labels.'],
  )
  expect(texts(labelsPreview(subject.labels, { node: subject, tasks: [], services }))).toEqual([
    'Nothing will change.',
  ])
})

test('evaluates constraints the same way as SwarmKit', () => {
  const subject = node('node1', { role: 'manager', labels: { Zone: 'West' }, engineLabels: { gpu: 'yes' } })
  const all = [
    'node.role == manager',
    'node.labels.Zone==west',
    'engine.labels.gpu==yes',
    'node.platform.arch==amd64',
    'node.platform.os==linux',
    'node.hostname!=node2',
  ]
  expect(meetsConstraints(subject, all)).toBe(true)
  expect(meetsConstraints(subject, ['node.labels.zone==west'])).toBe(false)
  expect(meetsConstraints(subject, ['node.labels.none!=x'])).toBe(true)
  expect(meetsConstraints(subject, ['node.ip==10.0.0.0/8'])).toBe(true)
  expect(
    eligibleNodes([subject, node('node2', { state: 'down' }), node('node3', { availability: 'pause' })], []),
  ).toEqual([subject])
})

test('label and replica edits restart nothing, and placement edits move only tasks on ineligible nodes', () => {
  const edit = (changes: readonly unknown[], fixture = createContext()) => {
    const request = action.parse({ kind: 'service.edit', service: 'web', changes })
    if (request.kind !== 'service.edit') throw new Error('not an edit')
    return editPreview(request, fixture, { networks: [], secrets: [], configs: [] })
  }
  const label = { field: 'labels', name: 'team', to: 'blue' }
  const quiet = edit([label, { field: 'replicas', to: 4 }])
  expect(quiet.settings).toMatchObject({
    headline: 'No tasks will restart',
    detail: expect.stringContaining('2 fields will change.'),
  })
  expect(texts(quiet)).toContain('1 more task will start.')
  const restarting = edit([label, { field: 'env', name: 'DB_PASSWORD', to: 'hush' }])
  expect(restarting.settings?.headline).toBe('2 fields will change; 3 tasks will restart one at a time')
  expect(JSON.stringify(restarting)).not.toContain('hush')
  const placed = edit([{ field: 'constraints', to: ['node.hostname==node1'] }])
  expect(placed.settings?.headline).toBe('1 field will change; 1 task will move')
})

test('a service change shows whether the next stack deploy would revert it', () => {
  const preview = scalePreview({ kind: 'service.scale', service: 'web', replicas: 4 }, createContext())
  const file = { path: 'shop.yml', now: 'replicas: 3', after: 'replicas: 4' }
  const kept = withFileChange(preview, { stackFile: true }, 'shop', file)
  expect(texts(kept).at(-1)).toBe('The next deploy of the stack will keep this change.')
  expect(kept.stackFile).toEqual(file)
  const lost = withFileChange(preview, {}, 'shop', file)
  expect(lost.consequences.at(-2)).toMatchObject({
    tone: 'warn',
    text: 'The next deploy of shop will revert this change.',
  })
  expect(lost.stackFile).toEqual(file)
  const error = new AppError('stack.fileUnchanged', 'shop was not deployed from here.')
  const unknown = withFileChange(preview, { stackFile: true }, 'shop', error)
  expect(unknown.consequences.at(-1)?.detail).toMatch(/^shop was not deployed from here\./)
  expect(unknown).not.toHaveProperty('stackFile')
})
