// The registry login that a service goes on with where an update brings none. The engine keeps it whatever the new image is, and
// would send it to any registry: so it stays only for its own.
import { parseImage } from '../../core/docker/imageReference.ts'
import { imageOf, type RawService } from '../../core/state/read/rawService.ts'

/** Whose login is kept, as `registryAuthFrom` takes it; null where neither is for that registry. */
export type OwnLogin = 'spec' | 'previous-spec' | null

/** @param image the new one @param now the service's @param before the one before its last update, empty where there is none */
export function ownLogin(image: string, now: string, before: string): OwnLogin {
  const { registry } = parseImage(image)
  if (parseImage(now).registry === registry) return 'spec'
  return before !== '' && parseImage(before).registry === registry ? 'previous-spec' : null
}

export const ownLoginOf = ({ Spec: spec, PreviousSpec: previous }: RawService, image: string): OwnLogin =>
  ownLogin(image, imageOf(spec), previous ? imageOf(previous) : '')

/** `{}`, as docker service update --with-registry-auth sends it where nobody is logged in. */
const noLogin = 'e30='

/** What an update says of the login. @param given X-Registry-Auth; undefined: the service's own */
export function loginSent(
  given: string | undefined,
  own: OwnLogin,
): { readonly registryAuth: string | undefined; readonly query: Readonly<Record<string, string>> } {
  if (given !== undefined || own === null) return { registryAuth: given ?? noLogin, query: {} }
  return { registryAuth: undefined, query: { registryAuthFrom: own } }
}
