// REST: images on all nodes that can be reached, and freeing the space of those that nothing needs.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { planNodes, usualSpaceWish, type SpaceItem } from '../../../shared/storage/freeSpace.ts'
import type { ImagesReading, NodeSpace } from '../../../shared/model/image.ts'
import { parseDuration } from '../../../shared/text/units.ts'
import { ended } from './ended.ts'
import { nodeIds, unreachedOf } from './nodes.ts'
import { checked, chosenConnection, data, type RestRequest, type Route } from './route.ts'

const all = '/api/swarm/images'
const pruneBody = z.object({
  /** By id or host name; all ready ones where left out. */
  nodes: z.array(z.string()).min(1).optional(),
  /** False: only what builds have left. True: all that nothing needs and nothing used for an hour; or for so long. */
  unused: z.union([z.boolean(), z.string()]).default(false),
  /** Also images that no task was ever seen to use, or that are in no registry. */
  unknown: z.boolean().default(false),
  dryRun: z.boolean().default(false),
})
/** Removing thousands of layers takes a slow disk long. */
const patienceSeconds = 15 * 60

export const imageRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: all,
    run: async (request) => {
      const { images, nodes, spaces } = await readAll(request)
      return {
        kind: 'data',
        data: images,
        beside: { nodes: spaces.map(spaceIn), unreached: unreachedOf(nodes) },
      }
    },
  },
  {
    method: 'POST',
    path: `${all}/prune`,
    run: async (request) => {
      const { nodes: named, unused, unknown, dryRun } = checked(pruneBody, request.body)
      const nodes = await nodeIds(request, named)
      const keepHours = typeof unused === 'string' ? hoursIn(unused) : 1
      const wish = {
        ...usualSpaceWish,
        images: unused === false ? 'untagged' : 'unused',
        uncertain: unknown,
        // Swarm keeps the latest ended tasks of a service, and their containers hold their images.
        containers: unused !== false,
        buildCache: false,
        networks: false,
        keepHours,
      } as const
      if (!dryRun) return data(await ended(request, { kind: 'image.prune', nodes, ...wish }, patienceSeconds))
      const reading = await readAll(request)
      const plans = planNodes(reading, wish, Date.now())
        .filter(({ nodeId }) => nodes.includes(nodeId))
        .map(({ hostname, bytes, goes, stays }) => ({
          node: hostname,
          bytes,
          removes: goes.map(itemIn),
          keeps: stays.filter(({ kind }) => kind === 'image').map(itemIn),
        }))
      const missing = reading.nodes.filter(({ nodeId }) => nodes.includes(nodeId))
      return { kind: 'data', data: plans, beside: { unreached: unreachedOf(missing) } }
    },
  },
]

const itemIn = ({ kind, name, bytes, why }: SpaceItem): object => ({ kind, name, bytes, why })

const spaceIn = ({ hostname, imageBytes, buildCache, containers }: NodeSpace): object => ({
  node: hostname,
  imageBytes,
  buildCacheBytes: buildCache.idle.sizeBytes + buildCache.recent.sizeBytes,
  endedContainerBytes: containers.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
})

/** `24h`, `90m`, `7d`. */
function hoursIn(text: string): number {
  const days = /^(\d+)d$/.exec(text)?.[1]
  const nanoseconds = days === undefined ? parseDuration(text) : Number(days) * 86_400e9
  if (nanoseconds !== null) return nanoseconds / 3600e9
  throw new AppError('input.invalid', 'unused is true, false, or a time such as 24h or 7d.', {
    field: 'unused',
  })
}

async function readAll(request: RestRequest): Promise<ImagesReading> {
  const { client, signal } = request
  const connectionId = await chosenConnection(request)
  let last: ImagesReading | null = null
  for await (const each of client.images.read({ connectionId }, { signal })) last = each
  if (last === null) throw new AppError('internal', 'The images were not read.')
  return last
}
