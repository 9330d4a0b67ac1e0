// The volumes on each demo node, whether mounted by tasks or created manually.
import { z } from 'zod'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoNode, DemoTask } from '../swarmObjectSchemas.ts'
import { hash32 } from '../random.ts'
import { DockerApiError } from '../dockerApiError.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { readFilters } from './filters.ts'
import type { RouteContext, Route } from './router.ts'

interface DemoVolume {
  readonly Name: string
  readonly Driver: string
  readonly Options: Readonly<Record<string, string>> | null
  readonly Labels: Readonly<Record<string, string>> | null
  readonly CreatedAt: string
  readonly Mountpoint: string
  readonly Scope: 'local'
}

const stringMap = z.record(z.string(), z.string()).nullish()
const volumeBodySchema = z.looseObject({
  Name: z.string().default(''),
  Driver: z.string().nullish(),
  DriverOpts: stringMap,
  Labels: stringMap,
})
const mount = z.looseObject({
  Type: z.string().optional(),
  Source: z.string().optional(),
  Target: z.string().optional(),
  VolumeOptions: z
    .looseObject({
      Labels: stringMap,
      DriverConfig: z.looseObject({ Name: z.string().optional(), Options: stringMap }).optional(),
    })
    .optional(),
})

/** Keyed by node ID and then by volume name. Null marks a removed volume. */
const volumesByCluster = new WeakMap<Cluster, Map<string, Map<string, DemoVolume | null>>>()

export const volumeRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/volumes',
    handle: ({ simulation: { cluster }, localNode, query }) => {
      const filters = readFilters(query.get('filters'), ['name', 'label', 'driver', 'dangling'])
      const Volumes = volumesOf(cluster, localNode).filter(
        ({ Name, Labels }) =>
          filters.some('name', (name) => Name.includes(name)) && filters.labels('label', Labels ?? {}),
      )
      return { json: { Volumes, Warnings: null } }
    },
  },
  { method: 'POST', path: '/volumes/create', handle: create },
  {
    method: 'GET',
    path: '/volumes/*',
    handle: ({ simulation: { cluster }, localNode, params }) => ({
      json: find(cluster, localNode, params[0] ?? ''),
    }),
  },
  {
    method: 'DELETE',
    path: '/volumes/*',
    handle: ({ simulation: { cluster }, localNode, params }) => {
      const { Name } = find(cluster, localNode, params[0] ?? '')
      const mountingTask = listLocalTasks(cluster, localNode).find((task) =>
        mountsOf(task).some(({ Source }) => Source === Name),
      )
      if (mountingTask)
        throw new DockerApiError(
          409,
          `remove ${Name}: volume is in use - [${mountingTask.containerId ?? mountingTask.id}]`,
        )
      getStoredVolumes(cluster, localNode).set(Name, null)
      return { status: 204 }
    },
  },
]

async function create({
  simulation: { cluster },
  localNode,
  body,
}: RouteContext): Promise<{ status: number; json: object }> {
  const { Name, Driver, DriverOpts, Labels } = await body(volumeBodySchema)
  const existing = volumesOf(cluster, localNode).find((each) => each.Name === Name)
  if (existing) return { status: 201, json: existing }
  if (Driver && Driver !== 'local')
    throw new DockerApiError(
      404,
      `create ${Name}: error looking up volume plugin ${Driver}: plugin "${Driver}" not found`,
    )
  const name =
    Name ||
    Array.from({ length: 8 }, (_, salt) =>
      hash32(cluster.clock.stamp(), salt).toString(16).padStart(8, '0'),
    ).join('')
  const volume = volumeOf(name, DriverOpts ?? null, Labels ?? null, cluster.clock.stamp())
  getStoredVolumes(cluster, localNode).set(name, volume)
  return { status: 201, json: volume }
}

/** Docker creates a missing volume, with the mount's labels, for a container that mounts it. */
export function createLabeledVolumes(
  cluster: Cluster,
  localNode: DemoNode | undefined,
  mounts: unknown,
): void {
  for (const { Source, VolumeOptions } of z.array(mount).safeParse(mounts).data ?? []) {
    const { Labels, DriverConfig } = VolumeOptions ?? {}
    if (!Source || !Labels || volumesOf(cluster, localNode).some(({ Name }) => Name === Source)) continue
    const volume = volumeOf(Source, DriverConfig?.Options ?? null, Labels, cluster.clock.stamp())
    getStoredVolumes(cluster, localNode).set(Source, volume)
  }
}

