// Tries a registry login through an engine: the cluster pulls, so what counts is whether it gets in, with its proxies, its
// CAs and its insecure-registries, also where this machine cannot reach the registry at all.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineWords, rawRequest } from '../../core/docker/engineRequest.ts'
import type { Login } from '../../core/images/credentials.ts'
import { swarmError } from '../../core/docker/swarmError.ts'

const answer = z.looseObject({ Status: z.string().nullish(), IdentityToken: z.string().nullish() })
const refused = z.looseObject({ statusCode: z.number() })

/**
 * POST /auth. @returns the token that stands for the password from then on, where the registry gives one.
 * Errors: `registry.refused`, `registry.unreachable`, those of the link. None repeats the password.
 */
export async function checkLogin(
  engine: Engine,
  server: string,
  login: Login,
  signal: AbortSignal,
): Promise<{ readonly identityToken: string | null; readonly detail: string }> {
  try {
    const said = answer.safeParse(
      await rawRequest(
        engine,
        { method: 'POST', path: '/auth', body: login, about: `registry ${server}` },
        signal,
      ),
    ).data
    return { identityToken: said?.IdentityToken || null, detail: said?.Status || 'Login Succeeded' }
  } catch (error) {
    const { data: status } = refused.safeParse(error)
    if (status === undefined) throw swarmError(error, `registry ${server}`)
    const words = withoutLogin(engineWords(error), login)
    if (
      status.statusCode === 401 ||
      status.statusCode === 403 ||
      /unauthorized|denied|incorrect/i.test(words)
    ) {
      throw new AppError('registry.refused', `${server} refuses this login: ${words}`)
    }
    if (/server gave HTTP response/i.test(words)) {
      throw new AppError(
        'registry.unreachable',
        `${server} speaks HTTP, and the engine insists on HTTPS: ${words}`,
        {
          hint: 'Give the registry a certificate, or name it in insecure-registries of every engine’s daemon.json.',
        },
      )
    }
    throw new AppError('registry.unreachable', `The engine cannot log in to ${server}: ${words}`, {
      hint: 'Check the registry’s address, and that the machine of this connection reaches it.',
    })
  }
}

/** What an engine says may repeat what it was given. */
function withoutLogin(words: string, login: Login): string {
  const secrets = [login.password, login.identitytoken, login.registrytoken].flatMap((each) => each || [])
  return secrets.reduce((text, secret) => text.replaceAll(secret, '…'), words).trim()
}
