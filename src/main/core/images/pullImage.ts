import { AppError } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { parseJsonMessages, rawRequest } from '../docker/engineRequest.ts'
import { getStreamError } from '../docker/streamError.ts'
import { parseImage } from '../docker/imageReference.ts'
import type { RegistryAuthProvider } from './credentials.ts'
import { classifyPullFailure, getPullFixes } from './pullFailure.ts'
import { toAppError, getDockerMessage } from '../docker/toAppError.ts'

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
  const createError = (reason: string, cause?: unknown): AppError => {
    const failure = classifyPullFailure(reason)
    const hint =
      failure?.kind === 'denied' && registryAuth === null
        ? `Check the image name. A private image needs credentials for ${parseImage(image).registry}.`
        : failure?.remedy
    const message = `The image ${image} could not be pulled: ${reason.replace(/\.$/, '')}.`
    return new AppError('image.unresolved', message, {
      cause,
      details: { engine: reason },
      ...(hint !== undefined && { hint }),
      ...getPullFixes(failure),
    })
  }
  // `engineRequest` would replace the message of a 404, which can also mean a missing platform or denied access.
  const response = await rawRequest(engine, request, signal).catch((error: unknown) => {
    signal.throwIfAborted()
    const appError = toAppError(error, `Image ${image}`)
    if (appError.code === 'link.lost') throw appError
    throw createError(appError.code.startsWith('engine.') ? getDockerMessage(error) : appError.message, error)
  })
  const reason = parseJsonMessages(response)
    .map(getStreamError)
    .find((each) => each !== null)
  if (reason !== undefined) throw createError(reason)
}
