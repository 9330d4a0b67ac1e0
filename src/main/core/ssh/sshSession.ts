// An authenticated SSH connection to one hop, shared by all callers that have the same credentials.
import type { Duplex } from 'node:stream'
import { CommandSlots } from './commandSlots.ts'
import type { HopClient } from './hopClient.ts'
import type { HostKey } from './hostKeys.ts'

interface SessionOptions {
  readonly client: HopClient
  /**
   * The previous hop's session, or null for the first hop. The new session takes ownership of this reference
   * and releases it on close.
   */
  readonly before: SshSession | null
  /** A TCP socket, a ProxyCommand or a tunnel through the previous hop. */
  readonly stream: Duplex
  readonly hostKey: HostKey
  /** How the user took part in the login: by answering a prompt, or by approving it in the SSH agent. */
  readonly interaction: 'prompt' | 'approval' | null
  /** Makes the next caller with these credentials log in again. */
  readonly forgetLogin: () => void
}

/** An unused session stays open this long, for example between retries while Docker is down. */
const UNUSED_TIMEOUT_MS = 30_000
/** Applies after a failure, if a new login would involve the user. */
const RECOVERY_TIMEOUT_MS = 5 * 60_000
const PING_TIMEOUT_MS = 3000
/** A slower ping is queued behind a transfer. */
const CONGESTED_AFTER_MS = 1000
const RECENT_DATA_MS = 2000
const POLL_INTERVAL_MS = 100
/** The system's ssh does not report a refused session, so stay below sshd's default of 10. */
const SYSTEM_SSH_MAX_SESSIONS = 9

/** Reference counted: the session closes some time after the last reference is released. */
export class SshSession {
  readonly client: HopClient
  readonly before: SshSession | null
  readonly hostKey: HostKey
  readonly interaction: SessionOptions['interaction']
  readonly forgetLogin: () => void
  readonly slots: CommandSlots
  /** `client.streamLocal`, or a function that first takes the channels that were opened ahead. */
  openSocket: HopClient['streamLocal'] = (path, signal) => this.client.streamLocal(path, signal)
  /**
   * Whether the server allows forwarding to Unix sockets. Docker requests over a forwarded socket do not count
   * against sshd's MaxSessions limit.
   */
  forwardsSockets = false
  readonly #stream: Duplex
  readonly #listeners = new Set<() => void>()
  readonly #unsubscribePrevious: () => void
  #refCount = 1
  #isClosed = false
  #isRetired = false
  #closeTimer: NodeJS.Timeout | undefined
  #bytesRead = 0
  /** From `Date.now()`, which also advances while the computer sleeps. */
  #readAt = 0
  #congestedBytes = 0
  #pingSentAt = -Infinity
  #pendingPing: { readonly response: Promise<void>; readonly progress: number } | null = null

