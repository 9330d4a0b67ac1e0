// Images, build cache and disk usage on each demo node.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { DemoNode, DemoTask } from '../swarmObjectSchemas.ts'
import { digestOf, hash32 } from '../random.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { isBuildNode, imageId, getLeftovers, type DemoImage } from '../seed/unusedImagesAndContainers.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { findBuiltImage, listBuiltImages } from './buildRoutes.ts'
import { listContainers } from './containerListRoutes.ts'
import { readFilters } from './filters.ts'
import type { Route } from './router.ts'
import { volumesOf } from './volumeRoutes.ts'

interface DemoImageRecord {
  readonly Id: string
  readonly RepoTags: readonly string[]
  readonly RepoDigests: readonly string[]
  readonly Created: number
  readonly Size: number
  readonly SharedSize: number
}

interface Disk {
  /** Pulled images by ID. An image stays on disk after the tasks that used it are removed. */
  readonly pulled: Map<string, DemoImage>
  /** The IDs of manually removed images and build cache entries. */
  readonly removed: Set<string>
}
/** The inner map is keyed by node ID. */
const disks = new WeakMap<Cluster, Map<string, Disk>>()

export const imageRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/images/json',
    handle: ({ simulation, localNode, query }) => {
      const filters = readFilters(query.get('filters'), ['reference'])
      const matches = ({ RepoTags }: DemoImageRecord) =>
        filters.some('reference', (pattern) =>
          RepoTags.some((tag) => new RegExp(`^${pattern.replaceAll('*', '[^/]*')}(:|$)`).test(tag)),
        )
      return { json: imagesOf(simulation.cluster, localNode).filter(matches) }
    },
  },
  {
    method: 'POST',
    path: '/images/create',
    handle: ({ simulation: { cluster }, localNode, query }) => {
      const tag = query.get('tag')
      const image = `${query.get('fromImage') ?? ''}${tag ? `:${tag}` : ''}`
      if (/:[^/]*missing/.test(image))
        throw new DockerApiError(404, `manifest for ${image} not found: manifest unknown`)
      const name = `${image}@${digestOf(image)}`
      const created = Math.floor(cluster.clock.now() / 1000) - 86_400
      diskOf(cluster, localNode).pulled.set(imageId(name), { name, id: imageId(name), created })
      return { json: { status: `Status: Downloaded newer image for ${image}` } }
    },
  },
  {
    method: 'DELETE',
    path: '/images/**',
    handle: ({ simulation: { cluster }, localNode, params }) => {
      const name = params[0] ?? ''
      const built = findBuiltImage(cluster, name)
      const isUsed = ({ spec, state }: DemoTask) =>
        state === 'running' && imageId(spec.ContainerSpec?.Image ?? '') === built?.Id
      if ([...cluster.tasks.values()].some(isUsed))
        throw new DockerApiError(
          409,
          `conflict: unable to delete ${name} - image is being used by a running container`,
        )
      for (const tag of cluster.builtImages.has(name) ? [name] : (built?.RepoTags ?? []))
        cluster.builtImages.delete(tag)
      if (built !== undefined) return { json: [{ Untagged: name }] }
      const found = imagesOf(cluster, localNode).find(
        ({ Id, RepoTags, RepoDigests }) =>
          Id === name || Id.startsWith(`sha256:${name}`) || [...RepoTags, ...RepoDigests].includes(name),
      )
      if (found === undefined) throw new DockerApiError(404, `No such image: ${name}`)
      const container = listContainers(cluster, localNode, true).find(({ ImageID }) => ImageID === found.Id)
      if (container)
        throw new DockerApiError(
          409,
          `conflict: unable to remove repository reference "${name}" (must force) - container ${container.Id.slice(0, 12)} is using its referenced image ${found.Id.slice(7, 19)}`,
        )
      const { pulled, removed } = diskOf(cluster, localNode)
      pulled.delete(found.Id)
      removed.add(found.Id)
      return { json: [{ Untagged: name }, { Deleted: found.Id }] }
    },
  },
  {
    method: 'GET',
    path: '/system/df',
    handle: ({ simulation, localNode }) => ({ json: diskUsage(simulation.cluster, localNode) }),
  },
  {
    method: 'POST',
    path: '/build/prune',
    handle: ({ simulation: { cluster }, localNode, query }) => {
      const hours = Number(/([\d.]+)h/.exec(query.get('filters') ?? '')?.[1] ?? 0)
      const idle = buildCache(cluster, localNode).filter(
        ({ InUse, LastUsedAt }) => !InUse && Date.now() - Date.parse(LastUsedAt) >= hours * 3_600_000,
      )
      for (const { ID } of idle) diskOf(cluster, localNode).removed.add(ID)
      return {
        json: {
          CachesDeleted: idle.map(({ ID }) => ID),
          SpaceReclaimed: idle.reduce((sum, { Size }) => sum + Size, 0),
        },
      }
    },
  },
]

