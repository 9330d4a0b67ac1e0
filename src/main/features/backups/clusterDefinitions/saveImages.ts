// Saves the images that exist only on the swarm's nodes, because a rebuilt cluster could not pull them.
import { isInSwarmRegistry, storeService } from '#shared/apps/swarmRegistry.ts'
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition, SavedImage } from '#shared/state/clusterDefinition.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { toFamiliarImage } from '#core/docker/imageReference.ts'
import { readImageArchive } from '#core/docker/api/images.ts'
import { findImage, type FoundImage } from '#core/containers/findImage.ts'
import { isInContainerdStore, repositoryOf } from '#core/images/repoDigests.ts'
import { resolveImage } from '#core/images/resolveImage.ts'
import { missingGap, noteGap } from './missingDataWarnings.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'

const LOOKUP_TIMEOUT_MS = 15_000
const EXPORT_TIMEOUT_MS = 2 * 60 * 60_000

async function isFromRegistry(
  image: string,
  { Id, RepoDigests }: FoundImage,
  context: ActionContext,
): Promise<boolean> {
  const repository = repositoryOf(toFamiliarImage(image))
  const digests = RepoDigests.filter((each) => each.startsWith(`${repository}@`))
  if (!isInContainerdStore({ id: Id, digests })) return digests.length > 0
  const signal = withTimeout(context.signal, LOOKUP_TIMEOUT_MS)
  const auth = (await context.tools.logins(image)) ?? undefined
  // The registry's tag can name another image, if a local build has replaced that tag on the node.
  return resolveImage(context.engine, `${repository}@${Id}`, auth, signal).then(
    ({ failure }) => failure === undefined,
    () => false,
  )
}

async function* exportImage({ engine, Id }: FoundImage, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const deadline = withTimeout(signal, EXPORT_TIMEOUT_MS)
  for await (const chunk of await readImageArchive(engine, Id, deadline))
    if (Buffer.isBuffer(chunk)) yield chunk
}

export type StoreImage = (
  imageId: string,
  read: () => AsyncIterable<Uint8Array>,
) => Promise<SavedImage['archive']>

/** If a node's export is incomplete, tries the next candidate that has the image. */
async function storeFromAnyNode(
  { image, found, candidates }: { image: string; found: FoundImage; candidates: readonly string[] },
  store: StoreImage,
  context: ActionContext,
): Promise<SavedImage['archive']> {
  try {
    return await store(found.Id, () => exportImage(found, context.signal))
  } catch (error) {
    if (!isIncomplete(error)) throw error
    const next = await findImage(image, candidates.slice(candidates.indexOf(found.nodeId) + 1), context)
    if (next === null) throw error
    return storeFromAnyNode({ image, found: next, candidates }, store, context)
  }
}

const isIncomplete = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'backup.damaged'

/** If `store` is null, no image is saved, and images that exist only on the nodes are reported as missing. */
export async function saveImages(
  { services, data }: Pick<ClusterDefinition, 'services' | 'data'>,
  store: StoreImage | null,
  context: ActionContext,
): Promise<Pick<ClusterDefinition, 'images' | 'gaps'>> {
  const { tools, signal } = context
  const { nodes } = await tools.clusterState(signal)
  const readyIds = [...nodes.values()].flatMap(({ id, state }) => (state === 'ready' ? id : []))
  const hasRegistryBackup = data.some((each) => each.services.includes(storeService) && each.backup !== null)
  const images: SavedImage[] = []
  const gaps: ClusterDefinition['gaps'] = []
  for (const [image, users] of Map.groupBy(services, ({ spec }) => imageOf(spec))) {
    const isOnlyInSwarm = isLocalImage(image) || (isInSwarmRegistry(image) && !hasRegistryBackup)
    // If the service spec includes a digest, Docker found the image in a registry. Skip such an image,
    // because it can be pulled again.
    if (image === '' || (!isOnlyInSwarm && image.includes('@'))) continue
    const names = users.map(({ name }) => name)
    const subject = `The image used by ${formatList(names)}`
    // Prefer nodes that run the service, because other nodes can have a different image with the same tag.
    // Search all nodes if the service has no task, or if the image is known to exist only in this swarm.
    const taskNodeIds = new Set(users.flatMap(({ nodeIds }) => nodeIds))
    const candidates = readyIds.filter((id) => isOnlyInSwarm || taskNodeIds.size === 0 || taskNodeIds.has(id))
    const found = await findImage(image, candidates, context)
    if (!isOnlyInSwarm && found === null) {
      gaps.push(
        noteGap(
          'image',
          image,
          `${subject} could not be checked.`,
          `Make sure that ${image} is available in a registry.`,
        ),
      )
      continue
    }
    if (!isOnlyInSwarm && found !== null && (await isFromRegistry(image, found, context))) continue
    let archive: SavedImage['archive'] = null
    let hint =
      store === null
        ? 'Include images in the backup, or push the image to a registry.'
        : 'No reachable node has the image.'
    try {
      if (store !== null && found !== null)
        archive = await storeFromAnyNode({ image, found, candidates }, store, context)
    } catch (error) {
      signal.throwIfAborted()
      hint = isIncomplete(error) ? `${error.message} ${error.hint}` : errorMessage(error)
    }
    if (archive === null)
      gaps.push(
        missingGap(
          'image',
          image,
          `${subject} exists only on the nodes and is not included in the backup.`,
          hint,
        ),
      )
    images.push({ image, services: names, archive })
  }
  return { images, gaps }
}
