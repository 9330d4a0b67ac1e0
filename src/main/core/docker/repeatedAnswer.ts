// Detects a response that is byte-identical to the previous one, which is common on an idle cluster. Comparing
// is about 100 times faster than parsing.

export class RepeatedAnswer {
  readonly #before: Buffer
  /** The number of leading bytes that match the previous response. */
  #same = 0
  /** All chunks of this response, or null while it still matches the previous one. */
  #pieces: Buffer[] | null = null

  /** @param previous the complete previous response, or an empty buffer */
  constructor(before: Buffer) {
    this.#before = before
  }

  /** Returns the chunks that need parsing: an empty list while the response matches. */
  add(piece: Buffer): readonly Buffer[] {
    if (this.#pieces !== null) {
      this.#pieces.push(piece)
      return [piece]
    }
    if (this.#before.subarray(this.#same, this.#same + piece.length).equals(piece)) {
      this.#same += piece.length
      return []
    }
    return this.#differs(piece)
  }

  /** Returns the withheld bytes if the response ended as a shorter prefix of the previous one. */
  end(): readonly Buffer[] {
    return this.#pieces !== null || this.isSame ? [] : this.#differs()
  }

  get isSame(): boolean {
    return this.#pieces === null && this.#same === this.#before.length
  }

  /** The complete response, for comparison with the next one. */
  get whole(): Buffer {
    return this.#pieces === null ? this.#before : Buffer.concat(this.#pieces)
  }

  #differs(...more: readonly Buffer[]): readonly Buffer[] {
    this.#pieces = [this.#before.subarray(0, this.#same), ...more]
    return [...this.#pieces]
  }
}
