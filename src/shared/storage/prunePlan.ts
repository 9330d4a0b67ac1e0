// Decides what a prune removes from each node, and why. The dialog and the backend use the same plan.
import { assertNever } from '../errors.ts'
import type {
  StoppedContainer,
  NodeImageUse,
  ImageInventory,
  NodeImage,
  NodeSpace,
} from '../model/containers/image.ts'
import { shellLine } from '../text/shellQuote.ts'
import { HOUR_MS } from '../util/unitSizes.ts'

export interface PruneOptions {
  /** `untagged` removes only images left over from builds. */
  readonly images: 'unused' | 'untagged' | 'none'
  /**
   * Whether to also remove images that may be hard to replace. These are images that are not in a registry,
   * or that have no known connection to a swarm task.
   */
  readonly uncertain: boolean
  readonly buildCache: boolean
  /** Whether `keepHours` applies to the build cache. Otherwise, only private entries older than a day are removed. */
  readonly allBuildCache: boolean
  /** Whether to remove the exited containers of service tasks. */
  readonly containers: boolean
  /** Whether to remove stopped containers that do not belong to a service. */
  readonly stopped: boolean
  readonly networks: boolean
  readonly volumes: boolean
  /** Keeps anything used within this many hours. */
  readonly keepHours: number
}
export type SpaceKind = 'image' | 'container' | 'network' | 'volume' | 'buildCache'

export interface SpaceItem {
  readonly kind: SpaceKind
  /** The ID of an image, container or network, or the name of a volume. */
  readonly id: string
  readonly name: string
  readonly bytes: number
  readonly why: string
  /** The image's tags and digests on the node. Docker deletes the image only when all of them are removed. */
  readonly references?: readonly string[]
  /** The number of objects that this item represents. Default: 1. */
  readonly count?: number
  readonly cacheFilter?: CacheFilter
}
export interface SpacePlan {
  readonly nodeId: string
  readonly hostname: string
  readonly itemsToRemove: readonly SpaceItem[]
  readonly itemsToKeep: readonly SpaceItem[]
  /** The total size of the removed items. At least this much space is freed. */
  readonly bytes: number
}

export const defaultPruneOptions: PruneOptions = {
  images: 'unused',
  uncertain: false,
  buildCache: true,
  allBuildCache: true,
  containers: true,
  stopped: false,
  networks: true,
  volumes: false,
  keepHours: 1,
}

export const toCacheFilter = ({ allBuildCache: all, keepHours }: PruneOptions) => ({
  all,
  hours: all ? keepHours : 24,
})
type CacheFilter = ReturnType<typeof toCacheFilter>

export const formatCachePrune = ({ all, hours }: CacheFilter): string =>
  `docker builder prune -f${all ? ' --all' : ''} --filter until=${hours}h`

/** Returns a plan for each node that responded. `now` is in milliseconds. */
export function planNodes(
  { images, spaces }: Pick<ImageInventory, 'images' | 'spaces'>,
  options: PruneOptions,
  now: number,
): SpacePlan[] {
  const byNode = Map.groupBy(
    images.flatMap(({ name, on }) => on.map((each) => ({ ...each, name }))),
    ({ nodeId }) => nodeId,
  )
  return spaces.map((space) => planSpace(space, byNode.get(space.nodeId) ?? [], options, now))
}

/** `images` are this node's images with their display names. `now` is in milliseconds. */
export function planSpace(
  space: NodeSpace,
  images: ReadonlyArray<NodeImage & { readonly name: string }>,
  options: PruneOptions,
  now: number,
): SpacePlan {
  const removed: SpaceItem[] = []
  const kept: SpaceItem[] = []
  const put = (item: Omit<SpaceItem, 'why'>, { isRemoved, why }: Decision): void =>
    void (isRemoved ? removed : kept).push({ ...item, why })

  const removedIds = new Set<string>()
  for (const container of space.containers) {
    const decision = decideContainer(container, options, now)
    if (decision.isRemoved) removedIds.add(container.id)
    put({ kind: 'container', id: container.id, name: container.name, bytes: container.sizeBytes }, decision)
  }
  const keptContainers = new Map(
    space.containers.flatMap((each) => (removedIds.has(each.id) ? [] : [[each.id, each.name] as const])),
  )
  for (const image of images) {
    put(
      {
        kind: 'image',
        id: image.id,
        name: image.name,
        bytes: image.ownBytes,
        references: image.references,
      },
      decideImage(image, keptContainers, options, now),
    )
  }
  for (const { id, name, createdAt } of space.networks) {
    const isNew = isRecent(createdAt, options.keepHours, now)
    put(
      { kind: 'network', id, name, bytes: 0 },
      isNew
        ? keep('created recently')
        : options.networks
          ? remove('no container is attached')
          : keep('networks are not selected'),
    )
  }
  for (const { name, sizeBytes } of space.volumes) {
    put(
      { kind: 'volume', id: name, name, bytes: sizeBytes ?? 0 },
      options.volumes ? remove('its data will be lost') : keep('volumes are not selected'),
    )
  }
  const { all, hours } = toCacheFilter(options)
  const cache = { kind: 'buildCache', id: 'cache', name: 'Build cache', cacheFilter: { all, hours } } as const
  const isIdle = ({ lastUsedAt, needsAll }: NodeSpace['buildCache'][number]): boolean =>
    lastUsedAt !== null && (all || !needsAll) && (hours === 0 || !isRecent(lastUsedAt, hours, now))
  for (const [idle, entries] of Map.groupBy(space.buildCache, isIdle)) {
    const bytes = entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    const reason = idle ? 'build cache is not selected' : 'in use, or used recently'
    const decision = idle && options.buildCache ? remove('later builds will be slower') : keep(reason)
    put({ ...cache, bytes, count: entries.length }, decision)
  }
  const largestFirst = (a: SpaceItem, b: SpaceItem): number => b.bytes - a.bytes
  return {
    nodeId: space.nodeId,
    hostname: space.hostname,
    itemsToRemove: removed.sort(largestFirst),
    itemsToKeep: kept.sort(largestFirst),
    bytes: removed.reduce((sum, each) => sum + each.bytes, 0),
  }
}

