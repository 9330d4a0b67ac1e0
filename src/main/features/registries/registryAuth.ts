// Finds the credentials for an image's registry and encodes them for Docker.
import { z } from 'zod'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import type { AppDeps } from '#core/deps.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { createDockerCredentials, type DockerCredentials } from './dockerCredentials.ts'
import type { RegistryAuthConfig, RegistryAuthProvider } from '#core/images/credentials.ts'
import { parseImage } from '#core/docker/imageReference.ts'

/**
 * How long to skip a credential helper after it fails. Otherwise, a deploy would retry it for every
 * service.
 */
const HELPER_BACKOFF_MS = 60_000

/** @param saved looks up the credentials saved in Swarmdeck, which are tried before the Docker CLI's */
export function createRegistryAuthLookup(
  deps: Pick<AppDeps, 'homeDir' | 'env' | 'log'>,
  saved: (server: string) => RegistryAuthConfig | null = () => null,
  docker: DockerCredentials = createDockerCredentials(deps),
): RegistryAuthProvider {
  const retryAt = new Map<string, number>()
  return async (image) => {
    const server = normalizeRegistry(parseImage(image).registry)
    const stored = saved(server)
    if (stored !== null) return encodeRegistryAuth(stored)
    if ((retryAt.get(server) ?? 0) > Date.now()) return null
    const { login: credentials, trouble: helperError } = await docker.get(server)
    if (helperError !== null) {
      retryAt.set(server, Date.now() + HELPER_BACKOFF_MS)
      deps.log('warn', 'Could not read the Docker CLI’s registry credentials', {
        server,
        because: helperError,
      })
    }
    return credentials === null ? null : encodeRegistryAuth(credentials)
  }
}

/** X-Registry-Auth needs URL-safe base64 with padding. Docker cannot decode it without the padding. */
export const encodeRegistryAuth = (credentials: RegistryAuthConfig): string =>
  Buffer.from(JSON.stringify(credentials)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')

const authSchema = z.object({
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
  registrytoken: z.string().optional(),
  serveraddress: z.string(),
})
/** Returns null if the header is missing or contains no credentials. */
export const decodeRegistryAuth = (value: string | null): RegistryAuthConfig | null =>
  value === null
    ? null
    : (authSchema.safeParse(tryParseJson(Buffer.from(value, 'base64').toString())).data ?? null)
