// Fakes the Docker API endpoints that swarm setup uses, for several servers that can join and leave swarms.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { readFilters } from '../../demo/http/filters.ts'
import { alreadyInSwarm, notManager } from '../../demo/http/swarmRoutes.ts'
import { DockerApiError } from '../../demo/dockerApiError.ts'
import { swarmSpec } from '../../demo/swarm/swarmState.ts'
import type { FakeResponse } from './fakeEngine.ts'
import { simulateMeshProbe, VIRTUAL_IP, type FakeMesh } from './fakeMesh.ts'
import { checkVersion } from './fakeSwarm.ts'
import type { ShellOptions } from '#core/hosts/host.ts'

export interface FakeNode {
  readonly id: string
  readonly machine: string
  role: 'manager' | 'worker'
  availability: string
  labels: Record<string, string>
  version: number
  /** If omitted, the node is treated as not recently updated. */
  updatedAt?: string
}
interface SharedSwarm {
  readonly id: string
  readonly labels: Record<string, string>
  readonly nodes: Map<string, FakeNode>
  readonly networks: Map<string, { id: string; spec: z.infer<typeof networkSpec> }>
  readonly services: Map<string, { id: string; spec: z.infer<typeof serviceSpec> }>
  readonly secrets: string[]
  version: number
  /** Empty if autolock is off. */
  unlockKey: string
}
export interface FakeMachine {
  readonly name: string
  readonly address: string
  state: 'inactive' | 'active' | 'pending' | 'error' | 'locked'
  nodeId: string | null
  swarm: SharedSwarm | null
  /** The swarm ID to assign when this server runs `swarm init`. Random by default. */
  newSwarmId?: string
  /** Simulates a power loss, so that neither SSH nor Docker responds. */
  dead: boolean
  /**
   * Overrides the response to the next matching request. If `after` is true, the request still takes effect.
   */
  fault: { readonly path: RegExp; readonly response: FakeResponse; readonly after?: boolean } | null
  /** The number of upcoming overlay network tests from this server that should fail. */
  overlayFailures: number
  /** Simulates a server that did not discover the other nodes when it joined, so all its overlay traffic fails. */
  isolated: boolean
  /** Loses large packets on overlay networks that have Docker's default MTU. */
  dropsFragments?: boolean
  /** Simulates the Docker bug that prevents a node from creating overlay networks. */
  lacksOverlays: boolean
  /** If omitted, the kernel has no IPVS. */
  mesh?: FakeMesh
  /** Returns the output of a shell script. */
  shell: (script: string, options: ShellOptions) => Promise<string>
}

const labelsOf = z.record(z.string(), z.string()).nullish()
const initSpec = z.object({
  AdvertiseAddr: z.string(),
  Spec: z.object({ Labels: labelsOf }),
  AutoLockManagers: z.boolean(),
})
const unlockSpec = z.object({ UnlockKey: z.string() })
const joinSpec = z.object({ RemoteAddrs: z.array(z.string()), JoinToken: z.string() })
const nodeSpec = z.object({ Role: z.enum(['manager', 'worker']), Availability: z.string(), Labels: labelsOf })
const networkSpec = z.looseObject({
  Name: z.string(),
  Labels: labelsOf,
  Attachable: z.boolean().nullish(),
  Options: labelsOf,
})
const serviceSpec = z.looseObject({
  Name: z.string(),
  Labels: labelsOf,
  TaskTemplate: z.looseObject({ Networks: z.array(z.object({ Target: z.string() })).nullish() }),
})
const taskFilters = z.object({
  service: z.array(z.string()).optional(),
  node: z.array(z.string()).optional(),
})
const execSpec = z.object({ Cmd: z.array(z.string()) })

/** Handles the API requests of all machines. */
export class MachinesApi {
  readonly machines = new Map<string, FakeMachine>()
  readonly #execs = new Map<string, string>()

