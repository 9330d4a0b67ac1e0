// Runs a command in a container. The command is never retried. Docker is asked to confirm that
// the command has exited, because a lost connection also ends the output.
import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { ExecAction } from '#shared/actions/exec.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter, withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { demultiplex, execInContainer, writeInput } from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { createExec } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { forwardOutput } from './forwardOutput.ts'
import { assertCapacity, inspectExec } from './terminalBackend.ts'
import { stopCommandScript } from './shellScripts.ts'

const REQUEST_TIMEOUT_MS = 20_000
const STOP_TIMEOUT_MS = 25_000
const POLL_INTERVAL_MS = 100
const RECONNECT_INTERVAL_MS = 2_000
/** How many times to poll for the exit code, which Docker records shortly after the output closes. */
const EXIT_CODE_POLLS = 20
const STOP_ATTEMPTS = 3

export interface CommandOptions extends Pick<ExecAction, 'command' | 'user' | 'workdir'> {
  readonly getHost: (signal: AbortSignal) => Promise<Pick<Host, 'engine' | 'shell'>>
  readonly container: string
  /** `NAME=value` entries. */
  readonly env?: readonly string[]
  /** If reading fails, the command is stopped, so that it does not see a regular end of its input. */
  readonly input?: AsyncIterable<Uint8Array> | readonly []
  /** Requires `input`. After `onStart`, call its argument whenever the size changes. */
  readonly tty?: { getSize(): TerminalSize; onStart(resize: () => void): void }
  readonly timeoutMs?: number
  /** The next chunk is read once the result resolves. `docker` marks the reason why the command could not start. */
  readonly onOutput: (bytes: Buffer, source: 'stdout' | 'stderr' | 'docker') => void | Promise<void>
  /** If set, a lost connection is restored to wait for the exit code. */
  readonly onDisconnect?: () => void
}

export type CommandOutcome =
  | { readonly kind: 'exited'; readonly exitCode: number }
  /**
   * The connection dropped, so the output is incomplete. `exitCode` is null if Docker no longer knows the
   * exec instance.
   */
  | { readonly kind: 'disconnected'; readonly exitCode: number | null }
  | { readonly kind: 'timedOut' | 'canceled'; readonly isStopped: boolean; readonly inputError?: string }

interface StartedCommand extends CommandOptions {
  readonly execId: string
  readonly mark: string
  readonly heldInput: AsyncIterable<Uint8Array>
}

/**
 * To stop a command, Swarmdeck finds its process by a marker in its environment. A command can lose the
 * marker by changing its user or environment, so it runs under a parent shell that keeps the marker.
 */
const argumentsOf = (command: ExecAction['command']): readonly string[] =>
  typeof command === 'string' ? ['sh', '-c', 'sh -c "$1"; exit $?', 'sh', command] : command

/**
 * Throws only if the command could not be started, for example with `engine.notFound`, `engine.conflict`,
 * `terminal.tooMany` or an `ssh.*` error. Later failures are reported in the result.
 */
export async function runCommand(options: CommandOptions, signal: AbortSignal): Promise<CommandOutcome> {
  const { getHost, container, command, user, workdir, timeoutMs, env = [], input, tty } = options
  const setupSignal = withTimeout(signal, REQUEST_TIMEOUT_MS)
  const engine = await (await getHost(setupSignal)).engine(setupSignal)
  assertCapacity(engine)
  const marker = randomBytes(12).toString('hex')
  const body = {
    AttachStdout: true,
    AttachStderr: true,
    Cmd: argumentsOf(command),
    Env: [...env, `SWARMDECK_COMMAND=${marker}`],
    ...(input && { AttachStdin: true }),
    ...(tty && { Tty: true, ConsoleSize: [tty.getSize().rows, tty.getSize().cols] }),
    ...(user !== undefined && { User: user }),
    ...(workdir !== undefined && { WorkingDir: workdir }),
  }
  const execId = await createExec(engine, container, body, setupSignal)
  signal.throwIfAborted()

  const inputFailed = new AbortController()
  const canceled = AbortSignal.any([signal, inputFailed.signal])
  async function* holdInput() {
    try {
      yield* input ?? []
      // Ctrl+C also ends the program that writes to a pipe, and its signal is handled after that pipe's end.
      await setImmediate()
    } catch (error) {
      inputFailed.abort(errorMessage(error))
    }
    // A TTY has no end of input.
    if (canceled.aborted || tty) await new Promise(() => {})
  }
  const started = { ...options, mark: marker, execId, heldInput: holdInput() }
  const detach = new AbortController()
  try {
    const interrupt = timeoutMs === undefined ? canceled : withTimeout(canceled, timeoutMs)
    const result = await waitForOutcome(engine, started, interrupt, detach.signal)
    if (result !== null) return result
    return {
      kind: canceled.aborted ? 'canceled' : 'timedOut',
      ...(inputFailed.signal.aborted && !signal.aborted && { inputError: String(inputFailed.signal.reason) }),
      isStopped: await stopCommand(started),
    }
  } finally {
    detach.abort()
  }
}

/**
 * Waits for the command to end and returns its outcome.
 * @param interrupt ends the wait with a null result, but does not stop reading the output
 * @param detach stops reading the output
 */
