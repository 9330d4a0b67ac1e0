// Asks Docker to look up a stack's images in their registries. Each image is looked up once, with limited
// concurrency.
import type { Engine } from '#core/docker/engine.ts'
import { lookUpImage, type ResolvedImage } from '#core/images/resolveImage.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'

const LOOKUP_TIMEOUT_MS = 15_000
const CONCURRENCY = 6

export interface LookedUpImage extends ResolvedImage {
  /** The credentials used for the lookup, or null if none are stored. */
  readonly login: string | null
}

/**
 * Returns a result for each image name. If a lookup fails, its result has a `warning`.
 * @param cache shares the results between the steps of one plan
 */
export async function lookUpImages(
  engine: Engine,
  images: readonly string[],
  logins: RegistryAuthProvider,
  signal: AbortSignal,
  cache = new Map<string, LookedUpImage>(),
): Promise<ReadonlyMap<string, LookedUpImage>> {
  const results = new Map<string, LookedUpImage>()
  await forEachConcurrent([...new Set(images)], CONCURRENCY, async (image) => {
    const login = await logins(image)
    const result = cache.get(image) ?? {
      ...(await lookUpImage(engine, image, login, LOOKUP_TIMEOUT_MS, signal)),
      login,
    }
    cache.set(image, result)
    results.set(image, result)
  })
  return results
}
