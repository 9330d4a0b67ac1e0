// Decides whether a service keeps its stored registry credentials during an update. If the new image is in
// another registry, the credentials are dropped, so that Docker does not leak them to that registry.
import { imageOf } from '#shared/services/dockerSpec.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { RawService } from '#core/state/read/rawService.ts'

/**
 * Docker's `registryAuthFrom` parameter. It selects whether the credentials come from the current spec or the
 * previous spec. Null if neither spec uses the new image's registry.
 */
export type RegistryAuthSource = 'spec' | 'previous-spec' | null

/** @param previousImage empty if the service was never updated */
export function getRegistryAuthSource(
  image: string,
  currentImage: string,
  previousImage: string,
): RegistryAuthSource {
  const { registry } = parseImage(image)
  if (parseImage(currentImage).registry === registry) return 'spec'
  return previousImage !== '' && parseImage(previousImage).registry === registry ? 'previous-spec' : null
}

export const registryAuthSourceOf = (
  { Spec: spec, PreviousSpec: previous }: RawService,
  image: string,
): RegistryAuthSource => getRegistryAuthSource(image, imageOf(spec), previous ? imageOf(previous) : '')

/**
 * Empty credentials (`{}` in base64). `docker service update --with-registry-auth` sends the same value if
 * the user is not logged in.
 */
const emptyAuth = 'e30='

/** @param registryAuth the X-Registry-Auth header, or undefined to keep the service's credentials */
export function getUpdateAuth(
  registryAuth: string | undefined,
  source: RegistryAuthSource,
): { readonly registryAuth: string | undefined; readonly query: Readonly<Record<string, string>> } {
  if (registryAuth !== undefined || source === null)
    return { registryAuth: registryAuth ?? emptyAuth, query: {} }
  return { registryAuth: undefined, query: { registryAuthFrom: source } }
}
