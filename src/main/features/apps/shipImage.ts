// Brings a built image to where the nodes can have it. Through a registry that is there; or without one: the builder pushes to the
// registry inside this program through its SSH connection, and the others pull from there. Only missing layers travel, and all nodes
// name the image by the same digest, so that no engine asks for it again once the way is closed.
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

/** The same on every node, since it is a part of the image's name. */
const port = 47_271
export const shippedName = (app: string): string => `127.0.0.1:${port}/${app}`
/** @param registry where images of apps are pushed, as in `registry.example.com/shop`; empty: nowhere */
export const imageName = (app: string, registry: string): string =>
  registry === '' ? shippedName(app) : `${registry}/${app}`

/** Nodes that pull at the same time. */
const atOnce = 4
/** A node that takes longer for one image is left out; milliseconds. */
const patienceMs = 30 * 60_000
/** How often a machine is tried that gets another image. */
const everyMs = 2000

export interface Shipment {
  /** As the builder has it: `NAME:TAG`. */
  readonly image: string
  readonly builder: SwarmNode
  /** The others that get it. */
  readonly nodes: readonly SwarmNode[]
  /** Of nodes that have it. */
  readonly label: string
}

export interface Shipped {
  /** By its digest. */
  readonly image: string
  /** Ids of nodes that have it. */
  readonly on: ReadonlySet<string>
  /** Host names of the others, with the reason. */
  readonly missing: readonly string[]
}

/**
 * A node that cannot be given the image is left out: no task is sent there. Errors: `ssh.*`, those of the push.
 * @param manager waits for a lost connection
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
  yield { detail: `Sending what is missing to ${counted(nodes.length, 'node')}` }
  const given = yield* whileSpeaking((say) =>
    giveTo(nodes, { image: pinned, label }, { registry, tools, manager }, say, signal),
  )
  return { image: pinned, on: given.on.add(builder.id), missing: given.missing }
}

interface Copy {
  /** By its digest. */
  readonly image: string
  /** Has it; null where none does. */
  readonly from: SwarmNode | null
  /** That lack it. */
  readonly nodes: readonly SwarmNode[]
  readonly label: string
}

/** Gives nodes an image that was shipped before. Errors: `ssh.*`, those of the push. */
export async function copyImage(
  { image, from, nodes, label }: Copy,
  tools: Pick<ActionTools, 'nodeHost' | 'imageRegistry'>,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<Pick<Shipped, 'missing'>> {
  const registry = await tools.imageRegistry()
  const silent = (): void => {}
  if (from !== null) {
    // Only what is not kept here travels.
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

/** Has nodes pull an image from here. One that cannot is left out. */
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
      say(`${node.hostname} has it`)
    } catch (error) {
      signal.throwIfAborted()
      const why = inShort(error)
      missing.push(`${node.hostname} (${why})`)
      say(`${node.hostname} is left out: ${why}`)
      // It may have had an earlier build of the same commit.
      if (node.labels[label] !== undefined) await mark(manager, node, label, false, signal)
    }
  }
  await each(nodes, atOnce, give)
  return { on, missing: missing.sort() }
}

/** As in `3 of 4 nodes have it; left out: node3 (its disk is full)`. */
export const shippedInWords = ({ on, missing }: Shipped): string =>
  `${on.size} of ${counted(on.size + missing.length, 'node')} have it${missing.length === 0 ? '' : `; left out: ${listed(missing)}`}`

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
  // What the SSH connection says once it is lost.
  if (!(error instanceof AppError))
    return /not connected|socket|connection/i.test(String(error)) ? 'it cannot be reached' : String(error)
  if (/no space left on device/i.test(error.message)) return 'its disk is full'
  if (error.code.startsWith('ssh.hostKey')) return 'its host key is not trusted yet'
  if (/^ssh\.(?:auth|secret|passphrase)/.test(error.code)) return 'its login is missing'
  if (/^(?:ssh|link|nodeLink)\./.test(error.code)) return 'it cannot be reached'
  return error.message.replace(/^The image \S+ cannot be pulled there: /, '').replace(/\.$/, '')
}

/** Refuses before a long build what the push after it would be refused for. Errors: `registry.refused`, `registry.unreachable`. */
export async function checkRegistry(
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): Promise<void> {
  const known = decodedLogin(login)
  if (known !== null) await checkLogin(builder, image.split('/', 1)[0] ?? '', known, signal)
}

/** @returns the image by its digest. Errors: `registry.refused`, `registry.unreachable`. */
export const pushToRegistry = (
  builder: Engine,
  image: string,
  login: string | null,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, string> =>
  whileSpeaking(async (say) => {
    const push = () => pushFrom(builder, image, login, say, signal)
    const digest = await push().catch((error: unknown) => {
      // The registry deleted unused layers meanwhile, and those of this push were not in use yet.
      if (error instanceof AppError && /blob unknown|unknown blob/i.test(error.message)) return push()
      throw error
    })
    return `${image}@${digest}`
  })

const loginOf = ({ login }: ImageRegistry) => ({ ...login, serveraddress: `127.0.0.1:${port}` })

/** Lets the machine reach the registry for as long as `work` takes. */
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

/** Waits while the machine gets another image, from here or from somebody else's Swarmdeck. */
async function listen(
  host: Host,
  serve: ImageRegistry['serve'],
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<() => void> {
  if (host.listen === undefined)
    throw new AppError('ssh.forwardRefused', `${host.address} has no way back to Swarmdeck.`)
  let refusals = 0
  const tryListen = async (): Promise<(() => void) | undefined> => {
    try {
      return await host.listen?.(port, serve, signal)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'ssh.forwardRefused') throw error
      // The port may have become free just now: only a second refusal says that the server forwards none.
      refusals = (await answers(host, signal)) ? 0 : refusals + 1
      if (refusals === 2) throw error
      return undefined
    }
  }
  const close = await waitUntil({
    read: tryListen,
    isDone: Boolean,
    onWait: (_, attempt) => {
      if (attempt === 1) say(`${host.address} may be getting another image: waiting for that`)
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
