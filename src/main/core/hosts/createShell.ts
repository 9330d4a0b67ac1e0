// Implements Shell on top of any command runner: an SSH channel or a local process.
import type { Readable, Writable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { setTimeout as pause } from 'node:timers/promises'
import { raceAgainst } from '#shared/util/raceAgainst.ts'
import type { Shell, ShellOptions, ShellResult } from './host.ts'
import { buildShellCommand, PASSWORD_REQUIRED_MARKER, type ShellCommand } from './shellCommand.ts'
import { skipPreamble } from './skipShellStartupOutput.ts'
import { createCommandFailedError, createNotStartedError } from './scriptFailure.ts'
import type { SudoPassword } from './sudoPassword.ts'

export interface RunningCommand {
  readonly stdin: Writable
  readonly stdout: Readable
  readonly stderr: Readable
  /** Resolves to the exit code as soon as the command exits, even if a background process keeps stdout open. */
  readonly status: Promise<number | null>
  /**
   * Resolves to the exit code (null if killed) after all output has arrived. Rejects if the connection drops.
   */
  readonly ended: Promise<number | null>
  /**
   * Stops the command and frees its slot for the next queued command. Safe to call after the command has
   * exited.
   */
  kill(): void
}

/** @param longRunning exempts the command from the usual concurrency limit. See `ShellOptions.longRunning`. */
export type StartCommand = (
  command: ShellCommand,
  signal: AbortSignal,
  longRunning: boolean,
) => Promise<RunningCommand>

const MAX_OUTPUT_CHARS = 1024 * 1024
/**
 * After the script exits, reading stops if no output arrives for this long. A background process could
 * otherwise keep the stream open.
 */
const OUTPUT_GRACE_MS = 3000

/** @param userAtHost the user and host for error messages, for example `ops@10.20.0.12` */
export function createShell(userAtHost: string, start: StartCommand, sudo: SudoPassword): Shell {
  const runScript = async (script: string, options: ShellOptions): Promise<ShellResult> => {
    const session = await startSession(userAtHost, start, script, options, sudo)
    try {
      const stdout = new OutputCollector('stdout', options)
      const stderr = new OutputCollector('stderr', options)
      const outputRead = Promise.all([stdout.read(session.stdout), stderr.read(session.stderr)])
      const completed = outputRead.then(() => session.ended)
      const exitedAndQuiet = session.status.then(async (code) => {
        while (Math.max(stdout.lastOutputAt, stderr.lastOutputAt) + OUTPUT_GRACE_MS > performance.now())
          await pause(200)
        return code
      })
      const code = await session.outcome(
        Promise.race([completed, exitedAndQuiet, session.ended.then(() => completed)]),
      )
      session.assertStarted()
      return { code, stdout: stdout.text, stderr: stderr.text }
    } finally {
      session.close()
    }
  }
  const verifySudo = async ({ signal, asRoot = false }: ShellOptions): Promise<void> => {
    if (asRoot) await sudo.verify(() => runScript(':', { signal, asRoot }), signal)
  }
  const run = async (script: string, options: ShellOptions): Promise<ShellResult> => {
    await verifySudo(options)
    return runScript(script, options)
  }
  return {
    run,
    runOrThrow: async (script, options) => {
      const { code, stdout, stderr } = await run(script, options)
      if (code !== 0) throw createCommandFailedError(userAtHost, code, stderr)
      return stdout
    },
    bytes: async function* (script, options) {
      await verifySudo(options)
      const session = await startSession(userAtHost, start, script, options, sudo)
      try {
        const stderr = new OutputCollector('stderr', options)
        const stderrDone = stderr.read(session.stderr)
        stderrDone.catch(() => {})
        const chunks = session.stdout[Symbol.asyncIterator]()
        for (;;) {
          const next = await session.outcome(chunks.next())
          if (next.done === true) break
          yield next.value
        }
        const [code] = await session.outcome(Promise.all([session.ended, stderrDone]))
        session.assertStarted()
        if (code !== 0) throw createCommandFailedError(userAtHost, code, stderr.text)
      } finally {
        session.close()
      }
    },
  }
}

interface Session {
  readonly stdout: AsyncIterable<Uint8Array>
  readonly stderr: AsyncIterable<Uint8Array>
  readonly status: Promise<number | null>
  readonly ended: Promise<number | null>
  /** Awaits `work`. Rejects early if the caller aborts, the connection drops or the input stream throws. */
  outcome<T>(work: Promise<T>): Promise<T>
  /** @throws AppError if the script never started */
  assertStarted(): void
  close(): void
}

async function startSession(
  userAtHost: string,
  start: StartCommand,
  script: string,
  options: ShellOptions,
  sudo: SudoPassword,
): Promise<Session> {
  const { signal, asRoot = false, input = null, longRunning = false } = options
  if (asRoot) sudo.refusal.throwIfRecent()
  const command = buildShellCommand(script, {
    asRoot,
    input,
    password: sudo.password,
    isPasswordRequired: sudo.isRequired,
  })
  const running = await start(command, signal, longRunning)
  const stopped = new AbortController()
  const stop = (reason: unknown): void => stopped.abort(reason)
  const onAbort = (): void => stop(signal.reason)
  signal.addEventListener('abort', onAbort, { once: true })
  const interruption = new Promise<never>((_, reject) => {
    stopped.signal.addEventListener('abort', () => {
      running.kill()
      reject(stopped.signal.reason instanceof Error ? stopped.signal.reason : new Error('stopped'))
    })
  })
  const outcome = raceAgainst(interruption)
  if (signal.aborted) onAbort()
  running.ended.catch(stop)
  writeInput(running.stdin, command, stopped.signal).catch(stop)
  const stdout = skipPreamble(running.stdout, command)
  const stderr = skipPreamble(running.stderr, command)
  return {
    stdout: stdout.chunks,
    stderr: stderr.chunks,
    status: running.status,
    ended: running.ended,
    outcome,
    assertStarted: () => {
      sudo.isRequired ||= stdout.preamble().includes(PASSWORD_REQUIRED_MARKER)
      if (stdout.hasStarted()) {
        sudo.hasWorked ||= asRoot
        return
      }
      const error = createNotStartedError(userAtHost, asRoot, stdout, stderr)
      sudo.recordFailure(error)
      throw error
    },
    close: () => {
      signal.removeEventListener('abort', onAbort)
      running.kill()
    },
  }
}

/** Writes the script and its input. It is not an error if the command exits without reading everything. */
async function writeInput(
  stdin: Writable,
  { preface, stream }: ShellCommand,
  signal: AbortSignal,
): Promise<void> {
  stdin.on('error', () => {})
  stdin.write(preface)
  if (stream === null) return
  for await (const chunk of typeof stream === 'string' ? [stream] : stream) {
    if (!stdin.writable) return
    if (!stdin.write(chunk)) await waitForDrain(stdin, signal)
    if (signal.aborted) return
  }
  stdin.end()
}

/** Resolves when stdin can accept more data, when stdin closes, or when the signal aborts. */
function waitForDrain(stdin: Writable, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      for (const event of drainEvents) stdin.off(event, done)
      signal.removeEventListener('abort', done)
      resolve()
    }
    for (const event of drainEvents) stdin.once(event, done)
    signal.addEventListener('abort', done, { once: true })
    if (signal.aborted || !stdin.writable || !stdin.writableNeedDrain) done()
  })
}
const drainEvents = ['drain', 'close', 'error'] as const

/** Stores the first 1 MiB of a stream. The rest is still read and passed to `onOutput`. */
class OutputCollector {
  readonly #name: 'stdout' | 'stderr'
  readonly #onOutput: ShellOptions['onOutput']
  text = ''
  lastOutputAt = performance.now()

  constructor(name: 'stdout' | 'stderr', { onOutput }: ShellOptions) {
    this.#name = name
    this.#onOutput = onOutput
  }

  async read(from: AsyncIterable<Uint8Array>): Promise<void> {
    const decoder = new StringDecoder('utf8')
    for await (const chunk of from) {
      this.lastOutputAt = performance.now()
      this.#append(decoder.write(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)))
    }
    this.#append(decoder.end())
  }

  #append(text: string): void {
    if (text === '') return
    this.#onOutput?.(text, this.#name)
    if (this.text.length < MAX_OUTPUT_CHARS) this.text = (this.text + text).slice(0, MAX_OUTPUT_CHARS)
  }
}
