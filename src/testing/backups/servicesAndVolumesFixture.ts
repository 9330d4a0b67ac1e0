// Sample services and volumes of a three-node swarm, in the format that the backup code reads.
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { NodeVolume } from '#shared/model/data/volume.ts'
import { requirementsOf, byId, manager, serviceOf, taskOf } from '../services/swarmFixtures.ts'
import { groupVolumes } from '../../main/features/storage/volumes/groupVolumes.ts'
import { groupByVolume, volumeMounts } from '../../main/features/storage/mounts/serviceMounts.ts'
import type { Inventory } from '../../main/features/backups/create/backupPlan.ts'
import { parseOtherMounts } from '../../main/features/backups/inventory/readDataInventory.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import {
  classifyVolumes,
  findHostPath,
  listBindMounts,
} from '../../main/features/backups/inventory/hostPathData.ts'
import { hostMounts } from '../../main/features/storage/mounts/hostMounts.ts'
import { noDataFacts, type DataFacts } from '#core/state/health/dataFacts.ts'

export const NFS_OPTIONS = { type: 'nfs', device: ':/srv', o: 'addr=nas' }

export const STOPPED = { mode: { kind: 'replicated', replicas: 0 }, running: 0, desired: 0 } as const
export const pinnedTo = (hostname: string) => ({ constraints: [`node.hostname==${hostname}`] })

/** Records a move that took place after the sample services were created. */
export const movedData = (name: string, data: string, from: string, to: string): DataFacts => ({
  ...noDataFacts,
  moves: [
    {
      at: '2100-01-01T00:00:00Z',
      services: [name],
      source: { volume: data, reference: from },
      target: { volume: data, reference: to },
    },
  ],
})

/** @param mounts Docker API mount objects, or strings such as `data:/data`, `/srv:/docs:ro` and `:/anonymous` */
export function service(
  name: string,
  mounts: ReadonlyArray<string | object>,
  overrides: Partial<Service> = {},
) {
  const Mounts = mounts.map((mount) => {
    if (typeof mount !== 'string') return mount
    const [Source = '', Target, mode] = mount.split(':')
    return { Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target, ReadOnly: mode === 'ro' }
  })
  const { image, labels, mode } = serviceOf(name, overrides)
  const TaskTemplate = { ContainerSpec: { Image: image, Mounts } }
  const Mode = mode.kind === 'replicated' ? { Replicated: { Replicas: mode.replicas } } : { Global: {} }
  const Spec = { Name: name, Labels: labels, TaskTemplate, Mode }
  const database = databaseStorage(Spec)
  const model = serviceOf(name, {
    ...requirementsOf(TaskTemplate),
    ...(database && { database }),
    ...overrides,
  })
  return { raw: { ID: model.id, Spec }, model }
}

/** @param running the services whose containers use the volume */
export const volume = (
  name: string,
  node: string,
  running: string[] = [],
  overrides: Partial<NodeVolume> = {},
) => ({
  name,
  nodeId: `id-${node}`,
  hostname: node,
  driver: 'local',
  options: {},
  passwordMark: '',
  clusterId: null,
  labels: {},
  mountpoint: '',
  createdAt: null,
  sizeBytes: 10,
  users: running.map((each) => ({ container: each, name: `${each}.1`, service: each, running: true })),
  ...overrides,
})

interface Conditions {
  readonly dataFacts?: DataFacts
  /** Extra tasks. A task is already generated for each running container in `volumes`. */
  readonly tasks?: readonly Task[]
  readonly down?: string
  /** What the nodes report about host paths. By default, each is a folder on the node's disk. */
  readonly onNode?: (node: string, path: string) => Partial<HostPathInfo>
  /** A node that is ready, but whose volumes cannot be read. */
  readonly unread?: readonly [node: string, error: AppError]
}

export function inventory(
  services: ReadonlyArray<ReturnType<typeof service>>,
  volumes: ReadonlyArray<ReturnType<typeof volume>>,
  { tasks = [], down, unread, onNode, dataFacts = noDataFacts }: Conditions = {},
): Inventory {
  const nodes = ['node1', 'node2', 'node3'].map((name) => ({
    ...manager(name),
    state: name === down ? ('down' as const) : ('ready' as const),
  }))
  const running = volumes.flatMap(({ hostname, users }) =>
    users.flatMap((user) =>
      user.running ? taskOf(`${user.service}.1`, hostname, { id: `${user.service} ${hostname}` }) : [],
    ),
  )
  const state = {
    dataFacts,
    nodes: byId(nodes),
    services: byId(services.map(({ model }) => model)),
    tasks: byId([...running, ...tasks]),
  }
  const errorOf = (name: string): AppError | undefined =>
    name === down ? new AppError('timeout', 'No response.') : unread?.[0] === name ? unread[1] : undefined
  const readable = new Set(nodes.flatMap(({ id, hostname }) => (errorOf(hostname) === undefined ? id : [])))
  const all = [
    ...groupVolumes(volumes, groupByVolume(services.flatMap(({ raw }) => volumeMounts(raw))), state),
    ...listBindMounts(groupByVolume(services.flatMap(({ raw }) => hostMounts(raw))), state, readable),
  ]
  const paths = all.flatMap(({ name, on }) => on.flatMap((each) => findHostPath(name, each) ?? []))
  const inspect = (node: string, path: string): HostPathInfo => ({
    kind: 'folder',
    realPath: path,
    fileSystem: 'ext4',
    ...onNode?.(node, path),
  })
  const found = new Map(
    nodes.map(({ id, hostname }) => [id, new Map(paths.map((path) => [path, inspect(hostname, path)]))]),
  )
  return {
    state,
    nodes: nodes.map(({ id, hostname }) => {
      const error = errorOf(hostname)?.toData() ?? null
      return { nodeId: id, hostname, state: error === null ? 'read' : 'failed', error }
    }),
    volumes: classifyVolumes(all, state, found, readable),
    mounts: services.flatMap(({ raw }) => parseOtherMounts(raw)),
  }
}