  machine(name: string): FakeMachine {
    const machine = this.machines.get(name)
    if (machine === undefined) throw new Error(`no machine ${name}`)
    return machine
  }

  /** Returns the response body. Throws a `DockerApiError` if Docker would respond with an error. */
  respond(
    machine: FakeMachine,
    method: string,
    path: string,
    query: URLSearchParams,
    body: unknown,
  ): unknown {
    const [, resource, id, verb] = path.split('/')
    switch (`${method} /${resource ?? ''}`) {
      case 'GET /_ping':
        return 'OK'
      case 'GET /info':
        return this.#info(machine)
      case 'POST /swarm':
        if (id === 'init') {
          const { Spec, AutoLockManagers } = initSpec.parse(body)
          return this.init(machine, Spec.Labels ?? {}, AutoLockManagers, machine.newSwarmId)
        }
        if (id === 'update') return this.#updateSwarm(machine, query, body)
        if (id === 'unlock') return this.#unlock(machine, unlockSpec.parse(body).UnlockKey)
        if (id === 'join') return this.#join(machine, joinSpec.parse(body))
        if (id === 'leave') return this.#leave(machine, query.get('force') === '1')
        break
      case 'GET /swarm':
        if (id === 'unlockkey') return { UnlockKey: this.#swarm(machine).unlockKey }
        return {
          ID: this.#swarm(machine).id,
          Version: { Index: this.#swarm(machine).version },
          Spec: { EncryptionConfig: { AutoLockManagers: this.#swarm(machine).unlockKey !== '' } },
          JoinTokens: {
            Worker: `SWMTKN-1-${this.#swarm(machine).id}-w`,
            Manager: `SWMTKN-1-${this.#swarm(machine).id}-m`,
          },
        }
      case 'GET /nodes':
        return id === undefined
          ? [...this.#swarm(machine).nodes.values()].map((node) => this.#node(node))
          : this.#node(this.#nodeOf(machine, id))
      case 'POST /nodes':
        if (verb === 'update') return this.#updateNode(machine, id ?? '', query, nodeSpec.parse(body))
        break
      case 'DELETE /nodes': {
        const node = this.#nodeOf(machine, id ?? '')
        if (node.role === 'manager')
          throw new DockerApiError(400, 'node is a cluster manager and is a member of the raft cluster')
        this.#swarm(machine).nodes.delete(node.id)
        return {}
      }
      case 'GET /networks':
        return this.#networks(machine, id, query)
      case 'POST /networks': {
        if (machine.lacksOverlays)
          throw new DockerApiError(500, 'This node is not a swarm manager. Use "docker swarm init"')
        const spec = networkSpec.parse(body)
        const networkId = `net-${spec.Name}`
        this.#swarm(machine).networks.set(networkId, { id: networkId, spec })
        return { Id: networkId }
      }
      case 'DELETE /networks':
        this.#swarm(machine).networks.delete(id ?? '')
        return {}
      case 'GET /services':
        return id === undefined ? this.#services(machine, query) : this.#serviceEndpoint(machine, id)
      case 'POST /services': {
        const spec = serviceSpec.parse(body)
        if (machine.mesh?.lacksIngress && JSON.stringify(spec).includes('"ingress"'))
          throw new DockerApiError(400, 'service needs ingress network, but no ingress network is present')
        if ([...this.#swarm(machine).services.values()].some((each) => each.spec.Name === spec.Name)) {
          throw new DockerApiError(
            409,
            `rpc error: name conflicts with an existing object: service ${spec.Name} already exists`,
          )
        }
        this.#swarm(machine).services.set(`srv-${spec.Name}`, { id: `srv-${spec.Name}`, spec })
        return { ID: `srv-${spec.Name}` }
      }
      case 'DELETE /services':
        this.#swarm(machine).services.delete(id ?? '')
        return {}
      case 'GET /secrets':
        return this.#swarm(machine).secrets.map((Name) => ({ ID: `id-${Name}`, Spec: { Name } }))
      case 'GET /containers':
      case 'GET /configs':
        return []
      case 'GET /tasks':
        return this.#tasks(machine, query)
      case 'POST /containers': {
        const exec = randomUUID()
        this.#execs.set(exec, execSpec.parse(body).Cmd[2] ?? '')
        return { Id: exec }
      }
      case 'POST /exec':
        return this.#simulateOverlayProbe(machine, this.#execs.get(id ?? '') ?? '')
      case 'GET /exec':
        return { Running: false, ExitCode: 0 }
      default:
    }
    throw new DockerApiError(404, `${method} ${path} not found`)
  }

  #info({ name, state, nodeId, swarm, address }: FakeMachine): unknown {
    const node = nodeId === null ? undefined : swarm?.nodes.get(nodeId)
    const managers = [...(swarm?.nodes.values() ?? [])].filter(({ role }) => role === 'manager')
    // A locked engine reports no swarm details.
    if (state === 'locked') {
      return {
        ID: `engine of ${name}`,
        Name: name,
        Swarm: { NodeID: '', NodeAddr: address, LocalNodeState: state, ControlAvailable: false, Error: '' },
      }
    }
    return {
      ID: `engine of ${name}`,
      Name: name,
      SystemTime: new Date().toISOString(),
      Swarm: {
        NodeID: nodeId ?? '',
        NodeAddr: address,
        LocalNodeState: state,
        ControlAvailable: node?.role === 'manager',
        Error: state === 'error' ? 'half way' : '',
        RemoteManagers: managers.map(({ id, machine }) => ({
          NodeID: id,
          Addr: `${this.machine(machine).address}:2377`,
        })),
        ...(node?.role === 'manager' && swarm
          ? { Cluster: { ID: swarm.id, Spec: { Labels: swarm.labels } } }
          : {}),
      },
    }
  }

  #swarm({ swarm, nodeId, state }: FakeMachine): SharedSwarm {
    if (state === 'locked')
      throw new DockerApiError(503, 'Swarm is encrypted and needs to be unlocked before it can be used.')
    if (swarm === null || nodeId === null) throw notManager()
    if (swarm.nodes.get(nodeId)?.role !== 'manager') {
      throw new DockerApiError(
        503,
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state.",
      )
    }
    const managers = [...swarm.nodes.values()].filter(({ role }) => role === 'manager')
    const up = managers.filter((node) => this.#isUp(node))
    if (up.length <= managers.length / 2) {
      throw new DockerApiError(500, 'rpc error: code = Unknown desc = The swarm does not have a leader.')
    }
    return swarm
  }

  #isUp(node: FakeNode): boolean {
    const machine = this.machine(node.machine)
    return machine.nodeId === node.id && !machine.dead && machine.state === 'active'
  }

  #updateSwarm(machine: FakeMachine, query: URLSearchParams, body: unknown): unknown {
    const swarm = this.#swarm(machine)
    checkVersion(query, swarm.version)
    swarm.version += 1
    swarm.unlockKey = swarmSpec.parse(body).EncryptionConfig?.AutoLockManagers
      ? `SWMKEY-1-${machine.name}`
      : ''
    return {}
  }

  #unlock(machine: FakeMachine, key: string): unknown {
    if (machine.state !== 'locked') throw new DockerApiError(409, 'swarm is not locked')
    if (key !== machine.swarm?.unlockKey)
      throw new DockerApiError(400, 'swarm could not be unlocked: invalid key provided')
    machine.state = 'active'
    return {}
  }

  init(
    machine: FakeMachine,
    labels: Record<string, string>,
    autolock = false,
    id = randomUUID().replaceAll('-', ''),
  ): string {
    if (machine.state !== 'inactive') throw alreadyInSwarm()
    const unlockKey = autolock ? `SWMKEY-1-${id}` : ''
    machine.swarm = {
      id,
      labels,
      version: 1,
      unlockKey,
      nodes: new Map(),
      networks: new Map(),
      services: new Map(),
      secrets: [],
    }
    return this.#enter(machine, machine.swarm, 'manager')
  }

  #join(machine: FakeMachine, { JoinToken, RemoteAddrs }: z.infer<typeof joinSpec>): string {
    if (machine.state !== 'inactive') throw alreadyInSwarm()
    const manager = [...this.machines.values()].find(
      ({ address, dead, swarm }) => RemoteAddrs.includes(`${address}:2377`) && !dead && swarm !== null,
    )
    if (manager?.swarm === undefined || manager.swarm === null) {
      machine.state = 'pending'
      throw new DockerApiError(
        503,
        'Timeout was reached before node joined. The attempt to join the swarm will continue in the background.',
      )
    }
    if (!JoinToken.startsWith(`SWMTKN-1-${manager.swarm.id}-`)) {
      throw new DockerApiError(
        500,
        'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster',
      )
    }
    machine.swarm = manager.swarm
    this.#enter(machine, manager.swarm, JoinToken.endsWith('-m') ? 'manager' : 'worker')
    return ''
  }

  #enter(machine: FakeMachine, swarm: SharedSwarm, role: FakeNode['role']): string {
    const id = randomUUID().replaceAll('-', '').slice(0, 25)
    swarm.nodes.set(id, { id, machine: machine.name, role, availability: 'active', labels: {}, version: 1 })
    machine.state = 'active'
    machine.nodeId = id
    return id
  }

