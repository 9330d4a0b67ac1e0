// The login for an image's registry, as engines take it: the one kept here, else the docker CLI's of this machine.
import { z } from 'zod'
import { registryNamed } from '../../../shared/model/registry.ts'
import type { AppDeps } from '../../core/deps.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { dockerLogins, type DockerLogins } from './dockerLogins.ts'
import type { Login, RegistryLogins } from '../../core/images/credentials.ts'
import { parseImage } from '../../core/docker/imageReference.ts'

/** A helper that could not tell is left alone for so long: a deploy asks for each of its services; milliseconds. */
const restMs = 60_000

/** @param saved the login that is kept here for a server; it comes before docker's own */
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
      deps.log('warn', 'Docker’s login of this machine could not be had', { server, because: trouble })
    }
    return login === null ? null : encodedLogin(login)
  }
}

/** As X-Registry-Auth takes it: the URL alphabet, but with its padding, without which engines read nothing. */
export const encodedLogin = (login: Login): string =>
  Buffer.from(JSON.stringify(login)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

const encoded = z.object({
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
  registrytoken: z.string().optional(),
  serveraddress: z.string(),
})
/** The login in the value of X-Registry-Auth; null where there is none. */
export const decodedLogin = (value: string | null): Login | null =>
  value === null ? null : (encoded.safeParse(jsonOf(Buffer.from(value, 'base64').toString())).data ?? null)
