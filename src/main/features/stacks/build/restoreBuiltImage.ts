// Brings a stack's built image back to the nodes, from a node that still has it or from a backup.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { withPath } from '#shared/util/json.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { ensureDigest } from '../../images/index.ts'
import { createCopyStep } from './imageSteps.ts'
import { listEligibleNodes, locateImages, readNodeImages, withBuildConstraint } from './locateImages.ts'

interface BuiltImageRestore {
  /** The specs of the services that use the image. */
  readonly specs: readonly ServiceSpec[]
  /** Null if the backup does not include the image. */
  readonly loadArchive: ((node: SwarmNode, tag: string) => Promise<void>) | null
}

export const withBuiltImage = (spec: ServiceSpec, image: string): ServiceSpec =>
  withBuildConstraint(withPath(spec, ['TaskTemplate', 'ContainerSpec', 'Image'], image), image)

/** Returns the image's reference. A loaded image can have a new digest. */
export async function* restoreBuiltImage(
  { specs, loadArchive }: BuiltImageRestore,
  tools: ActionTools,
  steps: StepTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string> {
  const [first = {}] = specs
  const declared = first.Labels?.[STACK_IMAGE_LABEL] ?? ''
  const tag = parseBuiltImage(declared)?.isPinned === false ? declared : imageOf(first).replace('@sha256', '')
  const toServices = (image: string) =>
    specs.map((spec) => ({ name: spec.Name ?? '', spec: withBuiltImage(spec, image), image: tag }))
  const nodes = [...(await tools.clusterState(signal)).nodes.values()]
  const locate = async (image: string): Promise<string | undefined> =>
    locateImages(toServices(image), nodes, await readNodeImages(nodes, tools, signal)).find(
      ({ holders }) => holders.length > 0,
    )?.image

  let image = await locate(imageOf(first))
  const [node] = [...listEligibleNodes(toServices(tag), nodes), ...nodes].filter(
    ({ state }) => state === 'ready',
  )
  if (image === undefined && loadArchive !== null && node !== undefined) {
    yield { detail: `Loading the image on ${node.hostname}` }
    await loadArchive(node, tag)
    yield* ensureDigest(await tools.nodeHost(node.id, signal), tag, nodes, tools, signal)
    image = await locate(tag)
  }
  if (image === undefined)
    throw new AppError(
      'image.unresolved',
      `The built image of ${formatList(toServices(tag).map(({ name }) => name))} is on no node, and not in the backup.`,
      {
        hint: 'Deploy the project from its folder or repository. That builds the image, and keeps the restored data.',
      },
    )
  yield* createCopyStep(toServices(image), tools).run(steps, signal)
  signal.throwIfAborted()
  return image
}
