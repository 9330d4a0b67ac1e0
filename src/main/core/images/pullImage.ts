import { AppError } from '../../../shared/errors.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest, messagesIn } from '../docker/engineRequest.ts'
import { streamFailure } from '../docker/streamFailure.ts'
import { parseImage } from '../docker/imageReference.ts'
import type { RegistryLogins } from './credentials.ts'

/** POST /images/create. Reads the whole stream, because Docker reports failures in it. Errors: `image.unresolved`, `link.lost`. */
export async function pullImage(
  engine: Engine,
  image: string,
  logins: RegistryLogins,
  signal: AbortSignal,
): Promise<void> {
  const login = await logins(image)
  const request = {
    method: 'POST',
    path: '/images/create',
    // Without a tag, Docker pulls every tag.
    query: { fromImage: /[@:][^/]*$/.test(image) ? image : `${image}:latest` },
    registryAuth: login ?? undefined,
    about: `image ${image}`,
  } as const
  try {
    const messages = messagesIn(await engineRequest(engine, request, signal))
    const failure = messages.map(streamFailure).find((each) => each !== null)
    if (failure !== undefined) throw new Error(failure)
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof AppError && error.code === 'link.lost') throw error
    const why = errorMessage(error)
    const isRefused = login === null && /unauthorized|denied|no basic auth/i.test(why)
    throw new AppError('image.unresolved', `The image ${image} could not be pulled: ${why}`, {
      cause: error,
      ...(isRefused
        ? { hint: `Save credentials for ${parseImage(image).registry} in Settings ▸ Registries.` }
        : {}),
    })
  }
}
