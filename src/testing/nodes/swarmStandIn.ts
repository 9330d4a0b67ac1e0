// A small swarm behind a real HTTP server, for tests of what is sent and what follows: nodes, services and tasks as the
// engine gives them, with versions. It does only what it is told, nothing by itself.
import { z } from 'zod'
import type { Engine } from '../../main/core/docker/engine.ts'
import { connected } from '../state/samples.ts'
import { emptyClusterState, type ClusterState } from '../../main/core/state/clusterState.ts'
import { standInEngine, type Answer, type EngineStandIn, type Recorded } from '../docker/engineStandIn.ts'
import type { StepTools } from '../../main/core/actions/accepted.ts'

export interface RawNodeObject {
  ID: string
  Version: { Index: number }
  UpdatedAt?: string
  Spec: { Role: string; Availability: string; Labels: Record<string, string>; [more: string]: unknown }
  Description: { Hostname: string }
  Status: { State: string; Addr: string }
  ManagerStatus?: { Leader?: boolean; Reachability: string; Addr: string }
}
export interface RawServiceObject {
  ID: string
  Version: { Index: number }
  Spec: {
    Name: string
    Mode: { Replicated: { Replicas: number } }
    TaskTemplate: { ForceUpdate?: number; [more: string]: unknown }
    [more: string]: unknown
  }
}
interface RawTaskObject {
  ID: string
  Version: { Index: number }
  ServiceID: string
  NodeID: string
  Slot: number
  DesiredState: string
  Status: { State: string; Timestamp: string }
  CreatedAt: string
}

export interface SwarmStandIn extends EngineStandIn {
  readonly nodes: Map<string, RawNodeObject>
  readonly services: Map<string, RawServiceObject>
  tasks: RawTaskObject[]
  /** Asked before anything else; what it answers is sent. */
  before: (request: Recorded) => Answer | undefined | void
  /** Called after each change that was taken. */
  after: (request: Recorded) => void
  readonly tools: StepTools
  /** The changes that were sent, as in `POST /nodes/id-node3/update`. */
  changes(): string[]
}

const filtersOf = z.record(z.string(), z.array(z.string()))
const at = '2026-01-01T10:00:00Z'

export const rawNode = (hostname: string, manager: 'leader' | 'manager' | null = null): RawNodeObject => ({
  ID: `id-${hostname}`,
  Version: { Index: 5 },
  Spec: {
    Role: manager === null ? 'worker' : 'manager',
    Availability: 'active',
    Labels: { kept: 'yes' },
    Name: 'unread',
  },
  Description: { Hostname: hostname },
  Status: { State: 'ready', Addr: `10.0.0.${hostname.slice(-1)}` },
  ...(manager === null
    ? {}
    : {
        ManagerStatus: {
          Leader: manager === 'leader',
          Reachability: 'reachable',
          Addr: `10.0.0.${hostname.slice(-1)}:2377`,
        },
      }),
})

export const rawService = (name: string, replicas: number): RawServiceObject => ({
  ID: `id-${name}`,
  Version: { Index: 5 },
  Spec: {
    Name: name,
    Mode: { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Future: [1] },
    UpdateConfig: { Parallelism: 1, Monitor: 1 },
  },
})

export const rawTask = (service: string, slot: number, node: string, state = 'running'): RawTaskObject => ({
  ID: `${service}-${slot}-${node}`,
  Version: { Index: 1 },
  ServiceID: `id-${service}`,
  NodeID: `id-${node}`,
  Slot: slot,
  DesiredState: 'running',
  Status: { State: state, Timestamp: at },
  CreatedAt: at,
})

export async function swarmStandIn(
  nodes: readonly RawNodeObject[],
  services: readonly RawServiceObject[] = [],
  tasks: readonly RawTaskObject[] = [],
): Promise<SwarmStandIn> {
  const held = {
    nodes: new Map(nodes.map((each) => [each.ID, each])),
    services: new Map(services.map((each) => [each.ID, each])),
  }
  const inner = await standInEngine((request) => swarm.before(request) ?? answer(request))
  const engine = (): Promise<Engine> => Promise.resolve(inner.engine)
  const state: ClusterState = { ...emptyClusterState(connected), synced: true }
  const swarm: SwarmStandIn = {
    ...inner,
    ...held,
    tasks: [...tasks],
    before: () => undefined,
    after: () => {},
    tools: { engine, state: () => state },
    changes: () =>
      inner.requests.filter(({ method }) => method !== 'GET').map(({ method, path }) => `${method} ${path}`),
  }
  return swarm

  function answer(request: Recorded): Answer | undefined {
    const { method, path, query, body } = request
    const [, kind = '', id = '', verb] = path.split('/')
    if (path === '/info') {
      return {
        body: {
          Name: 'node1',
          SystemTime: new Date().toISOString(),
          Swarm: { NodeID: 'id-node1', LocalNodeState: 'active', ControlAvailable: true },
        },
      }
    }
    if (path === '/nodes') return { body: [...held.nodes.values()] }
    if (path === '/services') return { body: [...held.services.values()] }
    if (path === '/tasks') return { body: tasksFor(query) }
    const objects = kind === 'nodes' ? held.nodes : kind === 'services' ? held.services : null
    const found = [...(objects?.values() ?? [])].find(
      (each) => each.ID === id || ('Description' in each && each.Description.Hostname === id),
    )
    if (objects === null || found === undefined) return undefined
    if (method === 'DELETE') {
      objects.delete(found.ID)
      swarm.after(request)
      return { body: '' }
    }
    if (verb !== 'update') return { body: found }
    if (Number(query.get('version')) !== found.Version.Index) {
      return { status: 500, body: { message: 'rpc error: code = Unknown desc = update out of sequence' } }
    }
    found.Version.Index += 1
    Object.assign(found.Spec, body)
    swarm.after(request)
    return { body: {} }
  }

  function tasksFor(query: URLSearchParams): RawTaskObject[] {
    const filters = filtersOf.parse(JSON.parse(query.get('filters') ?? '{}'))
    const wants = (key: string, value: string): boolean => filters[key]?.includes(value) ?? true
    return swarm.tasks.filter(
      (task) =>
        wants('service', task.ServiceID) &&
        wants('node', task.NodeID) &&
        wants('desired-state', task.DesiredState),
    )
  }
}
