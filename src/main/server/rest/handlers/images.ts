import { z } from 'zod'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ImageInventory, NodeSpace } from '#shared/model/containers/image.ts'
import { planNodes, defaultPruneOptions, type SpaceItem } from '#shared/storage/prunePlan.ts'
import { parseDuration } from '#shared/text/units.ts'
import { lastOf } from '#shared/util/streams.ts'
import { operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'
import { listUnreached, resolveNodeIds, unreachedNodes } from './nodes.ts'

const pruneBody = z.object({
  /** IDs or hostnames. Defaults to all ready nodes. */
  nodes: z.array(z.string()).min(1).optional(),
  /**
   * Which images to remove:
   * - `false`: only untagged images
   * - `true`: also images that have been unused for an hour
   * - a duration such as `24h`: also images that have been unused for that long
   */
  unused: z.union([z.boolean(), z.string()]).default(false),
  /** If true, also removes images that Swarmdeck has never seen in use, and images that are not in a registry. */
  unknown: z.boolean().default(false),
  /** If true, also removes the build cache that is older than the period in `unused`, or else an hour. */
  allBuildCache: z.boolean().default(false),
  dryRun: z.boolean().default(false),
})
/** Removing thousands of layers takes a long time on a slow disk. */
const PRUNE_WAIT_SECONDS = 15 * 60

const nodeUsage = z.object({
  node: z.string(),
  imageBytes: z.number(),
  buildCacheBytes: z.number(),
  endedContainerBytes: z.number(),
})
const pruneItem = z.object({ kind: z.string(), name: z.string(), bytes: z.number(), why: z.string() })
const prunePlan = z.object({
  node: z.string(),
  bytes: z.number(),
  removes: z.array(pruneItem),
  keeps: z.array(pruneItem),
})

export const list: Handler = {
  query: connectionQuery,
  result: contract.images.read.output.shape.images,
  extra: { nodes: z.array(nodeUsage), unreached: unreachedNodes },
  async run(request) {
    const { images, nodes, spaces } = await readAll(request)
    return data(images, { nodes: spaces.map(describeSpace), unreached: listUnreached(nodes) })
  },
}

export const prune: Handler = {
  query: operationQuery,
  body: pruneBody,
  result: z.union([operationResult, z.array(prunePlan)]),
  extra: { count: z.int().optional(), unreached: unreachedNodes.optional() },
  async run(request) {
    const {
      nodes: requestedNodes,
      unused,
      unknown,
      allBuildCache,
      dryRun,
    } = parseInput(pruneBody, request.body)
    const nodes = await resolveNodeIds(request, requestedNodes)
    const keepHours = typeof unused === 'string' ? parseHours(unused) : 1
    const input = {
      ...defaultPruneOptions,
      images: unused === false ? 'untagged' : 'unused',
      uncertain: unknown,
      // When removing unused images, also remove stopped containers. Swarm keeps these containers as task history,
      // and Docker cannot remove an image while a container uses it.
      containers: unused !== false,
      buildCache: allBuildCache,
      networks: false,
      keepHours,
    } as const
    if (!dryRun)
      return data(await runAction(request, { kind: 'image.prune', nodes, ...input }, PRUNE_WAIT_SECONDS))
    const inventory = await readAll(request)
    const plans = planNodes(inventory, input, Date.now())
      .filter(({ nodeId }) => nodes.includes(nodeId))
      .map(({ hostname, bytes, itemsToRemove, itemsToKeep }) => ({
        node: hostname,
        bytes,
        removes: itemsToRemove.map(describeItem),
        keeps: itemsToKeep.filter(({ kind }) => kind === 'image').map(describeItem),
      }))
    const selectedNodes = inventory.nodes.filter(({ nodeId }) => nodes.includes(nodeId))
    return data(plans, { unreached: listUnreached(selectedNodes) })
  },
}

const describeItem = ({ kind, name, bytes, why }: SpaceItem): z.infer<typeof pruneItem> => ({
  kind,
  name,
  bytes,
  why,
})

const describeSpace = ({
  hostname,
  imageBytes,
  buildCache,
  containers,
}: NodeSpace): z.infer<typeof nodeUsage> => ({
  node: hostname,
  imageBytes,
  buildCacheBytes: buildCache.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  endedContainerBytes: containers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
})

/** Converts a duration such as `24h`, `90m` or `7d` to hours. */
function parseHours(text: string): number {
  const days = /^(\d+)d$/.exec(text)?.[1]
  const nanoseconds = days === undefined ? parseDuration(text) : Number(days) * 86_400e9
  if (nanoseconds !== null) return nanoseconds / 3600e9
  throw new AppError(
    'input.invalid',
    'The "unused" field must be true, false or a duration such as 24h or 7d.',
    {
      field: 'unused',
    },
  )
}

async function readAll(request: RestRequest): Promise<ImageInventory> {
  const { client, signal } = request
  const connectionId = await resolveConnection(request)
  return lastOf(client.images.read({ connectionId }, { signal }))
}
