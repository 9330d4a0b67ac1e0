// Splits a Docker log response into frames. Frames have an 8-byte header (stream, 0, 0, 0, length), but
// containers with a TTY send raw lines instead.
// The first byte identifies the format. A frame starts with a byte from 0 to 3. A raw line starts with an
// ASCII digit, because logs are always requested with timestamps. This works even if the service's TTY
// setting changed after the task started.

export interface Frame {
  /** `system` frames are messages from Docker itself. */
  readonly source: 'stdout' | 'stderr' | 'system'
  readonly payload: Buffer
}

/** Accepts chunks split at any byte and returns complete frames. A truncated final frame is dropped. */
export class FrameReader {
  #rest: Buffer = Buffer.alloc(0)
  #isRaw: boolean | null = null

  push(chunk: Uint8Array): Frame[] {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    this.#rest = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    const [first] = this.#rest
    if (first === undefined) return []
    this.#isRaw ??= first > 3
    return this.#isRaw ? this.#readRawLines() : this.#readFrames()
  }

  /** Call at the end of the response. Returns the last line of TTY output if it has no trailing line break. */
  end(): Frame[] {
    const rest = this.#rest
    this.#rest = Buffer.alloc(0)
    return this.#isRaw === true && rest.length > 0 ? [{ source: 'stdout', payload: rest }] : []
  }

  #readFrames(): Frame[] {
    const frames: Frame[] = []
    let at = 0
    while (this.#rest.length - at >= 8) {
      const length = this.#rest.readUInt32BE(at + 4)
      if (this.#rest.length - at - 8 < length) break
      const payload = this.#rest.subarray(at + 8, at + 8 + length)
      frames.push({ source: sourceOf(this.#rest[at]), payload })
      at += 8 + length
    }
    this.#rest = this.#rest.subarray(at)
    return frames
  }

  #readRawLines(): Frame[] {
    const frames: Frame[] = []
    let from = 0
    for (let end = this.#rest.indexOf(0x0a); end >= 0; end = this.#rest.indexOf(0x0a, from)) {
      const text = this.#rest[end - 1] === 0x0d ? end - 1 : end
      const payload = Buffer.concat([this.#rest.subarray(from, Math.max(from, text)), Buffer.from('\n')])
      frames.push({ source: 'stdout', payload })
      from = end + 1
    }
    this.#rest = this.#rest.subarray(from)
    return frames
  }
}

function sourceOf(header: number | undefined): Frame['source'] {
  if (header === 2) return 'stderr'
  return header === 3 ? 'system' : 'stdout'
}
