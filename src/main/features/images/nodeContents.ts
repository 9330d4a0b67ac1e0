// Reads a node's disk usage: images, stopped containers, build cache, local networks and volumes.
import { z } from 'zod'
import type { NodeSpace } from '../../../shared/model/image.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Task } from '../../../shared/model/task.ts'
import { askJson } from '../../core/docker/ask.ts'
import { diskUse, type DiskUse } from '../../core/docker/diskUse.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { Slots } from '../../core/jobs/slots.ts'
import { flag, list, listOf, parseRecord, text, time, whole } from '../../core/docker/fields.ts'
import { normalizeTask, type TaskNames } from '../../core/state/records/taskRecord.ts'
import { engineContainers, type EngineContainer } from '../storage/index.ts'
import type { Named } from './byReference.ts'

export interface EngineImage extends Named {
  readonly sizeBytes: number
  readonly ownBytes: number
  readonly createdAt: string | null
}

export interface NodeContents {
  readonly images: readonly EngineImage[]
  readonly imageBytes: number
  readonly containers: readonly EngineContainer[]
  readonly buildCache: NodeSpace['buildCache']
  /** Local networks that no container uses. */
  readonly networks: NodeSpace['networks']
  readonly volumes: NodeSpace['volumes']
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
  Size: whole,
  SharedSize: whole,
})
const cacheRecord = z.object({
  Type: text,
  InUse: flag,
  Shared: flag,
  Size: whole,
  CreatedAt: time,
  LastUsedAt: time,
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
  ClusterVolume: z.unknown().optional(),
})

/**
 * Reads tasks from the manager, and everything else from the node itself.
 * @param sized also measure volumes, which is slow because Docker scans every file
 */
export async function nodeContents(
  node: { readonly engine: Engine; readonly id: string },
  manager: { readonly engine: Engine; readonly names: TaskNames },
  sized: boolean,
  signal: AbortSignal,
): Promise<NodeContents> {
  const { engine } = node
  const [use, containers, networks, volumes, tasks] = await Promise.all([
    spaceUsed(engine, sized, signal),
    engineContainers(engine, signal, true),
    askJson(
      engine,
      {
        path: '/networks',
        query: { filters: { dangling: ['true'], type: ['custom'] } },
        about: 'the networks',
      },
      signal,
    ),
    askJson(engine, { path: '/volumes', about: 'the volumes' }, signal),
    tasksOf(manager, node.id, signal),
  ])
  const attached = new Set(containers.flatMap((each) => each.networks))
  const mounted = new Set(containers.flatMap((each) => each.volumes))
  const sizes = new Map(
    use.volumes.map((each) => {
      const { Name, UsageData } = parseRecord(volumeRecord, each, 'a volume')
      return [Name, UsageData?.Size ?? -1]
    }),
  )
  const endedAt = await endsOf(engine, containers, signal)
  return {
    endedAt,
    images: use.images.map(readImage),
    imageBytes: use.imageBytes,
    containers,
    buildCache: cacheParts(use.buildCache, Date.now()),
    networks: listOf(networks, 'the networks')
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
    volumes: parseRecord(z.object({ Volumes: list(volumeRecord) }), volumes, 'the volumes')
      // A cluster volume does not belong to any node.
      .Volumes.filter(({ Name, ClusterVolume }) => !mounted.has(Name) && !ClusterVolume)
      .map(({ Name }) => {
        const size = sizes.get(Name) ?? -1
        return { name: Name, sizeBytes: size < 0 ? null : size }
      }),
    tasks,
  }
}

const countingMs = 30_000

/**
 * Docker 20.10 always measures volumes, even if they are not requested. If that times out, this falls back to the
 * image list, without shared sizes or build cache.
 */
async function spaceUsed(engine: Engine, sized: boolean, signal: AbortSignal): Promise<DiskUse> {
  if (sized) return diskUse(engine, ['image', 'build-cache', 'volume'], signal)
  const limit = AbortSignal.any([signal, AbortSignal.timeout(countingMs)])
  try {
    return await diskUse(engine, ['image', 'build-cache'], limit)
  } catch (error) {
    if (signal.aborted || !limit.aborted) throw error
    const about = 'the images'
    const images = listOf(await askJson(engine, { path: '/images/json', about }, signal), about)
    const imageBytes = images.map(readImage).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    return { imageBytes, images, containers: [], volumes: [], buildCache: [] }
  }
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

const dayMs = 24 * 3_600_000

/** `idle` is what `docker builder prune --filter until=24h` would remove. */
function cacheParts(raw: readonly unknown[], now: number): NodeSpace['buildCache'] {
  const records = raw.map((each) => parseRecord(cacheRecord, each, 'the build cache'))
  const isIdle = ({ Type, InUse, Shared, LastUsedAt, CreatedAt }: (typeof records)[number]): boolean =>
    !InUse &&
    !Shared &&
    !['internal', 'frontend'].includes(Type) &&
    now - Date.parse(LastUsedAt ?? CreatedAt ?? '') > dayMs
  const sum = (some: typeof records) => ({
    entries: some.length,
    sizeBytes: some.reduce((total, { Size }) => total + Math.max(0, Size), 0),
  })
  return {
    idle: sum(records.filter(isIdle)),
    // Shared entries are already counted as part of images.
    recent: sum(records.filter((each) => !isIdle(each) && !each.Shared)),
  }
}

const stateRecord = z.object({ State: z.object({ FinishedAt: time }) })
/** Each exit time needs its own request, so only the newest containers are inspected. */
const mostEnds = 300

async function endsOf(
  engine: Engine,
  containers: readonly EngineContainer[],
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const slots = new Slots(4)
  const ends = containers
    .filter(({ ended }) => ended)
    .slice(0, mostEnds)
    .map(async ({ id, name }) => {
      const release = await slots.take(signal)
      try {
        const answer = await askJson(engine, { path: `/containers/${id}/json`, about: name }, signal)
        return [id, parseRecord(stateRecord, answer, name).State.FinishedAt] as const
      } catch (error) {
        // The container was removed after it was listed.
        if (error instanceof AppError && error.code === 'engine.notFound') return [id, null] as const
        throw error
      } finally {
        release()
      }
    })
  return new Map((await Promise.all(ends)).flatMap(([id, at]) => (at === null ? [] : [[id, at] as const])))
}

async function tasksOf(
  { engine, names }: { readonly engine: Engine; readonly names: TaskNames },
  nodeId: string,
  signal: AbortSignal,
): Promise<Task[]> {
  const question = { path: '/tasks', query: { filters: { node: [nodeId] } }, about: 'the tasks' }
  return listOf(await askJson(engine, question, signal), 'the tasks').flatMap(
    (each) => normalizeTask(each, names) ?? [],
  )
}
