// A transport carries frames between the UI and the backend without interpreting them. There are
// implementations for Electron IPC and WebSocket, and an in-memory implementation for tests.

/** A bidirectional channel for text frames. Frames arrive complete, in order and at most once. */
export interface RpcTransport {
  /** If the transport is closed, the frame is silently dropped. Use `onClose` to detect this. */
  send(frame: string): void
  /** Returns an unsubscribe function. */
  onMessage(listener: (frame: string) => void): () => void
  /**
   * Calls the listener once when the transport closes, or right away if it is already closed. Returns an
   * unsubscribe function.
   */
  onClose(listener: (reason: string) => void): () => void
  /** Safe to call more than once. */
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