async function waitForOutcome(
  engine: Engine,
  started: StartedCommand,
  interrupt: AbortSignal,
  detach: AbortSignal,
): Promise<CommandOutcome | null> {
  const interrupted = new Promise<false>((resolve) =>
    interrupt.addEventListener('abort', () => resolve(false), { once: true, signal: detach }),
  )
  if (await Promise.race([readOutput(engine, started, detach), interrupted])) {
    // The output also ends if the connection drops, so ask Docker whether the command has exited.
    const exitCode = await pollExitCode(engine, started.execId).catch(() => null)
    if (exitCode !== null) return { kind: 'exited', exitCode }
  }
  if (interrupt.aborted) return null
  if (started.onDisconnect === undefined) return { kind: 'disconnected', exitCode: null }
  started.onDisconnect()
  while (!interrupt.aborted) {
    const requestSignal = withTimeout(interrupt, REQUEST_TIMEOUT_MS)
    const state = await inspect(started, requestSignal).catch(() => null)
    if (state?.Running === false) return { kind: 'disconnected', exitCode: state.ExitCode }
    await pause(RECONNECT_INTERVAL_MS, interrupt)
  }
  return null
}

/**
 * Throws if Docker refuses to start the command.
 * @returns whether the output ended without an error
 */
async function readOutput(
  engine: Engine,
  { execId, onOutput, input, heldInput, tty }: StartedCommand,
  signal: AbortSignal,
): Promise<boolean> {
  let stream: Duplex | undefined
  try {
    const exec = engine.docker.getExec(execId)
    stream = await exec.start({
      abortSignal: signal,
      ...(input && { hijack: true, stdin: true, Tty: tty !== undefined }),
    })
    if (tty) {
      const resize = () => void exec.resize({ w: tty.getSize().cols, h: tty.getSize().rows }).catch(() => {})
      tty.onStart(resize)
      // API 1.41 ignores `ConsoleSize`.
      resize()
    }
    if (input) void writeInput(stream, heldInput, signal)
    const inspectNow = () => inspectExec(engine, execId, signal)
    let isFirst = true
    await forwardOutput(
      demultiplex(stream, tty !== undefined),
      async ({ isError, bytes }) => {
        // Docker sends a start error as a line of standard output.
        const isSuspect = isFirst && !isError && bytes.subarray(-2).toString() === '\r\n'
        isFirst = false
        const state = isSuspect ? await inspectNow().catch(() => null) : null
        await onOutput(bytes, state?.Pid === 0 && !state.Running ? 'docker' : isError ? 'stderr' : 'stdout')
      },
      inspectNow,
    )
    return true
  } catch (thrown) {
    const error = toAppError(thrown, 'The container')
    if (stream === undefined && (error.code === 'engine.conflict' || error.code === 'engine.notFound'))
      throw error
    return false
  } finally {
    stream?.destroy()
  }
}

async function pollExitCode(engine: Engine, execId: string): Promise<number | null> {
  const signal = abortAfter(REQUEST_TIMEOUT_MS)
  const exec = await waitUntil({
    read: () => inspectExec(engine, execId, signal),
    isDone: ({ Running }) => !Running,
    intervalMs: POLL_INTERVAL_MS,
    maxAttempts: EXIT_CODE_POLLS,
    signal,
    attemptAfterAbort: true,
  })
  return exec.Running ? null : exec.ExitCode
}

/** Reads the command's state, reconnecting if needed. If the container was removed, the command counts as ended. */
async function inspect({ getHost, execId }: StartedCommand, signal: AbortSignal) {
  const engine = await (await getHost(signal)).engine(signal)
  return (await orNull(inspectExec(engine, execId, signal))) ?? { Running: false, ExitCode: null, Pid: 0 }
}

/**
 * Docker has no API to stop an exec instance, so this runs a kill script in the container. If that fails,
 * it runs the script on the node.
 * @returns whether the command is confirmed to have ended
 */
async function stopCommand(started: StartedCommand): Promise<boolean> {
  const { getHost, container, user, mark: marker, tty } = started
  const signal = abortAfter(STOP_TIMEOUT_MS)
  try {
    const host = await getHost(signal)
    const inContainer = async (): Promise<string> => {
      const script = ['sh', '-c', stopCommandScript(marker, tty !== undefined)]
      const options = { signal, ...(user !== undefined && { user }) }
      return (await execInContainer(await host.engine(signal), container, script, options)).stdout
        .toString()
        .trim()
    }
    const onNode = async (pid: number): Promise<string> => {
      const shell = await host.shell(signal)
      return (
        await shell.runOrThrow(stopCommandScript(marker, tty !== undefined, { pid, container }), {
          signal,
          asRoot: true,
        })
      ).trim()
    }
    // Retry, because a command that was just started may not have a process yet.
    for (let attempt = 0; attempt < STOP_ATTEMPTS; attempt += 1) {
      let outcome = await inContainer().catch(() => 'none')
      const state = await inspect(started, signal)
      if (outcome === 'survived') return false
      if (!state.Running && (state.ExitCode !== null || attempt === STOP_ATTEMPTS - 1)) return true
      if (outcome !== 'stopped' && state.Pid > 0) outcome = await onNode(state.Pid).catch(() => 'none')
      if (outcome === 'survived') return false
      if (outcome === 'stopped')
        return (await pollExitCode(await host.engine(signal), started.execId)) !== null
      await pause(POLL_INTERVAL_MS * (attempt + 1), signal)
    }
    return false
  } catch {
    return false
  }
}
