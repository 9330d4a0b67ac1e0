import { AppError } from '../../../shared/errors.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest, parseJsonMessages } from '../docker/engineRequest.ts'
import { getStreamError } from '../docker/streamError.ts'
import { parseImage } from '../docker/imageReference.ts'
import type { RegistryAuthProvider } from './credentials.ts'

/**
 * Sends POST /images/create. Reads the whole response, because Docker reports failures in the response body.
 * Throws AppError `image.unresolved` if the pull fails, or `link.lost` if the connection drops.
 */
export async function pullImage(
  engine: Engine,
  image: string,
  getRegistryAuth: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const registryAuth = await getRegistryAuth(image)
  const request = {
    method: 'POST',
    path: '/images/create',
    // Without a tag, Docker pulls every tag.
    query: { fromImage: /[@:][^/]*$/.test(image) ? image : `${image}:latest` },
    registryAuth: registryAuth ?? undefined,
    about: `image ${image}`,
  } as const
  try {
    const messages = parseJsonMessages(await engineRequest(engine, request, signal))
    const failure = messages.map(getStreamError).find((each) => each !== null)
    if (failure !== undefined) throw new Error(failure)
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof AppError && error.code === 'link.lost') throw error
    const reason = errorMessage(error)
    const needsCredentials = registryAuth === null && /unauthorized|denied|no basic auth/i.test(reason)
    throw new AppError('image.unresolved', `The image ${image} could not be pulled: ${reason}`, {
      cause: error,
      ...(needsCredentials
        ? { hint: `Save credentials for ${parseImage(image).registry} in Settings ▸ Registries.` }
        : {}),
    })
  }
}
