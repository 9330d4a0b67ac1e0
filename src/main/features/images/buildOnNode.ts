// Builds the image of an app or a stack on one node, and gives it a reference that the other nodes can use.
import { randomUUID } from 'node:crypto'
import { isLocalImage } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { tagImage } from '#core/docker/api/images.ts'
import type { Engine } from '#core/docker/engine.ts'
import { checkRegistry, ensureDigest, pushToRegistry } from './distribution/distributeImage.ts'

const BUILD_TIMEOUT_MS = 60 * 60_000

export type BuildFunction = (
  engine: Engine,
  tag: string,
  log: (line: string) => void,
  signal: AbortSignal,
) => Promise<void>

interface NodeBuild {
  readonly nodeId: string
  /** The nodes that may need the image. */
  readonly nodes: Iterable<SwarmNode>
  /** `NAME:TAG`. It is pushed unless it is a `localImageName`. */
  readonly image: string
  readonly login: string | null
  readonly build: BuildFunction
}

/** The containerd store drops an image when a later build takes its only tag, even if a service uses its digest. */
export const toUniqueTag = (image: string): string => `${image}-${randomUUID().slice(0, 8)}`

/** Returns the reference to deploy. Tags the image last, because a plan treats any image with that tag as built. */
export async function* buildOnNode(
  { nodeId, nodes, image, login, build }: NodeBuild,
  tools: ActionTools,
  stop: AbortSignal,
): AsyncGenerator<StepProgress, string> {
  const host = await tools.nodeHost(nodeId, stop)
  const engine = await host.engine(stop)
  const isLocal = isLocalImage(image)
  if (!isLocal) await checkRegistry(engine, image, login, stop)
  const tag = toUniqueTag(image)
  const timeoutError = (): never => {
    throw new AppError('timeout', `The build took longer than ${formatRoughDuration(BUILD_TIMEOUT_MS)}.`)
  }
  yield* streamOutput((log) =>
    runWithTimeout(stop, BUILD_TIMEOUT_MS, (signal) => build(engine, tag, log, signal), timeoutError),
  )
  const pinned = isLocal ? yield* ensureDigest(host, tag, nodes, tools, stop) : null
  await tagImage(engine, tag, stop, { repo: image, about: `image ${image}` })
  return pinned ?? (yield* pushToRegistry(engine, image, login, stop))
}
