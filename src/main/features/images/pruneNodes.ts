// Removes unused Docker objects from nodes. Each node's objects are listed again just before the removal.
// They are removed one by one, because `docker system prune` could delete an image that a service needs.
import { AppError, assertNever } from '#shared/errors.ts'
import { defaultPruneOptions, planNodes, type SpaceItem, type SpacePlan } from '#shared/storage/prunePlan.ts'
import type { ImageInventory } from '#shared/model/containers/image.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { FollowPlan } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import { withErrorPrefix, runBatch } from '#core/actions/runBatch.ts'
import type { Engine } from '#core/docker/engine.ts'
import { removeNetwork } from '#core/docker/api/networks.ts'
import { removeImage, pruneBuildCache } from '#core/docker/api/images.ts'
import { deleteContainer } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import { removeVolume } from '../storage/index.ts'
import { readImages, type ReadImagesDeps } from './readImages.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { removeImageLabels } from './distribution/pruneLocalImages.ts'

export type CleanupDeps = ReadImagesDeps & { readonly tools: ActionTools }
/** Returns one plan for each node that was read. */
type CleanupPlanner = (inventory: ImageInventory) => readonly SpacePlan[]

/** A failure on one node is reported and does not stop the others. */
export function pruneNodes(
  deps: CleanupDeps,
  nodes: readonly SwarmNode[],
  planOf: CleanupPlanner,
): FollowPlan {
  let freedBytes = 0
  const steps = nodes.map((node) => ({
    title: `Free space on ${node.hostname}`,
    run: async (signal: AbortSignal) => {
      const done = await withErrorPrefix(node.hostname, cleanNode(deps, node, planOf, signal))
      freedBytes += done.bytes
      return { state: 'done', detail: done.detail, log: done.log } as const
    },
  }))
  const summarize = (done: number, all: number): string =>
    `Freed ${formatPreciseBytes(freedBytes)} on ${done === all ? pluralize(all, 'node') : `${done} of ${pluralize(all, 'node')}`}`
  return { kind: 'steps', run: (tools, stop) => runBatch(steps, summarize, tools, stop) }
}

export async function readAllImages(
  deps: ReadImagesDeps,
  nodes: readonly SwarmNode[],
  measureVolumes: boolean,
  signal: AbortSignal,
): Promise<ImageInventory> {
  let last: ImageInventory | null = null
  for await (const each of readImages(
    deps,
    { sized: measureVolumes, only: nodes.map(({ id }) => id) },
    signal,
  ))
    last = each
  signal.throwIfAborted()
  if (last === null) throw new AppError('internal', 'The images could not be read.')
  return last
}

async function cleanNode(
  deps: CleanupDeps,
  node: SwarmNode,
  planOf: CleanupPlanner,
  signal: AbortSignal,
): Promise<{ readonly bytes: number; readonly detail: string; readonly log: readonly string[] }> {
  const inventory = await readAllImages(deps, [node], false, signal)
  const [failed] = inventory.nodes.flatMap(({ error }) => error ?? [])
  if (failed !== undefined) throw AppError.fromData(failed)
  const [plan] = planOf(inventory)
  const host = await deps.tools.nodeHost(node.id, signal)
  const engine = await host.engine(signal)
  const removed: SpaceItem[] = []
  const keptNames: string[] = []
  // Remove containers first, because they keep images, networks and volumes in use.
  for (const kind of ['container', 'image', 'network', 'volume', 'buildCache'] as const) {
    for (const item of plan?.itemsToRemove.filter((each) => each.kind === kind) ?? []) {
      signal.throwIfAborted()
      try {
        removed.push({ ...item, bytes: await remove(engine, item, signal) })
      } catch (error) {
        // Keep the object if it has come into use since the cleanup was planned.
        if (!(error instanceof AppError) || !['engine.conflict', 'volume.inUse'].includes(error.code))
          throw error
        keptNames.push(item.name)
      }
    }
  }
  // A build's label says that the node has it, and so that a rollback can use it.
  const lost = removed.flatMap(({ references = [] }) =>
    references.flatMap((each) => parseBuiltImage(each)?.label ?? []),
  )
  if (lost.length > 0) await removeImageLabels(deps.engine, node, (label) => lost.includes(label), signal)
  const bytes = removed.reduce((sum, each) => sum + each.bytes, 0)
  const keptNote = keptNames.length === 0 ? '' : `; kept ${formatList(keptNames)} (now in use)`
  return {
    bytes,
    log: removed.map((each) => `${node.hostname}: removed ${each.name} (${formatPreciseBytes(each.bytes)})`),
    detail:
      removed.length === 0
        ? `Nothing to remove${keptNote}`
        : `${formatPreciseBytes(bytes)}: ${summarizeItems(removed)}${keptNote}`,
  }
}

/** Returns the bytes freed, or 0 if the object was already gone. */
async function remove(engine: Engine, item: SpaceItem, signal: AbortSignal): Promise<number> {
  const { kind, id, name: about, bytes, references = [], cacheFilter } = item
  const wasFound = async (removal: Promise<void>): Promise<boolean> => (await orNull(removal)) !== null
  switch (kind) {
    case 'container':
      return (await wasFound(deleteContainer(engine, id, signal, { about }))) ? bytes : 0
    case 'network':
      return (await wasFound(removeNetwork(engine, id, signal, { about }))) ? bytes : 0
    case 'volume':
      return (await removeVolume(engine, id, false, signal)) ? bytes : 0
    case 'image': {
      // Remove each tag without force. Removing the last tag deletes the image, unless a container uses it.
      let wasRemoved = false
      // The ID comes last in the list, so that an image without tags is also removed.
      for (const reference of [...references, id])
        wasRemoved = (await wasFound(removeImage(engine, reference, signal, { about }))) || wasRemoved
      return wasRemoved ? bytes : 0
    }
    case 'buildCache':
      if (cacheFilter === undefined) return 0
      // Docker's total includes the layers that images still hold.
      return Math.min(bytes, spaceReclaimed(await pruneBuildCache(engine, signal, { ...cacheFilter, about })))
    default:
      return assertNever(kind)
  }
}

const spaceReclaimed = (response: unknown): number => {
  const hasField = typeof response === 'object' && response !== null && 'SpaceReclaimed' in response
  return hasField && typeof response.SpaceReclaimed === 'number' ? response.SpaceReclaimed : 0
}

/** For example, `9 images, 19 stopped containers and build cache`. */
export function summarizeItems(items: readonly SpaceItem[]): string {
  const formatCount = (kind: SpaceItem['kind'], noun: string): string[] => {
    const count = items.filter((each) => each.kind === kind).length
    return count === 0 ? [] : [pluralize(count, noun)]
  }
  return formatList([
    ...formatCount('image', 'image'),
    ...formatCount('container', 'stopped container'),
    ...formatCount('network', 'network'),
    ...formatCount('volume', 'volume'),
    ...(items.some(({ kind }) => kind === 'buildCache') ? ['build cache'] : []),
  ])
}

/** Returns the bytes that a cleanup with the default options would free. */
export async function measurePrune(engine: Engine, tools: ActionTools, nodeId: string, signal: AbortSignal) {
  const state = await tools.clusterState(signal)
  const node = state.nodes.get(nodeId)
  if (node === undefined) return 0
  const inventory = await readAllImages({ engine, state, tools }, [node], false, signal)
  return planNodes(inventory, defaultPruneOptions, Date.now())[0]?.bytes ?? 0
}
