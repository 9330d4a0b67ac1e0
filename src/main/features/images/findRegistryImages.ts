// Separates the images that came from a registry from the images that exist only on the nodes.
import type { Engine } from '#core/docker/engine.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { isInContainerdStore, listRepoDigests, type ImageIdentity } from '#core/images/repoDigests.ts'
import { resolveImage } from '#core/images/resolveImage.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { isLocalImage } from '#shared/apps/localImages.ts'

const CONCURRENCY = 4
const LOOKUP_TIMEOUT_MS = 10_000
/** Long, because a successful lookup counts against Docker Hub's pull limit. */
const FOUND_TTL_MS = 24 * 3_600_000
const NOT_FOUND_TTL_MS = 60_000

const lookupsByEngine = new WeakMap<Engine['docker'], Map<string, Promise<boolean>>>()

/** Swarmdeck's embedded registry is only a cache, and nodes reach it only during a transfer. */
const isPullable = (reference: string): boolean => reference.includes('@') && !isLocalImage(reference)

/**
 * Returns the IDs of the images that came from a registry. If a node has no record of a pull or push, the
 * registry must confirm the digest in time.
 */
export async function findRegistryImages(
  images: readonly ImageIdentity[],
  manager: Engine,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const lookups = lookupsByEngine.get(manager.docker) ?? new Map<string, Promise<boolean>>()
  lookupsByEngine.set(manager.docker, lookups)
  // Other callers share the lookup, so it does not use this caller's signal.
  const lookUp = async (reference: string): Promise<boolean> => {
    const isFound = await logins(reference)
      .then((auth) => resolveImage(manager, reference, auth ?? undefined, abortAfter(LOOKUP_TIMEOUT_MS)))
      .then(
        ({ failure }) => failure === undefined,
        () => false,
      )
    setTimeout(() => lookups.delete(reference), isFound ? FOUND_TTL_MS : NOT_FOUND_TTL_MS).unref()
    return isFound
  }
  const deadline = Date.now() + LOOKUP_TIMEOUT_MS
  const isFromRegistry = async (image: ImageIdentity): Promise<boolean> => {
    if (!isInContainerdStore(image)) return image.digests.some(isPullable)
    if (image.tags.some(isPullable)) return true
    for (const reference of listRepoDigests(image).filter(isPullable)) {
      signal.throwIfAborted()
      if (!lookups.has(reference) && Date.now() < deadline) lookups.set(reference, lookUp(reference))
      if (await lookups.get(reference)) return true
    }
    return false
  }
  const ids = new Set<string>()
  await forEachConcurrent(images, CONCURRENCY, async (image) => {
    if (await isFromRegistry(image)) ids.add(image.id)
  })
  return ids
}
