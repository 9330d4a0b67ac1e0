// Decides whether a deploy replaces a service's registry credentials with the credentials saved in Swarmdeck.
import { imageOf } from '#shared/services/dockerSpec.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { getRegistryAuthSource, type RegistryAuthSource } from '../../registries/index.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import type { LiveService } from './readLiveSwarm.ts'
import type { LookedUpImage } from './lookUpImages.ts'

/**
 * Whether the deploy should keep the service's registry credentials instead of sending the credentials saved
 * in Swarmdeck. The service's credentials may be newer, for example if CI set them.
 * @param image the image that will be deployed
 * @param lookup the result of the registry lookup, or null if the image was not looked up
 */
export function keepsCredentials(
  live: LiveService | null,
  image: string,
  lookup: ResolvedImage | null,
): boolean {
  if (lookup?.isLoginRefused === true) return true
  if (live === null) return false
  const wasAccepted = lookup !== null && lookup.warning === null
  const current = parseImage(imageOf(live.spec))
  const desired = parseImage(image)
  return !wasAccepted && current.registry === desired.registry && current.path === desired.path
}

/**
 * Chooses which spec Docker takes registry credentials from if an update sends none: the current or the
 * previous spec. Returns null if neither uses the new image's registry.
 */
export const getCredentialSource = (
  { spec, imageBefore = '' }: LiveService,
  image: string,
): RegistryAuthSource => getRegistryAuthSource(image, imageOf(spec), imageBefore)

/**
 * True if Swarmdeck's saved registry credentials are known to have changed since it deployed the service. The
 * service then needs an update, so that nodes can pull its image with the new password.
 */
export function hasNewerCredentials(
  live: LiveService | null,
  image: string,
  lookup: LookedUpImage | null,
  hasCredentials: (id: string, credentials: string) => boolean | null,
): boolean {
  const credentials = lookup?.login ?? null
  if (live === null || credentials === null || keepsCredentials(live, image, lookup)) return false
  return hasCredentials(live.id, credentials) === false
}
