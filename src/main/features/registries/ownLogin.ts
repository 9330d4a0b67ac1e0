// Decides which stored credentials a service keeps if an update supplies none. Docker would send them to the
// new image's registry, whichever it is, so they are kept only if the registry is the same.
import { parseImage } from '../../core/docker/imageReference.ts'
import { imageOf, type RawService } from '../../core/state/read/rawService.ts'

/** The value for `registryAuthFrom`. Null if neither spec uses the new image's registry. */
export type OwnLogin = 'spec' | 'previous-spec' | null

/** @param previousImage empty if the service was never updated */
export function ownLogin(image: string, now: string, before: string): OwnLogin {
  const { registry } = parseImage(image)
  if (parseImage(now).registry === registry) return 'spec'
  return before !== '' && parseImage(before).registry === registry ? 'previous-spec' : null
}

export const ownLoginOf = ({ Spec: spec, PreviousSpec: previous }: RawService, image: string): OwnLogin =>
  ownLogin(image, imageOf(spec), previous ? imageOf(previous) : '')

/** Base64 for `{}`, which `docker service update --with-registry-auth` sends if the user is not logged in. */
const noLogin = 'e30='

/** @param registryAuth the X-Registry-Auth header, or undefined to keep the service's credentials */
export function loginSent(
  given: string | undefined,
  own: OwnLogin,
): { readonly registryAuth: string | undefined; readonly query: Readonly<Record<string, string>> } {
  if (given !== undefined || own === null) return { registryAuth: given ?? noLogin, query: {} }
  return { registryAuth: undefined, query: { registryAuthFrom: own } }
}
