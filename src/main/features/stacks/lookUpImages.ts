// Resolves a stack's images in their registries through Docker, once each and a few at a time.
import type { Engine } from '../../core/docker/engine.ts'
import { resolveImage, unresolved, type ResolvedImage } from '../../core/images/resolveImage.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import { each } from '../../core/jobs/several.ts'

/** Per image. Docker itself waits much longer for an unresponsive registry. */
const patienceMs = 15_000
const atOnce = 6

export interface LookedUpImage extends ResolvedImage {
  /** The credentials used for the lookup, or null if none are stored. */
  readonly login: string | null
}

/** The result is keyed by the requested name. A failed lookup has a `warning`. */
export async function lookUpImages(
  engine: Engine,
  images: readonly string[],
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, LookedUpImage>> {
  const found = new Map<string, LookedUpImage>()
  await each([...new Set(images)], atOnce, async (image) => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
    const login = await logins(image)
    try {
      found.set(image, { ...(await resolveImage(engine, image, login ?? undefined, limit)), login })
    } catch (error) {
      signal.throwIfAborted()
      if (!limit.aborted) throw error
      const reason = `Its registry did not respond within ${patienceMs / 1000} s.`
      found.set(image, { ...unresolved(image, 'unreachable', reason), login })
    }
  })
  return found
}
