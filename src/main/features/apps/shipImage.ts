// Distributes a built image to the nodes. Without a registry, the builder pushes over SSH to a registry embedded
// in Swarmdeck, and the other nodes pull from it. Only missing layers are transferred. Every node references the
// image by the same digest, so Docker does not try to pull it again after the tunnel closes.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import { formatTimeout } from '../../core/actions/deadlines.ts'
import type { Glimpse } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Host } from '../../core/hosts/host.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { pushFrom } from '../images/index.ts'
import { pullImage } from '../../core/images/pullImage.ts'
import { whileSpeaking } from '../../core/actions/whileSpeaking.ts'
import { changeNode } from '../nodes/index.ts'
import { checkLogin, decodedLogin, encodedLogin } from '../registries/index.ts'
import { each } from '../../core/jobs/several.ts'
import type { ImageRegistry } from '../../core/store/imageRegistry.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'

/** Must be the same on every node, because it is part of the image name. */
const port = 47_271
export const shippedName = (app: string): string => `127.0.0.1:${port}/${app}`
/** @param registry a prefix such as `registry.example.com/shop`, or empty for no registry */
export const imageName = (app: string, registry: string): string =>
  registry === '' ? shippedName(app) : `${registry}/${app}`

const atOnce = 4
/** A node that takes longer to pull the image is skipped. */
const patienceMs = 30 * 60_000
/** Retry interval while another transfer is using the node's tunnel port. */
const everyMs = 2000

export interface Shipment {
  /** `NAME:TAG` on the builder. */
  readonly image: string
  readonly builder: SwarmNode
  /** The target nodes, excluding the builder. */
  readonly nodes: readonly SwarmNode[]
  /** Set on every node that has the image. */
  readonly label: string
}

export interface Shipped {
  /** Referenced by digest. */
  readonly image: string
  /** The nodes that have the image. */
  readonly on: ReadonlySet<string>
  /** Hostnames of the skipped nodes, each with the reason. */
  readonly missing: readonly string[]
}

/**
 * Skips nodes that cannot receive the image, so no task is scheduled there. Throws `ssh.*` or a push error.
 * @param manager returns a manager's engine, waiting for a reconnect if necessary
 */