interface Decision {
  readonly isRemoved: boolean
  readonly why: string
}
const remove = (why: string): Decision => ({ isRemoved: true, why })
const keep = (why: string): Decision => ({ isRemoved: false, why })

function decideContainer(
  { service, endedAt }: StoppedContainer,
  options: PruneOptions,
  now: number,
): Decision {
  if (endedAt === null) return keep('exit time unknown')
  if (isRecent(endedAt, options.keepHours, now)) return keep(`exited ${formatAge(endedAt, now)} ago`)
  if (service === null)
    return options.stopped
      ? remove('includes its logs and files')
      : keep('standalone container; may be restarted')
  return options.containers ? remove('includes its logs') : keep('exited containers are not selected')
}

/** @param keptContainers the exited containers that remain after the prune, as a map from ID to name */
function decideImage(
  image: NodeImage,
  keptContainers: ReadonlyMap<string, string>,
  options: PruneOptions,
  now: number,
): Decision {
  const [need] = image.needs
  if (need !== undefined) return keep(describeImageNeed(need))
  const containerName = image.endedContainers
    .map((id) => keptContainers.get(id))
    .find((name) => name !== undefined)
  if (containerName !== undefined) return keep(`used by exited container ${containerName}`)
  const { lastUsedAt, createdAt, references } = image
  if (isRecent(lastUsedAt, options.keepHours, now)) return keep(`used ${formatAge(lastUsedAt, now)} ago`)
  if (options.images === 'none') return keep('images are not selected')
  if (references.length === 0) {
    return isRecent(createdAt, options.keepHours, now)
      ? keep('built recently')
      : remove('left over from a build')
  }
  if (options.images === 'untagged') return keep('tagged image')
  if (!image.pulled)
    return options.uncertain ? remove('not in a registry') : keep('not in a registry; cannot be pulled')
  if (lastUsedAt === null) return options.uncertain ? remove('no record of use') : keep('last use unknown')
  return remove(`unused for ${formatAge(lastUsedAt, now)}`)
}

export function describeImageNeed({ kind, name }: NodeImageUse): string {
  switch (kind) {
    case 'running':
      return `in use by ${name}`
    case 'starting':
      return `${name} is starting`
    case 'present':
      return `version of ${name}`
    case 'previous':
      return `previous version of ${name}`
    default:
      return assertNever(kind)
  }
}

const isRecent = (at: string | null, hours: number, now: number): boolean =>
  at !== null && now - Date.parse(at) < hours * HOUR_MS

function formatAge(at: string | null, now: number): string {
  const minutes = Math.max(0, Math.floor((now - Date.parse(at ?? '')) / 60_000))
  if (minutes < 60) return `${minutes} min`
  const hours = Math.floor(minutes / 60)
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} d`
}

/** The docker commands that carry out the plans, grouped by node. */
export const spaceCommands = (plans: readonly SpacePlan[]): string[] =>
  plans.flatMap(({ hostname, itemsToRemove: removed }) => {
    const ofKind = (kind: SpaceKind): SpaceItem[] => removed.filter((each) => each.kind === kind)
    const line = (words: readonly string[], names: readonly string[]): string[] =>
      names.length === 0 ? [] : [shellLine(['docker', ...words, ...names])]
    const lines = [
      ...line(
        ['container', 'rm'],
        ofKind('container').map(({ name }) => name),
      ),
      ...line(
        ['image', 'rm'],
        ofKind('image').flatMap(({ id, references = [] }) => {
          // Docker removes the digest together with the last tag, so digests are listed only for untagged images.
          const tags = references.filter((each) => !each.includes('@'))
          if (tags.length > 0) return tags
          const digests = new Set(references.map((each) => each.replace(/:[^:/@]+@/, '@')))
          return digests.size > 0 ? [...digests] : [id]
        }),
      ),
      ...line(
        ['network', 'rm'],
        ofKind('network').map(({ name }) => name),
      ),
      ...line(
        ['volume', 'rm'],
        ofKind('volume').map(({ name }) => name),
      ),
      ...removed.flatMap(({ cacheFilter }) => (cacheFilter ? formatCachePrune(cacheFilter) : [])),
    ]
    return lines.length === 0 ? [] : [`# on ${hostname}`, ...lines]
  })

export const describePrune = ({ uncertain }: Pick<PruneOptions, 'uncertain'>): string =>
  `No running task or kept revision needs these items. ${uncertain ? 'Images that are in no registry cannot be pulled again.' : 'Removed images will be pulled again when needed.'}`
