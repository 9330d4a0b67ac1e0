// Uses real responses from a three-node swarm on Engine 20.10, and variants from newer and older versions.
import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { network } from '#shared/model/swarm/network.ts'
import { swarmNode } from '#shared/model/swarm/node.ts'
import { service } from '#shared/model/swarm/service.ts'
import { task } from '#shared/model/swarm/task.ts'
import { clusterInfo, swarmEvent } from '#shared/state/cluster.ts'
import { checkManager, normalizeClusterInfo } from './clusterRecord.ts'
import { normalizeEvent } from './eventRecord.ts'
import events from '#testing/data/engine/events.json' with { type: 'json' }
import info from '#testing/data/engine/info.json' with { type: 'json' }
import networks from '#testing/data/engine/networks.json' with { type: 'json' }
import nodes from '#testing/data/engine/nodes.json' with { type: 'json' }
import services from '#testing/data/engine/services.json' with { type: 'json' }
import swarm from '#testing/data/engine/swarm.json' with { type: 'json' }
import tasks from '#testing/data/engine/tasks.json' with { type: 'json' }
import { normalizeNetwork } from './networkRecord.ts'
import { normalizeNode } from './nodeRecord.ts'
import { normalizeService, getServiceFingerprint } from './serviceRecord.ts'
import { normalizeTask } from './taskRecord.ts'

const byName = (name: string) => {
  const raw = services.find((each) => each.Spec.Name === name)
  return normalizeService(raw)
}
const models = services.map(normalizeService)
const names = {
  service: (id: string) => models.find((each) => each.id === id),
  nodeName: (id: string) => nodes.find((each) => each.ID === id)?.Description.Hostname,
}
const tasksOf = (name: string) =>
  tasks
    .map((raw) => normalizeTask(raw, names))
    .filter((each) => each !== null)
    .filter((each) => each.serviceId === byName(name).id)
const codeOf = (act: () => unknown): string => {
  try {
    act()
  } catch (error) {
    return error instanceof AppError ? error.code : String(error)
  }
  return 'nothing'
}

describe('every captured response', () => {
  it('parses into a valid model', () => {
    for (const raw of nodes) swarmNode.parse(normalizeNode(raw))
    for (const raw of services) service.parse(normalizeService(raw))
    for (const raw of tasks) task.parse(normalizeTask(raw, names))
    for (const raw of networks) network.parse(normalizeNetwork(raw))
    for (const raw of events) swarmEvent.parse(normalizeEvent(raw))
    clusterInfo.parse(normalizeClusterInfo(info, swarm, '1.41', Date.now()))
  })
})

describe('a service', () => {
  it('has its mode, counts, host port and stack', () => {
    expect(byName('read_web')).toMatchObject({
      stack: 'readst',
      mode: { kind: 'replicated', replicas: 3 },
      desired: 3,
      ports: [{ published: null, target: 80, protocol: 'tcp', mode: 'host' }],
    })
    expect(byName('read_web').networks).toHaveLength(1)
    expect(byName('read_con').constraints).toEqual(['node.labels.disk==ssd'])
  })

  it('has its placement requirements and spread preferences', () => {
    expect(byName('read_gen').needs).toMatchObject({ generic: { gpu: 2 }, platforms: ['linux/amd64'] })
    const Preferences = [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }]
    const TaskTemplate = { Placement: { Preferences }, LogDriver: { Name: 'loki' } }
    expect(normalizeService({ ID: 's', Spec: { TaskTemplate } })).toMatchObject({
      spreadOver: ['node.labels.zone'],
      needs: { plugins: [{ type: 'Log', name: 'loki' }] },
    })
  })

  it('is complete if it is a finished job, regardless of DesiredTasks', () => {
    expect(byName('read_job')).toMatchObject({
      mode: { kind: 'replicated-job', total: 3, concurrent: 2 },
      health: 'complete',
      desired: 0,
      completed: 3,
    })
    expect(byName('read_gjob')).toMatchObject({ mode: { kind: 'global-job' }, health: 'complete' })
  })

  it('is stopped if it is scaled to 0', () => expect(byName('read_zero').health).toBe('stopped'))

  it('reads its update and whether it can be rolled back', () => {
    const raw = services.find((each) => each.Spec.Name === 'read_web')
    const update = {
      State: 'rollback_paused',
      Message: 'rollback paused',
      StartedAt: '2026-01-01T00:00:00Z',
      CompletedAt: '0001-01-01T00:00:00Z',
    }
    const read = normalizeService({ ...raw, UpdateStatus: update, PreviousSpec: { Name: 'read_web' } })
    expect(read).toMatchObject({
      health: 'paused',
      canRollBack: true,
      update: { state: 'rollback_paused', startedAt: '2026-01-01T00:00:00Z', completedAt: null },
    })
  })

  it('needs only the required fields, and tolerates unknown values', () => {
    const bare = {
      ID: 's1',
      Spec: { Name: 'x', TaskTemplate: { Runtime: 'wasm' } },
      UpdateStatus: { State: 'new' },
    }
    expect(normalizeService(bare)).toMatchObject({
      image: '',
      mode: { kind: 'replicated', replicas: 1 },
      running: 0,
      update: { state: 'none' },
      labels: {},
    })
    const uncounted = { ID: 's1', Spec: { Name: 'x', Mode: { Replicated: {} } } }
    expect(normalizeService(uncounted).mode).toEqual({ kind: 'replicated', replicas: 1 })
  })

  it('has a fingerprint of its version and task counts', () => {
    const raw = { ID: 's1', Version: { Index: 7 }, ServiceStatus: { RunningTasks: 1, DesiredTasks: 2 } }
    expect(getServiceFingerprint(raw)).toEqual({ id: 's1', mark: '7/1/2/0' })
    expect(getServiceFingerprint({ ID: 's1' }).mark).toBe('0/0/0/0')
  })

  it('is rejected if it is invalid', () => {
    expect(codeOf(() => normalizeService({ Spec: {} }))).toBe('engine.failed')
    expect(codeOf(() => normalizeService('nonsense'))).toBe('engine.failed')
  })
})