export async function* shipOverLinks(
  { image, builder, nodes, label }: Shipment,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Shipped> {
  const registry = await tools.imageRegistry()
  const from = await tools.nodeHost(builder.id, signal)
  const pinned = yield* whileSpeaking(async (say) => {
    const digest = await onLine(registry, from, say, signal, async () =>
      pushFrom(await from.engine(signal), image, encodedLogin(loginOf(registry)), say, signal),
    )
    return `${image.slice(0, image.lastIndexOf(':'))}@${digest}`
  })
  await mark(manager, builder, label, true, signal)
  yield { detail: `Sending missing layers to ${counted(nodes.length, 'node')}` }
  const given = yield* whileSpeaking((say) =>
    giveTo(nodes, { image: pinned, label }, { registry, tools, manager }, say, signal),
  )
  return { image: pinned, on: given.on.add(builder.id), missing: given.missing }
}

interface Copy {
  /** Referenced by digest. */
  readonly image: string
  /** A node that has the image, or null if none does. */
  readonly from: SwarmNode | null
  /** The nodes that are missing the image. */
  readonly nodes: readonly SwarmNode[]
  readonly label: string
}

/** Copies a previously distributed image to more nodes. Throws `ssh.*` or a push error. */
export async function copyImage(
  { image, from, nodes, label }: Copy,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<Pick<Shipped, 'missing'>> {
  const registry = await tools.imageRegistry()
  const silent = (): void => {}
  if (from !== null) {
    // Only layers that the embedded registry lacks are uploaded.
    const host = await tools.nodeHost(from.id, signal)
    const [repo = '', digest = ''] = image.split('@')
    const tag = digest.slice('sha256:'.length).slice(0, 12)
    const engine = await host.engine(signal)
    const named = {
      method: 'POST',
      path: `/images/${image}/tag`,
      query: { repo, tag },
      about: image,
    } as const
    await engineRequest(engine, named, signal)
    await onLine(registry, host, silent, signal, () =>
      pushFrom(engine, `${repo}:${tag}`, encodedLogin(loginOf(registry)), silent, signal),
    )
  }
  return giveTo(nodes, { image, label }, { registry, tools, manager }, silent, signal)
}

interface Way {
  readonly registry: ImageRegistry
  readonly tools: Pick<ActionTools, 'nodeHost'>
  readonly manager: (signal: AbortSignal) => Promise<Engine>
}

/** Pulls the image from the embedded registry on each node, skipping nodes that fail. */
async function giveTo(
  nodes: readonly SwarmNode[],
  { image, label }: Pick<Copy, 'image' | 'label'>,
  { registry, tools, manager }: Way,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<{ readonly on: Set<string>; readonly missing: readonly string[] }> {
  const on = new Set<string>()
  const missing: string[] = []
  const give = async (node: SwarmNode): Promise<void> => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
    try {
      const host = await tools.nodeHost(node.id, limit)
      await onLine(registry, host, say, limit, async () =>
        pullImage(await host.engine(limit), image, async () => encodedLogin(loginOf(registry)), limit),
      )
      await mark(manager, node, label, true, signal)
      on.add(node.id)
      say(`${node.hostname} has the image`)
    } catch (error) {
      signal.throwIfAborted()
      const why = inShort(error)
      missing.push(`${node.hostname} (${why})`)
      say(`Skipped ${node.hostname}: ${why}`)
      // The label may be left over from an earlier build of the same commit.
      if (node.labels[label] !== undefined) await mark(manager, node, label, false, signal)
    }
  }
  await each(nodes, atOnce, give)
  return { on, missing: missing.sort() }
}

/** Example: `3 of 4 nodes have the image; skipped: node3 (its disk is full)`. */
export const shippedInWords = ({ on, missing }: Shipped): string =>
  `${on.size} of ${counted(on.size + missing.length, 'node')} have the image${missing.length === 0 ? '' : `; skipped: ${listed(missing)}`}`

const mark = async (
  manager: (signal: AbortSignal) => Promise<Engine>,
  node: SwarmNode,
  label: string,
  hasIt: boolean,
  signal: AbortSignal,
): Promise<unknown> =>
  changeNode(
    await manager(signal),
    node.id,
    ({ Spec: spec }) => {
      const { [label]: _, ...others } = spec.Labels ?? {}
      return { ...spec, Labels: hasIt ? { ...others, [label]: '1' } : others }
    },
    signal,
  )

function inShort(error: unknown): string {
  // A dropped SSH connection throws plain errors.
  if (!(error instanceof AppError))
    return /not connected|socket|connection/i.test(String(error)) ? 'it cannot be reached' : String(error)
  if (/no space left on device/i.test(error.message)) return 'its disk is full'
  if (error.code.startsWith('ssh.hostKey')) return 'its host key is not trusted yet'
  if (/^ssh\.(?:auth|secret|passphrase)/.test(error.code)) return 'its credentials are missing'
  if (/^(?:ssh|link|nodeLink)\./.test(error.code)) return 'it cannot be reached'
  return error.message.replace(/^The image \S+ could not be pulled: /, '').replace(/\.$/, '')
}

/** Checks the credentials before a long build. Throws `registry.refused` or `registry.unreachable`. */
export async function checkRegistry(
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): Promise<void> {
  const known = decodedLogin(login)
  if (known !== null) await checkLogin(builder, image.split('/', 1)[0] ?? '', known, signal)
}

/** Returns the image reference with its digest. Throws `registry.refused` or `registry.unreachable`. */
export const pushToRegistry = (
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, string> =>
  whileSpeaking(async (say) => {
    const push = () => pushFrom(builder, image, login, say, signal)
    const digest = await push().catch((error: unknown) => {
      // Garbage collection ran during the push and deleted layers that no manifest referenced yet.
      if (error instanceof AppError && /blob unknown|unknown blob/i.test(error.message)) return push()
      throw error
    })
    return `${image}@${digest}`
  })

const loginOf = ({ login }: ImageRegistry) => ({ ...login, serveraddress: `127.0.0.1:${port}` })

/** Opens a reverse tunnel from the node to the embedded registry while `work` runs. */
async function onLine<T>(
  { serve }: ImageRegistry,
  host: Host,
  say: (line: string) => void,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  const stop = await listen(host, serve, say, signal)
  try {
    return await work()
  } finally {
    stop()
  }
}

const PORT_TIMEOUT_MS = 60 * 60_000

/** Waits if the node is receiving another image, from this or another Swarmdeck instance. */
async function listen(
  host: Host,
  serve: ImageRegistry['serve'],
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<() => void> {
  if (host.listen === undefined)
    throw new AppError('ssh.forwardRefused', `${host.address} cannot connect back to Swarmdeck.`)
  let refusals = 0
  const tryListen = async (): Promise<(() => void) | undefined> => {
    try {
      return await host.listen?.(port, serve, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'ssh.forwardRefused') throw error
      // The port may have just been freed. Only a second refusal proves that forwarding is disabled.
      refusals = (await answers(host, signal)) ? 0 : refusals + 1
      if (refusals === 2) throw error
      return undefined
    }
  }
  const close = await waitUntil({
    read: tryListen,
    isDone: Boolean,
    onWait: (_, attempt) => {
      if (attempt === 1) say(`Waiting for ${host.address}, which may be receiving another image`)
    },
    intervalMs: everyMs,
    timeoutMs: PORT_TIMEOUT_MS,
    signal,
  })
  if (close !== undefined) return close
  throw new AppError(
    'timeout',
    `Port ${port} on ${host.address} was in use for ${formatTimeout(PORT_TIMEOUT_MS)}.`,
    {
      hint: 'Swarmdeck sends images through this port. Wait for the other transfer, or stop the program that uses the port.',
    },
  )
}

async function answers(host: Host, signal: AbortSignal): Promise<boolean> {
  try {
    const socket = await host.connect?.('127.0.0.1', port, signal)
    socket?.destroy()
    return socket !== undefined
  } catch {
    return false
  }
}
