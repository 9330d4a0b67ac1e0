// A fake Docker daemon that stores swarm objects. It does not schedule tasks, so a test can hold the swarm in
// any intermediate state.
// Use the demo engine if tasks should start and stop automatically.
import { z } from 'zod'
import { readFilters } from '../../demo/http/filters.ts'
import { isTrue } from '../../demo/http/readRoutes.ts'
import { alreadyInSwarm, needsManager, notManager } from '../../demo/http/swarmRoutes.ts'
import { nodeSpec, serviceSpec } from '../../demo/swarmObjectSchemas.ts'
import { rpcError } from '../../demo/dockerApiError.ts'
import { checkNodeRemoval, checkNodeSpec } from '../../demo/swarm/nodes.ts'
import { swarmSpec } from '../../demo/swarm/swarmState.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { emptyClusterState, type ClusterState } from '#core/state/clusterState.ts'
import { normalizeNode } from '#core/state/records/nodeRecord.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { connected } from '../state/samples.ts'
import { errorResponse, FakeEngine, type FakeRequest, type FakeResponse } from './fakeEngine.ts'
import {
  managerNode,
  nextUnlockKey,
  startingSpec,
  tokens,
  unlockKey,
  type RawNodeObject,
  type RawServiceObject,
  type RawTaskObject,
} from './swarmObjects.ts'

export interface FakeSwarmOptions extends Partial<Omit<FakeSwarm, 'nodes' | 'services'>> {
  readonly nodes?: readonly RawNodeObject[]
  /** The node whose ID and address this Engine reports. The default is node1. */
  readonly localNode?: string
  readonly services?: readonly RawServiceObject[]
}

const ingress = { Id: 'ingress1', Name: 'ingress', Driver: 'overlay', Scope: 'swarm', Ingress: true }
const placeholders = (length: number) => Array.from({ length }, (_, index) => ({ ID: `${index}` }))

/** A fake Docker Engine that acts as node1. Tests may change any field at any time. */
export class FakeSwarm extends FakeEngine {
  state: 'inactive' | 'pending' | 'active' | 'error' | 'locked' = 'active'
  manager = true
  error = ''
  liveRestore = false
  version = 10
  spec: Record<string, unknown> = startingSpec()
  unlockKey = ''
  /** Whether the engine has joined the overlay networks. */
  overlays = true
  containers = 0
  secrets = 0
  tasks: readonly RawTaskObject[] = []
  /** Called after a node or service is updated or removed. */
  onChange: () => void = () => {}
  readonly nodes: Map<string, RawNodeObject>
  readonly services: Map<string, RawServiceObject>
  readonly tools: StepTools
  readonly #nodeId: string
  readonly #address: string

  constructor({
    nodes = [managerNode('node1')],
    services = [],
    localNode = 'node1',
    ...fields
  }: FakeSwarmOptions) {
    super((request) => this.#route(request))
    Object.assign(this, fields)
    this.nodes = new Map(nodes.map((node) => [node.ID, node]))
    this.services = new Map(services.map((service) => [service.ID, service]))
    const local = this.#findNode(localNode) ?? managerNode(localNode)
    this.#nodeId = local.ID
    this.#address = local.Status.Addr
    this.tools = { engine: async () => this.engine, state: () => this.#readState() }
  }

  #readState(): ClusterState {
    return {
      ...emptyClusterState(connected),
      synced: true,
      nodes: new Map([...this.nodes].map(([id, node]) => [id, normalizeNode(node)])),
      services: new Map([...this.services].map(([id, service]) => [id, normalizeService(service)])),
    }
  }

  get #isManager(): boolean {
    return this.state === 'active' && this.manager
  }

