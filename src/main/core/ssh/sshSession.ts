// An authenticated SSH session, shared by all routes that go through it.
import type net from 'node:net'
import type { HopClient } from './hopClient.ts'
import type { HostKey } from './hostKeys.ts'
import type { PipeChannel } from './pipeChannel.ts'

/** The TCP socket or ProxyCommand underneath the first hop. */
export type Carrier = net.Socket | PipeChannel

interface SessionParts {
  readonly client: HopClient
  /** The previous hop's session, or null for the first hop. This session takes over one reference to it. */
  readonly before: SshSession | null
  readonly carrier: Carrier
  readonly hostKey: HostKey | null
}

/** How long to keep an unresponsive session that required a prompt, in case it recovers. */
const silentMs = 5 * 60_000
const answerMs = 3000

/** Reference counted: the session closes when the last reference is released. */
export class SshSession {
  readonly client: HopClient
  readonly before: SshSession | null
  readonly carrier: Carrier
  readonly hostKey: HostKey | null
  /** Set if the login required a prompt. Other connections with the same login then reuse this session. */
  isShared = false
  /** Whether socket forwarding works. If so, Docker requests do not count against sshd's MaxSessions. */
  forwardsSockets = false
  readonly #listeners = new Set<() => void>()
  readonly #forgetBefore: () => void
  #uses = 1
  #isOver = false
  #silence: NodeJS.Timeout | null = null

  constructor({ client, before, carrier, hostKey }: SessionParts) {
    this.client = client
    this.before = before
    this.carrier = carrier
    this.hostKey = hostKey
    const lost = (): void => {
      if (this.#isOver) return
      this.#isOver = true
      this.#tellEnd()
      if (this.#uses === 0) this.before?.leave(true)
    }
    client.onEnd(lost)
    this.#forgetBefore = before?.onEnd(lost) ?? (() => {})
  }

  /** Whether reconnecting to this host or one of its jump hosts would prompt the user again. */
  get costsAnswer(): boolean {
    return this.isShared || (this.before?.costsAnswer ?? false)
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** The listener is called when this session or a jump host's session ends. Returns an unsubscribe function. */
  onEnd(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Adds a reference. Returns false if the session is closed. */
  join(): boolean {
    if (this.#isOver) return false
    if (this.#silence) clearTimeout(this.#silence)
    this.#silence = null
    this.#uses += 1
    return true
  }

  /** @param isSilent the peer is not responding, so no disconnect message is sent */
  leave(isSilent = false): void {
    this.#uses -= 1
    if (this.#uses > 0) return
    if (this.#isOver) this.before?.leave(isSilent)
    else if (isSilent && this.isShared) this.#silence = setTimeout(() => this.#end(true), silentMs).unref()
    else this.#end(isSilent)
  }

  async answers(): Promise<boolean> {
    if (this.#isOver) return false
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), answerMs)
      try {
        this.client.ping(() => {
          clearTimeout(timer)
          resolve(!this.#isOver)
        })
      } catch {
        resolve(false) // The session is closing.
      }
    })
  }

  #end(isSilent: boolean): void {
    this.#isOver = true
    if (isSilent) this.client.destroy()
    else this.client.end()
    this.#tellEnd()
    if (this.before) return this.before.leave(isSilent)
    if (isSilent) return void this.carrier.destroy()
    // A dead peer never acknowledges the disconnect, so destroy the socket after a short delay.
    const cut = setTimeout(() => this.carrier.destroy(), 200)
    this.carrier.once('close', () => clearTimeout(cut))
  }

  #tellEnd(): void {
    if (this.#silence) clearTimeout(this.#silence)
    this.#forgetBefore()
    for (const listener of this.#listeners) listener()
  }
}
