// Distributes a built image to the nodes, or pushes it to a registry. Without a registry, the service refers to
// the image by digest, so Docker uses the node's local copy and does not pull it again.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import { pluralize, formatList } from '../../../core/actions/previewText.ts'
import type { StepProgress } from '../../../core/actions/steps.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { pushImage } from '../buildStream.ts'
import { streamOutput } from '../../../core/actions/streamOutput.ts'
import { changeNode } from '../../nodes/index.ts'
import { checkCredentials, decodeRegistryAuth } from '../../registries/index.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import { ImageDelivery, pushToSwarmdeck, summarizeError } from './imageDelivery.ts'
import { localImageName } from '../../../../shared/apps/localImages.ts'
import { inspectImage, tagImage } from '../../../core/docker/api/images.ts'
import { repositoryOf } from '../../../core/images/repoDigests.ts'

/** @param registry a prefix such as `registry.example.com/shop`, or empty for no registry */
export const imageName = (app: string, registry: string): string =>
  registry === '' ? localImageName(app) : `${registry}/${app}`

const MAX_PARALLEL_COPIES = 4
/** A node that takes longer to receive the image is skipped. */
const COPY_TIMEOUT_MS = 30 * 60_000

export interface DistributeOptions {
  /** The image's `NAME:TAG` on the build node. */
  readonly image: string
  readonly builder: SwarmNode
  /** The target nodes, excluding the builder. */
  readonly nodes: readonly SwarmNode[]
  /** The key of the label to set on each node that receives the image. */
  readonly label: string
}

export interface DistributionResult {
  /** The image reference, pinned by digest or by a unique tag. */
  readonly image: string
  /** The nodes that have the image. */
  readonly nodeIds: ReadonlySet<string>
  /** The nodes that did not receive the image, such as `node3 (its disk is full)`. */
  readonly missing: readonly string[]
}

/**
 * Copies the image to the nodes over SSH. A node that cannot receive the image is skipped and gets no tasks.
 * @param manager returns the Docker client for a manager, after waiting for a reconnect if necessary
 * @throws AppError `ssh.*`, or the error from the push
 */
export async function* distributeOverSsh(
  { image, builder, nodes, label }: DistributeOptions,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry' | 'socket'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, DistributionResult> {
  const host = await tools.nodeHost(builder.id, signal)
  if (nodes.length === 0 && (await isDesktopVm(host, tools, signal))) {
    const local = await pinWithoutPush(await host.engine(signal), image, signal)
    await setImageLabel(manager, builder, label, true, signal)
    return { image: local, nodeIds: new Set([builder.id]), missing: [] }
  }
  const registry = await tools.imageRegistry()
  const digest = yield* streamOutput((log) =>
    pushToSwarmdeck(host, image, new Set(), { registry, log }, signal),
  )
  const pinned = `${image.slice(0, image.lastIndexOf(':'))}@${digest}`
  await setImageLabel(manager, builder, label, true, signal)
  yield { detail: `Sending the image to ${pluralize(nodes.length, 'node')}` }
  const { nodeIds, missing } = yield* streamOutput((log) =>
    copyImage({ image: pinned, from: [builder], nodes, label, log }, tools, manager, signal),
  )
  return { image: pinned, nodeIds: new Set([...nodeIds, builder.id]), missing }
}

/** An Engine behind a local socket without a shell cannot push to Swarmdeck, whichever tool runs its VM. */
export const isDesktopVm = async (
  host: Host,
  { socket }: Pick<ActionTools, 'socket'>,
  signal: AbortSignal,
): Promise<boolean> =>
  socket !== null &&
  host.overSsh !== true &&
  host.shell(signal).then(
    () => false,
    (error: unknown) => error instanceof AppError && error.code === 'host.noShell',
  )

const imageRecord = z.object({ Id: z.string(), RepoDigests: z.array(z.string()).nullish() })

/**
 * Gives the image a tag that no later build will take. Returns its digest reference, or that tag in the classic
 * image store, which has a digest only after a push.
 */
