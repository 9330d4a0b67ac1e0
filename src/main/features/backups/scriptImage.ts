// Finds an image in which the scripts of a restore can run.
import type { Engine } from '#core/docker/engine.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { HELPER_IMAGES } from '#core/images/helperImage.ts'
import { pullImage } from '#core/images/pullImage.ts'
import { detectImageCapabilities } from '../images/index.ts'

/**
 * Finds an image with a shell. If the node has none, pulls `needed`, because the node needs that image anyway.
 * @param needed the image of the database or service
 */
export async function findScriptImage(
  engine: Engine,
  needed: string | undefined,
  { others, logins }: { readonly others: readonly string[]; readonly logins: RegistryAuthProvider },
  signal: AbortSignal,
): Promise<string | null> {
  const found = await findImageWithShell(engine, [needed ?? [], others, HELPER_IMAGES].flat(), signal)
  if (found !== null || needed === undefined) return found
  return pullImage(engine, needed, logins, signal).then(
    () => findImageWithShell(engine, [needed], signal),
    () => null,
  )
}

/** Returns the first image in `images` that exists on the node and contains a shell. */
async function findImageWithShell(
  engine: Engine,
  images: readonly string[],
  signal: AbortSignal,
): Promise<string | null> {
  for (const image of new Set(images)) {
    const capabilities = await detectImageCapabilities(engine, image, signal).catch(() => null)
    if (capabilities?.hasShell === true) return image
  }
  return null
}
