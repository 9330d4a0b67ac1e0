// Decides whether a deploy sends Swarmdeck's registry credentials or lets a service keep its own.
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import { getRegistryAuthSource, type RegistryAuthSource } from '../registries/index.ts'
import type { ResolvedImage } from '../../core/images/resolveImage.ts'
import type { LiveService } from './liveStack.ts'
import type { LookedUpImage } from './lookUpImages.ts'

/**
 * Whether the service should keep its current registry credentials, which may be newer (for example, set by CI).
 * Swarmdeck sends its saved credentials only if the registry just accepted them, the image repository
 * changes, or the service is new.
 * @param image the image that will be deployed
 * @param found null if the image was not looked up
 */
export function keepsCredentials(
  live: LiveService | null,
  image: string,
  found: ResolvedImage | null,
): boolean {
  if (found?.isLoginRefused === true) return true
  if (live === null) return false
  const wasAccepted = found !== null && found.warning === null
  const current = parseImage(imageOf(live.spec))
  const desired = parseImage(image)
  return !wasAccepted && current.registry === desired.registry && current.path === desired.path
}

/** Selects the spec (current or previous) from which Docker takes registry credentials if an update sends none. */
export const getCredentialSource = (
  { spec, imageBefore = '' }: LiveService,
  image: string,
): RegistryAuthSource => getRegistryAuthSource(image, imageOf(spec), imageBefore)

/**
 * Whether a service needs an update only to renew its credentials, so that nodes can still pull its image after
 * a password change. True only if the stored credentials are known to differ from the ones last sent.
 */
export function hasNewerCredentials(
  live: LiveService | null,
  image: string,
  found: LookedUpImage | null,
  hasLogin: (id: string, login: string) => boolean | null,
): boolean {
  const login = found?.login ?? null
  if (live === null || login === null || keepsCredentials(live, image, found)) return false
  return hasLogin(live.id, login) === false
}
