// Merges the images of all nodes into one list, with the services and containers that use each image.
import type { Image, NodeImageUse, NodeImage, NodeSpace } from '#shared/model/containers/image.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { hasEnded } from '#core/state/taskPhase.ts'
import { hasTag, ImageIndex } from './imageIndex.ts'
import { toFamiliarImage } from '#core/docker/imageReference.ts'
import type { ImageUse } from '#core/store/imageUsageStore.ts'
import type { EngineContainer } from '../storage/index.ts'
import type { EngineImage, NodeContents } from './nodeDiskUsage.ts'
import type { KeptImage } from '#core/actions/actionTools.ts'

/** The images of a service's current spec and of its rollback spec. */
export interface ServiceVersions {
  readonly name: string
  readonly current: string
  readonly previous: string | null
  /** Other rollback targets, such as an app's earlier versions. */
  readonly earlier?: readonly string[]
}
export interface ImageUsageContext {
  readonly services: readonly ServiceVersions[]
  readonly kept?: readonly KeptImage[]
  /** Names of the volumes that services mount. */
  readonly mounted: ReadonlySet<string>
  /** The stacks that have services. Their deploys remove the folder copies that no kept revision needs. */
  readonly liveStacks?: ReadonlySet<string | null>
  /** The recorded history of when each service last used each image. */
  readonly uses: readonly ImageUse[]
}
export interface NodeResult {
  readonly node: Pick<SwarmNode, 'id' | 'hostname'>
  readonly answer: NodeContents
}

/**
 * Limits the service names listed for one image, to keep the response small. The list is repeated for every
 * node, so each node gets an equal share of this limit.
 */
const MAX_LISTED_SERVICES = 5_000
const MIN_LISTED_SERVICES_PER_NODE = 10

export function groupImages(
  nodeResults: readonly NodeResult[],
  context: ImageUsageContext,
): { readonly images: Image[]; readonly spaces: NodeSpace[] } {
  const needsByImage = new ImageIndex<NodeImageUse>()
  const usesByService = Map.groupBy(context.uses, ({ service }) => service)
  for (const { name, current, previous, earlier = [] } of context.services) {
    needsByImage.add(current, { kind: 'present', name })
    for (const image of earlier)
      if (!isSameImage(image, current)) needsByImage.add(image, { kind: 'previous', name })
    const previousImage =
      previous === null || isSameImage(previous, current)
        ? findPreviousImage(current, usesByService.get(name) ?? [])
        : previous
    if (previousImage !== null) needsByImage.add(previousImage, { kind: 'previous', name })
  }
  const currentImages = new Map(context.services.map(({ name, current }) => [name, current]))
  for (const { service, image } of context.kept ?? [])
    if (image !== currentImages.get(service)) needsByImage.add(image, { kind: 'previous', name: service })
  const lastUseByImage = new ImageIndex<string>()
  for (const { image, seenAt } of context.uses) lastUseByImage.add(image, seenAt)
  const limit = Math.max(MIN_LISTED_SERVICES_PER_NODE, Math.floor(MAX_LISTED_SERVICES / nodeResults.length))
  const cache = new Map<string, { readonly needs: readonly NodeImageUse[]; readonly seenAt: string | null }>()
  /** Cached, because the services that need an image are the same on every node. */
  const getSwarmUsage = (image: EngineImage) => {
    const key = [image.id, ...image.tags, ...image.digests].join(' ')
    const usage = cache.get(key) ?? {
      needs: needsByImage
        .find(image)
        .sort((a, b) => Number(a.kind === 'previous') - Number(b.kind === 'previous'))
        .slice(0, limit),
      seenAt: latest(lastUseByImage.find(image)),
    }
    cache.set(key, usage)
    return usage
  }

  const all = nodeResults.flatMap(({ node, answer: contents }) => {
    const startingTasksByImage = new ImageIndex<NodeImageUse>()
    for (const task of contents.tasks) {
      if (hasEnded(task.phase) || task.phase === 'running') continue
      startingTasksByImage.add(task.image, { kind: 'starting', name: task.name.replace(/\.[^.]*$/, '') })
    }
    // Match by name too, because the containerd store can report different IDs for an image and its containers.
    const containersByImage = new ImageIndex<EngineContainer>()
    for (const container of contents.containers) {
      containersByImage.add(container.imageId, container)
      containersByImage.add(container.image, container)
    }
    return contents.images.map((image) => {
      const containersUsingImage = containersByImage.find(image)
      const exitTimes = containersUsingImage.flatMap(({ id }) => contents.endedAt.get(id) ?? [])
      const { needs: serviceNeeds, seenAt } = getSwarmUsage(image)
      const needs: NodeImageUse[] = [
        ...containersUsingImage
          .filter(({ ended }) => !ended)
          .map(({ service, name }) => ({ kind: 'running' as const, name: service ?? name })),
        ...startingTasksByImage.find(image),
        ...serviceNeeds,
      ]
      const onNode: NodeImage = {
        nodeId: node.id,
        hostname: node.hostname,
        id: image.id,
        references: [...new Set([...image.tags, ...image.digests])],
        sizeBytes: image.sizeBytes,
        ownBytes: image.ownBytes,
        createdAt: image.createdAt,
        needs: [...new Map(needs.map((need) => [`${need.kind} ${need.name}`, need])).values()],
        endedContainers: containersUsingImage.filter(({ ended }) => ended).map(({ id }) => id),
        lastUsedAt: latest(seenAt === null ? exitTimes : [seenAt, ...exitTimes]),
        pulled: contents.registryImageIds.has(image.id),
      }
      return { image, onNode }
    })
  })
  return {
    images: mergeIdentical(all, tagsByDigest(context)),
    spaces: nodeResults.map((each) => spaceOf(each, context)),
  }
}