  #leave(machine: FakeMachine, force: boolean): unknown {
    if (machine.state === 'inactive') throw new DockerApiError(503, 'This node is not part of a swarm')
    const node = machine.nodeId === null ? undefined : machine.swarm?.nodes.get(machine.nodeId)
    if (node?.role === 'manager' && !force)
      throw new DockerApiError(503, 'You are participating as a manager')
    machine.state = 'inactive'
    machine.nodeId = null
    machine.swarm = null
    return {}
  }

  #nodeOf(machine: FakeMachine, id: string): FakeNode {
    const node = this.#swarm(machine).nodes.get(id)
    if (node === undefined) throw new DockerApiError(404, `node ${id} not found`)
    return node
  }

  #node(node: FakeNode): unknown {
    // An interrupted join leaves behind a node that has no description.
    if (node.machine === '') {
      return {
        ID: node.id,
        Version: { Index: node.version },
        Spec: { Role: node.role, Availability: node.availability },
        Description: { Platform: {}, Resources: {}, Engine: {} },
        Status: { State: 'unknown' },
      }
    }
    const up = this.#isUp(node)
    const { address } = this.machine(node.machine)
    return {
      ID: node.id,
      Version: { Index: node.version },
      UpdatedAt: node.updatedAt ?? '',
      Spec: { Role: node.role, Availability: node.availability, Labels: node.labels },
      Description: { Hostname: node.machine },
      Status: { State: up ? 'ready' : 'down', Addr: address },
      ...(node.role === 'manager'
        ? { ManagerStatus: { Reachability: up ? 'reachable' : 'unreachable', Addr: `${address}:2377` } }
        : {}),
    }
  }

  #updateNode(
    machine: FakeMachine,
    id: string,
    query: URLSearchParams,
    spec: z.infer<typeof nodeSpec>,
  ): unknown {
    const node = this.#nodeOf(machine, id)
    checkVersion(query, node.version)
    node.role = spec.Role
    node.availability = spec.Availability
    node.labels = spec.Labels ?? {}
    node.version += 1
    return {}
  }

  /** As in Docker, a worker lists only the networks that it uses. In this fake, that is just `ingress`. */
  #networks(machine: FakeMachine, id: string | undefined, query: URLSearchParams): unknown {
    const isManager = machine.swarm?.nodes.get(machine.nodeId ?? '')?.role === 'manager'
    const created = isManager ? [...this.#swarm(machine).networks.values()] : []
    const ingressSpec = {
      Name: 'ingress',
      Labels: {},
      Ingress: true,
      Peers: machine.lacksOverlays ? null : [{}],
    }
    const ingress = machine.mesh?.lacksIngress ? [] : [{ id: 'net-ingress', spec: ingressSpec }]
    const all = [...ingress, ...created].map(({ id: networkId, spec }) => ({
      Id: networkId,
      Driver: 'overlay',
      ...spec,
    }))
    if (id === undefined) return all.filter(({ Labels }) => matchesLabels(query, Labels))
    const found = all.find((network) => network.Id === id || network.Name === id)
    if (found === undefined) throw new DockerApiError(404, `network ${id} not found`)
    return found
  }

  #services(machine: FakeMachine, query: URLSearchParams): unknown {
    const { services, nodes } = this.#swarm(machine)
    const tasks = [...nodes.values()].filter(
      (node) => node.availability === 'active' && this.#isUp(node),
    ).length
    return [...services.values()]
      .filter(({ spec }) => matchesLabels(query, spec.Labels))
      .map(({ id, spec }) => ({
        ID: id,
        Spec: spec,
        ServiceStatus: { RunningTasks: tasks, DesiredTasks: tasks },
      }))
  }

  #serviceEndpoint(machine: FakeMachine, name: string): unknown {
    const service = this.#swarm(machine).services.get(`srv-${name}`)
    if (service === undefined) throw new DockerApiError(404, `service ${name} not found`)
    const NetworkID = service.spec.TaskTemplate.Networks?.[0]?.Target
    return { ID: service.id, Endpoint: { VirtualIPs: [{ NetworkID, Addr: `${VIRTUAL_IP}/24` }] } }
  }

  #tasks(machine: FakeMachine, query: URLSearchParams): unknown {
    const { nodes, services } = this.#swarm(machine)
    const filters = taskFilters.parse(JSON.parse(query.get('filters') ?? '{}'))
    // This fake has no scheduler, so filtering tasks by node always returns an empty list.
    if (filters.node !== undefined) return []
    const serviceId = filters.service?.[0] ?? ''
    const network = services.get(serviceId)?.spec.TaskTemplate.Networks?.[0]?.Target ?? ''
    return [...nodes.values()]
      .filter((node) => this.#isUp(node))
      .map((node, index) => ({
        ID: `task-${node.id}`,
        ServiceID: serviceId,
        NodeID: node.id,
        DesiredState: 'running',
        Status: { State: 'running', Err: '', ContainerStatus: { ContainerID: `container-${node.id}` } },
        NetworksAttachments: [{ Network: { ID: network }, Addresses: [`10.1.0.${index + 1}/24`] }],
      }))
  }

  #simulateOverlayProbe(machine: FakeMachine, script: string): string {
    if (script.includes(VIRTUAL_IP)) return simulateMeshProbe(machine, script)
    const fails = machine.isolated || machine.overlayFailures > 0
    machine.overlayFailures = Math.max(0, machine.overlayFailures - 1)
    const up = [...(machine.swarm?.nodes.values() ?? [])].filter((node) => this.#isUp(node))
    const isIsolated = (address = ''): boolean =>
      this.machine(up[Number(address.split('.').at(-1)) - 1]?.machine ?? '').isolated
    const hasLowerMtu = JSON.stringify([...(machine.swarm?.networks.values() ?? [])]).includes('driver.mtu')
    const received = machine.dropsFragments === true && !hasLowerMtu ? 'small' : 'whole'
    return [...script.matchAll(/^try (\S+) &$/gm)]
      .map(([, address]) => `overlay ${address} ${fails || isIsolated(address) ? 'nothing' : received}\r\n`)
      .join('')
  }
}

const matchesLabels = (query: URLSearchParams, labels: z.infer<typeof labelsOf>): boolean =>
  readFilters(query.get('filters'), ['label', 'driver', 'scope', 'name']).labels('label', labels ?? {})