  #route(request: FakeRequest): FakeResponse | undefined {
    const { method, path, query, body } = request
    if (!this.#isManager && (needsManager(path) || path.startsWith('/networks'))) throw notManager()
    switch (`${method} ${path}`) {
      case 'GET /info':
        return { body: this.#info() }
      case 'GET /containers/json':
        return { body: placeholders(this.containers) }
      case 'GET /secrets':
        return { body: placeholders(this.secrets) }
      case 'GET /configs':
        return { body: [] }
      case 'GET /networks':
        return { body: [ingress] }
      case `GET /networks/${ingress.Id}`:
        return { body: { ...ingress, Peers: this.overlays ? [{ Name: 'node1' }] : null } }
      case 'GET /nodes':
        return { body: [...this.nodes.values()] }
      case 'GET /services':
        return { body: [...this.services.values()] }
      case 'GET /tasks':
        return { body: this.#listTasks(query) }
      case 'GET /swarm':
        return { body: this.#inspectSwarm() }
      case 'GET /swarm/unlockkey':
        return { body: { UnlockKey: this.unlockKey } }
      case 'POST /swarm/init':
      case 'POST /swarm/join':
        if (this.state !== 'inactive') throw alreadyInSwarm()
        this.state = 'active'
        this.manager = path === '/swarm/init'
        return { body: this.manager ? this.#nodeId : '' }
      case 'POST /swarm/leave':
        if (this.state === 'inactive') return errorResponse(503, 'This node is not part of a swarm')
        this.state = 'inactive'
        return { body: '' }
      case 'POST /swarm/unlock':
        if (z.object({ UnlockKey: z.string() }).parse(body).UnlockKey !== this.unlockKey)
          return errorResponse(401, 'swarm could not be unlocked: invalid key provided')
        this.state = 'active'
        this.manager = true
        return { body: '' }
      case 'POST /swarm/update':
        checkVersion(query, this.version)
        this.version += 1
        this.spec = z.looseObject({}).parse(body)
        if (isTrue(query.get('rotateManagerUnlockKey'))) this.unlockKey = nextUnlockKey
        else if (swarmSpec.parse(body).EncryptionConfig?.AutoLockManagers) this.unlockKey ||= unlockKey
        else this.unlockKey = ''
        return { body: '' }
      default:
        return this.#routeObject(request)
    }
  }

  #routeObject({ method, path, query, body }: FakeRequest): FakeResponse | undefined {
    const [, kind, id = '', verb] = path.split('/')
    const node = kind === 'nodes' ? this.#findNode(id) : undefined
    const object = kind === 'services' ? this.services.get(id) : node
    if (object === undefined) return undefined
    if (method === 'GET' && verb === undefined) return { body: object }
    if (method === 'DELETE' && verb === undefined) {
      if (node) checkNodeRemoval(node, isTrue(query.get('force')))
      const objects = node ? this.nodes : this.services
      objects.delete(object.ID)
    } else if (method === 'POST' && verb === 'update') {
      if (node) checkNodeSpec(nodeSpec.parse(body))
      else serviceSpec.parse(body)
      checkVersion(query, object.Version.Index)
      // Docker replaces the whole spec, so fields that the client leaves out are lost.
      Object.assign(object, { Spec: body, Version: { Index: object.Version.Index + 1 } })
    } else return undefined
    this.onChange()
    return { body: {} }
  }

  #findNode(idOrName: string): RawNodeObject | undefined {
    return (
      this.nodes.get(idOrName) ??
      [...this.nodes.values()].find((node) => node.Description.Hostname === idOrName)
    )
  }

  #listTasks(query: URLSearchParams): RawTaskObject[] {
    // The `_up-to-date` filter is accepted but ignored, because the fake tasks have no spec to compare.
    const filters = readFilters(query.get('filters'), [
      'service',
      'name',
      'node',
      'desired-state',
      '_up-to-date',
    ])
    return this.tasks.filter(
      (task) =>
        filters.some('service', (id) => id === task.ServiceID) &&
        filters.some('name', (prefix) =>
          `${this.services.get(task.ServiceID ?? '')?.Spec.Name}.`.startsWith(prefix),
        ) &&
        filters.some('node', (id) => id === task.NodeID) &&
        filters.some('desired-state', (state) => state === task.DesiredState),
    )
  }

  #info(): object {
    const isMember = this.state !== 'inactive'
    return {
      Name: 'node1',
      SystemTime: new Date().toISOString(),
      LiveRestoreEnabled: this.liveRestore,
      ContainersRunning: this.containers,
      Swarm: {
        NodeID: this.state === 'active' ? this.#nodeId : '',
        NodeAddr: isMember ? this.#address : '',
        LocalNodeState: this.state,
        ControlAvailable: this.#isManager || (this.state === 'pending' && this.manager),
        Error: this.error,
        RemoteManagers: isMember ? [{ NodeID: this.#nodeId, Addr: `${this.#address}:2377` }] : null,
        ...(this.#isManager && { Cluster: { ID: 'swarm1' } }),
      },
    }
  }

  #inspectSwarm(): object {
    return {
      ID: 'swarm1',
      Version: { Index: this.version },
      Spec: this.spec,
      TLSInfo: { TrustRoot: 'root', CertIssuerPublicKey: 'issuer' },
      RootRotationInProgress: false,
      JoinTokens: tokens,
    }
  }
}

export const fakeSwarm = (options: FakeSwarmOptions = {}): Promise<FakeSwarm> =>
  new FakeSwarm(options).listen()

export function checkVersion(query: URLSearchParams, current: number): void {
  if (query.get('version') !== String(current)) throw rpcError(500, 'Unknown', 'update out of sequence')
}
