// Restores the images that cannot be pulled from a registry.
import { Readable } from 'node:stream'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import type { SavedImage } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { PULL_ALLOWANCE_MS } from '#core/jobs/timeouts.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { findLoadError, loadImageArchive } from '#core/images/loadImageArchive.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf, restoreAppImage, withContainer } from '../apps/index.ts'
import { restoreBuiltImage, withBuiltImage } from '../stacks/index.ts'
import { tagImage } from '#core/docker/api/images.ts'
import type { RebuildTools } from './rebuildTools.ts'

type Archive = NonNullable<SavedImage['archive']> & { readonly destination: string }

interface ImageRestore {
  readonly spec: RawSpec
  readonly archive: Archive | null
  /** The nodes that can run the service. */
  readonly nodes: readonly SwarmNode[]
}

/** Creates a step that restores a service's image. The step updates `specs` to refer to that image. */
export const restoreImageStep = (
  { spec, archive, nodes }: ImageRestore,
  specs: Map<string, RawSpec>,
  tools: RebuildTools,
): Step => ({
  title: `Restore the image of ${spec.Name}`,
  async *run(steps, signal) {
    const loadArchive =
      archive && ((node: SwarmNode, tag: string) => loadImage(archive, node, tag, tools, signal))
    const record = readAppRecord(labelsOf(spec))
    if (record !== null) {
      specs.set(spec.Name, yield* restoreAppImage({ spec, record, loadArchive }, tools, steps, signal))
      return { state: 'done', detail: '' }
    }
    // An image that is loaded from an archive has no registry digest, so refer to it by tag only.
    const [tag = ''] = imageOf(spec).split('@')
    for (const node of nodes) {
      yield { detail: `Loading the image on ${node.hostname}` }
      await loadArchive?.(node, tag)
    }
    specs.set(spec.Name, withContainer(spec, { Image: tag }))
    return { state: 'done', detail: '' }
  },
})

/** The new reference of each image that was restored or replaced, by its reference in the backup. */
export type RestoredImages = ReadonlyMap<string, string>

export function withRestoredImage(spec: RawSpec, restored: RestoredImages): RawSpec {
  const image = restored.get(imageOf(spec))
  return image === undefined ? spec : rawSpec.parse(withBuiltImage(spec, image))
}

/** Creates a step for each image that was built for a stack. The steps update `specs` and `restored`. */
export function restoreBuiltImageSteps(
  services: readonly ImageRestore[],
  specs: Map<string, RawSpec>,
  restored: Map<string, string>,
  tools: RebuildTools,
): Step[] {
  const built = services.filter(({ spec }) => parseBuiltImage(imageOf(spec)) !== null)
  return [...Map.groupBy(built, ({ spec }) => imageOf(spec))].map(([image, users]) => ({
    title: `Restore the image of ${formatList(users.map(({ spec }) => spec.Name))}`,
    async *run(steps, signal) {
      const archive = users[0]?.archive ?? null
      const loadArchive =
        archive && ((node: SwarmNode, tag: string) => loadImage(archive, node, tag, tools, signal))
      const restore = { specs: users.map(({ spec }) => spec), loadArchive }
      restored.set(image, yield* restoreBuiltImage(restore, tools, steps, signal))
      for (const { spec } of users) specs.set(spec.Name, withRestoredImage(spec, restored))
      return { state: 'done', detail: '' }
    },
  }))
}

async function loadImage(
  { destination, path, imageId }: Archive,
  node: SwarmNode,
  tag: string,
  tools: RebuildTools,
  stop: AbortSignal,
): Promise<void> {
  const signal = withTimeout(stop, PULL_ALLOWANCE_MS)
  const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
  const body = Readable.from(tools.definitions.readImage(destination, path, signal))
  const output = await loadImageArchive(engine, body, signal)
  const reason = findLoadError(output)
  if (reason !== undefined)
    throw new AppError('engine.failed', `${node.hostname} could not load ${tag}: ${reason}.`)
  if (tag.startsWith('sha256:')) return
  // Prefer the image ID that Docker reports. It can differ from the saved ID if this node uses a different
  // image store (classic or containerd).
  const id = /Loaded image ID: (sha256:\w+)/.exec(output)?.[1] ?? imageId
  await tagImage(engine, id, signal, { repo: tag, about: `image ${tag}` })
}
