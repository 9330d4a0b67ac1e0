// Reads a node's disk usage: images, stopped containers, build cache, local networks and volumes.
import { z } from 'zod'
import { folderCopyLabel } from '#shared/compose/folderVolumes.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { NodeSpace } from '#shared/model/containers/image.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import { separateBuildCache } from '#core/docker/buildCache.ts'
import { readDiskUsage, type DockerDiskUsage } from '#core/docker/diskUsage.ts'
import type { Engine } from '#core/docker/engine.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import { labelMap, flag, list, parseRecord, text, time, numberOrZero } from '#core/docker/fieldSchemas.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import { listTasks } from '#core/docker/api/services.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import { listImages } from '#core/docker/api/images.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { normalizeTask, type TaskNames } from '#core/state/records/taskRecord.ts'
import { listNodeContainers, type EngineContainer } from '../storage/index.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { ImageIdentity } from '#core/images/repoDigests.ts'
import { findRegistryImages } from './findRegistryImages.ts'

export interface EngineImage extends ImageIdentity {
  readonly sizeBytes: number
  readonly ownBytes: number
  readonly createdAt: string | null
}

export interface NodeContents {
  readonly images: readonly EngineImage[]
  readonly registryImageIds: ReadonlySet<string>
  readonly imageBytes: number
  readonly containers: readonly EngineContainer[]
  readonly buildCache: NodeSpace['buildCache']
  /** Local networks that no container uses. */
  readonly networks: NodeSpace['networks']
  /** `copyOf` is the stack of a volume that has one version of a mounted folder. */
  readonly volumes: ReadonlyArray<NodeSpace['volumes'][number] & { readonly copyOf?: string | undefined }>
  /** Includes finished tasks that are still in the swarm's history. */
  readonly tasks: readonly Task[]
  /** Exit times by container ID, if known. */
  readonly endedAt: ReadonlyMap<string, string>
}

const imageRecord = z.object({
  Id: z.string().min(1),
  RepoTags: list(z.string()),
  RepoDigests: list(z.string()),
  Created: z.number().nullish(),
  Size: numberOrZero,
  SharedSize: numberOrZero,
})
const networkRecord = z.object({
  Id: z.string(),
  Name: z.string(),
  Created: time,
  Scope: text,
  ConfigOnly: flag,
})
const volumeRecord = z.object({
  Name: z.string(),
  UsageData: z.object({ Size: z.number().nullish() }).nullish(),
  Labels: labelMap,
  ClusterVolume: z.unknown().optional(),
})

/**
 * Reads tasks and registries through the manager, and everything else from the node itself.
 * @param measureVolumes Also reads volume sizes, which is slow because Docker scans every file.
 */
export async function readNodeContents(
  node: { readonly engine: Engine; readonly id: string },
  manager: { readonly engine: Engine; readonly names: TaskNames; readonly logins: RegistryAuthProvider },
  measureVolumes: boolean,
  signal: AbortSignal,
): Promise<NodeContents> {
  const { engine } = node
  const [usage, containers, networks, volumes, tasks] = await Promise.all([
    readSpaceUsed(engine, measureVolumes, signal),
    listNodeContainers(engine, signal, true),
    listRawNetworks(engine, signal, { filters: { dangling: ['true'], type: ['custom'] } }),
    listVolumes(engine, signal),
    readNodeTasks(manager, node.id, signal),
  ])
  const attached = new Set(containers.flatMap((each) => each.networks))
  const mounted = new Set(containers.flatMap((each) => each.volumes))
  const sizes = new Map(
    usage.volumes.map((each) => {
      const { Name, UsageData } = parseRecord(volumeRecord, each, 'a volume')
      return [Name, UsageData?.Size ?? -1]
    }),
  )
  const images = usage.images.map(readImage)
  const [endedAt, registryImageIds] = await Promise.all([
    readExitTimes(engine, containers, signal),
    findRegistryImages(images, manager.engine, manager.logins, signal),
  ])
  return {
    endedAt,
    images,
    registryImageIds,
    containers,
    ...separateBuildCache(usage),
    networks: networks
      .map((each) => parseRecord(networkRecord, each, 'a network'))
      .filter(
        ({ Id, Name, Scope, ConfigOnly }) =>
          Scope === 'local' &&
          !ConfigOnly &&
          !['bridge', 'host', 'none', 'docker_gwbridge'].includes(Name) &&
          !attached.has(Id) &&
          !attached.has(Name),
      )
      .map(({ Id, Name, Created }) => ({ id: Id, name: Name, createdAt: Created })),
    volumes: parseRecord(list(volumeRecord), volumes, 'the volumes')
      // Skip cluster (CSI) volumes, because they do not belong to any one node.
      .filter(({ Name, ClusterVolume }) => !mounted.has(Name) && !ClusterVolume)
      .map(({ Name, Labels }) => {
        const size = sizes.get(Name) ?? -1
        const copyOf = folderCopyLabel in Labels ? Labels[STACK_LABEL] : undefined
        return { name: Name, sizeBytes: size < 0 ? null : size, copyOf }
      }),
    tasks,
  }
}

