// Finds the nodes that have a stack's built images, and the nodes that need them.
import { z } from 'zod'
import { isIdTag, localImageName, parseBuiltImage, toIdRepository } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { getPath, withPath, type Json } from '#shared/util/json.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { listImages } from '#core/docker/api/images.ts'
import { listRepoDigests } from '#core/images/repoDigests.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { labelMap, list } from '#core/docker/fieldSchemas.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { summarizeError } from '../../images/index.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { listStorageConstraints } from '../model/storageGroups.ts'

export interface NamedSpec {
  readonly name: string
  readonly spec: Json
}

export interface LocatedImage {
  /** The reference in the services' specs. */
  readonly requested: string
  /** The reference to deploy. It is pinned, unless the image cannot leave its node. */
  readonly image: string
  /** The node label that says that a node has the image. */
  readonly label: string
  readonly services: readonly NamedSpec[]
  /** The nodes that have the image. A node that does not respond counts if it has the label. */
  readonly holders: readonly SwarmNode[]
  /** The holders that have the image only under the name of another build. */
  readonly untagged: readonly SwarmNode[]
  /** The other nodes that could run one of the services, and can receive the image. */
  readonly targets: readonly SwarmNode[]
  /** The other nodes that could run one of the services, with the reason why they cannot receive the image. */
  readonly skipped: readonly string[]
}

/** The images of apps and stacks on each ready node by node ID, or the reason why the node did not list them. */
export type NodeImages = ReadonlyMap<string, ImageList | string>

interface ImageList {
  readonly images: readonly Image[]
  readonly canTunnel: boolean
}

const TIMEOUT_MS = 15_000
const CONCURRENCY = 8
const CONSTRAINTS = ['TaskTemplate', 'Placement', 'Constraints'] as const

const imageSchema = z
  .object({
    Id: z.string(),
    Created: z.number(),
    RepoTags: list(z.string()),
    RepoDigests: list(z.string()),
    Labels: labelMap,
  })
  .transform(({ Id: id, Created: created, RepoTags: tags, RepoDigests: digests, Labels: labels }) => ({
    created,
    labels,
    names: [...tags, ...listRepoDigests({ id, tags, digests })],
  }))
type Image = z.infer<typeof imageSchema>

