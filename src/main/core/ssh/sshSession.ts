// An authenticated SSH session. Several connections can share it, for example if they use the same jump host.
import type net from 'node:net'
import type { HopClient } from './hopClient.ts'
import type { HostKey } from './hostKeys.ts'
import type { PipeChannel } from './pipeChannel.ts'

/** The stream that connects to the first hop: a TCP socket, or the stdin and stdout of a ProxyCommand. */
export type SshTransport = net.Socket | PipeChannel

interface SessionOptions {
  readonly client: HopClient
  /**
   * The previous hop's session, or null for the first hop. The new session takes ownership of this reference
   * and releases it on close.
   */
  readonly before: SshSession | null
  readonly carrier: SshTransport
  readonly hostKey: HostKey | null
}

/**
 * How long to wait for an unresponsive session to recover. The wait applies only if opening a new session
 * would ask the user to authenticate again.
 */
const UNRESPONSIVE_GRACE_MS = 5 * 60_000
const PING_TIMEOUT_MS = 3000

/** Reference counted: the session closes when the last reference is released. */
export class SshSession {
  readonly client: HopClient
  readonly before: SshSession | null
  readonly carrier: SshTransport
  readonly hostKey: HostKey | null
  /**
   * True if authentication required a prompt. Other connections with the same credentials then reuse this
   * session.
   */
  isShared = false
  /**
   * Whether the server allows forwarding to Unix sockets. Docker requests over a forwarded socket do not count
   * against sshd's MaxSessions limit.
   */
  forwardsSockets = false
  readonly #listeners = new Set<() => void>()
  readonly #unsubscribePrevious: () => void
  #refCount = 1
  #isClosed = false
  #graceTimer: NodeJS.Timeout | null = null

  constructor({ client, before, carrier, hostKey }: SessionOptions) {
    this.client = client
    this.before = before
    this.carrier = carrier
    this.hostKey = hostKey
    const onLost = (): void => {
      if (this.#isClosed) return
      this.#isClosed = true
      this.#notifyEnd()
      if (this.#refCount === 0) this.before?.release(true)
    }
    client.onEnd(onLost)
    this.#unsubscribePrevious = before?.onEnd(onLost) ?? (() => {})
  }

  /** Whether reconnecting to this host or one of its jump hosts would prompt the user again. */
  get requiresPrompt(): boolean {
    return this.isShared || (this.before?.requiresPrompt ?? false)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** The listener is called when this session or a jump host's session ends. Returns an unsubscribe function. */
  onEnd(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Adds a reference. Returns false if the session is closed. */
  acquire(): boolean {
    if (this.#isClosed) return false
    if (this.#graceTimer) clearTimeout(this.#graceTimer)
    this.#graceTimer = null
    this.#refCount += 1
    return true
  }

  /**
   * Drops a reference. Pass true for `isUnresponsive` if the server has stopped responding. The session then
   * closes without sending a disconnect message.
   */
  release(isUnresponsive = false): void {
    this.#refCount -= 1
    if (this.#refCount > 0) return
    if (this.#isClosed) this.before?.release(isUnresponsive)
    else if (isUnresponsive && this.isShared)
      this.#graceTimer = setTimeout(() => this.#end(true), UNRESPONSIVE_GRACE_MS).unref()
    else this.#end(isUnresponsive)
  }

  async isResponding(): Promise<boolean> {
    if (this.#isClosed) return false
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), PING_TIMEOUT_MS)
      try {
        this.client.ping(() => {
          clearTimeout(timer)
          resolve(!this.#isClosed)
        })
      } catch {
        resolve(false) // The session is closing.
      }
    })
  }

  #end(isUnresponsive: boolean): void {
    this.#isClosed = true
    if (isUnresponsive) this.client.destroy()
    else this.client.end()
    this.#notifyEnd()
    if (this.before) return this.before.release(isUnresponsive)
    if (isUnresponsive) return void this.carrier.destroy()
    // A dead peer never acknowledges the disconnect, so destroy the socket after a short delay.
    const destroyTimer = setTimeout(() => this.carrier.destroy(), 200)
    this.carrier.once('close', () => clearTimeout(destroyTimer))
  }

  #notifyEnd(): void {
    if (this.#graceTimer) clearTimeout(this.#graceTimer)
    this.#unsubscribePrevious()
    for (const listener of this.#listeners) listener()
  }
}
