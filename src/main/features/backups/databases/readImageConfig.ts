import { z } from 'zod'
import { inspectImage } from '#core/docker/api/images.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { pullImage } from '#core/images/pullImage.ts'

const words = z.array(z.string()).nullish()
const imageRecord = z.object({
  Config: z
    .object({ Env: words, Cmd: words, Volumes: z.record(z.string(), z.unknown()).nullish() })
    .nullish(),
})

/** Pulls the image if the node lacks it. */
export function readImageConfig(
  engine: Engine,
  image: string,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
) {
  const inspect = async () =>
    imageRecord.parse(await inspectImage(engine, image, signal, { noTimeout: true })).Config
  return inspect().catch(async (error: unknown) => {
    if (!isNotFound(error)) throw error
    await pullImage(engine, image, logins, signal)
    return inspect()
  })
}
