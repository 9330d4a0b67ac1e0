// Runs a command to completion in a running container, without a TTY.
import type { Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { Engine } from './engine.ts'
import { waitUntil } from '../jobs/waitUntil.ts'
import { inspectRawExec, createExec } from './api/containers.ts'

export interface ExecOptions {
  readonly signal: AbortSignal
  /**
   * Defaults to the container's user. Pass `0` for root, which works even if the image has no user named
   * root.
   */
  readonly user?: string | undefined
  /** `NAME=value` entries, added to the container's environment. */
  readonly env?: readonly string[]
  /** Written to stdin, which is then closed. An error from the iterable stops the command and is rethrown. */
  readonly input?: AsyncIterable<Uint8Array>
  /** Receives all of stderr as it arrives. The result has only its start. */
  readonly onStderr?: (text: string) => void
}

export interface ExecResult {
  /** Null if the exit code is unknown. */
  readonly code: number | null
  readonly stdout: Buffer
  readonly stderr: string
}

/**
 * Throws AppError `engine.notFound` if the container does not exist, `engine.conflict` if it is
 * not running, and `terminal.noShell` if the command does not exist.
 */
export async function execInContainer(
  engine: Engine,
  container: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<ExecResult> {
  const stdout: Buffer[] = []
  const running = execStream(engine, container, command, options)
  let next = await running.next()
  while (next.done !== true) {
    stdout.push(next.value)
    next = await running.next()
  }
  return { ...next.value, stdout: Buffer.concat(stdout) }
}

/** Yields stdout as it arrives and returns the exit status. Throws the same errors as execInContainer. */
export async function* execStream(
  engine: Engine,
  container: string,
  command: readonly string[],
  { signal, user, env, input, onStderr }: ExecOptions,
): AsyncGenerator<Buffer, Omit<ExecResult, 'stdout'>> {
  const body = {
    AttachStdout: true,
    AttachStderr: true,
    Cmd: command,
    ...(user === undefined ? {} : { User: user }),
    ...(env === undefined ? {} : { Env: env }),
    ...(input === undefined ? {} : { AttachStdin: true }),
  }
  const exec = engine.docker.getExec(await createExec(engine, container, body, signal))
  const stream = await exec.start({
    abortSignal: signal,
    ...(input === undefined ? {} : { hijack: true, stdin: true }),
  })
  if (input !== undefined) void writeInput(stream, input, signal)
  let stderr = ''
  /**
   * Docker sends its "executable not found" error as normal output. A first chunk that looks like this error
   * is held back here until it is clear whether the command started.
   */
  let startError: Buffer | null = null
  let isFirst = true
  try {
    for await (const { isError, bytes } of demultiplex(stream)) {
      if (isError) {
        onStderr?.(bytes.toString('utf8'))
        if (stderr.length < MAX_STDERR_CHARS) stderr += bytes.toString('utf8')
        continue
      }
      if (isFirst && bytes.subarray(0, execFailedPrefix.length).toString('latin1') === execFailedPrefix)
        startError = bytes
      else {
        if (startError !== null) yield startError
        startError = null
        yield bytes
      }
      isFirst = false
    }
  } finally {
    stream.destroy()
  }
  const code = await waitForExitCode(engine, exec.id, signal)
  if ((code === 126 || code === 127) && (startError !== null || stderr.startsWith(execFailedPrefix)))
    throw new AppError('terminal.noShell', `The image does not include ${command[0] ?? 'this program'}.`)
  if (startError !== null) yield startError
  return { code, stderr }
}

/**
 * Never rejects. If `input` throws, this function destroys the stream with that error, so the stream's reader
 * gets the error.
 */
export async function writeInput(
  stream: Duplex,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const stop = (): void => void stream.destroy(new AppError('cancelled', 'Cancelled.'))
  // Aborting the request does not close a connection that Docker has upgraded to a raw stream, so close it
  // here.
  signal.addEventListener('abort', stop, { once: true })
  let resume = (): void => {}
  stream.on('drain', () => resume())
  stream.once('close', () => {
    signal.removeEventListener('abort', stop)
    resume()
  })
  try {
    for await (const chunk of input) {
      // Stop writing if the command exited early. Its output explains why.
      if (!stream.writable) return
      if (stream.write(chunk)) continue
      await new Promise<void>((resolve) => (resume = resolve))
    }
    stream.end()
  } catch (error) {
    stream.destroy(error instanceof Error ? error : new Error(String(error)))
  }
}

const execFailedPrefix = 'OCI runtime exec failed'

const MAX_STDERR_CHARS = 4000

const isRunning = (exec: unknown): boolean =>
  typeof exec === 'object' && exec !== null && 'Running' in exec && exec.Running === true

/** Polls for the exit code, because Docker closes the output stream shortly before it records the code. */
async function waitForExitCode(engine: Engine, id: string, signal: AbortSignal): Promise<number | null> {
  const exec = await waitUntil({
    read: () => inspectRawExec(engine, id, signal, { noTimeout: true }),
    isDone: (state) => !isRunning(state),
    intervalMs: 50,
    maxAttempts: 20,
    signal,
    attemptAfterAbort: true,
  })
  if (typeof exec !== 'object' || exec === null || isRunning(exec)) return null
  return 'ExitCode' in exec && typeof exec.ExitCode === 'number' ? exec.ExitCode : null
}

interface OutputChunk {
  readonly isError: boolean
  readonly bytes: Buffer
}

/**
 * Splits Docker's output into stdout and stderr. Each frame has an 8-byte header with its stream type and
 * length. The output of a TTY has no frames.
 */
export async function* demultiplex(
  stream: AsyncIterable<unknown>,
  hasTty = false,
): AsyncGenerator<OutputChunk> {
  let buffered: Buffer = Buffer.alloc(0)
  /** Bytes remaining in the current frame. */
  let remaining = hasTty ? Infinity : 0
  let isError = false
  for await (const chunk of stream) {
    if (!Buffer.isBuffer(chunk)) continue
    buffered = buffered.length === 0 ? chunk : Buffer.concat([buffered, chunk])
    while (buffered.length > 0) {
      if (remaining === 0) {
        if (buffered.length < 8) break
        isError = buffered[0] === 2
        remaining = buffered.readUInt32BE(4)
        buffered = buffered.subarray(8)
        continue
      }
      const bytes = buffered.subarray(0, remaining)
      remaining -= bytes.length
      buffered = buffered.subarray(bytes.length)
      yield { isError, bytes }
    }
  }
}
