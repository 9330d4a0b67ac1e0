// For tests: an engine in a swarm, or in none, that answers what actions on the swarm ask, in the engine's own words.
import { z } from 'zod'
import { standInEngine, type Answer, type EngineStandIn, type Recorded } from '../docker/engineStandIn.ts'

export const tokens = {
  Worker: 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-2qbr4ca7gvgxxt7tuc625zz3e',
  Manager: 'SWMTKN-1-0c913qln9zk116q6ai05mqwvcac0rp0s4ij2nddmd67745utsh-djidw54vjpzfder8pfxngytk1',
}
export const unlockKey = 'SWMKEY-1-4gHABWD08PVbjtncWifJVww+JTQm6aMA/XTbfkKgezg'
export const nextUnlockKey = 'SWMKEY-1-YwJ7uMPaCUHcYkHrwqEuvhMfNIlBDZTwKSCbr+sfR3c'

const whole = z.record(z.string(), z.unknown())

/** What the engine holds; tests change it under way. */
export interface SwarmScene {
  state: 'inactive' | 'pending' | 'active' | 'error' | 'locked'
  manager: boolean
  /** The engine's reason for its state. */
  error: string
  liveRestore: boolean
  version: number
  spec: Record<string, unknown>
  unlockKey: string
  /** Whether it has its part in overlay networks. */
  overlays: boolean
  nodes: unknown[]
  containers: number
  secrets: number
  /** Answers a request in place of the usual. */
  instead: (request: Recorded) => Answer | undefined | Promise<Answer | undefined>
}

export const startingSpec = () => ({
  Name: 'default',
  Labels: { 'x-unknown': '1' },
  Orchestration: { TaskHistoryRetentionLimit: 5, FutureField: [1, null] },
  Raft: { SnapshotInterval: 10_000, KeepOldSnapshots: 0, ElectionTick: 10, HeartbeatTick: 1 },
  Dispatcher: { HeartbeatPeriod: 5e9, AlsoNew: true },
  CAConfig: { NodeCertExpiry: 7776e12 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
  SomethingNew: 'stays',
})

export const managerNode = (id: string, ready = true) => ({
  ID: id,
  Version: { Index: 1 },
  Spec: { Role: 'manager', Availability: 'active', Labels: {} },
  Description: { Hostname: id },
  Status: { State: ready ? 'ready' : 'down', Addr: '10.0.0.11' },
  ManagerStatus: { Reachability: ready ? 'reachable' : 'unreachable', Addr: '10.0.0.11:2377' },
})
export const workerNode = (id: string) => ({
  ...managerNode(id),
  Spec: { Role: 'worker', Availability: 'active', Labels: {} },
  ManagerStatus: null,
})

const mesh = { Id: 'ingress1', Name: 'ingress', Driver: 'overlay', Scope: 'swarm', Ingress: true }

const refused = (status: number, message: string): Answer => ({ status, body: { message } })
const notManager = refused(
  503,
  'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
)
const inSwarm = refused(
  503,
  'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
)

export interface SwarmStandIn extends EngineStandIn {
  readonly scene: SwarmScene
  /** The bodies of all updates, in order. */
  sent(path: string): Recorded[]
}

export async function swarmStandIn(given: Partial<SwarmScene> = {}): Promise<SwarmStandIn> {
  const scene: SwarmScene = {
    state: 'active',
    manager: true,
    error: '',
    liveRestore: false,
    version: 10,
    spec: startingSpec(),
    unlockKey: '',
    overlays: true,
    nodes: [managerNode('node1')],
    containers: 0,
    secrets: 0,
    instead: () => undefined,
    ...given,
  }
  const standIn = await standInEngine(
    async (request) => (await scene.instead(request)) ?? usual(scene, request),
  )
  return {
    ...standIn,
    scene,
    sent: (path) => standIn.requests.filter((each) => each.method === 'POST' && each.path === path),
  }
}

function usual(scene: SwarmScene, { method, path, query, body }: Recorded): Answer | undefined {
  if (method === 'POST') return posted(scene, path, query, body)
  const list = (count: number): Answer => ({
    body: Array.from({ length: count }, (_, at) => ({ ID: `${at}` })),
  })
  if (path === '/info') return { body: info(scene) }
  if (path === '/containers/json') return list(scene.containers)
  if (scene.state !== 'active' || !scene.manager) return notManager
  switch (path) {
    case '/swarm':
      return { body: swarm(scene) }
    case '/swarm/unlockkey':
      return { body: { UnlockKey: scene.unlockKey } }
    case '/networks':
      return { body: [mesh] }
    case `/networks/${mesh.Id}`:
      return { body: { ...mesh, Peers: scene.overlays ? [{ Name: 'node1' }] : null } }
    case '/nodes':
      return { body: scene.nodes }
    case '/nodes/node1':
      return { body: scene.nodes[0] }
    case '/secrets':
      return list(scene.secrets)
    case '/configs':
      return list(0)
    default:
      return undefined
  }
}

function posted(scene: SwarmScene, path: string, query: URLSearchParams, body: unknown): Answer | undefined {
  switch (path) {
    case '/swarm/init':
      if (scene.state !== 'inactive') return inSwarm
      Object.assign(scene, { state: 'active', manager: true })
      return { body: 'node1' }
    case '/swarm/join':
      if (scene.state !== 'inactive') return inSwarm
      Object.assign(scene, { state: 'active', manager: false })
      return { body: '' }
    case '/swarm/leave':
      if (scene.state === 'inactive') return refused(503, 'This node is not part of a swarm')
      scene.state = 'inactive'
      return { body: '' }
    case '/swarm/unlock':
      if (whole.parse(body)['UnlockKey'] !== scene.unlockKey) {
        return refused(401, 'swarm could not be unlocked: invalid key provided')
      }
      Object.assign(scene, { state: 'active', manager: true })
      return { body: '' }
    case '/swarm/update':
      if (Number(query.get('version')) !== scene.version) {
        return refused(500, 'rpc error: code = Unknown desc = update out of sequence')
      }
      scene.version += 1
      scene.spec = whole.parse(body)
      if (query.get('rotateManagerUnlockKey') === 'true') scene.unlockKey = nextUnlockKey
      else if (isAutolocked(scene)) scene.unlockKey ||= unlockKey
      else scene.unlockKey = ''
      return { body: '' }
    default:
      return undefined
  }
}

const isAutolocked = ({ spec }: SwarmScene): boolean =>
  whole.parse(spec['EncryptionConfig'] ?? {})['AutoLockManagers'] === true

const info = (scene: SwarmScene) => ({
  Name: 'node1',
  LiveRestoreEnabled: scene.liveRestore,
  ContainersRunning: scene.containers,
  Swarm: {
    NodeID: scene.state === 'active' ? 'node1' : '',
    NodeAddr: scene.state === 'inactive' ? '' : '10.0.0.11',
    LocalNodeState: scene.state,
    ControlAvailable: scene.state === 'active' && scene.manager,
    Error: scene.error,
    RemoteManagers: scene.state === 'inactive' ? null : [{ NodeID: 'node1', Addr: '10.0.0.11:2377' }],
    ...(scene.state === 'active' && scene.manager ? { Cluster: { ID: 'swarm1' } } : {}),
  },
})

const swarm = (scene: SwarmScene) => ({
  ID: 'swarm1',
  Version: { Index: scene.version },
  Spec: scene.spec,
  TLSInfo: { TrustRoot: 'root', CertIssuerPublicKey: 'issuer' },
  RootRotationInProgress: false,
  JoinTokens: tokens,
})
