// Removes the built images of an app or stack that are no longer needed, and their node labels.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { toIdRepository, versionLabelKey } from '#shared/apps/localImages.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listImages, removeImage } from '#core/docker/api/images.ts'
import { toFamiliarRepository } from '#core/images/repoDigests.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { changeNode } from '../../nodes/index.ts'

export interface RetainedImages {
  readonly images: ReadonlySet<string>
  /** The names of the image repositories. Pruning never removes images from other repositories. */
  readonly names: ReadonlySet<string>
  /** Keys of the node labels to keep. Each label marks the nodes that have the image of one version. */
  readonly labels: ReadonlySet<string>
}

const images = z.array(
  z.looseObject({ RepoTags: z.array(z.string()).nullish(), RepoDigests: z.array(z.string()).nullish() }),
)
const CONCURRENCY = 4

/** @returns the hostnames of nodes that could not be pruned */
export async function pruneLocalImages(
  engine: Engine,
  tools: ActionTools,
  { name, retained }: { readonly name: string; readonly retained: RetainedImages },
  signal: AbortSignal,
): Promise<string[]> {
  const failedHosts: string[] = []
  const { nodes } = await tools.clusterState(signal)
  const pruneNode = async (node: SwarmNode): Promise<void> => {
    const isObsolete = (label: string): boolean =>
      label.startsWith(versionLabelKey(name, '')) && !retained.labels.has(label)
    try {
      await removeImageLabels(engine, node, isObsolete, signal)
      await removeImages(await (await tools.nodeHost(node.id, signal)).engine(signal), retained, signal)
    } catch {
      signal.throwIfAborted()
      failedHosts.push(node.hostname)
    }
  }
  await forEachConcurrent(
    [...nodes.values()].filter(({ state }) => state === 'ready'),
    CONCURRENCY,
    pruneNode,
  )
  return failedHosts
}

export async function removeImageLabels(
  engine: Engine,
  node: SwarmNode,
  isObsolete: (label: string) => boolean,
  signal: AbortSignal,
): Promise<void> {
  if (!Object.keys(node.labels).some(isObsolete)) return
  const apply: Parameters<typeof changeNode>[2] = ({ Spec: spec }) => ({
    ...spec,
    Labels: Object.fromEntries(Object.entries(spec.Labels ?? {}).filter(([label]) => !isObsolete(label))),
  })
  await changeNode(engine, node.id, apply, signal)
}

async function removeImages(engine: Engine, retained: RetainedImages, signal: AbortSignal): Promise<void> {
  const names = new Set([...retained.names].flatMap((name) => [name, toIdRepository(name)]))
  const filters = { reference: [...names] }
  const retainedDigests = new Set([...retained.images].flatMap((image) => image.split('@')[1] ?? []))
  for (const { RepoTags: tags, RepoDigests: digests } of images.parse(
    await listImages(engine, signal, { filters, noTimeout: true }),
  )) {
    const references = [...(tags ?? []), ...(digests ?? [])].filter((name) =>
      names.has(toFamiliarRepository(name)),
    )
    if (references.some((name) => retainedDigests.has(name.split('@')[1] ?? '') || retained.images.has(name)))
      continue
    for (const name of references) {
      // Force the removal, because stopped containers still reference the image. Even then, Docker does not
      // delete an image that a running container uses.
      await removeImage(engine, name, signal, { force: true }).catch((error: unknown) => {
        const isIgnorable =
          error instanceof AppError && ['engine.notFound', 'engine.conflict'].includes(error.code)
        if (!isIgnorable) throw error
      })
    }
  }
}