const latest = (times: readonly string[]): string | null => {
  const last = Math.max(...times.map((each) => Date.parse(each)))
  return Number.isFinite(last) ? new Date(last).toISOString() : null
}

const isSameImage = (one: string, other: string): boolean => toFamiliarImage(one) === toFamiliarImage(other)

/**
 * Finds the service's previous image in the usage history. PreviousSpec is not reliable, because any later
 * service update overwrites it.
 */
function findPreviousImage(current: string, uses: readonly ImageUse[]): string | null {
  const others = uses.filter((use) => !isSameImage(use.image, current))
  return others.toSorted((a, b) => a.seenAt.localeCompare(b.seenAt)).at(-1)?.image ?? null
}

/**
 * Swarm pulls images by digest, so they often have no tag on the node. This recovers the tags from the image
 * references of services and tasks.
 */
function tagsByDigest({ services, uses }: ImageUsageContext): ReadonlyMap<string, string> {
  const references = [
    ...uses.map(({ image }) => image),
    ...services.flatMap(({ current, previous }) => [previous ?? '', current]),
  ]
  return new Map(
    references.flatMap((reference) => {
      const [tagged = '', digest] = reference.split('@', 2)
      return digest !== undefined && /:[^/]+$/.test(tagged) ? [[digest, toFamiliarImage(tagged)]] : []
    }),
  )
}

interface ImageOnNode {
  readonly image: EngineImage
  readonly onNode: NodeImage
}

/** Merges the copies of an image across nodes. Digests are matched too, because IDs differ between image stores. */
function mergeIdentical(all: readonly ImageOnNode[], tags: ReadonlyMap<string, string>): Image[] {
  const groups = new Map<string, { readonly members: ImageOnNode[]; readonly keys: string[] }>()
  for (const member of all) {
    const keys = [member.image.id, ...member.image.digests.map(digestOf)]
    const [first, ...others] = new Set(keys.flatMap((key) => groups.get(key) ?? []))
    const group = first ?? { members: [], keys: [] }
    group.members.push(member)
    for (const other of others) {
      group.members.push(...other.members)
      keys.push(...other.keys)
    }
    group.keys.push(...keys)
    for (const key of keys) groups.set(key, group)
  }
  return [...new Set(groups.values())]
    .map(({ members }) => rowOf(members, tags))
    .sort((a, b) => Number(b.tagged) - Number(a.tagged) || a.name.localeCompare(b.name))
}

const digestOf = (reference: string): string => reference.slice(reference.indexOf('@') + 1)

function rowOf(group: readonly ImageOnNode[], tagOf: ReadonlyMap<string, string>): Image {
  const digests = [...new Set(group.flatMap(({ image }) => image.digests))]
  const tags = [
    ...new Set([
      ...digests.flatMap((each) => tagOf.get(digestOf(each)) ?? []),
      // The containerd store reports `nginx:1.27@sha256:…` for an image that was pulled for a service.
      ...group.flatMap(({ image }) =>
        image.tags.filter(hasTag).map((tag) => toFamiliarImage(tag.replace(/@.*/, ''))),
      ),
    ]),
  ]
  const [first] = group
  const id = digests[0] === undefined ? (first?.image.id ?? '') : digestOf(digests[0])
  return {
    id,
    name: tags[0] ?? digests[0] ?? id.replace(/^sha256:/, '').slice(0, 12),
    tagged: tags.length > 0,
    otherNames: tags.slice(1),
    sizeBytes: Math.max(0, ...group.map(({ image }) => image.sizeBytes)),
    createdAt: first?.image.createdAt ?? null,
    on: group.map(({ onNode }) => onNode),
  }
}

const spaceOf = (
  { node, answer: contents }: NodeResult,
  { mounted, liveStacks }: ImageUsageContext,
): NodeSpace => ({
  nodeId: node.id,
  hostname: node.hostname,
  imageBytes: contents.imageBytes,
  containers: contents.containers
    .filter(({ ended }) => ended)
    .map(({ id, name, service, sizeBytes }) => ({
      id,
      name,
      service,
      endedAt: contents.endedAt.get(id) ?? null,
      sizeBytes,
    })),
  buildCache: contents.buildCache,
  networks: [...contents.networks],
  volumes: contents.volumes.flatMap(({ copyOf, ...volume }) =>
    mounted.has(volume.name) || (copyOf && liveStacks?.has(copyOf)) ? [] : volume,
  ),
})
