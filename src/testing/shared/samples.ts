// Builders for valid model objects, so that tests specify only the fields that matter.
import type { Operation } from '#shared/state/operation.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'

const at = '2026-01-01T10:00:00.000Z'

export const sampleNode = (overrides: Partial<SwarmNode> = {}): SwarmNode => ({
  id: 'n1',
  version: 1,
  hostname: 'node1',
  role: 'worker',
  availability: 'active',
  state: 'ready',
  message: '',
  address: '10.0.0.1',
  manager: null,
  engineVersion: '28.5.2',
  os: 'linux',
  architecture: 'x86_64',
  nanoCpus: 4e9,
  memoryBytes: 16 * 2 ** 30,
  generic: {},
  labels: {},
  engineLabels: {},
  plugins: [],
  createdAt: at,
  updatedAt: at,
  ...overrides,
})

export const sampleService = (overrides: Partial<Service> = {}): Service => ({
  id: 's1',
  version: 1,
  name: 'web',
  stack: null,
  image: 'nginx:1.27',
  mode: { kind: 'replicated', replicas: 2 },
  restart: 'any',
  running: 2,
  desired: 2,
  completed: 0,
  overdue: 0,
  restarts: 0,
  restartsAtLeast: false,
  crashLoop: null,
  health: 'running',
  update: { state: 'none', message: '', startedAt: null, completedAt: null },
  ports: [],
  networks: [],
  aliases: {},
  constraints: [],
  needs: { nanoCpus: 0, memoryBytes: 0, generic: {}, maxPerNode: 0, platforms: [], plugins: [] },
  cpuLimit: 0,
  data: { written: [], localVolumes: [], hostPaths: [] },
  withoutData: [],
  healthCheckMs: 0,
  spreadOver: [],
  labels: {},
  canRollBack: false,
  reason: null,
  createdAt: at,
  updatedAt: at,
  ...overrides,
})

export const sampleTask = (overrides: Partial<Task> = {}): Task => ({
  id: 't1',
  version: 1,
  name: 'web.1',
  serviceId: 's1',
  slot: 1,
  nodeId: 'n1',
  state: 'running',
  desiredState: 'running',
  phase: 'running',
  message: 'started',
  error: null,
  exitCode: null,
  containerId: null,
  image: 'nginx:1.27',
  restarts: 0,
  since: at,
  startedAt: null,
  createdAt: at,
  ...overrides,
})

export const sampleNetwork = (overrides: Partial<Network> = {}): Network => ({
  id: 'net1',
  name: 'net1',
  driver: 'overlay',
  scope: 'swarm',
  ingress: false,
  internal: false,
  attachable: false,
  encrypted: false,
  subnets: [],
  stack: null,
  labels: {},
  createdAt: at,
  ...overrides,
})

export const sampleConnection = (overrides: Partial<Connection> = {}): Connection => ({
  id: 'c1',
  name: 'prod',
  readOnly: false,
  endpoint: { kind: 'local', socket: '/var/run/docker.sock' },
  demo: false,
  address: 'unix:///var/run/docker.sock',
  secrets: 'none',
  createdAt: at,
  ...overrides,
})

/** Builds a sample operation. The default is a service restart in progress. */
export const sampleOperation = (overrides: Partial<Operation> = {}): Operation => ({
  id: 'o1',
  connectionId: 'c1',
  action: { kind: 'service.restart', service: 'web' },
  title: 'Restarting web',
  commands: [],
  target: { kind: 'service', id: 's1', name: 'web' },
  state: 'running',
  progress: null,
  steps: [],
  ending: 'detach',
  detail: '',
  error: null,
  startedAt: at,
  endedAt: null,
  log: [],
  undo: null,
  ...overrides,
})
