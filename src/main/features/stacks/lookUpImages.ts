// Asks the registries, through the engine, what the images of a stack are now: each once, a few at a time.
import type { Engine } from '../../core/docker/engine.ts'
import { resolveImage, unresolved, type ResolvedImage } from '../../core/images/resolveImage.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import { each } from '../../core/jobs/several.ts'

/** One registry has this long; milliseconds. The engine itself waits far longer for one that is silent. */
const patienceMs = 15_000
const atOnce = 6

export interface LookedUpImage extends ResolvedImage {
  /** The login that it was looked up with; null where none is known here. */
  readonly login: string | null
}

/** @returns by the image as asked; one that could not be looked up has its `warning` */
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
      const reason = `Its registry did not answer within ${patienceMs / 1000} s.`
      found.set(image, { ...unresolved(image, 'unreachable', reason), login })
    }
  })
  return found
}