describe('a task', () => {
  it('is named after its service and slot, or after its node in a global service', () => {
    expect(tasksOf('read_web').every((each) => /^read_web\.[123]$/.test(each.name))).toBe(true)
    const global = tasksOf('read_global').map((each) => each.name)
    expect(global.sort()).toEqual(['read_global.node1', 'read_global.node2', 'read_global.node3'])
  })

  it('gets slot 0 if it belongs to a job and Docker omits the slot', () => {
    expect(tasksOf('read_job').map((each) => each.slot)).toContain(0)
  })

  it('keeps the exit code and the original Docker error', () => {
    expect(tasksOf('read_crash').find((each) => each.phase === 'failed')).toMatchObject({
      error: 'task: non-zero exit (3)',
      exitCode: 3,
    })
    expect(tasksOf('read_con')[0]).toMatchObject({
      phase: 'pending',
      nodeId: null,
      containerId: null,
      exitCode: null,
      error: 'no suitable node (scheduling constraints not satisfied on 3 nodes)',
    })
  })

  it('is parsed even with generic resources and no status', () => {
    const raw = {
      ID: 't1',
      ServiceID: byName('read_web').id,
      DesiredState: 'running',
      GenericResources: [{ DiscreteResourceSpec: { Kind: 'gpu', Value: 2 } }],
    }
    expect(normalizeTask(raw, names)).toMatchObject({ state: 'new', phase: 'pending', name: 'read_web' })
  })

  it('belongs to no service if it only attaches a standalone container to a network', () => {
    expect(normalizeTask({ ID: 't1', DesiredState: 'running' }, names)).toBeNull()
  })
})

describe('a node', () => {
  it('has its role and host details', () => {
    const [first] = nodes.map(normalizeNode).filter((each) => each.role === 'manager')
    expect(first).toMatchObject({
      hostname: 'node1',
      state: 'ready',
      os: 'linux',
      manager: { leader: true, reachability: 'reachable' },
    })
    expect(first?.plugins).toContainEqual({ type: 'Network', name: 'overlay' })
  })

  it('counts each named generic resource as one unit', () => {
    const named = (Value: string) => ({ NamedResourceSpec: { Kind: 'gpu', Value } })
    const GenericResources = [
      named('UUID1'),
      named('UUID2'),
      { DiscreteResourceSpec: { Kind: 'ssd', Value: 3 } },
    ]
    const raw = { ID: 'n1', Spec: {}, Description: { Resources: { GenericResources } } }
    expect(normalizeNode(raw).generic).toEqual({ gpu: 2, ssd: 3 })
  })

  it('has no description until it first reports to a manager', () => {
    expect(normalizeNode({ ID: 'n1', Spec: { Role: 'worker', Availability: 'active' } })).toMatchObject({
      hostname: '',
      state: 'unknown',
      manager: null,
      nanoCpus: 0,
    })
  })
})

