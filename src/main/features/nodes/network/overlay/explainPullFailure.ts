// Before Engine 29.6, a task that cannot pull its image reports only that the image is missing. Pulling the
// image directly on the node reveals the cause.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { pullImage } from '#core/images/pullImage.ts'

/** Returns Docker's error message, or null if there is none. Never rejects. */
export async function explainPullFailure(
  engine: Engine,
  image: string,
  signal: AbortSignal,
): Promise<string | null> {
  const error = await pullImage(engine, image, async () => null, signal).catch((failure: unknown) => failure)
  const message = error instanceof AppError ? error.details?.['engine'] : null
  return typeof message === 'string' ? message : null
}
