// Detects which kinds of health check an image supports.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { statPath } from '../tasks/index.ts'

export interface ImageMeans {
  readonly hasShell: boolean
  /** The image defines a HEALTHCHECK. */
  readonly hasCheck: boolean
}

const removingMs = 20_000
const made = z.looseObject({ Id: z.string() })
const inspected = z.looseObject({
  Config: z.looseObject({ Healthcheck: z.looseObject({}).nullish() }).nullish(),
})

/** Inspects a temporary container that is never started. */
export async function imageMeans(engine: Engine, image: string, signal: AbortSignal): Promise<ImageMeans> {
  const about = `image ${image}`
  const looking = { method: 'GET', path: `/images/${image}/json`, about } as const
  const { Config: config } = inspected.parse(await engineRequest(engine, looking, signal))
  const body = { Image: image, Entrypoint: ['/bin/sh'] }
  const making = { method: 'POST', path: '/containers/create', body, about } as const
  const { Id: id } = made.parse(await engineRequest(engine, making, signal))
  try {
    const hasShell = await isThere({ name: image, node: '', id, isRunning: false, engine }, '/bin/sh', signal)
    return { hasShell, hasCheck: Boolean(config?.Healthcheck) }
  } finally {
    const removal = { method: 'DELETE', path: `/containers/${id}`, query: { v: 1 }, about } as const
    await engineRequest(engine, removal, AbortSignal.timeout(removingMs))
  }
}

async function isThere(
  container: Parameters<typeof statPath>[0],
  path: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await statPath(container, path, signal)
    return true
  } catch (error) {
    if (error instanceof AppError && error.code === 'engine.notFound') return false
    throw error
  }
}
