// Distributes a built image to the nodes. If the app has no registry, the nodes push and pull through SSH
// tunnels to a registry embedded in Swarmdeck. The service refers to the image by digest, so Docker uses the
// local copy and does not pull again after the tunnel closes.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionTools } from '../../core/actions/actionTools.ts'
import { pluralize, formatList } from '../../core/actions/previewText.ts'
import { formatTimeout } from '../../core/actions/timeouts.ts'
import type { StepProgress } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Host } from '../../core/hosts/host.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { pushImage } from '../images/index.ts'
import { pullImage } from '../../core/images/pullImage.ts'
import { streamOutput } from '../../core/actions/streamOutput.ts'
import { changeNode } from '../nodes/index.ts'
import { checkCredentials, decodeRegistryAuth, encodeRegistryAuth } from '../registries/index.ts'
import { forEachConcurrent } from '../../core/jobs/forEachConcurrent.ts'
import { TUNNEL_ADDRESS, TUNNEL_PORT, type ImageRegistry } from '../../core/store/imageRegistry.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'

export const localImageName = (app: string): string => `${TUNNEL_ADDRESS}/${app}`
/** @param registry a prefix such as `registry.example.com/shop`, or empty for no registry */
export const imageName = (app: string, registry: string): string =>
  registry === '' ? localImageName(app) : `${registry}/${app}`

const MAX_PARALLEL_PULLS = 4
/** A node that takes longer to pull the image is skipped. */
const PULL_TIMEOUT_MS = 30 * 60_000
/** Retry interval while another transfer is using the node's tunnel port. */
const PORT_RETRY_INTERVAL_MS = 2000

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
  /** The image reference, pinned by digest. */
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
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, DistributionResult> {
  const registry = await tools.imageRegistry()
  const from = await tools.nodeHost(builder.id, signal)
  const pinnedImageRef = yield* streamOutput(async (log) => {
    const digest = await withRegistryTunnel(registry, from, log, signal, async () =>
      pushImage(
        await from.engine(signal),
        image,
        encodeRegistryAuth(getTunnelCredentials(registry)),
        log,
        signal,
      ),
    )
    return `${image.slice(0, image.lastIndexOf(':'))}@${digest}`
  })
  await setImageLabel(manager, builder, label, true, signal)
  yield { detail: `Sending missing layers to ${pluralize(nodes.length, 'node')}` }
  const pullResult = yield* streamOutput((log) =>
    pullOnNodes(nodes, { image: pinnedImageRef, label }, { registry, tools, manager }, log, signal),
  )
  return { image: pinnedImageRef, nodeIds: pullResult.nodeIds.add(builder.id), missing: pullResult.missing }
}

interface CopyOptions {
  /** The image reference, pinned by digest. */
  readonly image: string
  /** The nodes that have the image, in the order to try them. */
  readonly from: readonly SwarmNode[]
  /** The nodes that are missing the image. */
  readonly nodes: readonly SwarmNode[]
  readonly label: string
}

