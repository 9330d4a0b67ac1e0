// Model fixtures with defaults, so that a test specifies only the relevant fields.
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import * as base from '../shared/samples.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import {
  countStates,
  emptyClusterState,
  selectRetainedTasks,
  type ClusterState,
} from '#core/state/clusterState.ts'
import { serviceHealthOf } from '#core/state/health/serviceHealth.ts'
import { taskPhaseOf } from '#core/state/taskPhase.ts'

const at = '2026-01-31T10:00:00.000000000Z'

export const connected = {
  state: 'connected',
  since: at,
  via: 'socket',
  latencyMs: 1,
  engineVersion: '20.10.24',
  apiVersion: '1.41',
} as const

/** The hostname defaults to the ID. If the `manager` field is set, the role defaults to manager. */
export function sampleNode(overrides: Partial<SwarmNode> = {}): SwarmNode {
  const id = overrides.id ?? 'node1'
  return base.sampleNode({ id, hostname: id, role: overrides.manager ? 'manager' : 'worker', ...overrides })
}

export const sampleManager = (id: string, reachable = true, leader = false): SwarmNode =>
  sampleNode({
    id,
    role: 'manager',
    manager: { leader, reachability: reachable ? 'reachable' : 'unreachable', address: '10.0.0.1:2377' },
  })

/** The ID defaults to the name, and the health is derived from the replica counts. */
export function sampleService(overrides: Partial<Service> = {}): Service {
  const service = base.sampleService({
    id: overrides.name ?? 'web',
    image: 'web:1.0',
    mode: { kind: 'replicated', replicas: overrides.desired ?? 1 },
    running: 1,
    desired: 1,
    // By default, missing replicas count as overdue rather than as still starting.
    overdue: Math.max(0, (overrides.desired ?? 1) - (overrides.running ?? 1)),
    ...overrides,
  })
  return { ...service, health: overrides.health ?? serviceHealthOf(service) }
}

/** The phase is derived from the current and desired state. */
export function sampleTask(overrides: Partial<Task> = {}): Task {
  const task = base.sampleTask({
    id: 'task1',
    serviceId: 'web',
    nodeId: 'node1',
    image: 'web:1.0',
    since: at,
    createdAt: at,
    ...overrides,
  })
  return { ...task, phase: taskPhaseOf(task.state, task.desiredState) }
}

export const sampleInfo: NonNullable<ClusterState['info']> = {
  swarmId: 's1',
  createdAt: '2026-01-31T10:00:00Z',
  engineVersion: '20.10.24',
  apiVersion: '1.41',
  nodeId: 'n1',
  nodeName: 'node1',
  nodeAddress: '10.0.0.11',
  managers: 1,
  nodes: 3,
  operatingSystem: 'Debian',
  autolock: false,
  defaultAddressPool: [],
  subnetSize: 24,
  dataPathPort: 4789,
  taskHistory: 5,
  clockAhead: 0,
}

/** A synced cluster state with these objects. */
export function sampleState(objects: {
  nodes?: readonly SwarmNode[]
  services?: readonly Service[]
  tasks?: readonly Task[]
  networks?: readonly Network[]
}): ClusterState {
  const byId = <T extends { readonly id: string }>(list: readonly T[] = []): Map<string, T> =>
    new Map(list.map((each) => [each.id, each]))
  const tasks = objects.tasks ?? []
  const byService = Map.groupBy(tasks, (task) => task.serviceId)
  return {
    ...emptyClusterState(connected),
    synced: true,
    asOf: '2026-01-31T10:00:00.000Z',
    nodes: byId(objects.nodes),
    services: byId(objects.services),
    networks: byId(objects.networks),
    tasks: byId([...byService.values()].flatMap((serviceTasks) => selectRetainedTasks(serviceTasks))),
    taskStates: new Map([...byService].map(([id, serviceTasks]) => [id, countStates(serviceTasks)])),
  }
}
