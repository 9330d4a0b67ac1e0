// A terminal session has a screen and a shell. If the shell is restarted, its output appears below the
// previous output.
import { randomBytes } from 'node:crypto'
import { StringDecoder } from 'node:string_decoder'
import { AppError } from '#shared/errors.ts'
import type { TerminalSize, TerminalState } from '#shared/model/containers/terminal.ts'
import { SHELL_HANDSHAKE_OSC } from '#shared/text/shellHandshake.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import type { TerminalBackend, Pty } from './terminalBackend.ts'
import { Screen, type ScreenItem } from './screen.ts'
import { parseHandshake, type ShellInfo } from './shellScripts.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter, waitAtMost } from '#shared/util/withTimeout.ts'

/** The remote stream is paused when more UTF-16 code units than this are waiting to be rendered. */
const MAX_UNRENDERED_CHARS = 256 * 1024
/** The approximate limit on shell output that is used for the error message if the shell fails to start. */
const MAX_STARTUP_OUTPUT_CHARS = 2000
const SCRIPT_TIMEOUT_MS = 5_000
/** Delays between attempts to terminate an orphaned shell on an unreachable node. */
const CLEANUP_DELAYS_MS = [2_000, 10_000, 30_000, 60_000, 300_000, 900_000, 3_600_000]

/** Resets any terminal modes that the previous program left on, and starts a new line. */
const RESET_SEQUENCE = '\x1b[?1047l\x1b[!p\x1b[?1000l\x1b[?1002l\x1b[?1003l\x1b[?1006l\x1b[?2004l\x1b[0m\r\n'

export interface SessionEvents {
  /** Called after each change to `state` or `shell`. */
  changed(): void
  started(shell: ShellInfo): void
  /** Called when the shell exits or fails to start. */
  ended(error: AppError | null): void
  /** Aborts at shutdown, which stops all retries. */
  readonly lifetime: AbortSignal
}

interface ShellRun {
  readonly backend: TerminalBackend
  readonly stop: AbortController
  pty: Pty | null
  shell: ShellInfo | null
  /** Called once the `shell` field has been set. */
  onShell: () => void
}

export class Session {
  state: TerminalState = { state: 'starting' }
  readonly #screen: Screen
  readonly #name: string
  readonly #events: SessionEvents
  readonly #closed = new AbortController()
  #run: ShellRun | null = null
  /** A random token. The shell prints it at startup, so that other output cannot be mistaken for the handshake. */
  #handshakeToken = ''
  /** True if the image has no shell, in which case the requested program is started directly. */
  #hasNoShell = false
  /** Input typed before the shell was ready. */
  #pendingInput = ''

  constructor(name: string, size: TerminalSize, events: SessionEvents) {
    this.#name = name
    this.#events = events
    this.#screen = new Screen(size, (text) => this.#run?.pty?.stream.write(text))
    this.#screen.onSequence(SHELL_HANDSHAKE_OSC, (text) => this.#onHandshake(text))
  }

  /** The current or most recent shell. */
  get shell(): ShellInfo | null {
    return this.#run?.shell ?? null
  }

  read(signal: AbortSignal): AsyncIterable<ScreenItem> {
    return this.#screen.read(AbortSignal.any([signal, this.#closed.signal]))
  }