describe('a network', () => {
  it('has its scope, subnets and stack', () => {
    expect(networks.map(normalizeNetwork).find((each) => each.name === 'read_net')).toMatchObject({
      scope: 'swarm',
      driver: 'overlay',
      attachable: true,
      encrypted: false,
      subnets: ['10.0.1.0/24'],
      stack: 'readst',
    })
  })

  it('is encrypted if the option is present, even if it is empty', () => {
    expect(normalizeNetwork({ Id: 'n', Name: 'n', Options: { encrypted: '' } }).encrypted).toBe(true)
  })
})

describe('an event', () => {
  it('does not name a built image', () => {
    const Attributes = { name: 'web', 'image.new': '127.0.0.1:47271/shop_build@sha256:abc' }
    const event = normalizeEvent({
      Type: 'service',
      Action: 'update',
      Actor: { ID: 's', Attributes },
      time: 1,
    })
    expect(event.text).toBe('image set to another build')
  })

  const descriptions = events.map(normalizeEvent).map(({ type, text, tone }) => `${type} ${text} (${tone})`)
  it.each([
    'service image set to registry.lab:5000/web:2.0 (busy)',
    'service update started (busy)',
    'service scaled from 2 to 3 (busy)',
    'service rollback started, image set to registry.lab:5000/web:1.0 (warn)',
    'service created (ok)',
    'service removed (idle)',
    'node paused (accepts no new tasks) (hold)',
    'node set to active (ok)',
    'node updated (idle)',
    'secret created (ok)',
    'config removed (idle)',
    'network created (ok)',
  ])('%s', (expected) => expect(descriptions).toContain(expected))

  it('describes a down node and an unreachable manager', () => {
    const event = (attributes: object) =>
      normalizeEvent({ Type: 'node', Action: 'update', Actor: { ID: 'n1', Attributes: attributes } })
    expect(event({ name: 'node3', 'state.new': 'down', 'state.old': 'ready' })).toMatchObject({
      text: 'is down',
      tone: 'bad',
      actorName: 'node3',
    })
    expect(event({ 'reachability.new': 'unreachable', 'role.new': 'manager' }).text).toBe(
      'promoted to manager, is unreachable as a manager',
    )
  })

  it('has a time and a unique id', () => {
    const ids = new Set(events.map((raw) => normalizeEvent(raw).id))
    expect(ids.size).toBe(events.length)
    expect(normalizeEvent({ Type: 'service', Action: 'create', time: 1700000000 }).at).toBe(
      '2023-11-14T22:13:20.000Z',
    )
  })
})

describe('the cluster', () => {
  const swarmState = (overrides: object) => ({ ...info, Swarm: { ...info.Swarm, ...overrides } })
  it('is read from a manager', () => {
    expect(() => checkManager(info)).not.toThrow()
    expect(normalizeClusterInfo(info, swarm, '1.41', Date.now())).toMatchObject({
      nodeName: 'node1',
      managers: 1,
      nodes: 3,
      subnetSize: 24,
      dataPathPort: 4789,
      taskHistory: 5,
      autolock: false,
      defaultAddressPool: [],
    })
  })

  it('reports clock skew above the tolerance', () => {
    const readAt = Date.parse('2026-01-31T10:00:00Z')
    const ahead = (SystemTime: string): number =>
      normalizeClusterInfo({ ...info, SystemTime }, swarm, '1.41', readAt).clockAhead
    expect(
      ['2026-01-31T10:00:03.1Z', '2026-01-31T10:10:01.9Z', '2026-01-31T09:50:00Z', ''].map(ahead),
    ).toEqual([0, 600, -600, 0])
  })

  it.each([
    ['swarm.none', { LocalNodeState: 'inactive' }],
    ['swarm.locked', { LocalNodeState: 'locked' }],
    ['swarm.notManager', { ControlAvailable: false }],
    ['swarm.noQuorum', { Error: 'rpc error: code = Unknown desc = The swarm does not have a leader.' }],
    ['swarm.noQuorum', { LocalNodeState: 'pending', Error: 'context deadline exceeded' }],
    ['engine.failed', { LocalNodeState: 'error', Error: 'x509: certificate has expired' }],
  ])('is %s', (code, overrides) => expect(codeOf(() => checkManager(swarmState(overrides)))).toBe(code))

  it('names the managers to connect to if the node is a worker', () => {
    const worker = swarmState({ ControlAvailable: false, RemoteManagers: [{ Addr: '10.77.0.11:2377' }] })
    expect(() => checkManager(worker)).toThrow(/managed by 10\.77\.0\.11:2377/)
  })
})
