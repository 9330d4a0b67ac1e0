// Manages the scripts, terminals and Docker engine that share one open SSH connection.
import type { Duplex } from 'node:stream'
import type { SshEndpoint } from '#shared/model/connection.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { AppError } from '#shared/errors.ts'
import { runAttempt } from '../docker/connection/connectionAttempt.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'
import type { Engine } from '../docker/engine.ts'
import { startHeartbeat } from '../docker/connection/heartbeat.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { connectEngineOverSsh } from '../docker/transport/engineOverSsh.ts'
import type { SshLink } from '../docker/transport/sshTransport.ts'
import type { HostKey } from '../ssh/hostKeys.ts'
import type { ShellCommand } from './shellCommand.ts'
import type { RunningCommand } from './createShell.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { startPeriodicJob } from '../jobs/periodicJob.ts'
import { startSshCommand } from './sshCommand.ts'
import { openSshTerminal } from './sshTerminal.ts'
import { CachedEngine } from './cachedEngine.ts'
import type { HostTerminal } from './host.ts'

/**
 * sshd allows 10 sessions per connection (MaxSessions). Swarmdeck uses up to 5 for scripts, 1 for a
 * long-running script, 3 for Docker requests over `docker system dial-stdio`, and 1 to ping Docker.
 * Container terminals come on top, and `SessionGroup` adds a connection if they do not fit.
 */
const MAX_SCRIPTS = 5
const MAX_LONG_RUNNING_SCRIPTS = 1
const MAX_DIAL_STDIO_SESSIONS = 3
/** The shorter idle timeout that applies after a long-running script exits. */
const SHORT_IDLE_TIMEOUT_MS = 60_000
/** Reduced session limits, used if the cluster's Docker API traffic cannot get a second SSH connection. */
const sharedSessionLimits = { scripts: 3, dialStdio: 1 }
/** Terminals and scripts share one concurrency limit. This many slots are reserved for scripts. */
const RESERVED_SCRIPT_SLOTS = 2
/** Builds, pulls and uploads fail if the host stays unresponsive for this long. */
const TRANSFER_GRACE_MS = 60_000
const POLL_INTERVAL_MS = 500

/**
 * One open SSH connection to a host. If the host stops responding, new work uses a new connection. Open
 * terminals and forwarded ports stay on the old one until TCP times out, as with the ssh command.
 */
export class SshHostConnection {
  readonly #ssh: SshLink
  readonly #endpoint: SshEndpoint
  readonly #slots: Semaphore
  readonly #maxTerminals: number
  readonly #longRunningSlots = new Semaphore(MAX_LONG_RUNNING_SCRIPTS)
  readonly #engine: CachedEngine
  readonly #onDrain: () => void
  readonly #idleMs: number
  readonly #log: TransportDeps['log']
  readonly #onResume: TransportDeps['onResume']
  readonly #stopIdleCheck: () => void
  #stopHeartbeat = (): void => {}
  /** Aborts when the host stops responding or the connection is closed. */
  readonly #unresponsive = new AbortController()
  /** The streams of terminals and forwarded ports. */
  readonly #streams = new Set<Duplex>()
  /** Resolves when the connection closes. */
  readonly ended: Promise<void>
  #resolveEnded = (): void => {}
  #isDraining = false
  #isClosed = false
  /** Counts the scripts (running or queued), terminals, port forwards and `engine()` calls in progress. */
  #activeCount = 0
  #lastUsedAt = performance.now()
  #currentIdleTimeoutMs: number
  #terminalCount = 0