/** Copies a previously distributed image to more nodes. */
export async function copyImage(
  { image, from, nodes, label }: CopyOptions,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<Pick<DistributionResult, 'missing'>> {
  const registry = await tools.imageRegistry()
  const discardLog = (): void => {}
  const [repo = '', digest = ''] = image.split('@')
  const tag = digest.slice('sha256:'.length).slice(0, 12)
  const pushFrom = async ({ id }: SwarmNode): Promise<string> => {
    const host = await tools.nodeHost(id, signal)
    const engine = await host.engine(signal)
    const tagRequest = {
      method: 'POST',
      path: `/images/${image}/tag`,
      query: { repo, tag },
      about: image,
    } as const
    await engineRequest(engine, tagRequest, signal)
    return withRegistryTunnel(registry, host, discardLog, signal, () =>
      pushImage(
        engine,
        `${repo}:${tag}`,
        encodeRegistryAuth(getTunnelCredentials(registry)),
        discardLog,
        signal,
      ),
    )
  }
  const pull = (sourceProblem?: string) =>
    pullOnNodes(nodes, { image, label, sourceProblem }, { registry, tools, manager }, discardLog, signal)
  // Push first, because the embedded registry may be missing layers. Not every node can supply the image: the
  // classic image store writes a new manifest, and the containerd store may have a layer only in unpacked form.
  const problems: string[] = []
  for (const source of from) {
    const problem = await pushFrom(source).then(
      (pushed) => (pushed === digest ? null : 'its image store changes the digest'),
      summarizeError,
    )
    signal.throwIfAborted()
    if (problem === null) return pull()
    problems.push(`${source.hostname}: ${problem}`)
  }
  return pull(['no node could send the image', ...problems].join('; '))
}

interface TransferDeps {
  readonly registry: ImageRegistry
  readonly tools: Pick<ActionTools, 'nodeHost'>
  readonly manager: (signal: AbortSignal) => Promise<Engine>
}

/**
 * Pulls the image from the embedded registry on each node, skipping nodes that fail. `sourceProblem` explains
 * why the registry may lack the image.
 */
async function pullOnNodes(
  nodes: readonly SwarmNode[],
  {
    image,
    label,
    sourceProblem,
  }: Pick<CopyOptions, 'image' | 'label'> & { readonly sourceProblem?: string | undefined },
  { registry, tools, manager }: TransferDeps,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<{ readonly nodeIds: Set<string>; readonly missing: readonly string[] }> {
  const nodeIds = new Set<string>()
  const missing: string[] = []
  const pullOnNode = async (node: SwarmNode): Promise<void> => {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(PULL_TIMEOUT_MS)])
    try {
      const host = await tools.nodeHost(node.id, deadline)
      await withRegistryTunnel(registry, host, log, deadline, async () =>
        pullImage(
          await host.engine(deadline),
          image,
          async () => encodeRegistryAuth(getTunnelCredentials(registry)),
          deadline,
        ),
      )
      await setImageLabel(manager, node, label, true, signal)
      nodeIds.add(node.id)
      log(`${node.hostname} has the image`)
    } catch (error) {
      signal.throwIfAborted()
      const reason = summarizeError(error, sourceProblem)
      missing.push(`${node.hostname} (${reason})`)
      log(`Skipped ${node.hostname}: ${reason}`)
      // An earlier build of the same commit may have labeled this node as having the image. Remove that
      // label.
      if (node.labels[label] !== undefined) await setImageLabel(manager, node, label, false, signal)
    }
  }
  await forEachConcurrent(nodes, MAX_PARALLEL_PULLS, pullOnNode)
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

function summarizeError(error: unknown, sourceProblem?: string): string {
  // A dropped SSH connection throws a plain Error instead of an AppError.
  if (!(error instanceof AppError))
    return /not connected|socket|connection/i.test(String(error)) ? 'it cannot be reached' : String(error)
  if (/no space left on device/i.test(error.message)) return 'its disk is full'
  if (error.code.startsWith('ssh.hostKey')) return 'its host key is not trusted yet'
  if (/^ssh\.(?:auth|secret|passphrase)/.test(error.code)) return 'its credentials are missing'
  if (/^(?:ssh|link|nodeLink)\./.test(error.code)) return 'it cannot be reached'
  if (error.code === 'image.unresolved' && sourceProblem !== undefined) return sourceProblem
  return error.message.replace(/^The image \S+ could not be pulled: /, '').replace(/\.$/, '')
}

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

const getTunnelCredentials = ({ login }: ImageRegistry) => ({
  ...login,
  serveraddress: TUNNEL_ADDRESS,
})

/** Opens a reverse tunnel from the node to the embedded registry while `work` runs. */
async function withRegistryTunnel<T>(
  { serve }: ImageRegistry,
  host: Host,
  log: (line: string) => void,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const stop = await openTunnelPort(host, serve, log, signal)
  try {
    return await work()
  } finally {
    stop()
  }
}

const PORT_TIMEOUT_MS = 60 * 60_000

/** Opens the tunnel port on the node. Waits if another image transfer is using the port. */
async function openTunnelPort(
  host: Host,
  serve: ImageRegistry['serve'],
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<() => void> {
  if (host.listen === undefined)
    throw new AppError('ssh.forwardRefused', `${host.address} cannot connect back to Swarmdeck.`)
  let refusals = 0
  const tryListen = async (): Promise<(() => void) | undefined> => {
    try {
      return await host.listen?.(TUNNEL_PORT, serve, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'ssh.forwardRefused') throw error
      // SSH reports the same error for a busy port and for disabled forwarding. Conclude that forwarding is
      // disabled only if the port is free after two failures in a row. After just one, a busy port may have
      // been released before the check.
      refusals = (await isPortInUse(host, signal)) ? 0 : refusals + 1
      if (refusals === 2) throw error
      return undefined
    }
  }
  const close = await waitUntil({
    read: tryListen,
    isDone: Boolean,
    onWait: (_, attempt) => {
      if (attempt === 1) log(`Waiting for ${host.address}, which may be receiving another image`)
    },
    intervalMs: PORT_RETRY_INTERVAL_MS,
    timeoutMs: PORT_TIMEOUT_MS,
    signal,
  })
  if (close !== undefined) return close
  throw new AppError(
    'timeout',
    `Port ${TUNNEL_PORT} on ${host.address} was still in use after ${formatTimeout(PORT_TIMEOUT_MS)}.`,
    {
      hint: 'Swarmdeck sends images through this port. Wait for any other image transfer to finish, or stop the program that uses the port.',
    },
  )
}

async function isPortInUse(host: Host, signal: AbortSignal): Promise<boolean> {
  try {
    const socket = await host.connect?.('127.0.0.1', TUNNEL_PORT, signal)
    socket?.destroy()
    return socket !== undefined
  } catch {
    return false
  }
}
