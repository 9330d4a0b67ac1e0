// Detects a response that is byte-identical to the previous one, which is common on an idle cluster. Comparing
// is about 100 times faster than parsing.

export class ResponseComparer {
  readonly #previous: Buffer
  /** The number of leading bytes that match the previous response. */
  #matchedBytes = 0
  /** All chunks of this response, or null while it still matches the previous one. */
  #chunks: Buffer[] | null = null

  /** @param previous the complete previous response, or an empty buffer */
  constructor(previous: Buffer) {
    this.#previous = previous
  }

  /**
   * Returns the chunks that need parsing. The list is empty as long as the response matches the previous one.
   */
  add(chunk: Buffer): readonly Buffer[] {
    if (this.#chunks !== null) {
      this.#chunks.push(chunk)
      return [chunk]
    }
    if (this.#previous.subarray(this.#matchedBytes, this.#matchedBytes + chunk.length).equals(chunk)) {
      this.#matchedBytes += chunk.length
      return []
    }
    return this.#markChanged(chunk)
  }

  /**
   * Call when the response has ended. Returns any bytes that still need parsing. There are such bytes only if
   * the response is a prefix of the previous one, because `add` then never saw a difference.
   */
  end(): readonly Buffer[] {
    return this.#chunks !== null || this.isSame ? [] : this.#markChanged()
  }

  get isSame(): boolean {
    return this.#chunks === null && this.#matchedBytes === this.#previous.length
  }

  /** The complete response, for comparison with the next one. */
  get body(): Buffer {
    return this.#chunks === null ? this.#previous : Buffer.concat(this.#chunks)
  }

  #markChanged(...more: readonly Buffer[]): readonly Buffer[] {
    this.#chunks = [this.#previous.subarray(0, this.#matchedBytes), ...more]
    return [...this.#chunks]
  }
}
