// Removes from nodes what a plan lets go. Each node is read anew just before, and one thing is removed at a time: `docker system
// prune` may take the one name of an image that a service asks for.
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
/** What may go, a plan for each node that was read. */
type PlanOf = (reading: ImagesReading) => readonly SpacePlan[]

/** Each node for itself: one that fails is named and stops no other. */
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
        // Something has begun to use it since: it stays, as it should.
        if (!(error instanceof AppError) || !['engine.conflict', 'volume.inUse'].includes(error.code))
          throw error
        kept.push(item.name)
      }
    }
  }
  const bytes = gone.reduce((sum, each) => sum + each.bytes, 0)
  const stayed = kept.length === 0 ? '' : `; ${listed(kept)} stayed, in use again`
  return {
    bytes,
    log: gone.map((each) => `${node.hostname}: removed ${each.name} (${preciseBytes(each.bytes)})`),
    detail:
      gone.length === 0 ? `Nothing to remove${stayed}` : `${preciseBytes(bytes)}: ${whatIn(gone)}${stayed}`,
  }
}

/** @returns how many bytes it took; 0 where it was gone already */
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
      // By name, without force: with the last of its names the engine looks whether a container has it, and removes it.
      let was = false
      // The id at last: where all names are gone, so is the image.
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

/** `9 images, 19 ended containers and build cache`. */
export function whatIn(items: readonly SpaceItem[]): string {
  const of = (kind: SpaceItem['kind'], one: string): string[] => {
    const count = items.filter((each) => each.kind === kind).length
    return count === 0 ? [] : [counted(count, one)]
  }
  return listed([
    ...of('image', 'image'),
    ...of('container', 'ended container'),
    ...of('network', 'network'),
    ...of('volume', 'volume'),
    ...(items.some(({ kind }) => kind === 'buildCache') ? ['build cache'] : []),
  ])
}
