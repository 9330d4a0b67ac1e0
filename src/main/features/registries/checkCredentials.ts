// Checks registry credentials through the cluster's Docker daemon, not from this computer. The check
// therefore uses the same proxies, CAs and `insecure-registries` setting as an image pull.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'
import { classifyPullFailure } from '#core/images/pullFailure.ts'
import { toSwarmError } from '#core/docker/swarmError.ts'
import { checkRegistryAuth } from '#core/docker/api/system.ts'

const authResponse = z.looseObject({ Status: z.string().nullish(), IdentityToken: z.string().nullish() })
const httpError = z.looseObject({ statusCode: z.number() })

/**
 * Some registries issue an identity token to use instead of the password. If so, the token is returned.
 * Throws AppError `registry.refused` or `registry.unreachable`, or a connection error. Errors
 * never contain the password.
 */
export async function checkCredentials(
  engine: Engine,
  server: string,
  credentials: RegistryAuthConfig,
  signal: AbortSignal,
): Promise<{ readonly identityToken: string | null; readonly detail: string }> {
  try {
    const response = authResponse.safeParse(await checkRegistryAuth(engine, credentials, signal)).data
    return { identityToken: response?.IdentityToken || null, detail: response?.Status || 'Login Succeeded' }
  } catch (error) {
    const { data: status } = httpError.safeParse(error)
    if (status === undefined) throw toSwarmError(error, `registry ${server}`)
    const message = redactCredentials(getDockerMessage(error), credentials)
    if (
      status.statusCode === 401 ||
      status.statusCode === 403 ||
      /unauthorized|denied|incorrect/i.test(message)
    ) {
      throw new AppError('registry.refused', `${server} rejected these credentials: ${message}`)
    }
    if (/server gave HTTP response/i.test(message)) {
      throw new AppError(
        'registry.unreachable',
        `${server} uses HTTP, but Docker requires HTTPS: ${message}`,
        {
          hint: 'Give the registry a certificate, or add it to insecure-registries in daemon.json on every node.',
        },
      )
    }
    const failure = classifyPullFailure(message)
    throw new AppError('registry.unreachable', `Docker cannot log in to ${server}: ${message}`, {
      hint:
        failure?.kind === 'certificate'
          ? failure.remedy
          : 'Check the registry’s address. The registry must be reachable from the node that Swarmdeck is connected to.',
    })
  }
}

/** Docker's error messages can echo the credentials. */
function redactCredentials(message: string, credentials: RegistryAuthConfig): string {
  const secrets = [credentials.password, credentials.identitytoken, credentials.registrytoken].flatMap(
    (each) => each || [],
  )
  return secrets.reduce((text, secret) => text.replaceAll(secret, '…'), message).trim()
}
