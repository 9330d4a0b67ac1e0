// Terminal backends for containers and nodes. Each starts a shell with a TTY and runs helper scripts to manage it.
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { inspectRawExec } from '#core/docker/api/containers.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import {
  busyScript,
  hangUpScript,
  programScript,
  sizeScript,
  getStartArgs,
  type ShellInfo,
} from './shellScripts.ts'
import { SESSION_LIMIT_HINT } from '#core/docker/transport/transportAgent.ts'

export interface Pty {
  /**
   * The stream emits a `silent` event with `true` when the node stops responding. It emits the event with
   * `false` when the node recovers.
   */
  readonly stream: Duplex
  resize(size: TerminalSize, shell: ShellInfo): Promise<void>
  /**
   * Resolves with the exit code, or with null if the code is unknown or a signal stopped the shell. Rejects with
   * `link.lost` if the connection drops.
   */
  readonly ended: Promise<number | null>
  /**
   * Details of the process, such as its PID. Set only for a program that was started without a shell, because
   * a shell prints these details itself at startup.
   */
  readonly facts?: ShellInfo
  /** Closes the local end. The remote process may keep running. */
  close(): void
}

export interface TerminalBackend {
  /**
   * @param handshakeToken a random token that the shell prints at startup, along with its PID
   * @param shell if empty, the best available shell is used
   */
  start(handshakeToken: string, shell: string, size: TerminalSize, signal: AbortSignal): Promise<Pty>
  /** Starts a program directly, which works in images without a shell. Not supported on nodes. */
  startProgram?(args: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<Pty>
  /** The foreground program, or null if the shell is at its prompt. */
  program(shell: ShellInfo, signal: AbortSignal): Promise<string | null>
  /** Whether the shell has any foreground or background job. */
  isBusy(shell: ShellInfo, signal: AbortSignal): Promise<boolean>
  /** Terminates the shell and its jobs. */
  hangUp(shell: ShellInfo, signal: AbortSignal): Promise<void>
  /** A line that is shown above the shell's output. */
  readonly greeting?: string
  /** Explains to the user what happens to the shell after a disconnect. */
  readonly disconnectHint: string
}

export type HostProvider = (signal: AbortSignal) => Promise<Host>

export function assertCapacity(engine: Engine, sessions = 1): void {
  if (engine.hasCapacity?.(sessions) === false)
    throw new AppError('terminal.tooMany', 'Too few SSH sessions are free on this node.', {
      hint: `Each container terminal uses one, and a debug shell uses two. Close a terminal on this node. ${SESSION_LIMIT_HINT}`,
    })
}

/** @param user if empty, the container's default user is used */
export function createContainerBackend(
  getHost: HostProvider,
  container: string,
  user: string,
  name: string,
): TerminalBackend {
  const getEngine = async (signal: AbortSignal): Promise<Engine> => (await getHost(signal)).engine(signal)
  const asUser = user === '' ? {} : { User: user }
  const run = async (script: string, signal: AbortSignal): Promise<string> => {
    const { docker } = await getEngine(signal)
    const exec = await docker.getContainer(container).exec({
      AttachStdout: true,
      Cmd: ['sh', '-c', script],
      ...asUser,
      abortSignal: signal,
    })
    return readStdout(await exec.start({ abortSignal: signal }))
  }
  const open = async (args: readonly string[], size: TerminalSize, signal: AbortSignal) => {
    try {
      const engine = await getEngine(signal)
      assertCapacity(engine)
      const exec = await engine.docker.getContainer(container).exec({
        AttachStdin: true,
        AttachStdout: true,
        AttachStderr: true,
        Tty: true,
        Cmd: [...args],
        Env: ['TERM=xterm-256color'],
        ...asUser,
        abortSignal: signal,
      })
      const stream = await exec.start({ hijack: true, stdin: true, Tty: true })
      const resize = async ({ cols, rows }: TerminalSize): Promise<void> => {
        await exec.resize({ w: cols, h: rows })
      }
      // Ignore a failed resize, because the start script also sets the size if stty is available.
      await resize(size).catch(() => {})
      const { id } = exec
      return { id, stream, resize, ended: waitForExit(stream, engine, id), close: () => stream.destroy() }
    } catch (error) {
      throw toAppError(error, name)
    }
  }
  /** Sends SIGHUP from the node, because the container may have no shell in which to run `kill`. */
  const hangUpFromNode = async (exec: string, signal: AbortSignal): Promise<void> => {
    const host = await getHost(signal)
    const execState = await inspectExec(await host.engine(signal), exec, signal)
    if (!execState.Running || execState.Pid === 0) return
    await (await host.shell(signal)).runOrThrow(`kill -HUP ${execState.Pid}`, { signal, asRoot: true })
  }
  return {
    start: (handshakeToken, shell, size, signal) =>
      open(['sh', ...getStartArgs(handshakeToken, shell, size)], size, signal),
    startProgram: async (args, size, signal) => {
      const { id, ...pty } = await open(args, size, signal)
      const [shell = ''] = args
      return { ...pty, facts: { pid: '', since: '', shell, user, device: '', shells: [], exec: id } }
    },
    program: async (shell, signal) => (await run(programScript(shell), signal)).trim() || null,
    isBusy: async (shell, signal) =>
      shell.exec !== undefined || (await run(busyScript(shell), signal)) !== '',
    hangUp: async (shell, signal) => {
      if (shell.exec === undefined) await run(hangUpScript(shell), signal)
      else await hangUpFromNode(shell.exec, signal)
    },
    disconnectHint:
      'Your commands are still running in the container, but Docker cannot reattach to them. Open a new terminal to check on them.',
  }
}

const RESIZE_TIMEOUT_MS = 10_000
const INSPECT_TIMEOUT_MS = 5_000

/**
 * The stream ends both when the shell exits and when the connection is lost. This function inspects the exec
 * instance to find out which happened.
 */
async function waitForExit(stream: Duplex, engine: Engine, id: string): Promise<number | null> {
  await new Promise<void>((resolve) => {
    for (const event of ['end', 'close', 'error']) stream.once(event, () => resolve())
  })
  stream.destroy()
  const connectionLostError = (cause?: unknown): AppError =>
    new AppError('link.lost', 'The connection to the node was lost.', { cause })
  try {
    const { Running: isRunning, ExitCode: code } = await inspectExec(
      engine,
      id,
      abortAfter(INSPECT_TIMEOUT_MS),
    )
    if (!isRunning) return code
  } catch (error) {
    // The exec instance no longer exists if its container was removed, so the exit code is unknown.
    if (isNotFound(error)) return null
    throw connectionLostError(error)
  }
  throw connectionLostError()
}

const execRecord = z.object({
  Running: z.boolean().catch(false),
  ExitCode: z.number().nullable().catch(null),
  /** The PID as seen from the node, not from inside the container. */
  Pid: z.number().int().catch(0),
})

export const inspectExec = async (engine: Engine, id: string, signal: AbortSignal) =>
  execRecord.parse(await inspectRawExec(engine, id, signal, { about: 'the terminal', noTimeout: true }))

/** Extracts stdout from a multiplexed stream. Each frame has an 8-byte header with its stream and length. */
async function readStdout(stream: AsyncIterable<unknown>): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of stream) if (Buffer.isBuffer(chunk)) chunks.push(chunk)
  const all = Buffer.concat(chunks)
  let text = ''
  for (let offset = 0; offset + 8 <= all.length;) {
    const length = all.readUInt32BE(offset + 4)
    if (all[offset] === 1) text += all.toString('utf8', offset + 8, offset + 8 + length)
    offset += 8 + length
  }
  return text
}

