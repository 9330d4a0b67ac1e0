// Removes images of versions that can no longer be restored, from the nodes and the swarm's registry, along
// with their placement labels.
import { z } from 'zod'
import { nextIn, recordIn } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { changeNode } from '../nodes/index.ts'
import { each } from '../../core/jobs/several.ts'
import { imageOf, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { labelsOf, versionLabels } from './appSpec.ts'
import { tidyRegistry } from './registry/useRegistry.ts'
import { shippedName } from './shipImage.ts'

export interface Kept {
  readonly images: ReadonlySet<string>
  /** The app's image repositories. Images in other repositories are never removed. */
  readonly names: ReadonlySet<string>
  /** Node label keys. */
  readonly labels: ReadonlySet<string>
}

/** Covers the running versions, the version history and the previous spec that Docker can roll back to. */
export function keptOf(app: string, services: readonly RawService[]): Kept {
  const specs = services.flatMap(({ Spec, PreviousSpec }) => (PreviousSpec ? [Spec, PreviousSpec] : [Spec]))
  const versions = specs.flatMap((spec) => {
    const labels = labelsOf(spec)
    const next = nextIn(labels)?.version
    return [...(recordIn(labels)?.versions ?? []), ...(next === undefined ? [] : [next])]
  })
  const placed = (spec: RawSpec): string[] =>
    (spec.TaskTemplate.Placement?.Constraints ?? []).flatMap(
      (constraint) => /^node\.labels\.(.+)==1$/.exec(constraint)?.[1] ?? [],
    )
  const all = [...versions.map(({ image }) => image), ...specs.map(imageOf)]
  return {
    images: new Set(all.map(familiar)),
    names: namesOf(app, all),
    labels: new Set([...versions.map(({ commit }) => versionLabels(app, commit)), ...specs.flatMap(placed)]),
  }
}

/** Strips tags and digests, leaving names such as `registry.example.com/shop/web`. */
export const namesOf = (app: string, references: readonly string[]): ReadonlySet<string> =>
  new Set([shippedName(app), ...references.map(nameIn)])
/** Docker lists Docker Hub images without the registry prefix. */
const familiar = (reference: string): string => reference.replace(/^docker\.io\/(?:library\/)?/, '')
const nameIn = (reference: string): string => familiar(reference).replace(/(?::[^/@]+)?(?:@.*)?$/, '')

const images = z.array(
  z.looseObject({ RepoTags: z.array(z.string()).nullish(), RepoDigests: z.array(z.string()).nullish() }),
)
const atOnce = 4

/** @returns the hostnames of nodes that could not be pruned */
export async function clearVersions(
  engine: Engine,
  tools: ActionTools,
  { app, kept }: { readonly app: string; readonly kept: Kept },
  signal: AbortSignal,
): Promise<string[]> {
  const missing: string[] = []
  const { nodes } = await tools.picture(signal)
  const clear = async (node: SwarmNode): Promise<void> => {
    const isOver = (label: string): boolean =>
      label.startsWith(versionLabels(app, '')) && !kept.labels.has(label)
    try {
      if (Object.keys(node.labels).some(isOver)) {
        const apply = ({ Spec: spec }: Parameters<Parameters<typeof changeNode>[2]>[0]) => ({
          ...spec,
          Labels: Object.fromEntries(Object.entries(spec.Labels ?? {}).filter(([label]) => !isOver(label))),
        })
        await changeNode(engine, node.id, apply, signal)
      }
      await removeImages(await (await tools.nodeHost(node.id, signal)).engine(signal), kept, signal)
    } catch {
      signal.throwIfAborted()
      missing.push(node.hostname)
    }
  }
  await each(
    [...nodes.values()].filter(({ state }) => state === 'ready'),
    atOnce,
    clear,
  )
  missing.push(...(await tidyRegistry(tools, { app, images: kept.images }, signal)))
  return [...new Set(missing)].sort()
}

async function removeImages(engine: Engine, kept: Kept, signal: AbortSignal): Promise<void> {
  const filters = JSON.stringify({ reference: [...kept.names] })
  const keptDigests = new Set([...kept.images].flatMap((image) => image.split('@')[1] ?? []))
  const request = { method: 'GET', path: '/images/json', query: { filters }, about: 'the images' } as const
  for (const { RepoTags: tags, RepoDigests: digests } of images.parse(
    await engineRequest(engine, request, signal),
  )) {
    const own = [...(tags ?? []), ...(digests ?? [])].filter((name) => kept.names.has(nameIn(name)))
    if (own.some((name) => keptDigests.has(name.split('@')[1] ?? '') || kept.images.has(name))) continue
    for (const name of own) {
      // Force is needed because stopped containers still reference the image. Docker keeps it if one is running.
      const removal = {
        method: 'DELETE',
        path: `/images/${name}`,
        query: { force: 1 },
        about: `image ${name}`,
      } as const
      await engineRequest(engine, removal, signal).catch((error: unknown) => {
        const isGone =
          error instanceof AppError && ['engine.notFound', 'engine.conflict'].includes(error.code)
        if (!isGone) throw error
      })
    }
  }
}
