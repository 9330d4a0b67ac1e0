// Reads and writes a volume's files as a tar archive. The container that mounts the volume never starts, so any image works.
import { Readable } from 'node:stream'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { askJson, askStream } from '../../core/docker/ask.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, listOf, parseRecord, whole } from '../../core/docker/fields.ts'
import type { Host } from '../../core/hosts/host.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import { dropContainer, makeContainer } from '../../core/containers/makeContainer.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'
import { pause } from '../../../shared/util/pause.ts'
import { volumeOn } from '../storage/index.ts'
import { compressOnNode, type NodeCompressor } from './nodeCompression.ts'
import { compressed, gunzipped, inLargePieces, inspected } from './packing.ts'
import { hold, resume, scratchLabels, scratchName } from './scratch.ts'
import { describeFileFailure } from './swapVolumes.ts'

/**
 * Archives include the volume's top folder to keep its owner and mode, which PostgreSQL checks.
 */
const folder = 'volume'
const removingMs = 20_000
const resumingMs = 15 * 60_000
const againMs = 2000
const PAUSE_TIMEOUT_MS = 30_000

interface ReadWish {
  readonly volume: string
  /** IDs of the containers to pause during the read. */
  readonly paused: readonly string[]
  readonly logins: RegistryLogins
  /** Reports progress while the connection is down and containers are still paused. */
  readonly say: (detail: string) => void
  /** Receives the IDs of the containers that may be paused, each time that list changes. */
  readonly onPaused: (ids: readonly string[]) => void
}

interface ArchiveOptions {
  readonly volume: string
  readonly compressor: NodeCompressor | null
  /** Receives the uncompressed size of each chunk. */
  readonly onBytes: (bytes: number) => void
}

/**
 * Yields the output of `read` while a helper container mounts the volume and the given containers are paused.
 * Errors: `engine.notFound` if there is no such volume.
 */
export async function* whileHeld(
  host: Host,
  { volume, paused, logins, say, onPaused }: ReadWish,
  signal: AbortSignal,
  read: (engine: Engine, holder: string) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const engine = await host.engine(signal)
  // Mounting a missing volume would create an empty one.
  if ((await volumeOn(engine, volume, signal)) === null)
    throw new AppError('engine.notFound', `There is no volume ${volume} on this node.`)
  const holder = await makeHolder(engine, { volume, readOnly: true, paused, logins }, signal)
  try {
    onPaused(paused)
    for (const id of paused) {
      signal.throwIfAborted()
      // A canceled request could still pause the container after the cleanup has tried to unpause it.
      await hold(engine, id, AbortSignal.timeout(PAUSE_TIMEOUT_MS))
    }
    yield* read(engine, holder)
  } finally {
    await letGo(host, holder, { paused, say, onPaused })
  }
}

/** Yields the archive, compressed with zstd. Errors: `engine.conflict` if it is incomplete because files changed. */
export async function* readArchive(
  engine: Engine,
  holder: string,
  { volume, compressor, onBytes }: ArchiveOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  let bytes = 0
  let tail = Buffer.alloc(0)
  const onPlain = (piece: Uint8Array): void => {
    bytes += piece.length
    tail = Buffer.concat([tail, piece.subarray(-endBytes)]).subarray(-endBytes)
    onBytes(piece.length)
  }
  async function* observed(plain: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const piece of plain) {
      onPlain(piece)
      yield piece
    }
  }
  let hasOutput = false
  if (compressor !== null) {
    const command = `docker cp ${shellQuote(`${holder}:/${folder}`)} -`
    // If the CLI fails immediately, the compressor's empty frame is never yielded, because it does not fill a chunk.
    const packed = inLargePieces(compressOnNode(compressor, command, signal))
    try {
      for await (const piece of compressor.format === 'zstd'
        ? inspected(packed, onPlain, signal)
        : compressed(observed(gunzipped(packed, signal)), signal)) {
        hasOutput = true
        yield piece
      }
    } catch (error) {
      if (signal.aborted || hasOutput || bytes > 0) throw error
      // The SSH user's CLI may not reach this daemon. If the volume itself is the problem, the API gives a better error.
    }
  }
  if (!hasOutput)
    yield* compressed(observed(inLargePieces(requestArchive(engine, holder, volume, signal))), signal)
  // If Docker cannot continue, it ends its response as if the archive were complete.
  if (bytes % TAR_BLOCK_BYTES !== 0 || tail.length < endBytes || tail.some((byte) => byte !== 0))
    throw new AppError('engine.conflict', `Files in ${volume} changed while they were read.`, {
      hint: 'Pause or stop its services for the backup.',
    })
}