const DISK_USAGE_TIMEOUT_MS = 30_000

/**
 * If the disk usage request times out, falls back to the image list, which lacks the sizes of shared layers
 * and the build cache. This can happen on Docker 20.10, which always measures volumes too.
 */
async function readSpaceUsed(
  engine: Engine,
  measureVolumes: boolean,
  signal: AbortSignal,
): Promise<DockerDiskUsage> {
  if (measureVolumes) return readDiskUsage(engine, ['image', 'build-cache', 'volume'], signal)
  const read = (deadline: AbortSignal) => readDiskUsage(engine, ['image', 'build-cache'], deadline)
  return runWithTimeout(signal, DISK_USAGE_TIMEOUT_MS, read, async () => {
    const images = await listImages(engine, signal)
    const imageBytes = images.map(readImage).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    return { imageBytes, images, containers: [], volumes: [], buildCache: [] }
  })
}

function readImage(raw: unknown): EngineImage {
  const { Id, RepoTags, RepoDigests, Created, Size, SharedSize } = parseRecord(imageRecord, raw, 'an image')
  const isNamed = (name: string): boolean => !name.includes('<none>')
  return {
    id: Id,
    tags: RepoTags.filter(isNamed),
    digests: RepoDigests.filter(isNamed),
    sizeBytes: Math.max(0, Size),
    // Docker reports -1 for a size that it did not calculate.
    ownBytes: Math.max(0, Size - Math.max(0, SharedSize)),
    createdAt: Created ? new Date(Created * 1000).toISOString() : null,
  }
}

const stateRecord = z.object({ State: z.object({ FinishedAt: time }) })
/** Each exit time needs its own request, so only the newest containers are inspected. */
const MAX_INSPECTED_CONTAINERS = 300

async function readExitTimes(
  engine: Engine,
  containers: readonly EngineContainer[],
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const slots = new Semaphore(4)
  const exitTimes = containers
    .filter(({ ended }) => ended)
    .slice(0, MAX_INSPECTED_CONTAINERS)
    .map(async ({ id, name }) => {
      const release = await slots.acquire(signal)
      try {
        const response = await inspectContainer(engine, id, signal, { about: name })
        return [id, parseRecord(stateRecord, response, name).State.FinishedAt] as const
      } catch (error) {
        // The container was removed after it was listed.
        if (isNotFound(error)) return [id, null] as const
        throw error
      } finally {
        release()
      }
    })
  return new Map(
    (await Promise.all(exitTimes)).flatMap(([id, at]) => (at === null ? [] : [[id, at] as const])),
  )
}

async function readNodeTasks(
  { engine, names }: { readonly engine: Engine; readonly names: TaskNames },
  nodeId: string,
  signal: AbortSignal,
): Promise<Task[]> {
  return (await listTasks(engine, signal, { filters: { node: [nodeId] } })).flatMap(
    (each) => normalizeTask(each, names) ?? [],
  )
}
