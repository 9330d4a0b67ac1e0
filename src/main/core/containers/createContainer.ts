// Creates and removes short-lived helper containers.
import type { Engine } from '../docker/engine.ts'
import { deleteContainer, createContainerWithoutPull } from '../docker/api/containers.ts'
import { isNotFound, orNull } from '../docker/notFound.ts'
import type { RegistryAuthProvider } from '../images/credentials.ts'
import { pullImage } from '../images/pullImage.ts'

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
  const create = (): Promise<string> => createContainerWithoutPull(engine, body, signal, { about, name })
  try {
    return await create()
  } catch (error) {
    if (!isNotFound(error)) throw error
    // Docker would look for an image ID on Docker Hub, as a tag of the repository `sha256`.
    if (body.Image.startsWith('sha256:')) throw error
    await pullImage(engine, body.Image, logins, signal)
    return create()
  }
}

/** Force-removes a container and its anonymous volumes. Succeeds if the container no longer exists. */
export async function removeContainer(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  await orNull(deleteContainer(engine, id, signal, { force: true, v: true, about: 'a helper container' }))
}
