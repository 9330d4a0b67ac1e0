// Gets an image onto a node under its digest. Only a pull records a digest in both image stores, so the last step
// is always a pull from the registry embedded in Swarmdeck. That pull fetches only the manifest if the layers came
// directly from another node, with `docker save` and `docker load`. If a node refuses that registry, those two
// commands are the only route.
import { z } from 'zod'
import { isIdTag, TUNNEL_ADDRESS } from '#shared/apps/localImages.ts'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list } from '#core/docker/fieldSchemas.ts'
import { listImages, tagImage, removeImage, inspectImage, readImageArchive } from '#core/docker/api/images.ts'
import type { Host } from '#core/hosts/host.ts'
import { findLoadError, loadImageArchive } from '#core/images/loadImageArchive.ts'
import { pullImage } from '#core/images/pullImage.ts'
import { isInContainerdStore, listRepoDigests, repositoryOf } from '#core/images/repoDigests.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import type { ImageRegistry } from '#core/store/imageRegistry.ts'
import { describeRoute, openTransfer } from '#core/transfer/transfer.ts'
import { pushImage } from '../buildStream.ts'
import { listNodesRequiringHttps } from './loopbackTrust.ts'
import { withRegistryTunnel } from './registryTunnel.ts'
import { getPath, listOf, textOf } from '#shared/util/json.ts'

/** A direct copy sends every layer, so a change that is this small goes through Swarmdeck. */
const SMALL_CHANGE = { shareOfImage: 0.02, bytesPerNode: 128 * 1024 }
/** A second source helps if the first has a layer only in unpacked form, which containerd cannot export. */
const MAX_DIRECT_SOURCES = 2
const PROGRESS_INTERVAL_MS = 5000
const DISK_FULL_PATTERN = /no space left on device/i

const imageSchema = z
  .object({ Id: z.string(), RepoTags: list(z.string()), RepoDigests: list(z.string()) })
  .transform(({ Id: id, RepoTags: tags, RepoDigests: digests }) => ({ id, tags, digests }))

/** Sizes in bytes, by digest. */
type BlobSizes = ReadonlyMap<string, number>

interface DeliveryOptions {
  /** The image reference, pinned by digest or by an ID tag. */
  readonly image: string
  /** The nodes that have the image, in the order to try them. */
  readonly sources: readonly SwarmNode[]
  readonly targetCount: number
  readonly registry: ImageRegistry
  readonly tools: Pick<ActionTools, 'nodeHost'>
  readonly log: (line: string) => void
}

export class ImageDelivery {
  readonly #options: DeliveryOptions
  readonly #digest: string
  readonly #pushLock = new Semaphore(1)
  #layerIds: Promise<string[]> | undefined

  constructor(options: DeliveryOptions) {
    this.#options = options
    this.#digest = digestOf(options.image)
  }

