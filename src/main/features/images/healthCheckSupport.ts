// Detects which kinds of health check an image supports.
import { z } from 'zod'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { list, numberOrZero } from '#core/docker/fieldSchemas.ts'
import { orNull } from '#core/docker/notFound.ts'
import { statPath } from '#core/containers/statPath.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import { cleanUpScratch } from '#core/containers/scratchContainers.ts'

export interface ImageCapabilities {
  readonly hasShell: boolean
  /** True if the image defines a HEALTHCHECK. */
  readonly hasCheck: boolean
}

const words = list(z.string())
const healthCheck = z.object({
  Test: words,
  Interval: numberOrZero,
  StartPeriod: numberOrZero,
  StartInterval: numberOrZero,
})
const inspectResponse = z.object({
  Config: z.object({ Healthcheck: healthCheck.nullish(), Entrypoint: words, Cmd: words }).nullish(),
})

export type ImageConfig = Awaited<ReturnType<typeof readImageConfig>>

export async function readImageConfig(engine: Engine, image: string, signal: AbortSignal) {
  const { Config } = inspectResponse.parse(await inspectImage(engine, image, signal, { noTimeout: true }))
  const { Healthcheck: check, Entrypoint: entrypoint = [], Cmd: command = [] } = Config ?? {}
  return { check: check?.Test[0]?.startsWith('CMD') ? check : undefined, entrypoint, command }
}

/** By the digest of a built image, whose files never change. */
const probes = new Map<string, Promise<boolean>>()

export function detectShell(engine: Engine, image: string, signal: AbortSignal): Promise<boolean> {
  const probe = () => probeShell(engine, image, signal)
  const result = probes.get(image)?.catch(probe) ?? probe()
  if (parseBuiltImage(image)?.isPinned) probes.set(image, result)
  return result
}

/** Creates a temporary container from the image, which is never started. */
async function probeShell(engine: Engine, image: string, signal: AbortSignal): Promise<boolean> {
  const options = { image, about: `image ${image}`, logins: null }
  await using helper = await startHelper(engine, { ...options, purpose: 'probe', needs: 'files' }, signal)
  const container = { name: image, node: '', id: helper.id, isRunning: false, engine }
  const [shell] = await Promise.all([
    orNull(statPath(container, '/bin/sh', signal)),
    // A node that only gets deploys has no other cleanup.
    cleanUpScratch(engine, signal, 'probe').catch(() => {}),
  ])
  return shell !== null
}

export async function detectImageCapabilities(
  engine: Engine,
  image: string,
  signal: AbortSignal,
): Promise<ImageCapabilities> {
  const { check } = await readImageConfig(engine, image, signal)
  return { hasShell: await detectShell(engine, image, signal), hasCheck: check !== undefined }
}
