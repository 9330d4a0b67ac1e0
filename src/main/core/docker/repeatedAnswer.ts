// An engine where nothing happens gives the same answer again and again, byte by byte. Comparing it takes a hundredth of the time
// that parsing it would.

export class RepeatedAnswer {
  readonly #before: Buffer
  /** So many bytes are those of the answer before. */
  #same = 0
  /** Of this answer, from its beginning on; null while it only repeats the one before. */
  #pieces: Buffer[] | null = null

  /** @param before the whole latest answer; empty where there was none */
  constructor(before: Buffer) {
    this.#before = before
  }

  /** Takes the next piece, and gives what is to be read now: nothing for as long as it is the same. */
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

  /** What is still to be read once the answer is complete: it may have ended earlier than the one before. */
  end(): readonly Buffer[] {
    return this.#pieces !== null || this.isSame ? [] : this.#differs()
  }

  get isSame(): boolean {
    return this.#pieces === null && this.#same === this.#before.length
  }

  /** For the next one to be compared with. */
  get whole(): Buffer {
    return this.#pieces === null ? this.#before : Buffer.concat(this.#pieces)
  }

  #differs(...more: readonly Buffer[]): readonly Buffer[] {
    this.#pieces = [this.#before.subarray(0, this.#same), ...more]
    return [...this.#pieces]
  }
}