async function* requestArchive(
  engine: Engine,
  holder: string,
  volume: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const about = `the files of ${volume}`
  const query = { path: `/${folder}` }
  const archive = await askStream(engine, { path: `/containers/${holder}/archive`, query, about }, signal)
  try {
    for await (const piece of archive) if (Buffer.isBuffer(piece)) yield piece
  } catch (error) {
    throw toAppError(error, about)
  }
}

/** Reconnects if necessary, because paused containers must be unpaused. The next backup removes a leftover helper. */
async function letGo(
  host: Host,
  holder: string,
  { paused, say, onPaused }: Pick<ReadWish, 'paused' | 'say' | 'onPaused'>,
): Promise<void> {
  const late = AbortSignal.timeout(paused.length > 0 ? resumingMs : removingMs)
  while (!late.aborted) {
    try {
      const engine = await host.engine(late)
      for (const id of paused) await resume(engine, id, late)
      onPaused([])
      return await dropContainer(engine, holder, late)
    } catch (error) {
      if (paused.length === 0) return
      say(
        `Waiting for ${host.address}, where containers are still paused: ${error instanceof Error ? error.message : ''}`,
      )
      await pause(againMs, late)
    }
  }
}

const TAR_BLOCK_BYTES = 512
/** A tar archive ends with two empty blocks. */
const endBytes = 2 * TAR_BLOCK_BYTES

/** @param volume null to write into the temporary container itself */
export async function writeFiles(
  engine: Engine,
  volume: string | null,
  { data, logins }: { readonly data: AsyncIterable<Uint8Array>; readonly logins: RegistryLogins },
  signal: AbortSignal,
): Promise<void> {
  const holder = await makeHolder(engine, { volume, readOnly: false, paused: [], logins }, signal)
  try {
    await putFiles(engine, { container: holder, path: '/', data }, signal)
  } finally {
    await dropContainer(engine, holder, AbortSignal.timeout(removingMs)).catch(() => {})
  }
}

/** PUT /containers/{id}/archive. Rethrows errors from `data` and from Docker. */
export async function putFiles(
  engine: Engine,
  {
    container,
    path,
    data,
  }: { readonly container: string; readonly path: string; readonly data: AsyncIterable<Uint8Array> },
  signal: AbortSignal,
): Promise<void> {
  const body = Readable.from(data)
  let failure: Error | null = null
  body.once('error', (error) => (failure = error))
  try {
    await engine.docker.getContainer(container).putArchive(body, { path, abortSignal: signal })
  } catch (error) {
    signal.throwIfAborted()
    throw failure ?? withoutFileNames(toAppError(error, 'the files of a backup'))
  } finally {
    body.destroy()
  }
}

const engineResponse = z.object({ status: z.number() })

/** Docker names the file that it could not unpack. The cause is dropped too, because it may be logged. */
function withoutFileNames(error: AppError): AppError {
  const status = engineResponse.safeParse(error.details).data?.status
  if (status === undefined) return error
  const reason = describeFileFailure({ status, output: error.message })
  return new AppError(error.code, `The files of the backup could not be unpacked: ${reason}.`, {
    hint: error.hint,
    details: { status },
  })
}

interface Holder extends Pick<ReadWish, 'paused' | 'logins'> {
  readonly volume: string | null
  readonly readOnly: boolean
}

export async function makeHolder(
  engine: Engine,
  { volume, readOnly, paused, logins }: Holder,
  signal: AbortSignal,
): Promise<string> {
  const mount = {
    Type: 'volume',
    Source: volume,
    Target: `/${folder}`,
    ReadOnly: readOnly,
    VolumeOptions: { NoCopy: true },
  }
  const body = {
    Image: await anyImage(engine, signal),
    Entrypoint: ['none'],
    Labels: scratchLabels(paused),
    HostConfig: { NetworkMode: 'none', Mounts: volume === null ? [] : [mount] },
  }
  return makeContainer(engine, body, { about: `volume ${volume ?? ''}`, logins, name: scratchName() }, signal)
}

const imageRecord = z.object({ Id: z.string(), RepoTags: list(z.string()), Size: whole })

/** The node's smallest image, or BusyBox if it has none. */
async function anyImage(engine: Engine, signal: AbortSignal): Promise<string> {
  const about = 'the images'
  const images = listOf(await askJson(engine, { path: '/images/json', about }, signal), about)
  const smallest = images
    .map((raw) => parseRecord(imageRecord, raw, 'an image'))
    .sort((a, b) => a.Size - b.Size)[0]
  return smallest?.Id ?? 'busybox:stable'
}
