// Resolves an image to its digest and platforms through the engine, so that every node runs the same image.
// The Docker CLI does the same before it creates or updates a service.
import { z } from 'zod'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '../docker/engine.ts'
import { engineRequest } from '../docker/engineRequest.ts'
import { toFamiliarImage, parseImage } from '../docker/imageReference.ts'
import { isNotFound } from '../docker/notFound.ts'
import { classifyPullFailure } from './pullFailure.ts'

export interface ResolvedImage {
  /** The image reference for the service spec: `name:tag@sha256:…`, or `name:tag` if the lookup failed. */
  readonly image: string
  /** The value for `Placement.Platforms`. Null if unknown, in which case the service keeps its current list. */
  readonly platforms: ReadonlyArray<{ readonly Architecture: string; readonly OS: string }> | null
  /** Why the digest is unavailable. Like the Docker CLI, Swarmdeck warns and continues. */
  readonly warning: string | null
  /**
   * True if the registry rejected the saved credentials. Passing them to a service would make its image pulls
   * fail.
   */
  readonly isLoginRefused?: boolean
  /**
   * An error message if the image is missing or private. Such an image can run only on nodes that have a local
   * copy.
   */
  readonly missing?: string
  /**
   * Set if the registry lookup failed, in which case automated updates must not deploy the image. `reason` is
   * worded so that it can be inserted into a longer message.
   */
  readonly failure?: {
    readonly kind: 'unreachable' | 'refused' | 'missing'
    readonly reason: string
    /** True if Swarmdeck stopped waiting, so the registry may only be slow. */
    readonly isTimeout?: boolean
  }
}

const distributionSchema = z.looseObject({
  Descriptor: z.looseObject({ digest: z.string() }),
  Platforms: z
    .array(z.looseObject({ architecture: z.string().nullish(), os: z.string().nullish() }))
    .nullish(),
})

/**
 * Looks up the image with `GET /distribution/{name}/json`. If the registry is unavailable, returns the image
 * without a digest and with a warning. If the registry rejects the credentials, retries anonymously, so that
 * expired credentials do not block a public image.
 */
export async function resolveImage(
  engine: Engine,
  requestedImage: string,
  registryAuth: string | undefined,
  signal: AbortSignal,
): Promise<ResolvedImage> {
  const image = toFamiliarImage(requestedImage)
  const { registry } = parseImage(image)
  try {
    return await lookUp(engine, image, registryAuth, signal)
  } catch (error) {
    signal.throwIfAborted()
    const kind = classifyPullFailure(errorMessage(error))?.kind
    const isRefused = kind === 'denied'
    if (isRefused && registryAuth !== undefined) {
      const anonymous = await lookUp(engine, image, undefined, signal).catch(() => null)
      signal.throwIfAborted()
      const reason = `${registry} rejected the saved credentials`
      return anonymous === null
        ? { ...unresolvedImage(image, 'refused', `${reason}: ${errorMessage(error)}`), isLoginRefused: true }
        : { ...anonymous, isLoginRefused: true, warning: `${reason}, so ${image} was looked up anonymously.` }
    }
    const isMissing = isNotFound(error) || kind === 'missing'
    if (isMissing || isRefused) {
      const missing = isMissing
        ? `${registry} has no image ${image}`
        : `${registry} has no image ${image}, or the image is private. No credentials were sent to ${registry}`
      const warning = `${missing}. Only nodes that already have the image can run it, and no digest is recorded.`
      const failure = { kind: isMissing ? 'missing' : 'refused', reason: missing } as const
      return { image, platforms: null, missing, warning, failure }
    }
    return unresolvedImage(image, 'unreachable', errorMessage(error))
  }
}

/** Like `resolveImage`, with a timeout. Docker itself waits much longer for an unresponsive registry. */
export async function lookUpImage(
  engine: Engine,
  image: string,
  registryAuth: string | null,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<ResolvedImage> {
  const lookUp = (deadline: AbortSignal) => resolveImage(engine, image, registryAuth ?? undefined, deadline)
  return runWithTimeout(signal, timeoutMs, lookUp, () => {
    const reason = `The registry did not respond within ${timeoutMs / 1000} s.`
    const failure = { kind: 'unreachable', reason, isTimeout: true } as const
    return { ...unresolvedImage(toFamiliarImage(image), failure.kind, reason), failure }
  })
}

const unresolvedImage = (image: string, kind: 'unreachable' | 'refused', reason: string): ResolvedImage => ({
  image,
  failure: { kind, reason },
  platforms: null,
  warning: `${image} could not be looked up in its registry, so no digest is recorded. Each node pulls the image independently, so nodes may run different versions. ${reason}`,
})

async function lookUp(
  engine: Engine,
  image: string,
  registryAuth: string | undefined,
  signal: AbortSignal,
): Promise<ResolvedImage> {
  const response = distributionSchema.parse(
    await engineRequest(
      engine,
      { method: 'GET', path: `/distribution/${image}/json`, registryAuth, about: `image ${image}` },
      signal,
    ),
  )
  const platforms = (response.Platforms ?? []).map((each) => ({
    // Leave the architecture empty for `arm` images. Nodes report `armv7l`, so the scheduler would find no
    // node that matches `arm`.
    Architecture: each.architecture?.toLowerCase() === 'arm' ? '' : (each.architecture ?? ''),
    OS: each.os ?? '',
  }))
  return {
    image: image.includes('@') ? image : `${image}@${response.Descriptor.digest}`,
    platforms: platforms.length === 0 ? null : platforms,
    warning: null,
  }
}