function diskOf(cluster: Cluster, localNode: DemoNode | undefined): Disk {
  const byNode = disks.get(cluster) ?? new Map<string, Disk>()
  disks.set(cluster, byNode)
  const disk = byNode.get(localNode?.ID ?? '') ?? {
    pulled: new Map<string, DemoImage>(),
    removed: new Set<string>(),
  }
  byNode.set(localNode?.ID ?? '', disk)
  return disk
}

function imagesOf(cluster: Cluster, localNode: DemoNode | undefined): DemoImageRecord[] {
  const { pulled, removed } = diskOf(cluster, localNode)
  for (const { Image } of listContainers(cluster, localNode, true)) {
    if (parseBuiltImage(Image) !== null) continue
    const created = Date.parse(cluster.swarm.createdAt) / 1000 + (hash32(Image, 4) % 39) * 86_400
    pulled.set(imageId(Image), { name: Image, id: imageId(Image), created })
  }
  const leftovers =
    localNode === undefined || cluster.swarm.left ? [] : getLeftovers(cluster, localNode).images
  const all = new Map([
    ...pulled,
    ...leftovers.filter(({ id }) => !removed.has(id)).map((each) => [each.id, each] as const),
  ])
  const records = [...all.values()].map(({ name, id, created }) => {
    const [tagged = '', digest] = name.split('@')
    const size = 20_000_000 + (hash32(tagged.replace(/:[^:/]*$/, ''), 1) % 480_000_000)
    return {
      Containers: -1,
      Created: Math.floor(created),
      Id: id,
      Labels: null,
      ParentId: '',
      RepoDigests: digest ? [`${tagged.replace(/:[^/:]*$/, '')}@${digest}`] : [],
      RepoTags: tagged === '' ? [] : [tagged],
      SharedSize: Math.floor(size / 4),
      Size: size + (hash32(name, 2) % 4_000_000),
    }
  })
  return [...records, ...listBuiltImages(cluster)]
}

/** Only the node that builds the demo's images has a build cache. */
function buildCache(cluster: Cluster, localNode: DemoNode | undefined) {
  if (localNode === undefined || !isBuildNode(cluster, localNode)) return []
  return Array.from({ length: 96 }, (_, index) => {
    const hours = index < 36 ? index / 2 : index * 3
    return {
      ID: `${localNode.ID.slice(0, 8)}${index}`,
      Type: 'regular',
      Description: 'RUN npm ci',
      InUse: index < 4,
      Shared: false,
      Size: 4_000_000 + (hash32(`${localNode.ID} ${index}`, 5) % 160_000_000),
      CreatedAt: cluster.clock.stamp(cluster.clock.now() - (hours + 1) * 3_600_000),
      LastUsedAt: cluster.clock.stamp(cluster.clock.now() - hours * 3_600_000),
      UsageCount: 1 + (index % 5),
    }
  }).filter(({ ID }) => !diskOf(cluster, localNode).removed.has(ID))
}

function diskUsage(cluster: Cluster, localNode: DemoNode | undefined): object {
  const images = imagesOf(cluster, localNode)
  return {
    LayersSize: images.reduce((sum, { Size, SharedSize }) => sum + Size - SharedSize, 0),
    Images: images,
    Containers: listContainers(cluster, localNode, true),
    Volumes: volumesOf(cluster, localNode).map((volume) => ({
      ...volume,
      UsageData: { RefCount: 1, Size: 4_000_000 + (hash32(volume.Name, 7) % 900_000_000) },
    })),
    BuildCache: buildCache(cluster, localNode),
  }
}
