// Finds the credentials for an image's registry and encodes them for Docker.
import { z } from 'zod'
import { registryNamed } from '../../../shared/model/registry.ts'
import type { AppDeps } from '../../core/deps.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { dockerLogins, type DockerLogins } from './dockerLogins.ts'
import type { Login, RegistryLogins } from '../../core/images/credentials.ts'
import { parseImage } from '../../core/docker/imageReference.ts'

/** A failed helper is skipped for this long, because a deploy looks up credentials for every service. */
const restMs = 60_000

/** @param saved returns Swarmdeck's credentials, which take precedence over the Docker CLI's */
export function registryLogins(
  deps: Pick<AppDeps, 'homeDir' | 'env' | 'log'>,
  saved: (server: string) => Login | null = () => null,
  docker: DockerLogins = dockerLogins(deps),
): RegistryLogins {
  const resting = new Map<string, number>()
  return async (image) => {
    const server = registryNamed(parseImage(image).registry)
    const own = saved(server)
    if (own !== null) return encodedLogin(own)
    if ((resting.get(server) ?? 0) > Date.now()) return null
    const { login, trouble } = await docker.of(server)
    if (trouble !== null) {
      resting.set(server, Date.now() + restMs)
      deps.log('warn', 'Could not read the Docker CLI’s registry credentials', { server, because: trouble })
    }
    return login === null ? null : encodedLogin(login)
  }
}

/** X-Registry-Auth needs URL-safe base64 with padding. Docker cannot decode it without the padding. */
export const encodedLogin = (login: Login): string =>
  Buffer.from(JSON.stringify(login)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

const encoded = z.object({
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
  registrytoken: z.string().optional(),
  serveraddress: z.string(),
})
/** Returns null if the header is missing or contains no credentials. */
export const decodedLogin = (value: string | null): Login | null =>
  value === null ? null : (encoded.safeParse(jsonOf(Buffer.from(value, 'base64').toString())).data ?? null)
