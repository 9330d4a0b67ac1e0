// One login at an SSH server, which carries every way that leads through it.
import type net from 'node:net'
import type { HopClient } from './hopClient.ts'
import type { HostKey } from './hostKeys.ts'
import type { PipeChannel } from './pipeChannel.ts'

/** The TCP connection, or the ProxyCommand, that carries the first login of a way. */
export type Carrier = net.Socket | PipeChannel

interface SessionParts {
  readonly client: HopClient
  /** The login at the jump host before it, one use of which passes to this session; null for the first. */
  readonly before: SshSession | null
  readonly carrier: Carrier
  readonly hostKey: HostKey | null
}

/** After a silence, a session that cost the user an answer is kept for so long: it may speak again. Milliseconds. */
const silentMs = 5 * 60_000
/** A session answers by then; milliseconds. */
const answerMs = 3000

/** Ends when its last user leaves. */
export class SshSession {
  readonly client: HopClient
  readonly before: SshSession | null
  readonly carrier: Carrier
  readonly hostKey: HostKey | null
  /** The user answered a question for it: whoever wants the same login uses this one. */
  isShared = false
  /** Whether sockets there were forwarded: requests to the engine then take none of sshd's sessions. */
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

  /** Another login there, or at a jump host before it, would ask the user again. */
  get costsAnswer(): boolean {
    return this.isShared || (this.before?.costsAnswer ?? false)
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Calls when it, or one that it goes through, has ended. Returns the unsubscribe. */
  onEnd(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** One more user; false where it has ended. */
  join(): boolean {
    if (this.#isOver) return false
    if (this.#silence) clearTimeout(this.#silence)
    this.#silence = null
    this.#uses += 1
    return true
  }

  /** @param isSilent nothing is heard from there: no goodbye is said */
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
        resolve(false) // it is just ending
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
    // A dead peer never answers the goodbye: what is still open a moment later is cut.
    const cut = setTimeout(() => this.carrier.destroy(), 200)
    this.carrier.once('close', () => clearTimeout(cut))
  }

  #tellEnd(): void {
    if (this.#silence) clearTimeout(this.#silence)
    this.#forgetBefore()
    for (const listener of this.#listeners) listener()
  }
}
