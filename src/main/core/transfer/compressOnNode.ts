// Compresses data on the node before it is sent over SSH. The output of the node's Docker CLI is piped into
// zstd or gzip.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { execStream } from '../docker/containerExec.ts'
import type { Host, Shell } from '../hosts/host.ts'
import { decompressStream, gunzipStream, batchChunks } from './compression.ts'
import { findNodeCli, toNodeCommand } from './nodeCli.ts'

export interface NodeCompressor {
  readonly shell: Shell
  /** Whether the Docker CLI needs sudo. */
  readonly asRoot: boolean
  readonly format: 'zstd' | 'gzip'
}

/** Compression level 1 uses far less CPU than the default, which limits the impact on the node's services. */
export const COMPRESS_COMMANDS = { zstd: 'zstd -1 -q -c', gzip: 'gzip -1 -c' } as const
const PROBE_TIMEOUT_MS = 10_000
const PROBE_BYTES = 4 * 2 ** 20
/** The approximate throughput of gzip. On a faster connection, gzip would be the bottleneck. */
const GZIP_BYTES_PER_SECOND = 30e6

/**
 * Chooses a compression program on the node. Returns null if compression is unavailable or would slow the
 * transfer down. The caller then reads the data through the Docker API.
 */
export async function findCompressor(host: Host, signal: AbortSignal): Promise<NodeCompressor | null> {
  if (host.overSsh !== true) return null
  const options = { signal: withTimeout(signal, PROBE_TIMEOUT_MS) }
  try {
    const cli = await findNodeCli(host, options.signal)
    if (cli === null) return null
    const { shell, asRoot } = cli
    if (cli.hasZstd) return { shell, asRoot, format: 'zstd' }
    let start: number | undefined
    let bytes = 0
    try {
      for await (const chunk of shell.bytes(`head -c ${PROBE_BYTES} /dev/urandom`, options)) {
        start ??= performance.now()
        bytes += chunk.length
      }
    } catch (error) {
      // If some data arrived before the error (such as a timeout), treat the connection as slow and compute
      // its speed from that data.
      if (signal.aborted || start === undefined) throw error
    }
    const seconds = (performance.now() - (start ?? 0)) / 1000
    return bytes / seconds < GZIP_BYTES_PER_SECOND ? { shell, asRoot, format: 'gzip' } : null
  } catch {
    signal.throwIfAborted()
    return null
  }
}

/**
 * Runs `command` on the node and yields its compressed output.
 * @throws AppError `host.commandFailed` after the last chunk if the command or the compressor failed
 * @throws AppError `link.lost` if the connection drops
 */
export function compressOnNode(
  { shell, asRoot, format }: NodeCompressor,
  command: string,
  signal: AbortSignal,
  onStderr: (text: string) => void = () => {},
): AsyncIterable<Uint8Array> {
  // POSIX sh has no pipefail, so pass the command's exit status through file descriptor 3.
  const script = [
    'exec 4>&1',
    `status=$({ { ( ${command} ) 3>&- 4>&-; echo $? >&3; } | ${COMPRESS_COMMANDS[format]} >&4; } 3>&1) || exit`,
    'exit "${status:-1}"',
  ].join('\n')
  return shell.bytes(script, { signal, asRoot, onOutput: onStderr })
}

const MAX_STDERR_LENGTH = 4000

/**
 * Creates a variant of `execStream` that runs `docker exec` on the node and compresses the output in transit.
 * It ignores the `input` option, and falls back to the Docker API if the CLI fails without output.
 */
export const compressedExec = (compressor: NodeCompressor): typeof execStream =>
  async function* (engine, container, command, options) {
    const { signal, user, env = [] } = options
    const { line } = toNodeCommand({ container, command, env, ...(user && { user }) })
    let stderr = ''
    let hasOutput = false
    const compressed = compressOnNode(compressor, line, signal, (text) => {
      if (stderr.length < MAX_STDERR_LENGTH) stderr += text
    })
    let code: number | null = 0
    // If the command fails, record its exit code instead of throwing. If it fails before producing any
    // output, the code below runs it again through the Docker API.
    async function* untilFailure(): AsyncGenerator<Uint8Array> {
      try {
        yield* compressed
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'host.commandFailed') throw error
        const status = error.details?.['code']
        code = typeof status === 'number' ? status : null
      }
    }
    const decompress = compressor.format === 'zstd' ? decompressStream : gunzipStream
    for await (const chunk of decompress(batchChunks(untilFailure()), signal)) {
      hasOutput = true
      yield Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
    }
    if (code === 0 || hasOutput) return { code, stderr }
    return yield* execStream(engine, container, command, options)
  }