export async function pinWithoutPush(engine: Engine, tag: string, signal: AbortSignal): Promise<string> {
  const { Id, RepoDigests } = imageRecord.parse(await inspectImage(engine, tag, signal, { noTimeout: true }))
  const uniqueTag = `${tag}-${Id.replace('sha256:', '').slice(0, 12)}`
  await tagImage(engine, Id, signal, { repo: uniqueTag, about: `image ${tag}` })
  return RepoDigests?.find((name) => name.startsWith(`${repositoryOf(tag)}@`)) ?? uniqueTag
}

interface CopyOptions {
  /** The image reference, pinned by digest. */
  readonly image: string
  /** The nodes that have the image, in the order to try them. */
  readonly from: readonly SwarmNode[]
  /** The nodes that are missing the image. */
  readonly nodes: readonly SwarmNode[]
  readonly label: string
  /** Receives each node's route and progress. */
  readonly log?: (line: string) => void
}

/** Copies an image that has a digest to more nodes, and skips the nodes that fail. */
export async function copyImage(
  { image, from, nodes, label, log = () => {} }: CopyOptions,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<Omit<DistributionResult, 'image'>> {
  const registry = await tools.imageRegistry()
  const delivery = new ImageDelivery({
    image,
    sources: from,
    targetCount: nodes.length,
    registry,
    tools,
    log,
  })
  const nodeIds = new Set<string>()
  const missing: string[] = []
  await forEachConcurrent(nodes, MAX_PARALLEL_COPIES, async (node) => {
    try {
      await delivery.sendTo(node, withTimeout(signal, COPY_TIMEOUT_MS))
      await setImageLabel(manager, node, label, true, signal)
      nodeIds.add(node.id)
      log(`${node.hostname} has the image`)
    } catch (error) {
      signal.throwIfAborted()
      const reason = summarizeError(error)
      missing.push(`${node.hostname} (${reason})`)
      log(`Skipped ${node.hostname}: ${reason}`)
      // An earlier build of the same commit may have labeled this node as having the image. Remove that
      // label.
      if (node.labels[label] !== undefined) await setImageLabel(manager, node, label, false, signal)
    }
  })
  return { nodeIds, missing: missing.sort() }
}

/** Example: `The image is on 3 of 4 nodes; skipped: node3 (its disk is full)`. */
export const describeDistribution = ({ nodeIds, missing }: DistributionResult): string =>
  `The image is on ${nodeIds.size} of ${pluralize(nodeIds.size + missing.length, 'node')}${missing.length === 0 ? '' : `; skipped: ${formatList(missing)}`}`

export const setImageLabel = async (
  manager: (signal: AbortSignal) => Promise<Engine>,
  node: SwarmNode,
  label: string,
  hasImage: boolean,
  signal: AbortSignal,
): Promise<unknown> =>
  changeNode(
    await manager(signal),
    node.id,
    ({ Spec: spec }) => {
      const { [label]: _, ...others } = spec.Labels ?? {}
      return { ...spec, Labels: hasImage ? { ...others, [label]: '1' } : others }
    },
    signal,
  )

/**
 * Checks the registry credentials, so that a deploy fails before the build instead of after it.
 * @throws AppError `registry.refused` or `registry.unreachable`
 */
export async function checkRegistry(
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): Promise<void> {
  const credentials = decodeRegistryAuth(login)
  if (credentials !== null) await checkCredentials(builder, image.split('/', 1)[0] ?? '', credentials, signal)
}

/** Returns the image reference with its digest. Throws AppError `registry.refused` or `registry.unreachable`. */
export const pushToRegistry = (
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string> =>
  streamOutput(async (log) => {
    const push = () => pushImage(builder, image, login, log, signal)
    const digest = await push().catch((error: unknown) => {
      // Retry once if the registry's garbage collection deleted uploaded layers during the push.
      if (error instanceof AppError && /blob unknown|unknown blob/i.test(error.message)) return push()
      throw error
    })
    return `${image}@${digest}`
  })