  async sendTo(node: SwarmNode, signal: AbortSignal): Promise<void> {
    const { image, sources, tools } = this.#options
    if (isIdTag(image)) return this.#sendArchive(node, signal)
    return this.#sendWithRegistry(node, signal).catch(async (error: unknown) => {
      // The image may be older than the node, or than its Engine.
      const refusing = await listNodesRequiringHttps(TUNNEL_ADDRESS, [node, ...sources], tools, signal)
      if (refusing.length === 0) throw error
      return this.#sendArchive(node, signal)
    })
  }

  /** A digest survives this route only between two containerd stores. */
  async #sendArchive(target: SwarmNode, signal: AbortSignal): Promise<void> {
    const { image, sources, tools, log } = this.#options
    const host = await tools.nodeHost(target.id, signal)
    const engine = await host.engine(signal)
    let problem: unknown = noSourceError(null)
    for (const source of sources.slice(0, MAX_DIRECT_SOURCES)) {
      const output: string[] = []
      try {
        const relayReason = await this.#load(source, target, output, signal)
        if (relayReason !== null) {
          log(`Sending the image to ${target.hostname} through Swarmdeck, because ${relayReason}`)
          const from = await (await tools.nodeHost(source.id, signal)).engine(signal)
          output.push(await loadImageArchive(engine, await readImageArchive(from, image, signal), signal))
        }
        const reason = findLoadError(output.join(''))
        if (reason !== undefined) {
          // With its tag, the broken image would count as copied.
          if (isIdTag(image)) await removeImage(engine, image, signal).catch(() => {})
          throw new AppError('engine.failed', reason)
        }
        if (isIdTag(image)) return
        if (!listLoadedIds(output).includes(this.#digest))
          throw new AppError(
            'image.unresolved',
            'its Engine needs a new build of the image, so build it again',
          )
        const repo = `${repositoryOf(image)}:${shortenDigest(this.#digest)}`
        await tagImage(engine, this.#digest, signal, { repo, about: image })
        return
      } catch (error) {
        signal.throwIfAborted()
        problem = error
        for (const id of listLoadedIds(output)) await removeIfUnnamed(host, id, signal).catch(() => {})
      }
    }
    throw problem
  }

  async #sendWithRegistry(node: SwarmNode, signal: AbortSignal): Promise<void> {
    const { registry, tools, log } = this.#options
    const host = await tools.nodeHost(node.id, signal)
    const manifestProblem = await this.#fillRegistry([], signal)
    const blobs = await registry.listBlobs(this.#digest)
    if (blobs === null) throw noSourceError(manifestProblem)
    const needed = await this.#listMissingBlobs(host, blobs, signal)
    const output: string[] = []
    try {
      if (this.#isSmall(needed, blobs) && (await this.#relayOnly(needed, host, signal))) {
        log(`Sent a small change to ${node.hostname} through Swarmdeck`)
        return
      }
      if (await this.#sendDirectly(node, host, output, signal)) return
      if (needed.size < blobs.size && (await this.#relayOnly(needed, host, signal))) return
      const problem = await this.#fillRegistry([...blobs.keys()], signal)
      await this.#pull(host, blobs, signal).catch((error: unknown) => {
        throw problem !== null && mayLackBlob(error) ? noSourceError(problem) : error
      })
    } finally {
      for (const id of listLoadedIds(output)) await removeIfUnnamed(host, id, signal).catch(() => {})
    }
  }

  async #listMissingBlobs(host: Host, blobs: BlobSizes, signal: AbortSignal): Promise<BlobSizes> {
    const { image, registry } = this.#options
    const engine = await host.engine(signal)
    const missing = new Map(blobs)
    const [layers, own] = await Promise.all([
      registry.listLayers(this.#digest),
      (this.#layerIds ??= this.#readLayerIds(signal)),
    ])
    const filters = { reference: [repositoryOf(image)] }
    const versions = await listImages(engine, signal, { filters, noTimeout: true })
    for (const version of versions.flatMap((each) => listRepoDigests(imageSchema.parse(each)))) {
      // The registry lacks the versions that another process has delivered, such as an earlier `swarmdeck up`.
      const known = await registry.listBlobs(digestOf(version))
      const other = known === null ? await readLayerIds(engine, version, signal) : []
      const shared = layers.filter(
        (_, index) => index < other.length && other.slice(0, index + 1).every((id, at) => id === own[at]),
      )
      for (const digest of [...(known?.keys() ?? []), ...shared]) missing.delete(digest)
    }
    return missing
  }

  async #readLayerIds(signal: AbortSignal): Promise<string[]> {
    const { image, sources, tools } = this.#options
    for (const { id } of sources) {
      const engine = await tools
        .nodeHost(id, signal)
        .then((host) => host.engine(signal))
        .catch(() => null)
      if (engine !== null) return readLayerIds(engine, image, signal)
    }
    return []
  }

  #isSmall(needed: BlobSizes, blobs: BlobSizes): boolean {
    // The change crosses Swarmdeck's connection once from the source, and once to each target.
    const limit = (sumSizes(blobs) * SMALL_CHANGE.shareOfImage) / (this.#options.targetCount + 1)
    return sumSizes(needed) <= Math.max(limit, SMALL_CHANGE.bytesPerNode)
  }

  /** Returns false if the layers have to go through Swarmdeck. Adds the output of `docker load` to `output`. */
  async #sendDirectly(
    target: SwarmNode,
    host: Host,
    output: string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { sources, log } = this.#options
    let reason = 'no other node has it'
    for (const source of sources.slice(0, MAX_DIRECT_SOURCES)) {
      try {
        const relayReason = await this.#load(source, target, output, signal)
        if (relayReason !== null) {
          reason = relayReason
          break
        }
        await this.#pull(host, new Map(), signal)
        return true
      } catch (error) {
        if (signal.aborted || DISK_FULL_PATTERN.test(String(error))) throw error
        // Throws if the target is down, in which case other routes are pointless.
        await host.engine(signal)
        reason = `the copy from ${source.hostname} failed: ${summarizeError(error)}`
      }
    }
    log(`Sending the image to ${target.hostname} through Swarmdeck, because ${reason}`)
    return false
  }

  /** Returns null if the image was loaded, or the reason why the nodes cannot connect. */
  async #load(
    source: SwarmNode,
    target: SwarmNode,
    output: string[],
    signal: AbortSignal,
  ): Promise<string | null> {
    const { image, tools, log } = this.#options
    const transfer = await openTransfer(
      { source, target, nodeHost: (id, stop) => tools.nodeHost(id, stop) },
      signal,
    )
    let bytes = 0
    let loggedAt = performance.now()
    const onBytes = (more: number): void => {
      bytes += more
      if (performance.now() - loggedAt < PROGRESS_INTERVAL_MS) return
      loggedAt = performance.now()
      log(`${target.hostname} has received ${formatPreciseBytes(bytes)}`)
    }
    try {
      if (transfer.route.kind === 'relay') return transfer.route.reason
      log(`Sending the image ${describeRoute(transfer.route, { source, target })}`)
      // An image that is saved by digest has no tag, so it takes none from an earlier build on the target.
      const result = await transfer.pipeOnNodes(
        { line: shellLine(['docker', 'save', image]) },
        { line: 'docker load --quiet' },
        { signal, onBytes, onOutput: (text) => void output.push(text) },
      )
      if (result === null) return 'the nodes lost their connection'
      const failed = [result.source, result.target].find(({ code }) => code !== null && code !== 0)
      if (failed === undefined) return null
      throw new AppError(
        'host.commandFailed',
        failed.stderr.trim().split('\n').at(-1) || `exit code ${failed.code}`,
      )
    } finally {
      await transfer.close()
    }
  }

  /** Fails if the node needs more than `blobs`. */
  #pull(host: Host, blobs: BlobSizes, signal: AbortSignal): Promise<void> {
    const { image, registry, log } = this.#options
    const isSkipped = (digest: string): boolean => !blobs.has(digest)
    return withRegistryTunnel(host, { registry, log, isSkipped }, signal, (engine, registryAuth) =>
      pullImage(engine, image, async () => registryAuth, signal),
    )
  }

  /** Returns false if the node needs more blobs. The classic store does not recognize loaded layers in a pull. */
  async #relayOnly(blobs: BlobSizes, host: Host, signal: AbortSignal): Promise<boolean> {
    if ((await this.#fillRegistry([...blobs.keys()], signal)) !== null) return false
    try {
      await this.#pull(host, blobs, signal)
      return true
    } catch (error) {
      if (mayLackBlob(error)) return false
      throw error
    }
  }

  /** Makes sure that the embedded registry has the manifest and `blobs`. Returns null, or why no source could push them. */
  async #fillRegistry(blobs: readonly string[], signal: AbortSignal): Promise<string | null> {
    const { sources, registry } = this.#options
    const release = await this.#pushLock.acquire(signal)
    try {
      const isStored = await Promise.all(blobs.map((digest) => registry.hasBlob(digest)))
      if (isStored.every(Boolean) && (await registry.listBlobs(this.#digest)) !== null) return null
      const problems = ['no node could send the image']
      for (const source of sources) {
        // The classic image store can write a new manifest.
        const problem = await this.#push(source, new Set(blobs), signal).then(
          (pushed) => (pushed === this.#digest ? null : 'its image store changes the digest'),
          summarizeError,
        )
        signal.throwIfAborted()
        if (problem === null) return null
        problems.push(`${source.hostname}: ${problem}`)
      }
      return problems.join('; ')
    } finally {
      release()
    }
  }

  async #push({ id }: SwarmNode, blobs: ReadonlySet<string>, signal: AbortSignal): Promise<string> {
    const { image, tools } = this.#options
    const host = await tools.nodeHost(id, signal)
    const engine = await host.engine(signal)
    const repo = repositoryOf(image)
    // Docker pushes only by tag.
    let name = (await readImage(engine, image, signal)).tags.find((tag) => tag.startsWith(`${repo}:`))
    if (name === undefined) {
      const query = { repo, tag: shortenDigest(this.#digest) }
      await tagImage(engine, image, signal, { ...query, about: image })
      name = `${repo}:${query.tag}`
    }
    return pushToSwarmdeck(host, name, blobs, this.#options, signal)
  }
}

/**
 * Pushes an image's manifest and `blobs` to the embedded registry, and returns its digest. The classic image store
 * pushes all layers, because it computes their digests while it uploads them.
 */
export function pushToSwarmdeck(
  host: Host,
  image: string,
  blobs: ReadonlySet<string>,
  { registry, log }: Pick<DeliveryOptions, 'registry' | 'log'>,
  signal: AbortSignal,
): Promise<string> {
  let canSkip = false
  const isSkipped = (digest: string): boolean => canSkip && !blobs.has(digest)
  return withRegistryTunnel(host, { registry, log, isSkipped }, signal, async (engine, registryAuth) => {
    canSkip = isInContainerdStore(await readImage(engine, image, signal))
    // Docker would report each skipped layer as existing.
    return pushImage(engine, image, registryAuth, canSkip && blobs.size === 0 ? () => {} : log, signal)
  })
}

export const readImage = async (engine: Engine, image: string, signal: AbortSignal) =>
  imageSchema.parse(await inspectImage(engine, image, signal, { noTimeout: true }))

/** Returns the digests of the unpacked layers, which are the same in both image stores. Empty if the image is gone. */
async function readLayerIds(engine: Engine, image: string, signal: AbortSignal): Promise<string[]> {
  const found = await inspectImage(engine, image, signal, { noTimeout: true }).catch(() => null)
  return listOf(getPath(found, 'RootFS', 'Layers')).map(textOf)
}

/** A loaded image stays unnamed if the pull failed, or if the classic store exported it for the containerd store. */
async function removeIfUnnamed(host: Host, id: string, signal: AbortSignal): Promise<void> {
  const engine = await host.engine(signal)
  const { tags, digests } = await readImage(engine, id, signal)
  if ([...tags, ...digests].every((name) => name.startsWith('moby-dangling@')))
    await removeImage(engine, id, signal)
}

const mayLackBlob = (error: unknown): boolean =>
  error instanceof AppError && error.code === 'image.unresolved' && !DISK_FULL_PATTERN.test(error.message)
const listLoadedIds = (output: readonly string[]): string[] =>
  output.join('').match(/(?<=^Loaded image ID: )sha256:\w+/gm) ?? []
export const shortenDigest = (digest: string): string => digest.slice('sha256:'.length).slice(0, 12)
const digestOf = (reference: string): string => reference.split('@')[1] ?? ''
const sumSizes = (blobs: BlobSizes): number => [...blobs.values()].reduce((sum, size) => sum + size, 0)
const noSourceError = (problem: string | null): AppError =>
  new AppError('image.unresolved', problem ?? 'no node could send the image')

export function summarizeError(error: unknown): string {
  // A dropped SSH connection throws a plain Error instead of an AppError.
  if (!(error instanceof AppError))
    return /not connected|socket|connection/i.test(String(error)) ? 'it cannot be reached' : String(error)
  if (DISK_FULL_PATTERN.test(error.message)) return 'its disk is full'
  if (error.code.startsWith('ssh.hostKey')) return 'its host key is not trusted yet'
  if (/^ssh\.(?:auth|secret|passphrase)/.test(error.code)) return 'its credentials are missing'
  if (error.code === 'ssh.forwardRefused')
    return 'it does not allow SSH forwarding, so set “AllowTcpForwarding yes” in its sshd_config, or use a registry'
  if (/^(?:ssh|link|nodeLink)\./.test(error.code)) return 'it cannot be reached'
  return error.message.replace(/^The image \S+ could not be pulled: /, '').replace(/\.$/, '')
}
