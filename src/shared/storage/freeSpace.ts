// Decides what a prune removes from each node, and why. The dialog and the backend use the same plan.
import { assertNever } from '../errors.ts'
import type { EndedContainer, ImageNeed, ImagesReading, NodeImage, NodeSpace } from '../model/image.ts'
import { shellLine } from '../text/shellQuote.ts'

export interface SpaceWish {
  /** `untagged` removes only images left over from builds. */
  readonly images: 'unused' | 'untagged' | 'none'
  /** Also removes images that no task is known to have used, or that are not in any registry. */
  readonly uncertain: boolean
  readonly buildCache: boolean
  /** Exited task containers. */
  readonly containers: boolean
  /** Stopped containers that do not belong to a service. */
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
  /** An image's tags and digests on the node. All of them must be removed. */
  readonly references?: readonly string[]
  /** The number of objects that this item represents. Default: 1. */
  readonly count?: number
}
export interface SpacePlan {
  readonly nodeId: string
  readonly hostname: string
  readonly goes: readonly SpaceItem[]
  readonly stays: readonly SpaceItem[]
  /** The total size of the removed items. At least this much space is freed. */
  readonly bytes: number
}

export const usualSpaceWish: SpaceWish = {
  images: 'unused',
  uncertain: false,
  buildCache: true,
  containers: true,
  stopped: false,
  networks: true,
  volumes: false,
  keepHours: 1,
}

const hourMs = 3_600_000

/** Returns a plan for each node that responded. `now` is in milliseconds. */
export function planNodes(
  { images, spaces }: Pick<ImagesReading, 'images' | 'spaces'>,
  wish: SpaceWish,
  now: number,
): SpacePlan[] {
  const byNode = Map.groupBy(
    images.flatMap(({ name, on }) => on.map((each) => ({ ...each, name }))),
    ({ nodeId }) => nodeId,
  )
  return spaces.map((space) => planSpace(space, byNode.get(space.nodeId) ?? [], wish, now))
}

/** `images` are this node's images with their display names. `now` is in milliseconds. */
export function planSpace(
  space: NodeSpace,
  images: ReadonlyArray<NodeImage & { readonly name: string }>,
  wish: SpaceWish,
  now: number,
): SpacePlan {
  const goes: SpaceItem[] = []
  const stays: SpaceItem[] = []
  const put = (item: Omit<SpaceItem, 'why'>, { goes: isGoing, why }: Fate): void =>
    void (isGoing ? goes : stays).push({ ...item, why })

  const leaving = new Set<string>()
  for (const container of space.containers) {
    const fate = fateOfContainer(container, wish, now)
    if (fate.goes) leaving.add(container.id)
    put({ kind: 'container', id: container.id, name: container.name, bytes: container.sizeBytes }, fate)
  }
  const held = new Map(
    space.containers.flatMap((each) => (leaving.has(each.id) ? [] : [[each.id, each.name] as const])),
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
      fateOfImage(image, held, wish, now),
    )
  }
  for (const { id, name, createdAt } of space.networks) {
    const isNew = isWithin(createdAt, wish.keepHours, now)
    put(
      { kind: 'network', id, name, bytes: 0 },
      isNew
        ? stay('created recently')
        : wish.networks
          ? go('no container is attached')
          : stay('networks are not selected'),
    )
  }
  for (const { name, sizeBytes } of space.volumes) {
    put(
      { kind: 'volume', id: name, name, bytes: sizeBytes ?? 0 },
      wish.volumes ? go('its data will be lost') : stay('volumes are not selected'),
    )
  }
  const { idle, recent } = space.buildCache
  const cache = { kind: 'buildCache', id: 'buildCache', name: 'Build cache' } as const
  if (idle.entries > 0)
    put(
      { ...cache, bytes: idle.sizeBytes, count: idle.entries },
      wish.buildCache ? go('not used for a day') : stay('build cache is not selected'),
    )
  if (recent.entries > 0)
    put({ ...cache, bytes: recent.sizeBytes, count: recent.entries }, stay('used within a day, or in use'))
  const largestFirst = (a: SpaceItem, b: SpaceItem): number => b.bytes - a.bytes
  return {
    nodeId: space.nodeId,
    hostname: space.hostname,
    goes: goes.sort(largestFirst),
    stays: stays.sort(largestFirst),
    bytes: goes.reduce((sum, each) => sum + each.bytes, 0),
  }
}

