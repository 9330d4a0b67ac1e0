// Creates and removes short-lived helper containers.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest } from '../docker/engineRequest.ts'
import { parseRecord } from '../docker/fields.ts'
import type { RegistryLogins } from '../images/credentials.ts'
import { pullImage } from '../images/pullImage.ts'

const created = z.object({ Id: z.string() })

/**
 * POST /containers/create, pulling the image first if necessary. `about` names the container in errors.
 * @returns the container ID. Errors: `image.unresolved`, engine errors.
 */
export async function makeContainer(
  engine: Engine,
  body: { readonly Image: string } & Readonly<Record<string, unknown>>,
  {
    about,
    logins,
    name,
  }: { readonly about: string; readonly logins: RegistryLogins; readonly name?: string },
  signal: AbortSignal,
): Promise<string> {
  const query: Record<string, string> = name === undefined ? {} : { name }
  const request = { method: 'POST', path: '/containers/create', query, body, about } as const
  const make = async (): Promise<string> =>
    parseRecord(created, await engineRequest(engine, request, signal), about).Id
  try {
    return await make()
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
    await pullImage(engine, body.Image, logins, signal)
    return make()
  }
}

/** Force-removes a container and its anonymous volumes. Succeeds if the container no longer exists. */
export async function dropContainer(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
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