export async function readNodeImages(
  nodes: readonly SwarmNode[],
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<NodeImages> {
  const ready = nodes.filter(({ state }) => state === 'ready')
  const found = new Map<string, ImageList | string>(ready.map(({ id }) => [id, 'it did not respond']))
  const deadline = withTimeout(signal, TIMEOUT_MS)
  const filters = { reference: [localImageName('*'), toIdRepository(localImageName('*'))] }
  const reads = forEachConcurrent(ready, CONCURRENCY, async ({ id }) => {
    try {
      const host = await nodeHost(id, deadline)
      const listed = await listImages(await host.engine(deadline), deadline, { filters, noTimeout: true })
      found.set(id, { images: z.array(imageSchema).parse(listed), canTunnel: host.listen !== undefined })
    } catch (error) {
      if (!deadline.aborted) found.set(id, summarizeError(error))
    }
  })
  await waitAtMost(reads, TIMEOUT_MS, signal)
  signal.throwIfAborted()
  return found
}

export const listAllImages = (found: NodeImages): Image[] =>
  [...found.values()].flatMap((each) => (typeof each === 'string' ? [] : each.images))

export const listLinkedNodes = (found: NodeImages): string[] =>
  [...found].flatMap(([id, each]) => (typeof each === 'object' && each.canTunnel ? id : []))

/** @param deployed the references with which running services use each tag, in case no node that responds has it */
export function locateImages(
  services: readonly NamedSpec[],
  nodes: readonly SwarmNode[],
  found: NodeImages,
  deployed: ReadonlyMap<string, string> = new Map(),
): LocatedImage[] {
  const all = listAllImages(found)
  return [...Map.groupBy(services, ({ spec }) => imageOf(spec))].flatMap(([requested, users]) => {
    const built = parseBuiltImage(requested)
    if (built === null) return []
    const pin = (): string | undefined => {
      // A rebuild with fresh base images gives the tag to a newer image.
      const tagged = all.filter(({ names }) => names.includes(requested))
      const [newest] = tagged.toSorted((a, b) => b.created - a.created)
      if (newest === undefined) return deployed.get(requested)
      // An ID tag means that some node cannot get the digest.
      const idTags = tagged
        .flatMap(({ created, names }) => (created === newest.created ? names : []))
        .filter((name) => name.startsWith(`${toIdRepository(built.repository)}:`))
      if (idTags.length > 0) return [...deployed.values()].find((name) => idTags.includes(name)) ?? idTags[0]
      // If the image has a digest, the nodes are labeled with it, even if a service was deployed with the tag.
      const digests = newest.names.filter((name) => name.startsWith(`${built.repository}@`))
      const names =
        digests.length > 0 ? digests : newest.names.filter((name) => name.startsWith(`${built.repository}:`))
      return (
        [deployed.get(requested), ...deployed.values()].find((name = '') => names.includes(name)) ??
        digests[0]
      )
    }
    const image = built.isPinned ? requested.replace(/:\w+@/, '@') : (pin() ?? requested)
    const { label, isPinned } = parseBuiltImage(image) ?? built
    const holders = nodes.filter(({ id, labels }) => {
      const node = found.get(id)
      if (node === undefined) return false
      return typeof node === 'string'
        ? label in labels
        : node.images.some(({ names }) => names.includes(image))
    })
    const findObstacle = ({ id, os, architecture }: SwarmNode): string | null => {
      const node = found.get(id) ?? 'it is down'
      if (typeof node === 'string') return node
      if (holders[0] !== undefined && (holders[0].os !== os || holders[0].architecture !== architecture))
        return `it runs ${os}/${architecture}`
      return (node.canTunnel || isIdTag(image)) && isPinned
        ? null
        : 'copying an image needs SSH port forwarding'
    }
    const others = listEligibleNodes(users, nodes).filter((node) => !holders.includes(node))
    return {
      requested,
      image,
      label,
      services: users,
      holders,
      untagged: holders.filter(({ id }) => {
        const node = built.isPinned ? undefined : found.get(id)
        return typeof node === 'object' && !node.images.some(({ names }) => names.includes(requested))
      }),
      targets: others.filter((node) => findObstacle(node) === null),
      skipped: others.flatMap((node) =>
        findObstacle(node) === null ? [] : `${node.hostname} (${findObstacle(node)})`,
      ),
    }
  })
}

/** Returns the nodes that could run one of the services if they had its image. */
export function listEligibleNodes(services: readonly NamedSpec[], nodes: readonly SwarmNode[]): SwarmNode[] {
  const eligible = new Set(
    services.flatMap(({ name, spec }) =>
      findEligibleNodes(name, withPath(spec, CONSTRAINTS, listStorageConstraints(spec)), nodes),
    ),
  )
  return nodes.filter((node) => eligible.has(node))
}

/**
 * Explains why a rollout must not start, if a node without the image would lose a task, or must run a global service.
 * @param state has the nodes' labels after the copies
 * @param reasons such as `node2 (its disk is full)`
 */
export function describeLostTasks(
  { services, label }: Pick<LocatedImage, 'services' | 'label'>,
  state: ClusterState,
  reasons: readonly string[],
): { readonly message: string; readonly hint: string } | null {
  const lacking = [...state.nodes.values()].filter(({ labels }) => !(label in labels))
  for (const service of reasons.length === 0 ? [] : services) {
    const tasks = [...state.tasks.values()].filter(
      ({ phase, serviceId }) => phase === 'running' && state.services.get(serviceId)?.name === service.name,
    )
    const isGlobal = ['Global', 'GlobalJob'].some((mode) => getPath(service.spec, 'Mode', mode) !== undefined)
    const busy = listEligibleNodes([service], lacking).filter(
      ({ id }) => isGlobal || tasks.some(({ nodeId }) => nodeId === id),
    )
    const affected = reasons.filter((each) => busy.some(({ hostname }) => each.startsWith(`${hostname} (`)))
    if (affected.length > 0 && isGlobal)
      return {
        message: `${service.name} is a global service, but its image could not be copied to ${formatList(affected)}.`,
        hint: 'Fix the cause, and deploy again. To deploy without the node, exclude it with a placement constraint.',
      }
    if (affected.length > 0)
      return {
        message: `${service.name} has a task on ${formatList(affected)}, where its image could not be copied.`,
        hint: 'The deploy would stop that task. Fix the cause, and deploy again. To deploy without the node, drain it.',
      }
  }
  return null
}

/** Keeps the service's tasks on the nodes that have `image`, if that is a built image. */
export function withBuildConstraint(spec: Json, image: string): Json {
  const built = parseBuiltImage(image)
  return built === null
    ? spec
    : withPath(spec, CONSTRAINTS, [...listStorageConstraints(spec), `node.labels.${built.label}==1`])
}
