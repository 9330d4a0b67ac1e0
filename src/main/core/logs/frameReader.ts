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
  #buffered: Buffer = Buffer.alloc(0)
  #isRaw: boolean | null = null

  push(chunk: Uint8Array): Frame[] {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
    this.#buffered = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes])
    const [first] = this.#buffered
    if (first === undefined) return []
    this.#isRaw ??= first > 3
    return this.#isRaw ? this.#readRawLines() : this.#readFrames()
  }

  /** Call at the end of the response. Returns the last line of TTY output if it has no trailing line break. */
  end(): Frame[] {
    const rest = this.#buffered
    this.#buffered = Buffer.alloc(0)
    return this.#isRaw === true && rest.length > 0 ? [{ source: 'stdout', payload: rest }] : []
  }

  #readFrames(): Frame[] {
    const frames: Frame[] = []
    let offset = 0
    while (this.#buffered.length - offset >= 8) {
      const length = this.#buffered.readUInt32BE(offset + 4)
      if (this.#buffered.length - offset - 8 < length) break
      const payload = this.#buffered.subarray(offset + 8, offset + 8 + length)
      frames.push({ source: sourceOf(this.#buffered[offset]), payload })
      offset += 8 + length
    }
    this.#buffered = this.#buffered.subarray(offset)
    return frames
  }

  #readRawLines(): Frame[] {
    const frames: Frame[] = []
    let from = 0
    for (let end = this.#buffered.indexOf(0x0a); end >= 0; end = this.#buffered.indexOf(0x0a, from)) {
      const textEnd = this.#buffered[end - 1] === 0x0d ? end - 1 : end
      const payload = Buffer.concat([
        this.#buffered.subarray(from, Math.max(from, textEnd)),
        Buffer.from('\n'),
      ])
      frames.push({ source: 'stdout', payload })
      from = end + 1
    }
    this.#buffered = this.#buffered.subarray(from)
    return frames
  }
}

function sourceOf(header: number | undefined): Frame['source'] {
  if (header === 2) return 'stderr'
  return header === 3 ? 'system' : 'stdout'
}
