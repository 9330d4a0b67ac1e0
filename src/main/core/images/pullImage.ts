// Has an engine pull an image.
import { AppError } from '../../../shared/errors.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest, messagesIn } from '../docker/engineRequest.ts'
import { streamFailure } from '../docker/streamFailure.ts'
import { parseImage } from '../docker/imageReference.ts'
import type { RegistryLogins } from './credentials.ts'

/** POST /images/create, read to its end: its errors come in the stream. Errors: `image.unresolved`, `link.lost`. */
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
    // Without a tag the engine would pull all there are.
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
    throw new AppError('image.unresolved', `The image ${image} cannot be pulled there: ${why}`, {
      cause: error,
      ...(isRefused
        ? { hint: `Save a login for ${parseImage(image).registry} in Settings ▸ Registries.` }
        : {}),
    })
  }
}