interface Fate {
  readonly goes: boolean
  readonly why: string
}
const go = (why: string): Fate => ({ goes: true, why })
const stay = (why: string): Fate => ({ goes: false, why })

function fateOfContainer({ service, endedAt }: EndedContainer, wish: SpaceWish, now: number): Fate {
  if (endedAt === null) return stay('exit time unknown')
  if (isWithin(endedAt, wish.keepHours, now)) return stay(`exited ${ageWords(endedAt, now)} ago`)
  if (service === null)
    return wish.stopped ? go('includes its logs and files') : stay('standalone container; may be restarted')
  return wish.containers ? go('includes its logs') : stay('exited containers are not selected')
}

/** @param keptContainers names, by ID, of the exited containers that are not removed */
function fateOfImage(
  image: NodeImage,
  held: ReadonlyMap<string, string>,
  wish: SpaceWish,
  now: number,
): Fate {
  const [need] = image.needs
  if (need !== undefined) return stay(needWords(need))
  const holder = image.endedContainers.map((id) => held.get(id)).find((name) => name !== undefined)
  if (holder !== undefined) return stay(`used by exited container ${holder}`)
  const { lastUsedAt, createdAt, references } = image
  if (isWithin(lastUsedAt, wish.keepHours, now)) return stay(`used ${ageWords(lastUsedAt, now)} ago`)
  if (wish.images === 'none') return stay('images are not selected')
  if (references.length === 0) {
    return isWithin(createdAt, wish.keepHours, now) ? stay('built recently') : go('left over from a build')
  }
  if (wish.images === 'untagged') return stay('tagged image')
  if (!image.pulled)
    return wish.uncertain ? go('not in a registry') : stay('not in a registry; cannot be pulled')
  if (lastUsedAt === null) return wish.uncertain ? go('no known use') : stay('last use unknown')
  return go(`unused for ${ageWords(lastUsedAt, now)}`)
}

export function needWords({ kind, name }: ImageNeed): string {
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

const isWithin = (at: string | null, hours: number, now: number): boolean =>
  at !== null && now - Date.parse(at) < hours * hourMs

function ageWords(at: string | null, now: number): string {
  const minutes = Math.max(0, Math.floor((now - Date.parse(at ?? '')) / 60_000))
  if (minutes < 60) return `${minutes} min`
  const hours = Math.floor(minutes / 60)
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} d`
}

/** The docker commands that carry out the plans, grouped by node. */
export const spaceCommands = (plans: readonly SpacePlan[]): string[] =>
  plans.flatMap(({ hostname, goes }) => {
    const of = (kind: SpaceKind): SpaceItem[] => goes.filter((each) => each.kind === kind)
    const line = (words: readonly string[], names: readonly string[]): string[] =>
      names.length === 0 ? [] : [shellLine(['docker', ...words, ...names])]
    const lines = [
      ...line(
        ['container', 'rm'],
        of('container').map(({ name }) => name),
      ),
      ...line(
        ['image', 'rm'],
        of('image').flatMap(({ id, references = [] }) => {
          // Removing an image's last tag also removes its digest.
          const tags = references.filter((each) => !each.includes('@'))
          if (tags.length > 0) return tags
          const digests = new Set(references.map((each) => each.replace(/:[^:/@]+@/, '@')))
          return digests.size > 0 ? [...digests] : [id]
        }),
      ),
      ...line(
        ['network', 'rm'],
        of('network').map(({ name }) => name),
      ),
      ...line(
        ['volume', 'rm'],
        of('volume').map(({ name }) => name),
      ),
      ...(of('buildCache').length === 0 ? [] : ['docker builder prune -f --filter until=24h']),
    ]
    return lines.length === 0 ? [] : [`# on ${hostname}`, ...lines]
  })