/** Opens the login shell of the connection's user on the node. */
export function createNodeBackend(getHost: HostProvider): TerminalBackend {
  const run = async (script: string, signal: AbortSignal): Promise<string> =>
    (await (await getHost(signal)).shell(signal)).run(script, { signal }).then(({ stdout }) => stdout)
  return {
    start: async (handshakeToken, _shell, size, signal) => {
      const host = await getHost(signal)
      if (host.terminal === undefined)
        throw new AppError(
          'host.noShell',
          `The connection to ${host.address} does not support shell commands.`,
        )
      const args = getStartArgs(handshakeToken, 'login', size)
      const { stream, setSize, ended, close } = await host.terminal(args, size, signal)
      const resize: Pty['resize'] = async (next, shell) => {
        if (setSize !== null) setSize(next)
        else await run(sizeScript(shell, next), abortAfter(RESIZE_TIMEOUT_MS))
      }
      return { stream, resize, ended, close }
    },
    program: async (shell, signal) => (await run(programScript(shell), signal)).trim() || null,
    isBusy: async (shell, signal) => (await run(busyScript(shell), signal)) !== '',
    hangUp: async (shell, signal) => void (await run(hangUpScript(shell), signal)),
    disconnectHint:
      'When the connection drops, the SSH server stops your commands. Only commands started with nohup, tmux or screen keep running.',
  }
}
