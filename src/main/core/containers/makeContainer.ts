// A container for a short job on one engine, made of an image that is pulled where the engine lacks it.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest } from '../docker/engineRequest.ts'
import { parseRecord } from '../docker/fields.ts'
import type { RegistryLogins } from '../images/credentials.ts'
import { pullImage } from '../images/pullImage.ts'

const created = z.object({ Id: z.string() })

/**
 * POST /containers/create. @param about what it is for, for errors @returns its id. Errors: `image.unresolved`, those of the engine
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

/** DELETE /containers/{id}, running or not, with the volumes that have no name. One that is gone already is fine. */
export async function dropContainer(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  const request = {
    method: 'DELETE',
    path: `/containers/${id}`,
    query: { force: 'true', v: 'true' },
    about: 'a container that was made for a short job',
  } as const
  try {
    await engineRequest(engine, request, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
