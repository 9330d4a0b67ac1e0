// Holds data that the client has sent and Docker has not consumed yet.
import type { AppError } from '#shared/errors.ts'

/** If the buffer holds more than this, the client's writes wait until Docker has consumed some data. */
const MAX_BUFFERED_BYTES = 2 * 2 ** 20

export class UploadBuffer {
  #chunks: Uint8Array[] = []
  #length = 0
  #error: AppError | null = null
  #wake = (): void => {}
  #blockedWriters: Array<() => void> = []

  /** Resolves when the buffer can accept more data. */
  async push(bytes: Uint8Array): Promise<void> {
    if (this.#error !== null) throw this.#error
    this.#chunks.push(bytes)
    this.#length += bytes.length
    this.#wake()
    if (this.#length > MAX_BUFFERED_BYTES)
      await new Promise<void>((resolve) => this.#blockedWriters.push(resolve))
    if (this.#error !== null) throw this.#error
  }

  end(error: AppError): void {
    this.#error = error
    this.#wake()
    this.#release()
  }

  async *take(size: number): AsyncGenerator<Uint8Array> {
    let remaining = size
    while (remaining > 0) {
      const first = this.#chunks.shift()
      if (first === undefined) {
        if (this.#error !== null) throw this.#error
        await new Promise<void>((resolve) => (this.#wake = resolve))
        continue
      }
      const chunk = first.subarray(0, remaining)
      if (chunk.length < first.length) this.#chunks.unshift(first.subarray(chunk.length))
      remaining -= chunk.length
      this.#length -= chunk.length
      if (this.#length <= MAX_BUFFERED_BYTES) this.#release()
      yield chunk
    }
  }

  #release(): void {
    const waiting = this.#blockedWriters
    this.#blockedWriters = []
    for (const resume of waiting) resume()
  }
}
