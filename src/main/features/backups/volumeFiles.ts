// Reads a volume's files as a tar archive, through a helper container that mounts the volume. The
// container is never started, so it can use any image.
import { posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { ActionTools, ContainerPause } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { readContainerArchive } from '#core/docker/api/containers.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { pause } from '#shared/util/pause.ts'
import { inspectVolume } from '../storage/index.ts'
import { compressOnNode, type NodeCompressor } from '#core/transfer/compressOnNode.ts'
import {
  compressStream,
  decompressStream,
  gunzipStream,
  batchChunks,
  inspectZstdStream,
} from '#core/transfer/compression.ts'
import {
  pauseContainer,
  removeScratch,
  unpauseCommand,
  unpauseContainer,
  pausedLabel,
} from '#core/containers/scratchContainers.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import { fileChangedError } from './readErrors.ts'
import { scheduleUnpause } from './create/scheduleUnpause.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'

/** The archive includes the volume's root folder, because PostgreSQL checks that folder's owner and mode. */
const ARCHIVE_ROOT = 'volume'
/** Short, because a share's writers on other nodes stay paused meanwhile. */
const UNPAUSE_TIMEOUT_MS = 90_000
const RETRY_DELAY_MS = 2000
const PAUSE_TIMEOUT_MS = 30_000

export interface ReadOptions {
  /** A volume name or a host path. */
  readonly volume: string
  /** Folders in the volume that appear empty, relative to its root. */
  readonly hidden?: readonly string[]
  readonly node: Pick<ContainerPause, 'nodeId' | 'hostname'>
  /** The containers to pause during the read. */
  readonly containers: ContainerPause['containers']
  /** If Swarmdeck has not unpaused the containers by this time, the node does. */
  readonly pauseLimitMs?: number | undefined
  readonly tools: Pick<ActionTools, 'logins' | 'nodeHost' | 'replicaJournal'>
  /** Shows a message to the user if the containers cannot be unpaused yet, for example after a lost connection. */
  readonly setStatus: (detail: string) => void
  /** Called with every container that may be paused, whenever that list changes. */
  readonly onPaused: (containers: ContainerPause['containers']) => void
}

interface ArchiveOptions {
  readonly volume: string
  readonly compressor: NodeCompressor | null
  /** The container's folder that contains the archive's root. Default: `/`. */
  readonly parent?: string
  /** A plain archive to use instead of Docker's. */
  readonly source?: AsyncIterable<Uint8Array> | undefined
  /** Yields the archive without compression. */
  readonly isPlain?: boolean
  /** Receives the uncompressed size of each chunk. */
  readonly onBytes: (bytes: number) => void
}

/** Docker would create an empty volume for a container that mounts a missing one. */
export async function assertVolumeExists(engine: Engine, volume: string, signal: AbortSignal): Promise<void> {
  if (!isHostPath(volume) && (await inspectVolume(engine, volume, signal)) === null)
    throw new AppError('engine.notFound', `There is no volume named ${volume} on this node.`)
}

/**
 * Mounts the volume in a helper container, pauses the given containers, and yields the output of `read`.
 * @throws AppError `engine.notFound` if the volume does not exist
 */
export async function* withMountedVolume(
  host: Host,
  options: ReadOptions,
  signal: AbortSignal,
  read: (engine: Engine, helperId: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { volume, hidden = [], node, containers, pauseLimitMs, tools, onPaused } = options
  const paused = containers.map(({ id }) => id)
  const engine = await host.engine(signal)
  await assertVolumeExists(engine, volume, signal)
  const mount = { volume, hidden, readOnly: true, paused, logins: tools.logins }
  const { id: helperId } = await mountVolume(engine, mount, signal)
  let mayBePaused = false
  try {
    if (pauseLimitMs !== undefined && paused.length > 0)
      await scheduleUnpause(host, { helperId, paused, afterMs: pauseLimitMs }, signal)
    if (paused.length > 0) {
      tools.replicaJournal.pauses?.note({
        helperId,
        nodeId: node.nodeId,
        hostname: node.hostname,
        containers,
      })
      mayBePaused = true
      onPaused(containers)
    }
    for (const id of paused) {
      signal.throwIfAborted()
      // Do not pass `signal`: an aborted request could still pause the container after cleanup has unpaused it.
      await pauseContainer(engine, id, abortAfter(PAUSE_TIMEOUT_MS))
    }
    yield* read(engine, helperId)
  } finally {
    await (mayBePaused ? releaseVolume(helperId, options) : removeScratch(host, helperId))
  }
}

/**
 * Yields the volume's files as a zstd-compressed tar archive.
 * @throws AppError `engine.conflict` if the archive is incomplete because files changed during the read
 */
export async function* readArchive(
  engine: Engine,
  helperId: string,
  { volume, compressor, source, parent = '/', isPlain = false, onBytes }: ArchiveOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let bytes = 0
  let tail = Buffer.alloc(0)
  const onUncompressedChunk = (chunk: Uint8Array): void => {
    bytes += chunk.length
    tail = Buffer.concat([tail, chunk.subarray(-TAR_END_BYTES)]).subarray(-TAR_END_BYTES)
    onBytes(chunk.length)
  }
  async function* trackChunks(plain: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of plain) {
      onUncompressedChunk(chunk)
      yield chunk
    }
  }
  const encode = (plain: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> =>
    isPlain ? trackChunks(plain) : compressStream(trackChunks(plain), signal)
  const path = posix.join(parent, ARCHIVE_ROOT)
  let hasOutput = false
  if (compressor !== null && source === undefined) {
    const command = `docker cp ${shellQuote(`${helperId}:${path}`)} -`
    // The fallback to the Docker API works only if nothing has been yielded yet. The compressor writes a few
    // bytes even if the Docker CLI fails immediately, so `batchChunks` holds those bytes back.
    const compressed = batchChunks(compressOnNode(compressor, command, signal))
    try {
      const decompress = compressor.format === 'zstd' ? decompressStream : gunzipStream
      for await (const chunk of compressor.format === 'zstd' && !isPlain
        ? inspectZstdStream(compressed, onUncompressedChunk, signal)
        : encode(decompress(compressed, signal))) {
        hasOutput = true
        yield chunk
      }
    } catch (error) {
      if (signal.aborted || hasOutput || bytes > 0) throw error
      // Fall back to the Docker API. The CLI may be unable to reach the daemon, and the API returns clearer errors.
    }
  }
  if (!hasOutput)
    yield* encode(batchChunks(source ?? requestArchive(engine, helperId, { volume, path }, signal)))
  // Check for the tar end marker, because Docker truncates the archive without reporting an error.
  if (bytes % TAR_BLOCK_BYTES !== 0 || tail.length < TAR_END_BYTES || tail.some((byte) => byte !== 0))
    throw fileChangedError(volume)
}

async function* requestArchive(
  engine: Engine,
  helperId: string,
  { volume, path }: { readonly volume: string; readonly path: string },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const subject = `the files of ${volume}`
  const archive = await readContainerArchive(engine, helperId, signal, { path, about: subject })
  try {
    for await (const chunk of archive) if (Buffer.isBuffer(chunk)) yield chunk
  } catch (error) {
    throw toAppError(error, subject)
  }
}

/**
 * Unpauses the containers, reconnecting if necessary, and removes the helper container. If the helper is left
 * behind, the next backup removes it.
 */
async function releaseVolume(helperId: string, options: ReadOptions): Promise<void> {
  const { node, containers, tools, onPaused } = options
  const host = await tryUnpause(options)
  if (host === null) {
    tools.replicaJournal.pauses?.releaseLater(helperId)
    throw new AppError(
      'timeout',
      `${node.hostname} is not responding, so its containers could not be unpaused.`,
      {
        hint: `Swarmdeck keeps trying. To unpause them now, run this command on ${node.hostname}: ${unpauseCommand(containers)}`,
        details: { isStillPaused: true },
      },
    )
  }
  onPaused([])
  tools.replicaJournal.pauses?.forget(helperId)
  // After a lost connection, the unfinished read can block the removal until the node notices the loss.
  await removeScratch(host, helperId)
}

/** The backup has already waited for the node, and the error of a retry would not mention the pause. */
export const isStillPaused = (error: unknown): boolean =>
  error instanceof AppError && error.details?.['isStillPaused'] === true

/** Returns null if the node does not respond in time. */
async function tryUnpause({ node, containers, tools, setStatus }: ReadOptions): Promise<Host | null> {
  const timeout = abortAfter(UNPAUSE_TIMEOUT_MS)
  for (let waitedMs = 0; waitedMs < UNPAUSE_TIMEOUT_MS && !timeout.aborted; waitedMs += RETRY_DELAY_MS) {
    try {
      // A host that has lost its connection may be closed for good.
      const host = await tools.nodeHost(node.nodeId, timeout)
      for (const { id } of containers) await unpauseContainer(await host.engine(timeout), id, timeout)
      return host
    } catch (error) {
      setStatus(`Waiting for ${node.hostname}. Its containers are still paused: ${errorMessage(error)}`)
      await pause(RETRY_DELAY_MS, timeout)
    }
  }
  return null
}

const TAR_BLOCK_BYTES = 512
/** A tar archive ends with two empty blocks. */
const TAR_END_BYTES = 2 * TAR_BLOCK_BYTES

interface MountOptions extends Pick<ReadOptions, 'hidden'> {
  readonly paused?: readonly string[]
  readonly logins: RegistryAuthProvider
  readonly volume: string | null
  readonly readOnly: boolean
}

/** Returns the mounts that put a volume or host path at `/volume`. */
export function volumeMounts({
  volume,
  hidden = [],
  readOnly,
}: Omit<MountOptions, 'paused' | 'logins'>): Array<{ readonly Type: string } & Record<string, unknown>> {
  if (volume === null) return []
  const volumeMount = { Type: 'volume', VolumeOptions: { NoCopy: true } }
  return [
    {
      ...(isHostPath(volume) ? { Type: 'bind' } : volumeMount),
      Source: volume,
      Target: `/${ARCHIVE_ROOT}`,
      ReadOnly: readOnly,
    },
    // An empty anonymous volume hides a folder. It is removed with the container.
    ...hidden.map((path) => ({ ...volumeMount, Target: `/${ARCHIVE_ROOT}/${path}` })),
  ]
}

export const explainMissingPath = (error: unknown, path: string): unknown =>
  error instanceof AppError && error.message.includes('bind source path does not exist')
    ? new AppError('engine.notFound', `${path} does not exist on this node.`, {
        hint: 'If the data was deleted, restore its backup in place.',
      })
    : error

/** Creates a helper that has the volume or host path at `/volume`. */
export function mountVolume(
  engine: Engine,
  { paused = [], logins, ...data }: MountOptions,
  signal: AbortSignal,
) {
  const [mounts, about] = [volumeMounts(data), `volume ${data.volume ?? ''}`]
  const labels: Record<string, string> = paused.length === 0 ? {} : { [pausedLabel]: paused.join(' ') }
  return startHelper(
    engine,
    { purpose: 'backup', needs: 'files', mounts, labels, about, logins },
    signal,
  ).catch((error: unknown) => Promise.reject(explainMissingPath(error, data.volume ?? '')))
}