  /** Starts a shell, replacing the current one. Resolves when the new shell exits. */
  async start(backend: TerminalBackend, shell: string): Promise<void> {
    const previousRun = this.#run
    if (previousRun !== null) {
      void this.#terminate(previousRun)
      void this.#screen.write(RESET_SEQUENCE)
    }
    if (backend.greeting !== undefined) void this.#screen.write(`\x1b[2m${backend.greeting}\x1b[0m\r\n`)
    const run: ShellRun = { backend, stop: new AbortController(), pty: null, shell: null, onShell: () => {} }
    this.#run = run
    this.#handshakeToken = randomBytes(12).toString('hex')
    this.#setState({ state: 'starting' })
    let output = ''
    try {
      const { size } = this.#screen
      const args = this.#hasNoShell || /\s/.test(shell) ? parseCommandLine(shell) : []
      const pty =
        backend.startProgram === undefined || args.length === 0
          ? await backend.start(this.#handshakeToken, shell, size, run.stop.signal)
          : await backend.startProgram(args, size, run.stop.signal)
      // Nothing awaits the exit if the terminal is closed first.
      pty.ended.catch(() => {})
      if (run.stop.signal.aborted) return pty.close()
      run.pty = pty
      pty.stream.on('silent', (isSilent: boolean) => this.#setUnresponsive(run, isSilent))
      if (this.#pendingInput !== '') pty.stream.write(this.#pendingInput)
      this.#pendingInput = ''
      if (pty.facts) this.#onStarted(run, pty.facts)
      await this.#pipeToScreen(pty, (text) => {
        if (run.shell === null && output.length < MAX_STARTUP_OUTPUT_CHARS) output += text
      })
      const code = await pty.ended
      if (this.#run !== run || run.stop.signal.aborted) return
      if (run.shell === null) throw toStartError(this.#name, output)
      this.#setState({ state: 'ended', code })
      this.#events.ended(null)
    } catch (thrown) {
      if (this.#run !== run || run.stop.signal.aborted) return
      // Discard buffered input, so that it does not run in the next shell.
      this.#pendingInput = ''
      const error = withDisconnectHint(toAppError(thrown, this.#name), run)
      this.#hasNoShell ||= error.code === 'terminal.noShell'
      if (run.shell !== null) void this.#cleanUpOrphan(run.backend, run.shell, true)
      this.#setState({ state: 'failed', error: error.toData() })
      this.#events.ended(error)
    }
  }

  /** Resolves when the stream can accept more input. */
  async write(text: string): Promise<void> {
    const stream = this.#run?.pty?.stream
    if (this.state.state === 'starting' && stream === undefined) this.#pendingInput += text
    if (stream === undefined || !stream.writable || stream.write(text)) return
    await new Promise<void>((resolve) => {
      for (const event of ['drain', 'close', 'error']) stream.once(event, () => resolve())
    })
  }

  async resize(size: TerminalSize): Promise<void> {
    const { cols, rows } = this.#screen.size
    if (size.cols === cols && size.rows === rows) return
    this.#screen.resize(size)
    const { pty, shell } = this.#run ?? {}
    // Resizing fails harmlessly if the shell is exiting.
    if (pty && shell && this.state.state === 'running') await pty.resize(size, shell).catch(() => {})
  }

  /** Returns the name of the foreground program, or null if the shell is at its prompt or the check fails. */
  async program(): Promise<string | null> {
    if (this.state.state !== 'running' || !this.#run?.shell) return null
    return this.#run.backend.program(this.#run.shell, abortAfter(SCRIPT_TIMEOUT_MS)).catch(() => null)
  }

  /** Terminates the shell but keeps its output. Resolves after the attempt to send SIGHUP, even if that fails. */
  async hangUp(): Promise<void> {
    const run = this.#run
    if (run === null || (this.state.state !== 'running' && this.state.state !== 'starting')) return
    const ended = this.#terminate(run)
    this.#setState({ state: 'ended', code: null })
    this.#events.ended(null)
    await ended
  }

  async close(): Promise<void> {
    const ended = this.hangUp()
    this.#closed.abort()
    await ended
    this.#screen.dispose()
  }

  async #terminate(run: ShellRun): Promise<void> {
    const { backend, stop, pty } = run
    stop.abort(new AppError('cancelled', 'The terminal was closed.'))
    const hasEnded = this.state.state === 'ended' || this.state.state === 'failed'
    // Closing the stream would leave the shell running in its container. Wait for the shell to report its
    // PID, which is needed to terminate the shell.
    if (run.shell === null && pty !== null && !hasEnded) {
      const handshakeReceived = new Promise<void>((resolve) => {
        run.onShell = resolve
      })
      const received = Promise.race([handshakeReceived, pty.ended.catch(() => null)])
      await waitAtMost(received, SCRIPT_TIMEOUT_MS, this.#events.lifetime)
    }
    const { shell } = run
    if (shell !== null && !hasEnded)
      await backend
        .hangUp(shell, abortAfter(SCRIPT_TIMEOUT_MS))
        .catch(() => void this.#cleanUpOrphan(backend, shell, false))
    pty?.close()
  }

  /**
   * After a lost connection, keeps trying to terminate the shell that is still running.
   * @param onlyIdle if true, waits until the shell has no running jobs
   */
  async #cleanUpOrphan(backend: TerminalBackend, shell: ShellInfo, onlyIdle: boolean): Promise<void> {
    let isBusy = false
    for (let tries = 0; tries < CLEANUP_DELAYS_MS.length || isBusy; tries += 1) {
      await pause(CLEANUP_DELAYS_MS[tries] ?? CLEANUP_DELAYS_MS.at(-1) ?? 0, this.#events.lifetime)
      if (this.#events.lifetime.aborted) return
      try {
        isBusy = onlyIdle && (await backend.isBusy(shell, abortAfter(SCRIPT_TIMEOUT_MS)))
        if (isBusy) continue
        await backend.hangUp(shell, abortAfter(SCRIPT_TIMEOUT_MS))
        return
      } catch (error) {
        // The container was removed, along with the shell.
        if (isNotFound(error)) return
      }
    }
  }

  #setUnresponsive(run: ShellRun, isSilent: boolean): void {
    if (this.#run !== run || this.state.state !== 'running') return
    this.#setState({ state: 'running', ...(isSilent && { silentSince: new Date().toISOString() }) })
  }

  async #pipeToScreen({ stream }: Pty, onOutput: (text: string) => void): Promise<void> {
    const decoder = new StringDecoder('utf8')
    let unrendered = 0
    const show = async (text: string): Promise<void> => {
      if (text === '') return
      onOutput(text)
      unrendered += text.length
      if (unrendered > MAX_UNRENDERED_CHARS) stream.pause()
      await this.#screen.write(text)
      unrendered -= text.length
      if (unrendered <= MAX_UNRENDERED_CHARS && stream.isPaused()) stream.resume()
    }
    stream.on('data', (chunk: Buffer) => void show(decoder.write(chunk)))
    await new Promise<void>((resolve) => {
      for (const event of ['end', 'close', 'error']) stream.once(event, () => resolve())
    })
    await show(decoder.end())
  }

  #onHandshake(text: string): void {
    const shell = parseHandshake(text, this.#handshakeToken)
    if (shell !== null && this.#run !== null && this.#run.shell === null) this.#onStarted(this.#run, shell)
  }

  #onStarted(run: ShellRun, shell: ShellInfo): void {
    run.shell = shell
    run.onShell()
    if (run.stop.signal.aborted) return
    this.#setState({ state: 'running' })
    this.#events.started(shell)
  }

  #setState(state: TerminalState): void {
    this.state = state
    this.#events.changed()
  }
}

function parseCommandLine(line: string): readonly string[] {
  const read = shellWords(line)
  if ('problem' in read) throw new AppError('input.invalid', read.problem, { field: 'shell' })
  return read.words
}

/**
 * Adds a hint to a lost-connection error. The hint explains what happened to the shell, because a terminal
 * cannot reattach after a disconnect.
 */
function withDisconnectHint(error: AppError, { shell, backend }: ShellRun): AppError {
  if (error.code !== 'link.lost') return error
  const hint = shell === null ? 'The connection was lost before the shell started.' : backend.disconnectHint
  return new AppError('link.lost', error.message, { hint, cause: error })
}

/** Builds the error for a shell that exited during startup, based on the output that it printed. */
function toStartError(name: string, output: string): AppError {
  const message = output.replace(/\s+/g, ' ').trim()
  if (
    /no such file|not found|executable file/i.test(message) &&
    !/no matching entries|There is no/i.test(message)
  )
    return new AppError('terminal.noShell', `The image for ${name} has no shell.`, {
      hint: 'A debug shell brings its own tools. The task’s Files and Processes tabs also work without a shell.',
      details: { said: message },
    })
  return new AppError('engine.invalid', `Could not start a shell in ${name}. ${message}`.trim())
}
