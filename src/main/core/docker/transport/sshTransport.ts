// An SSH connection to a host, including its jump hosts. It is reused for all traffic to that host.
import type { Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { SshEndpoint } from '#shared/model/connection.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import type { Channel, TerminalChannel } from '../../ssh/hopClient.ts'
import type { Attempt, TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../../store/endpointSecrets.ts'
import type { HostKey } from '../../ssh/hostKeys.ts'
import type { LostLogins } from '../../ssh/lostLogins.ts'
import type { SshSession } from '../../ssh/sshSession.ts'
import { hopName } from '../../dockerEndpoints/endpoint.ts'
import { raceAbort } from '../../ssh/raceAbort.ts'
import { SessionGroup } from '../../ssh/sessionGroup.ts'
import { runAttempt } from '../connection/connectionAttempt.ts'
import type { TransportAgent } from './transportAgent.ts'

export interface CommandResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

const MAX_OUTPUT_CHARS = 64 * 1024
const sharedAgents = new WeakMap<SshSession, Map<string, Set<TransportAgent>>>()

/** A handle to an SSH session that may be shared with other handles. */
export class SshLink {
  readonly #session: SshSession
  readonly #stopListening: Array<() => void> = []
  /**
   * Functions that close the channels opened through this `SshLink`. A shared SSH session may stay open after
   * this link is closed, so the link must close its own channels.
   */
  readonly #cleanups = new Set<() => void>()
  readonly #group: SessionGroup
  readonly #closed: AbortController

  private constructor(session: SshSession, group: SessionGroup, closed: AbortController) {
    this.#session = session
    this.#group = group
    this.#closed = closed
  }

  /**
   * Connects, verifies the host key of every hop and authenticates.
   * @throws AppError `ssh.*` if a host fails. `details.hop` identifies that host: 0 is the target, and jump
   * hosts are numbered from 1. If `attempt.signal` aborts, its reason is thrown.
   */
  static async open(
    endpoint: SshEndpoint,
    secrets: EndpointSecrets,
    deps: TransportDeps,
    attempt: Attempt,
    opensDocker = false,
  ): Promise<SshLink> {
    // Imported on first use, so that loading ssh2 does not slow down startup.
    const { openChain } = await import('../../ssh/sshChain.ts')
    const chain = { endpoint, secrets, deps }
    // A test cannot answer prompts, so it has to rely on a session that the user has opened.
    const session = await openChain(
      { ...chain, opensDocker },
      attempt,
      (each) => !attempt.isTest || each.interaction === 'prompt',
    )
    const closed = new AbortController()
    const name = hopName(endpoint)
    const group = new SessionGroup(session, name, (canReuse) =>
      runAttempt(`Connecting to ${name}`, { signal: closed.signal, onStep: () => {}, ask: null }, (next) =>
        openChain(chain, next, canReuse),
      ),
    )
    return new SshLink(session, group, closed)
  }

  /** A growing count shows that the server is alive. */
  pollProgress(): number {
    return this.#session.pollProgress()
  }

  /** See `SshSession.pollCongestion`. */
  pollCongestion(): number {
    return this.#group.pollCongestion()
  }

  /** Makes the next connection log in again, because a login keeps the groups that the user had at the time. */
  forgetLogin(): void {
    this.#session.forgetLogin()
  }

  /** Like `forgetLogin`, but other sessions with the same credentials stay available. */
  stopSharing(): void {
    this.#session.retire()
  }

  /** Registers a function that closes one idle command if sessions run out. Returns an unsubscribe function. */
  onSessionsFull(closeIdle: () => boolean): () => void {
    this.#group.idleClosers.add(closeIdle)
    return () => void this.#group.idleClosers.delete(closeIdle)
  }

  /** Returns the same set to all links that run `command`, or forward the socket of that name, over this SSH session. */
  getSharedAgents(command: string): Set<TransportAgent> {
    const byCommand = sharedAgents.get(this.#session) ?? new Map<string, Set<TransportAgent>>()
    const agents = byCommand.get(command) ?? new Set()
    sharedAgents.set(this.#session, byCommand.set(command, agents))
    return agents
  }

  trackLogins(lostLogins: LostLogins): void {
    this.#group.trackLogins(lostLogins)
  }

  /** See `SessionGroup.maxTerminals`. */
  get maxTerminals(): number {
    return this.#group.maxTerminals
  }

  get hostKey(): HostKey {
    return this.#session.hostKey
  }

  get isLost(): boolean {
    return this.#session.isClosed
  }

  /** Whether reconnecting would prompt the user again. */
  get requiresPrompt(): boolean {
    return this.#session.requiresPrompt
  }

  /**
   * True if a second connection would prompt the user and sockets cannot be forwarded. Each Docker request
   * then runs as a remote command, and competes with other callers for sshd's 10 sessions (MaxSessions).
   */
  get competesForSessions(): boolean {
    return this.#session.interaction === 'prompt' && !this.#session.forwardsSockets
  }

  /** The listener is called once if the connection ends for any reason other than close(). */
  onLost(listener: (error: AppError) => void): void {
    let notified = false
    const handleLoss = (): void => {
      if (notified || this.#closed.signal.aborted) return
      notified = true
      this.close()
      listener(new AppError('link.lost', 'The SSH connection was closed.'))
    }
    const stop = this.#session.onEnd(handleLoss)
    this.#stopListening.push(stop)
  }

  /** Opens a channel to a Unix socket on the remote host (direct-streamlocal@openssh.com). */
  async streamLocal(path: string, signal: AbortSignal): Promise<Channel> {
    const channel = await this.#session.openSocket(path, this.#untilClosed(signal))
    this.#session.forwardsSockets = true
    return this.#track(channel)
  }

  /** Opens a TCP connection from the remote host. */
  async forward(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
    return this.#track(await this.#session.client.forward(host, port, this.#untilClosed(signal)))
  }

  /**
   * Starts a command, which counts toward sshd's MaxSessions limit (10 by default) until its channel closes.
   */
  async exec(command: string, signal: AbortSignal): Promise<Channel> {
    const stop = this.#untilClosed(signal)
    return this.#track(await this.#group.start((client) => client.exec(command, stop), stop))
  }

  /** Like `exec`, but with a TTY. */
  async terminal(command: string, size: TerminalSize, signal: AbortSignal): Promise<TerminalChannel> {
    const stop = this.#untilClosed(signal)
    return this.#track(await this.#group.start((client) => client.terminal(command, size, stop), stop))
  }

  /**
   * Accepts connections on 127.0.0.1:`port` of the remote host until the returned function is called.
   * @throws AppError `ssh.forwardRefused` if sshd does not allow forwarding or the port is in use
   */
  async listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void> {
    try {
      const stop = await this.#session.client.listen(port, onConnection)
      this.#cleanups.add(stop)
      return () => {
        this.#cleanups.delete(stop)
        stop()
      }
    } catch (cause) {
      throw new AppError(
        'ssh.forwardRefused',
        `Port ${port} on the server cannot be forwarded to this computer.`,
        {
          cause,
        },
      )
    }
  }

  /** Returns the round-trip time to the target host in milliseconds. */
  async ping(signal: AbortSignal): Promise<number> {
    const start = performance.now()
    await raceAbort(this.#session.ping(), signal)
    return performance.now() - start
  }

  /** Runs a short command to completion. Output is truncated after 64 KiB. */
  async run(command: string, signal: AbortSignal): Promise<CommandResult> {
    const channel = await this.exec(command, signal)
    return new Promise((resolve, reject) => {
      const text = { stdout: '', stderr: '' }
      const stop = (): void => {
        channel.close()
        reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
      }
      signal.addEventListener('abort', stop, { once: true })
      const collect = (name: 'stdout' | 'stderr') => (chunk: Buffer) => {
        if (text[name].length < MAX_OUTPUT_CHARS) text[name] += chunk.toString('utf8')
      }
      channel.on('data', collect('stdout'))
      channel.stderr.on('data', collect('stderr'))
      // Listen for 'close' instead of 'exit', because a short command may emit 'exit' before the listener is
      // attached.
      channel.on('close', (code?: number | null) => {
        signal.removeEventListener('abort', stop)
        resolve({ code: code ?? null, ...text })
      })
      channel.end()
    })
  }

  close(): void {
    this.#release(false)
  }

  /** Closes after a failure. If the server still responds, the session stays open for a retry. */
  destroy(): void {
    this.#release(true)
  }

  #untilClosed(signal: AbortSignal): AbortSignal {
    return AbortSignal.any([signal, this.#closed.signal])
  }

  #track<T extends Duplex>(channel: T): T {
    const end = (): void => {
      channel.destroy()
      channel.resume() // Unread data would keep the channel open.
    }
    this.#cleanups.add(end)
    channel.once('close', () => this.#cleanups.delete(end))
    return channel
  }

  #release(hasFailed: boolean): void {
    if (this.#closed.signal.aborted) return
    this.#closed.abort(new AppError('link.lost', 'The SSH connection was closed.'))
    for (const stop of this.#stopListening) stop()
    for (const end of this.#cleanups) end()
    this.#group.release(hasFailed)
  }
}
