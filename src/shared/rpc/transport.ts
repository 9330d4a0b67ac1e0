// Carries opaque frames between a page and the backend over IPC, a WebSocket, or memory in tests.

/** A bidirectional channel for text frames. Frames arrive complete, in order and at most once. */
export interface RpcTransport {
  /** A closed transport drops the frame. The sender is notified through `onClose`. */
  send(frame: string): void
  /** Returns an unsubscribe function. */
  onMessage(listener: (frame: string) => void): () => void
  /** Calls the listener once with the reason, even if already closed. Returns an unsubscribe function. */
  onClose(listener: (reason: string) => void): () => void
  /** Idempotent. */
  close(reason?: string): void
}

/** Listener management shared by all transport implementations. */
export class TransportListeners {
  readonly #message = new Set<(frame: string) => void>()
  readonly #close = new Set<(reason: string) => void>()
  #closed: string | null = null

  get closed(): boolean {
    return this.#closed !== null
  }

  onMessage(listener: (frame: string) => void): () => void {
    this.#message.add(listener)
    return () => this.#message.delete(listener)
  }

  onClose(listener: (reason: string) => void): () => void {
    const reason = this.#closed
    if (reason === null) this.#close.add(listener)
    else queueMicrotask(() => listener(reason))
    return () => this.#close.delete(listener)
  }

  emitMessage(frame: string): void {
    if (this.closed) return
    for (const listener of this.#message) listener(frame)
  }

  emitClose(reason: string): void {
    if (this.closed) return
    this.#closed = reason
    const listeners = [...this.#close]
    this.#close.clear()
    this.#message.clear()
    for (const listener of listeners) listener(reason)
  }
}
