// Distributes a built image to the nodes, or pushes it to a registry. Without a registry, the service refers to
// the image by digest, so Docker uses the node's local copy and does not pull it again.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { tagImage } from '#core/docker/api/images.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { pushImage } from '../buildStream.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { changeNode } from '../../nodes/index.ts'
import { checkCredentials, decodeRegistryAuth } from '../../registries/index.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { ImageDelivery, pushToSwarmdeck, readImage, shortenDigest, summarizeError } from './imageDelivery.ts'
import { listNodesRequiringHttps } from './loopbackTrust.ts'
import { isIdTag, localImageName, toIdRepository, TUNNEL_ADDRESS } from '#shared/apps/localImages.ts'
import { listRepoDigests, repositoryOf } from '#core/images/repoDigests.ts'

/** @param registry a prefix such as `registry.example.com/shop`, or empty for no registry */
export const imageName = (app: string, registry: string): string =>
  registry === '' ? localImageName(app) : `${registry}/${app}`

const MAX_PARALLEL_COPIES = 4
/** A node that takes longer to receive the image is skipped. */
const COPY_TIMEOUT_MS = 30 * 60_000

export interface DistributionResult {
  /** The nodes that have the image, including the sources. */
  readonly nodeIds: ReadonlySet<string>
  /** The nodes that did not receive the image, such as `node3 (its disk is full)`. */
  readonly missing: readonly string[]
}

/**
 * Returns the image's digest reference. The classic image store has one only after a push. With only a tag, Docker
 * would first try to pull the image from the tunnel's port, which any user of the node can open. The virtual machine
 * of a desktop has no such users, so it keeps the tag. If a node refuses the tunnel, the image gets an ID tag instead.
 */
export async function* ensureDigest(
  host: Host,
  tag: string,
  nodes: Iterable<SwarmNode>,
  tools: Pick<ActionTools, 'imageRegistry' | 'nodeHost' | 'socket'>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, string> {
  if (isIdTag(tag)) return tag
  const engine = await host.engine(signal)
  const [image, refusing] = await Promise.all([
    readImage(engine, tag, signal),
    listNodesRequiringHttps(TUNNEL_ADDRESS, nodes, tools, signal),
  ])
  if (refusing.length > 0) {
    const idTag = `${toIdRepository(repositoryOf(tag))}:${shortenDigest(image.id)}`
    await tagImage(engine, tag, signal, { repo: idTag, about: `image ${tag}` })
    return idTag
  }
  const prefix = `${repositoryOf(tag)}@`
  const known = listRepoDigests(image).find((name) => name.startsWith(prefix))
  if (known !== undefined || (await isDesktopVm(host, tools, signal))) return known ?? tag
  const registry = await tools.imageRegistry()
  return (
    prefix + (yield* streamOutput((log) => pushToSwarmdeck(host, tag, new Set(), { registry, log }, signal)))
  )
}

/** An Engine behind a local socket without a shell cannot push to Swarmdeck, whichever tool runs its VM. */
const isDesktopVm = async (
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

interface CopyOptions {
  /** The image reference, pinned by digest or by an ID tag. */
  readonly image: string
  /** The nodes that have the image, in the order to try them. */
  readonly from: readonly SwarmNode[]
  /** The nodes that are missing the image. */
  readonly nodes: readonly SwarmNode[]
  /** The key of the label to set on each node that has the image. */
  readonly label: string
  /** Receives each node's route and progress. */
  readonly log?: (line: string) => void
}

/** Copies a pinned image to more nodes, and skips the nodes that fail. */
export async function copyImage(
  { image, from, nodes, label, log = () => {} }: CopyOptions,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<DistributionResult> {
  for (const node of from)
    if (!(label in node.labels)) await setImageLabel(manager, node, label, true, signal)
  const registry = await tools.imageRegistry()
  const delivery = new ImageDelivery({
    image,
    sources: from,
    targetCount: nodes.length,
    registry,
    tools,
    log,
  })
  const nodeIds = new Set(from.map(({ id }) => id))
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

const setImageLabel = async (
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
