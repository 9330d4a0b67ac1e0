// Detects which kinds of health check an image supports.
import { z } from 'zod'
import { abortAfter } from '../../../shared/util/withTimeout.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { inspectImage } from '../../core/docker/api/images.ts'
import { deleteContainer, createContainerWithoutPull } from '../../core/docker/api/containers.ts'
import { orNull } from '../../core/docker/notFound.ts'
import { statPath } from '../../core/containers/statPath.ts'

export interface ImageCapabilities {
  readonly hasShell: boolean
  /** True if the image defines a HEALTHCHECK. */
  readonly hasCheck: boolean
}

const REMOVE_TIMEOUT_MS = 20_000
const inspectResponse = z.looseObject({
  Config: z.looseObject({ Healthcheck: z.looseObject({}).nullish() }).nullish(),
})

/**
 * To check for a shell, this creates a temporary container from the image. The container is never started.
 */
export async function detectImageCapabilities(
  engine: Engine,
  image: string,
  signal: AbortSignal,
): Promise<ImageCapabilities> {
  const about = `image ${image}`
  const { Config: config } = inspectResponse.parse(
    await inspectImage(engine, image, signal, { noTimeout: true }),
  )
  const body = { Image: image, Entrypoint: ['/bin/sh'] }
  const id = await createContainerWithoutPull(engine, body, signal, { about })
  try {
    const container = { name: image, node: '', id, isRunning: false, engine }
    const hasShell = (await orNull(statPath(container, '/bin/sh', signal))) !== null
    return { hasShell, hasCheck: Boolean(config?.Healthcheck) }
  } finally {
    await deleteContainer(engine, id, abortAfter(REMOVE_TIMEOUT_MS), { v: true, about })
  }
}
