// Manages the scripts, terminals and Docker engine that share one open SSH connection.
import type { Duplex } from 'node:stream'
import type { SshEndpoint } from '../../../shared/model/connection.ts'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import { AppError } from '../../../shared/errors.ts'
import { withinAttempt } from '../docker/attempt.ts'
import { hopName } from '../endpoints/endpoint.ts'
import type { Engine } from '../docker/engine.ts'
import { startHeartbeat } from '../docker/heartbeat.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { engineOver } from '../docker/sshAgent.ts'
import type { SshLink } from '../docker/sshLink.ts'
import type { ShellCommand } from './shellCommand.ts'
import type { Running } from './shellOver.ts'
import { Slots } from '../jobs/slots.ts'
import { startPeriodicJob } from '../jobs/periodicJob.ts'
import { startOver } from './sshRunning.ts'
import { terminalOver } from './sshTerminal.ts'
import { StandingEngine } from './standingEngine.ts'
import type { HostTerminal } from './host.ts'

/**
 * sshd allows 10 sessions per connection (MaxSessions): 5 for scripts, 1 for a long-running script, 3 for
 * Docker's dial-stdio and 1 for its ping.
 */
const scripts = 5
const lastingScripts = 1
const dialStdio = 3
/** The shorter idle timeout that applies after a long-running script exits. */
const afterLastingMs = 60_000
/** Lower limits for when the cluster connection shares this SSH connection and uses the other sessions. */
const crowded = { scripts: 3, dialStdio: 1 }
/** Terminals use script slots but must leave this many free. */
const besideTerminals = 2
/** How long builds, pulls and uploads survive while the host is not responding. */
const transfersMs = 60_000
const lookEveryMs = 500

/**
 * When the host stops responding, the next caller opens a new connection. Terminals and forwarded ports cannot
 * be moved, so they stay on this connection until TCP times out, as they would with the ssh command.
 */
export class SshStanding {
  readonly #ssh: SshLink
  readonly #endpoint: SshEndpoint
  readonly #slots: Slots
  readonly #mostTerminals: number
  readonly #lastingSlots = new Slots(lastingScripts)
  readonly #engine: StandingEngine
  readonly #onLeft: () => void
  readonly #idleMs: number
  readonly #log: LinkDeps['log']
  readonly #onResume: LinkDeps['onResume']
  readonly #stopIdleCheck: () => void
  #stopHeartbeat = (): void => {}
  /** Aborts when the host stops responding. */
  readonly #silence = new AbortController()
  /** The streams of terminals and forwarded ports. */
  readonly #streams = new Set<Duplex>()
  /** Resolves when the connection closes. */
  readonly ended: Promise<void>
  #tellEnd = (): void => {}
  #isLeft = false
  #isOver = false
  /** The number of running or queued scripts and pending engine requests. */
  #busy = 0
  #usedAt = performance.now()
  #patienceMs: number
  #terminals = 0