  constructor({ client, before, stream, hostKey, interaction, forgetLogin }: SessionOptions) {
    this.client = client
    this.before = before
    this.hostKey = hostKey
    this.interaction = interaction
    this.forgetLogin = forgetLogin
    this.slots = new CommandSlots(client.isSystemSsh ? SYSTEM_SSH_MAX_SESSIONS : Infinity)
    this.#stream = stream
    stream.on('data', ({ length }: Buffer) => {
      this.#bytesRead += length
      this.#readAt = Date.now()
      // The system's ssh cannot time a ping, so any of its traffic may be the cause of a delay.
      if (client.isSystemSsh || (this.#pendingPing && this.#pingAgeMs > CONGESTED_AFTER_MS))
        this.#congestedBytes += length
    })
    client.onEnd(() => this.#end(true))
    this.#unsubscribePrevious = before?.onEnd(() => this.#end(true)) ?? (() => {})
  }

  /** Whether reconnecting to this host or one of its jump hosts would involve the user again. */
  get requiresPrompt(): boolean {
    return this.interaction !== null || (this.before?.requiresPrompt ?? false)
  }

  /** Whether data has just arrived and no caller has failed since, which makes a ping unnecessary. */
  get hasJustResponded(): boolean {
    return Math.abs(Date.now() - this.#readAt) < RECENT_DATA_MS
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Returns a count that grows while the server sends data, or while a busy jump host delays that data. */
  pollProgress(): number {
    return this.#bytesRead + (this.before?.pollCongestion() ?? 0)
  }

  /**
   * Returns a count that grows while a transfer delays all channels. Other traffic is not counted, because it
   * would hide that the peer of one channel has stopped responding.
   */
  pollCongestion(): number {
    if (this.#pingAgeMs > CONGESTED_AFTER_MS) void this.ping()
    return this.#congestedBytes + (this.before?.pollCongestion() ?? 0)
  }

  /** The listener is called when this session or a jump host's session ends. Returns an unsubscribe function. */
  onEnd(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Adds a reference. Returns false if the session is closed or retired. */
  acquire(): boolean {
    if (this.#isClosed || this.#isRetired) return false
    clearTimeout(this.#closeTimer)
    this.#refCount += 1
    return true
  }

  /** Drops a reference. Pass true after a failure, because the caller will probably retry. */
  release(hasFailed = false): void {
    if (hasFailed) this.#readAt = 0
    this.#refCount -= 1
    if (this.#refCount > 0 || this.#isClosed) return
    // A second factor is valid only until the user disconnects.
    if (this.#isRetired || (!hasFailed && this.requiresSecondFactor)) return this.#end(false)
    const awaitsRecovery = hasFailed && this.interaction !== null
    const timeoutMs = awaitsRecovery ? RECOVERY_TIMEOUT_MS : UNUSED_TIMEOUT_MS
    this.#closeTimer = setTimeout(() => this.#end(false), timeoutMs).unref()
    if (hasFailed && !awaitsRecovery) void this.#endIfUnresponsive()
  }

  /** Accepts no new references, and closes as soon as the session is unused. */
  retire(): void {
    this.#isRetired = true
    if (this.#refCount === 0) this.#end(false)
  }

  /** Resolves when the server responds or the session ends. */
  ping(isUrgent = false): Promise<void> {
    if (this.#isClosed) return Promise.resolve()
    if (isUrgent) this.client.requestData?.()
    if (this.#pendingPing) return this.#pendingPing.response
    let unsubscribe = (): void => {}
    const response = new Promise<void>((resolve) => {
      unsubscribe = this.onEnd(resolve)
      this.client.ping(() => resolve())
    })
      .catch(() => this.#end(true))
      .finally(() => {
        unsubscribe()
        this.#pendingPing = null
      })
    this.#pingSentAt = performance.now()
    this.#pendingPing = { response, progress: this.pollProgress() }
    return response
  }

  /** Returns quickly if an earlier ping is already overdue, and nothing has arrived since. */
  async isResponding(): Promise<boolean> {
    const response = this.ping(true)
    const progressAtPing = this.#pendingPing?.progress
    const progressAtCall = this.pollProgress()
    const calledAt = performance.now()
    let timer: NodeJS.Timeout | undefined
    const isResponding = await new Promise<boolean>((resolve) => {
      void response.then(() => resolve(true))
      const check = (): void => {
        if (this.#pingAgeMs <= PING_TIMEOUT_MS) return
        // Data that arrived before this call proves nothing, because the connection may have dropped since.
        const progress = this.pollProgress()
        if (progress !== progressAtCall) resolve(true)
        else if (progress === progressAtPing || performance.now() - calledAt > PING_TIMEOUT_MS) resolve(false)
      }
      // setImmediate lets a busy event loop read pending data first.
      timer = setInterval(() => setImmediate(check), POLL_INTERVAL_MS)
    })
    clearInterval(timer)
    return isResponding && !this.#isClosed
  }

  get requiresSecondFactor(): boolean {
    return this.interaction === 'prompt' || (this.before?.requiresSecondFactor ?? false)
  }

  get #pingAgeMs(): number {
    return performance.now() - this.#pingSentAt
  }

  async #endIfUnresponsive(): Promise<void> {
    if (!(await this.isResponding()) && this.#refCount === 0) this.#end(true)
  }

  #end(isAbrupt: boolean): void {
    if (this.#isClosed) return
    this.#isClosed = true
    clearTimeout(this.#closeTimer)
    if (isAbrupt) this.client.destroy()
    else this.client.end()
    this.#unsubscribePrevious()
    for (const listener of this.#listeners) listener()
    // A dead peer never acknowledges the disconnect.
    setTimeout(() => this.#stream.destroy(), isAbrupt ? 0 : 200).unref()
    this.before?.release(isAbrupt)
  }
}