  /**
   * @param onDrain called once, when the connection stops accepting new work
   * @param idleMs how long the connection stays open after its last use
   */
  constructor(ssh: SshLink, endpoint: SshEndpoint, deps: TransportDeps, onDrain: () => void, idleMs: number) {
    this.#ssh = ssh
    this.#endpoint = endpoint
    this.#onDrain = onDrain
    // Never close an idle connection that required a one-time code, because reconnecting would prompt the user
    // again.
    this.#idleMs = ssh.requiresPrompt ? Number.POSITIVE_INFINITY : idleMs
    this.#log = deps.log
    this.#onResume = deps.onResume
    this.#currentIdleTimeoutMs = this.#idleMs
    const limits = ssh.competesForSessions
      ? sharedSessionLimits
      : { scripts: MAX_SCRIPTS, dialStdio: MAX_DIAL_STDIO_SESSIONS }
    this.#slots = new Semaphore(limits.scripts)
    this.#maxTerminals = limits.scripts - RESERVED_SCRIPT_SLOTS
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve
    })
    this.#engine = new CachedEngine((signal) =>
      runAttempt(
        `Looking for Docker on ${endpoint.host}`,
        { signal, onStep: () => {}, ask: null },
        (attempt) => connectEngineOverSsh(ssh, endpoint, deps, attempt, limits.dialStdio, 'borrow'),
      ),
    )
    this.#stopIdleCheck = this.#startCheck(Math.min(idleMs, 60_000), () => {
      if (this.#isIdle()) this.#end(false)
    })
    ssh.onLost(() => {
      this.#log('info', 'connection to host lost', { to: hopName(endpoint) })
      this.#end(true)
    })
    this.#startHeartbeat()
  }

  get hostKey(): HostKey {
    return this.#ssh.hostKey
  }

  /** Throws AppError `link.lost` if the command cannot start, or the abort reason if `signal` aborts. */
  async start(command: ShellCommand, signal: AbortSignal, longRunning = false): Promise<RunningCommand> {
    const done = this.#markInUse()
    try {
      const release = await (longRunning ? this.#longRunningSlots : this.#slots).acquire(signal)
      return await startSshCommand(
        this.#ssh,
        hopName(this.#endpoint),
        command,
        signal,
        this.#unresponsive.signal,
        () => {
          release()
          done()
          // The only long-running script is the metrics collector. When it stops, the connection is probably
          // no longer needed, so shorten the idle timeout.
          if (longRunning && Number.isFinite(this.#idleMs))
            this.#currentIdleTimeoutMs = Math.min(this.#idleMs, SHORT_IDLE_TIMEOUT_MS)
        },
      )
    } catch (error) {
      done()
      throw error
    }
  }

  /** Throws AppError `terminal.tooMany` or `link.lost`. If `signal` aborts, throws the abort reason. */
  async terminal(argv: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal> {
    const name = hopName(this.#endpoint)
    if (this.#terminalCount >= this.#maxTerminals)
      throw new AppError(
        'terminal.tooMany',
        `${formatShells(this.#maxTerminals)} already open on ${name}, and its SSH server limits the number of sessions.`,
      )
    this.#terminalCount += 1
    const done = this.#markInUse()
    let release = (): void => {}
    const end = (): void => {
      this.#terminalCount -= 1
      release()
      done()
    }
    try {
      const openSignal = this.#abortWhenUnresponsive(signal)
      release = await this.#slots.acquire(openSignal)
      const terminal = await openSshTerminal(this.#ssh, name, argv, size, openSignal, end)
      this.#trackStream(terminal.stream)
      return terminal
    } catch (error) {
      end()
      throw error
    }
  }

  /** Throws AppError `port.closed` if the connection fails, or the abort reason if `signal` aborts. */
  async connect(address: string, port: number, signal: AbortSignal): Promise<Duplex> {
    const done = this.#markInUse()
    try {
      const channel = await this.#ssh.forward(address, port, this.#abortWhenUnresponsive(signal))
      channel.once('close', done)
      this.#trackStream(channel)
      return channel
    } catch (cause) {
      done()
      if (signal.aborted) throw cause
      throw new AppError(
        'port.closed',
        `Nothing is listening on port ${port}, or the SSH server does not allow port forwarding.`,
        {
          cause,
        },
      )
    }
  }

  /**
   * Returns the engine after checking that it responds.
   * @throws AppError docker.*
   */
  async engine(signal: AbortSignal): Promise<Engine> {
    const done = this.#markInUse()
    try {
      return await this.#engine.get(this.#abortWhenUnresponsive(signal))
    } finally {
      done()
    }
  }

  /**
   * Listens on a port of the host. The connection does not count as idle until the returned function is
   * called.
   */
  async listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void> {
    const done = this.#markInUse()
    try {
      const stop = await this.#ssh.listen(port, onConnection)
      return () => {
        stop()
        done()
      }
    } catch (error) {
      done()
      throw error
    }
  }

  /** Stops accepting new work and closes the connection once it is no longer in use. */
  drain(): void {
    if (this.#isDraining) return
    this.#isDraining = true
    this.#onDrain()
    void this.#engine.drain()
    const stop = this.#startCheck(POLL_INTERVAL_MS, () => {
      if (!this.#isClosed && this.#isInUse()) return
      stop()
      this.#end(false)
    })
  }

  close(): void {
    this.#end(false)
  }

  #startCheck(intervalMs: number, run: () => void): () => void {
    return startPeriodicJob({
      intervalMs,
      log: this.#log,
      failureMessage: 'An SSH connection check failed',
      run,
    })
  }

  #startHeartbeat(): void {
    this.#stopHeartbeat = startHeartbeat(
      { ping: (stop) => this.#ssh.ping(stop), bytesRead: () => this.#ssh.pollProgress() },
      () => {},
      () => this.#handleUnresponsive(),
      { onResume: this.#onResume },
    )
  }

  #handleUnresponsive(): void {
    if (this.#isClosed) return
    this.#log('info', 'host is not responding', { to: hopName(this.#endpoint) })
    this.drain()
    this.#unresponsive.abort(new AppError('link.lost', `${hopName(this.#endpoint)} is not responding.`))
    this.#setSilent(true)
    // Give pending requests a tick to fail before checking whether the connection is still in use.
    setImmediate(() => this.#isInUse() || this.#end(true))
    const since = performance.now()
    const bytesBefore = this.#ssh.pollProgress()
    const stop = this.#startCheck(POLL_INTERVAL_MS, () => {
      const hasRecovered = this.#ssh.pollProgress() !== bytesBefore
      if (!hasRecovered && !this.#isClosed) {
        if (performance.now() - since > TRANSFER_GRACE_MS)
          this.#engine.endRequests(new AppError('link.lost', `${hopName(this.#endpoint)} is not responding.`))
        return
      }
      stop()
      if (this.#isClosed) return
      this.#setSilent(false)
      this.#startHeartbeat()
    })
  }

  #setSilent(isSilent: boolean): void {
    this.#engine.setSilent(isSilent)
    for (const stream of this.#streams) stream.emit('silent', isSilent)
  }

  #trackStream(stream: Duplex): void {
    this.#streams.add(stream)
    stream.once('close', () => this.#streams.delete(stream))
  }

  #abortWhenUnresponsive(signal: AbortSignal): AbortSignal {
    return AbortSignal.any([signal, this.#unresponsive.signal])
  }

  #markInUse(): () => void {
    this.#activeCount += 1
    this.#currentIdleTimeoutMs = this.#idleMs
    let isDone = false
    return () => {
      if (isDone) return
      isDone = true
      this.#activeCount -= 1
      this.#lastUsedAt = performance.now()
    }
  }

  #isInUse(): boolean {
    return this.#activeCount > 0 || this.#engine.inUse
  }

  #isIdle(): boolean {
    if (this.#isInUse()) this.#lastUsedAt = performance.now()
    return performance.now() - this.#lastUsedAt >= this.#currentIdleTimeoutMs
  }

  #end(abrupt: boolean): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#stopHeartbeat()
    this.#stopIdleCheck()
    this.drain()
    this.#resolveEnded()
    const reason = new AppError('link.lost', 'The connection to the host was closed.')
    this.#engine.close(reason)
    // The SSH session may stay open for other callers, so running scripts would not notice.
    if (!abrupt) this.#unresponsive.abort(reason)
    if (abrupt) this.#ssh.destroy()
    else this.#ssh.close()
  }
}

const formatShells = (count: number): string => (count === 1 ? '1 shell is' : `${count} shells are`)