function find(cluster: Cluster, localNode: DemoNode | undefined, name: string): DemoVolume {
  const found = volumesOf(cluster, localNode).find(({ Name }) => Name === name)
  if (found) return found
  throw new DockerApiError(404, `get ${name}: no such volume`)
}

export function volumesOf(cluster: Cluster, localNode: DemoNode | undefined): DemoVolume[] {
  const stored = getStoredVolumes(cluster, localNode)
  const found = new Map<string, DemoVolume>()
  for (const task of listLocalTasks(cluster, localNode)) {
    for (const { Source = '', VolumeOptions } of mountsOf(task)) {
      // Like Docker, ignore the mount's options if the volume exists.
      const options = stored.get(Source)?.Options ?? VolumeOptions?.DriverConfig?.Options ?? null
      const stack = cluster.services.get(task.serviceId)?.Spec.Labels?.[STACK_LABEL]
      const labels = stored.has(Source)
        ? (stored.get(Source)?.Labels ?? null)
        : stack === undefined
          ? null
          : { [STACK_LABEL]: stack }
      const volume = volumeOf(Source, options, labels, stored.get(Source)?.CreatedAt ?? task.createdAt)
      found.set(Source, volume)
      // Store the volume, so that it is still listed after its task is removed.
      if (!stored.has(Source)) stored.set(Source, volume)
    }
  }
  for (const [name, volume] of stored) {
    if (volume !== null && !found.has(name)) found.set(name, volume)
  }
  return [...found.values()]
}

/** The task's named volume mounts. */
export const volumeMountsOf = (task: DemoTask): Array<z.infer<typeof mount>> =>
  (z.array(mount).safeParse(task.spec.ContainerSpec?.['Mounts']).data ?? []).filter(
    ({ Type }) => Type === 'volume',
  )

const mountsOf = (task: DemoTask) => volumeMountsOf(task).filter(({ Source }) => Source)

/** The IDs of manually removed containers. */
const removedContainerIds = new WeakMap<Cluster, Set<string>>()
export function getRemovedContainerIds(cluster: Cluster): Set<string> {
  const existing = removedContainerIds.get(cluster) ?? new Set<string>()
  removedContainerIds.set(cluster, existing)
  return existing
}

/** The tasks that have a container on this node. Empty after the node has left the swarm. */
export const listLocalTasks = (cluster: Cluster, localNode: DemoNode | undefined): DemoTask[] =>
  cluster.swarm.left || localNode === undefined
    ? []
    : [...cluster.tasksOn(localNode.ID)].filter(
        ({ containerId }) => containerId !== null && !getRemovedContainerIds(cluster).has(containerId),
      )

function getStoredVolumes(cluster: Cluster, localNode: DemoNode | undefined): Map<string, DemoVolume | null> {
  const byNode = volumesByCluster.get(cluster) ?? new Map<string, Map<string, DemoVolume | null>>()
  volumesByCluster.set(cluster, byNode)
  const id = localNode?.ID ?? ''
  const existing = byNode.get(id)
  if (existing) return existing
  const nfs = { type: 'nfs', device: ':/srv/uploads', o: 'addr=10.20.0.5,nfsvers=4.1,rw,hard' }
  const initialVolumes = new Map<string, DemoVolume | null>()
  if (byNode.size === 0) {
    const shop = { [STACK_LABEL]: 'shop' }
    if (!cluster.isTour)
      initialVolumes.set('shop_uploads', volumeOf('shop_uploads', nfs, shop, cluster.swarm.createdAt))
    initialVolumes.set('backups', volumeOf('backups', null, null, cluster.swarm.createdAt))
  }
  byNode.set(id, initialVolumes)
  return initialVolumes
}

const volumeOf = (
  Name: string,
  Options: DemoVolume['Options'],
  Labels: DemoVolume['Labels'],
  CreatedAt: string,
): DemoVolume => ({
  CreatedAt,
  Driver: 'local',
  Labels,
  Mountpoint: `/var/lib/docker/volumes/${Name}/_data`,
  Name,
  Options,
  Scope: 'local',
})
