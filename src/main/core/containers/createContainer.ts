// Creates and removes short-lived helper containers.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest } from '../docker/engineRequest.ts'
import { parseRecord } from '../docker/fieldSchemas.ts'
import { finishRequest } from '../docker/finishRequestAfterAbort.ts'
import type { RegistryAuthProvider } from '../images/credentials.ts'
import { pullImage } from '../images/pullImage.ts'

const createResponseSchema = z.object({ Id: z.string() })

/**
 * Creates a container and returns its ID, pulling the image first if necessary. `about` names the container
 * in error messages. If `signal` aborts during the request, the ID is still returned, so that the caller can
 * remove the container. Throws AppError `image.unresolved` if the image cannot be pulled. Other
 * Docker errors are passed on.
 */
export async function createContainer(
  engine: Engine,
  body: { readonly Image: string } & Readonly<Record<string, unknown>>,
  {
    about,
    logins,
    name,
  }: { readonly about: string; readonly logins: RegistryAuthProvider; readonly name?: string },
  signal: AbortSignal,
): Promise<string> {
  const query: Record<string, string> = name === undefined ? {} : { name }
  const request = { method: 'POST', path: '/containers/create', query, body, about } as const
  const create = async (): Promise<string> => {
    const response = await finishRequest(signal, (requestSignal) =>
      engineRequest(engine, request, requestSignal),
    )
    return parseRecord(createResponseSchema, response, about).Id
  }
  try {
    return await create()
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
    // Docker would look for an image ID on Docker Hub, as a tag of the repository `sha256`.
    if (body.Image.startsWith('sha256:')) throw error
    await pullImage(engine, body.Image, logins, signal)
    return create()
  }
}

/** Force-removes a container and its anonymous volumes. Succeeds if the container no longer exists. */
export async function removeContainer(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  const request = {
    method: 'DELETE',
    path: `/containers/${id}`,
    query: { force: 'true', v: 'true' },
    about: 'a helper container',
  } as const
  try {
    await engineRequest(engine, request, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