  /**
   * @param onDrain called once, when the connection stops accepting new work
   * @param idleMs how long the connection stays open after its last use
   */
  constructor(ssh: SshLink, endpoint: SshEndpoint, deps: LinkDeps, onLeft: () => void, idleMs: number) {
    this.#ssh = ssh
    this.#endpoint = endpoint
    this.#onLeft = onLeft
    // Stay connected if the login needed a one-time code, so that the user is not prompted again.
    this.#idleMs = ssh.costsAnswer ? Number.POSITIVE_INFINITY : idleMs
    this.#log = deps.log
    this.#onResume = deps.onResume
    this.#patienceMs = this.#idleMs
    const places = ssh.isCrowded ? crowded : { scripts, dialStdio }
    this.#slots = new Slots(places.scripts)
    this.#mostTerminals = places.scripts - besideTerminals
    this.ended = new Promise((resolve) => {
      this.#tellEnd = resolve
    })
    this.#engine = new StandingEngine((signal) =>
      withinAttempt(
        `Looking for Docker on ${endpoint.host}`,
        { signal, onStep: () => {}, ask: null },
        (attempt) => engineOver(ssh, endpoint, deps, attempt, places.dialStdio),
      ),
    )
    this.#stopIdleCheck = this.#startCheck(Math.min(idleMs, 60_000), () => {
      if (this.#isIdle()) this.#end(false)
    })
    ssh.onLost(() => {
      this.#log('info', 'connection to host lost', { to: hopName(endpoint) })
      this.#end(true)
    })
    this.#listen()
  }

  /** @throws AppError link.lost, or the signal's reason */
  async start(command: ShellCommand, signal: AbortSignal, lasting = false): Promise<Running> {
    const done = this.#use()
    try {
      const release = await (lasting ? this.#lastingSlots : this.#slots).take(signal)
      return await startOver(
        this.#ssh,
        hopName(this.#endpoint),
        command,
        signal,
        this.#silence.signal,
        () => {
          release()
          done()
          // Nobody is viewing metrics anymore, so avoid keeping a connection to every node open.
          if (lasting && Number.isFinite(this.#idleMs))
            this.#patienceMs = Math.min(this.#idleMs, afterLastingMs)
        },
      )
    } catch (error) {
      done()
      throw error
    }
  }

  /** @throws AppError terminal.tooMany, link.lost, or the signal's reason */
  async terminal(words: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal> {
    const name = hopName(this.#endpoint)
    if (this.#terminals >= this.#mostTerminals)
      throw new AppError(
        'terminal.tooMany',
        `${formatShells(this.#mostTerminals)} open on ${name}: its SSH server allows a limited number of sessions.`,
      )
    this.#terminals += 1
    const done = this.#use()
    let release = (): void => {}
    const end = (): void => {
      this.#terminals -= 1
      release()
      done()
    }
    try {
      const until = this.#untilSilent(signal)
      release = await this.#slots.take(until)
      const terminal = await terminalOver(this.#ssh, name, words, size, until, end)
      this.#hold(terminal.stream)
      return terminal
    } catch (error) {
      end()
      throw error
    }
  }

  /** @throws AppError port.closed, or the signal's reason */
  async connect(address: string, port: number, signal: AbortSignal): Promise<Duplex> {
    const done = this.#use()
    try {
      const channel = await this.#ssh.forward(address, port, this.#untilSilent(signal))
      channel.once('close', done)
      this.#hold(channel)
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

  /** Returns the engine after checking that it responds. @throws AppError docker.* */
  async engine(signal: AbortSignal): Promise<Engine> {
    const done = this.#use()
    try {
      return await this.#engine.get(this.#untilSilent(signal))
    } finally {
      done()
    }
  }

  /** Keeps the connection in use until the returned function is called. */
  async listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void> {
    const done = this.#use()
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
  leave(): void {
    if (this.#isLeft) return
    this.#isLeft = true
    this.#onLeft()
    void this.#engine.leave()
    const stop = this.#startCheck(lookEveryMs, () => {
      if (!this.#isOver && this.#isInUse()) return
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

  #listen(): void {
    this.#stopHeartbeat = startHeartbeat(
      { ping: (stop) => this.#ssh.ping(stop), bytesRead: () => this.#ssh.bytesRead },
      () => {},
      () => this.#fallSilent(),
      { onResume: this.#onResume },
    )
  }

  #fallSilent(): void {
    if (this.#isOver) return
    this.#log('info', 'host is not responding', { to: hopName(this.#endpoint) })
    this.leave()
    this.#silence.abort(new AppError('link.lost', `${hopName(this.#endpoint)} is not responding.`))
    this.#tellSilence(true)
    // Give pending requests a tick to fail before checking whether the connection is still in use.
    setImmediate(() => this.#isInUse() || this.#end(true))
    const since = performance.now()
    const heard = this.#ssh.bytesRead
    const stop = this.#startCheck(lookEveryMs, () => {
      const speaks = this.#ssh.bytesRead !== heard
      if (!speaks && !this.#isOver) {
        if (performance.now() - since > transfersMs)
          this.#engine.endRequests(new AppError('link.lost', `${hopName(this.#endpoint)} is not responding.`))
        return
      }
      stop()
      if (this.#isOver) return
      this.#tellSilence(false)
      this.#listen()
    })
  }

  #tellSilence(isSilent: boolean): void {
    this.#engine.setSilent(isSilent)
    for (const stream of this.#streams) stream.emit('silent', isSilent)
  }

  #hold(stream: Duplex): void {
    this.#streams.add(stream)
    stream.once('close', () => this.#streams.delete(stream))
  }

  #untilSilent(signal: AbortSignal): AbortSignal {
    return AbortSignal.any([signal, this.#silence.signal])
  }

  #use(): () => void {
    this.#busy += 1
    this.#patienceMs = this.#idleMs
    let isDone = false
    return () => {
      if (isDone) return
      isDone = true
      this.#busy -= 1
      this.#usedAt = performance.now()
    }
  }

  #isInUse(): boolean {
    return this.#busy > 0 || this.#engine.inUse
  }

  #isIdle(): boolean {
    if (this.#isInUse()) this.#usedAt = performance.now()
    return performance.now() - this.#usedAt >= this.#patienceMs
  }

  #end(abrupt: boolean): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#stopHeartbeat()
    this.#stopIdleCheck()
    this.leave()
    this.#tellEnd()
    this.#engine.close(new AppError('link.lost', 'The connection to the host was closed.'))
    if (abrupt) this.#ssh.destroy()
    else this.#ssh.close()
  }
}

const formatShells = (count: number): string => (count === 1 ? '1 shell is' : `${count} shells are`)
