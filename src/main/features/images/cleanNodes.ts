// Applies cleanup plans. Each node is read again first, and objects are removed one by one, because
// `docker system prune` could remove the only reference to an image that a service needs.
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { SpaceItem, SpacePlan } from '../../../shared/storage/freeSpace.ts'
import type { ImagesReading } from '../../../shared/model/image.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Follow } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import { naming, takeEach } from '../../core/actions/takeEach.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { removeVolume } from '../storage/index.ts'
import { readImages, type ReadImagesParts } from './readImages.ts'

export type CleaningParts = ReadImagesParts & { readonly tools: ActionTools }
/** Returns one plan for each node that was read. */
type PlanOf = (reading: ImagesReading) => readonly SpacePlan[]

/** A failure on one node is reported and does not stop the others. */
export function cleaning(parts: CleaningParts, nodes: readonly SwarmNode[], planOf: PlanOf): Follow {
  let freed = 0
  const places = nodes.map((node) => ({
    title: `Free space on ${node.hostname}`,
    take: async (signal: AbortSignal) => {
      const done = await naming(node.hostname, clean(parts, node, planOf, signal))
      freed += done.bytes
      return { state: 'done', detail: done.detail, log: done.log } as const
    },
  }))
  const words = (done: number, all: number): string =>
    `Freed ${preciseBytes(freed)} on ${done === all ? counted(all, 'node') : `${done} of ${counted(all, 'node')}`}`
  return { kind: 'steps', run: (tools, stop) => takeEach(places, words, tools, stop) }
}

export async function lastReading(
  parts: ReadImagesParts,
  nodes: readonly SwarmNode[],
  sized: boolean,
  signal: AbortSignal,
): Promise<ImagesReading> {
  let last: ImagesReading | null = null
  for await (const each of readImages(parts, { sized, only: nodes.map(({ id }) => id) }, signal)) last = each
  signal.throwIfAborted()
  if (last === null) throw new AppError('internal', 'The images were not read.')
  return last
}

async function clean(
  parts: CleaningParts,
  node: SwarmNode,
  planOf: PlanOf,
  signal: AbortSignal,
): Promise<{ readonly bytes: number; readonly detail: string; readonly log: readonly string[] }> {
  const reading = await lastReading(parts, [node], false, signal)
  const [failed] = reading.nodes.flatMap(({ error }) => error ?? [])
  if (failed !== undefined) throw AppError.fromData(failed)
  const [plan] = planOf(reading)
  const host = await parts.tools.nodeHost(node.id, signal)
  const engine = await host.engine(signal)
  const gone: SpaceItem[] = []
  const kept: string[] = []
  // Containers first: they hold images, networks and volumes.
  for (const kind of ['container', 'image', 'network', 'volume', 'buildCache'] as const) {
    for (const item of plan?.goes.filter((each) => each.kind === kind) ?? []) {
      signal.throwIfAborted()
      try {
        gone.push({ ...item, bytes: await remove(engine, item, signal) })
      } catch (error) {
        // The object has come into use since it was planned, so keep it.
        if (!(error instanceof AppError) || !['engine.conflict', 'volume.inUse'].includes(error.code))
          throw error
        kept.push(item.name)
      }
    }
  }
  const bytes = gone.reduce((sum, each) => sum + each.bytes, 0)
  const stayed = kept.length === 0 ? '' : `; kept ${listed(kept)} (in use again)`
  return {
    bytes,
    log: gone.map((each) => `${node.hostname}: removed ${each.name} (${preciseBytes(each.bytes)})`),
    detail:
      gone.length === 0 ? `Nothing to remove${stayed}` : `${preciseBytes(bytes)}: ${whatIn(gone)}${stayed}`,
  }
}

/** Returns the bytes freed, or 0 if the object was already gone. */
async function remove(engine: Engine, item: SpaceItem, signal: AbortSignal): Promise<number> {
  const { kind, id, name, bytes, references = [] } = item
  const take = (path: string): Promise<boolean> =>
    engineRequest(engine, { method: 'DELETE', path, about: name }, signal).then(
      () => true,
      (error: unknown) => {
        if (error instanceof AppError && error.code === 'engine.notFound') return false
        throw error
      },
    )
  switch (kind) {
    case 'container':
      return (await take(`/containers/${id}`)) ? bytes : 0
    case 'network':
      return (await take(`/networks/${id}`)) ? bytes : 0
    case 'volume':
      return (await removeVolume(engine, id, false, signal)) ? bytes : 0
    case 'image': {
      // Remove by name, without force. For the last name, Docker checks for containers and deletes the image.
      let was = false
      // Try the ID last. If the image had names, it is already gone by then.
      for (const reference of [...references, id]) was = (await take(`/images/${reference}`)) || was
      return was ? bytes : 0
    }
    case 'buildCache': {
      const answer = await engineRequest(
        engine,
        { method: 'POST', path: '/build/prune', query: { filters: '{"until":["24h"]}' }, about: name },
        signal,
      )
      return spaceReclaimed(answer)
    }
    default:
      return assertNever(kind)
  }
}

const spaceReclaimed = (answer: unknown): number => {
  const said = typeof answer === 'object' && answer !== null && 'SpaceReclaimed' in answer
  return said && typeof answer.SpaceReclaimed === 'number' ? answer.SpaceReclaimed : 0
}

/** For example, `9 images, 19 stopped containers and build cache`. */
export function whatIn(items: readonly SpaceItem[]): string {
  const of = (kind: SpaceItem['kind'], one: string): string[] => {
    const count = items.filter((each) => each.kind === kind).length
    return count === 0 ? [] : [counted(count, one)]
  }
  return listed([
    ...of('image', 'image'),
    ...of('container', 'stopped container'),
    ...of('network', 'network'),
    ...of('volume', 'volume'),
    ...(items.some(({ kind }) => kind === 'buildCache') ? ['build cache'] : []),
  ])
}
