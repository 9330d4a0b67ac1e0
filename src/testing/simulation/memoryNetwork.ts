// In-memory connections that an outage can stall, reset or leave silently dead.
import { Duplex } from 'node:stream'

/** Stands for TCP's or SSH's keepalive, which eventually closes a dead connection. */
const KEEPALIVE_TIMEOUT_MS = 60_000

export const createSocketError = (code: string): Error => Object.assign(new Error(code), { code })

class MemorySocket extends Duplex {
  bytesRead = 0
  /** The data that has not reached the peer yet. Null closes the connection. */
  readonly unsent: Array<Buffer | null> = []

  override _read(): void {}

  override _write(chunk: Buffer | null, _encoding: string, done: () => void): void {
    this.unsent.push(chunk)
    process.nextTick(() => this.emit('written'))
    done()
  }

  override _final(done: () => void): void {
    this._write(null, '', done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this._final(() => done(error))
  }

  deliverTo(peer: MemorySocket): void {
    for (const chunk of this.unsent.splice(0)) {
      peer.bytesRead += chunk?.length ?? 0
      peer.push(chunk)
    }
  }

  setNoDelay(): this {
    return this
  }
  setKeepAlive(): void {}
  setTimeout(): void {}
  ref(): void {}
  unref(): void {}
}

export class MemoryConnection {
  readonly client = new MemorySocket({ allowHalfOpen: false })
  readonly server = new MemorySocket({ allowHalfOpen: false })
  readonly #isReachable: () => boolean
  #isDead = false
  #silentMs = 0

  constructor(isReachable: () => boolean) {
    this.#isReachable = isReachable
    for (const socket of [this.client, this.server]) socket.on('written', () => this.advance(0))
  }

  advance(ms: number): void {
    if (this.#isDead || !this.#isReachable()) {
      this.#silentMs += ms
      if (this.#silentMs >= KEEPALIVE_TIMEOUT_MS) this.reset('ETIMEDOUT')
      return
    }
    this.#silentMs = 0
    this.client.deliverTo(this.server)
    this.server.deliverTo(this.client)
  }

  /** Closes the server's end without notifying the client. */
  drop(): void {
    this.#isDead = true
    this.server.destroy()
  }

  reset(code = 'ECONNRESET'): void {
    this.drop()
    this.client.destroy(createSocketError(code))
  }
}
