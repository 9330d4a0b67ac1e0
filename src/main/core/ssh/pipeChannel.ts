// Adapts a local process or socket to the SSH channel interface.
import { Duplex, PassThrough, type Readable, type Writable } from 'node:stream'
import type { Channel } from './hopClient.ts'

export class PipeChannel extends Duplex implements Channel {
  readonly stderr: Readable
  readonly type: string
  bytesRead = 0
  readonly #readable: Readable
  readonly #writable: Writable
  readonly #end: () => void
  #onDestroy: () => void = () => {}

  /**
   * @param pipe.ended resolves to the exit code of a process, or undefined for a socket
   * @param pipe.end stops the process or closes the socket
   */
  constructor(pipe: {
    readonly readable: Readable
    readonly writable: Writable
    readonly stderr?: Readable
    readonly type?: string
    readonly ended: Promise<number | null | undefined>
    readonly end: () => void
  }) {
    super({ allowHalfOpen: true, emitClose: false })
    this.#readable = pipe.readable
    this.#writable = pipe.writable
    this.#end = pipe.end
    this.stderr = pipe.stderr ?? new PassThrough().end()
    this.type = pipe.type ?? 'pipe'
    pipe.readable.on('data', (chunk: Buffer) => {
      this.bytesRead += chunk.length
      if (!this.push(chunk)) pipe.readable.pause()
    })
    pipe.readable.once('close', () => this.push(null))
    // Failures are reported through `ended`.
    pipe.readable.on('error', () => {})
    pipe.writable.on('error', () => {})
    void this.#closeAfter(pipe.ended)
  }

  async #closeAfter(ended: Promise<number | null | undefined>): Promise<void> {
    const status = await ended
    if (status !== undefined) this.emit('exit', status)
    // Let the remaining output be read before closing.
    if (!this.destroyed && !this.readableEnded)
      await new Promise<void>((resolve) => {
        this.#onDestroy = resolve
        this.once('end', resolve)
      })
    this.destroy()
    this.emit('close', status)
  }

  close(): void {
    this.#end()
  }

  /** Signals cannot be forwarded, so any signal stops the process. */
  signal(): void {
    this.#end()
  }

  override _read(): void {
    this.#readable.resume()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#writable.writable) this.#writable.write(chunk, () => done())
    else done()
  }

  override _final(done: () => void): void {
    this.#writable.end(() => done())
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#end()
    this.#onDestroy()
    done(error)
  }
}
