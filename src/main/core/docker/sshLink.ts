// One SSH connection to one machine, through its jump hosts, reused for everything that goes there.
import type { Duplex } from 'node:stream'
import { AppError } from '../../../shared/errors.ts'
import type { SshEndpoint } from '../../../shared/model/connection.ts'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import type { Channel, TerminalChannel } from '../ssh/hopClient.ts'
import type { Attempt, LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import type { SshSession } from '../ssh/sshSession.ts'
import { retry } from '../jobs/waitUntil.ts'

/** What a command on the far machine said. */
export interface CommandResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

const maxOutput = 64 * 1024
/** How long sshd may need to forget a session that has ended; milliseconds. */
const tidyMs = 2000

/** One use of the session at a machine. */
export class SshLink {
  readonly #session: SshSession
  readonly #stopListening: Array<() => void> = []
  /** What was opened here, and how to end it: the session may live on for others. */
  readonly #open = new Set<() => void>()
  #closed = false

  private constructor(session: SshSession) {
    this.#session = session
  }

  /**
   * Connects, checks the host key of every hop, logs in.
   * @throws AppError ssh.* (details.hop: 0 the target, 1… the jump hosts), or the reason of `attempt.signal`
   */
  static async open(
    endpoint: SshEndpoint,
    secrets: EndpointSecrets,
    deps: LinkDeps,
    attempt: Attempt,
  ): Promise<SshLink> {
    // Imported on first use to keep ssh2 out of startup.
    const { openChain } = await import('../ssh/sshChain.ts')
    return new SshLink(await openChain(endpoint, secrets, deps, attempt))
  }

  /** Bytes received from the network so far: it grows as long as the other side is alive and talking. */
  get bytesRead(): number {
    return this.#session.carrier.bytesRead
  }

  /** Whether the user would be asked again if this were closed and opened anew. */
  get costsAnswer(): boolean {
    return this.#session.costsAnswer
  }

  /** Whether others run commands over the same session, and find the engine only that way: sshd allows 10 (MaxSessions). */
  get isCrowded(): boolean {
    return this.#session.isShared && !this.#session.forwardsSockets
  }

  /** Calls once when the connection ends for any reason but close(). */
  onLost(listener: (error: AppError) => void): void {
    let told = false
    const lost = (): void => {
      if (told || this.#closed) return
      told = true
      this.close()
      listener(new AppError('link.lost', 'The SSH connection ended.'))
    }
    const stop = this.#session.onEnd(lost)
    this.#stopListening.push(stop)
  }

  /** A channel to a unix socket on the far machine (direct-streamlocal@openssh.com). */
  async streamLocal(path: string, signal: AbortSignal): Promise<Channel> {
    const channel = await this.#session.client.streamLocal(path, signal)
    this.#session.forwardsSockets = true
    return this.#hold(channel)
  }

  /** A TCP connection from there to a port of another machine, or of its own. */
  async forward(host: string, port: number, signal: AbortSignal): Promise<Duplex> {
    return this.#hold(await this.#session.client.forward(host, port, signal))
  }

  /**
   * Starts a command; counts against the server's MaxSessions (10 by default) until its channel is closed. sshd counts it
   * a moment longer than that: a refusal is taken for one only after two seconds.
   */
  async exec(command: string, signal: AbortSignal): Promise<Channel> {
    return this.#hold(await onceTidy(() => this.#session.client.exec(command, signal), signal))
  }

  /** Starts a command with a terminal; counts as `exec` does. */
  async terminal(command: string, size: TerminalSize, signal: AbortSignal): Promise<TerminalChannel> {
    return this.#hold(await onceTidy(() => this.#session.client.terminal(command, size, signal), signal))
  }

  /**
   * Takes connections to 127.0.0.1:`port` on the far machine, until the returned function is called.
   * Errors: `ssh.forwardRefused` where sshd allows no forwarding, or the port is taken.
   */
  async listen(port: number, onConnection: (socket: Duplex) => void): Promise<() => void> {
    try {
      const stop = await this.#session.client.listen(port, onConnection)
      this.#open.add(stop)
      return () => {
        this.#open.delete(stop)
        stop()
      }
    } catch (cause) {
      throw new AppError('ssh.forwardRefused', `Port ${port} of that machine cannot be forwarded to here.`, {
        cause,
      })
    }
  }

  /** A round trip to the target itself, milliseconds. */
  ping(signal: AbortSignal): Promise<number> {
    const start = performance.now()
    return new Promise((resolve, reject) => {
      const stop = (): void => reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
      if (signal.aborted) return stop()
      signal.addEventListener('abort', stop, { once: true })
      this.#session.client.ping(() => {
        signal.removeEventListener('abort', stop)
        resolve(performance.now() - start)
      })
    })
  }

  /** Runs a short command to its end. Output over 64 KiB is cut. */
  async run(command: string, signal: AbortSignal): Promise<CommandResult> {
    const channel = await this.exec(command, signal)
    return new Promise((resolve, reject) => {
      const text = { stdout: '', stderr: '' }
      const stop = (): void => {
        channel.close()
        reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
      }
      signal.addEventListener('abort', stop, { once: true })
      const keep = (name: 'stdout' | 'stderr') => (chunk: Buffer) => {
        if (text[name].length < maxOutput) text[name] += chunk.toString('utf8')
      }
      channel.on('data', keep('stdout'))
      channel.stderr.on('data', keep('stderr'))
      // Not by 'exit': a short command may have ended before anybody could listen for that.
      channel.on('close', (code?: number | null) => {
        signal.removeEventListener('abort', stop)
        resolve({ code: code ?? null, ...text })
      })
      channel.end()
    })
  }

  close(): void {
    this.#leave(false)
  }

  /** Leaves without a goodbye, for a peer that is silent or known to be gone. */
  destroy(): void {
    this.#leave(true)
  }

  #hold<T extends Duplex>(channel: T): T {
    const end = (): void => {
      channel.destroy()
      channel.resume() // what is left unread would keep it open
    }
    this.#open.add(end)
    channel.once('close', () => this.#open.delete(end))
    return channel
  }

  #leave(isSilent: boolean): void {
    if (this.#closed) return
    this.#closed = true
    for (const stop of this.#stopListening) stop()
    if (this.#session.isShared) for (const end of this.#open) end()
    this.#session.leave(isSilent)
  }
}

async function onceTidy<T>(open: () => Promise<T>, signal: AbortSignal): Promise<T> {
  return retry(open, {
    isRetryable: isRefused,
    intervalMs: 50,
    timeoutMs: tidyMs,
    signal,
    attemptAfterAbort: true,
  })
}

/** SSH_OPEN_CONNECT_FAILED (RFC 4254, 5.1): what sshd answers where it has too many sessions. */
export const isRefused = (error: unknown): boolean =>
  error instanceof Error && 'reason' in error && error.reason === 2
