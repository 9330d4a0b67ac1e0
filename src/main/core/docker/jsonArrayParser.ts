// Parses a JSON array chunk by chunk, so that a list of many megabytes is never held in memory at once.

const [QUOTE, BACKSLASH, COMMA] = [0x22, 0x5c, 0x2c]
const [OPEN_ARRAY, OPEN_OBJECT, CLOSE_ARRAY, CLOSE_OBJECT] = [0x5b, 0x7b, 0x5d, 0x7d]

export class JsonArrayParser {
  /** Unparsed bytes. If the input is not an array, the whole input is buffered here. */
  #rest: Buffer[] = []
  #depth = 0
  #inString = false
  #escaped = false

  /**
   * Returns the array items that are complete after this chunk. Throws a SyntaxError if an item is not valid
   * JSON.
   */
  add(chunk: Buffer): unknown[] {
    const end = this.#findLastSeparator(chunk)
    if (end < 0) {
      this.#rest.push(chunk)
      return []
    }
    const items = parseItems(Buffer.concat([...this.#rest, chunk.subarray(0, end)]).toString('utf8'))
    // Keep the comma at the start of the remainder. `parseItems` expects a leading `[` or `,` and drops it.
    this.#rest = [chunk.subarray(end)]
    return items
  }

  /**
   * Returns the remaining items, or the whole value if it is not an array. Throws a SyntaxError for invalid
   * JSON.
   */
  end(): unknown {
    const text = Buffer.concat(this.#rest).toString('utf8')
    const value: unknown = JSON.parse(text.startsWith(',') ? `[${text.slice(1)}` : text)
    return value
  }

  /** Returns the index of the last comma between two top-level items, or -1. */
  #findLastSeparator(chunk: Buffer): number {
    let end = -1
    let [depth, inString, escaped] = [this.#depth, this.#inString, this.#escaped]
    for (let index = 0; index < chunk.length; index += 1) {
      const byte = chunk[index]
      if (inString) {
        if (escaped) escaped = false
        else if (byte === BACKSLASH) escaped = true
        else if (byte === QUOTE) inString = false
      } else if (byte === QUOTE) inString = true
      else if (byte === COMMA) {
        if (depth === 1) end = index
      } else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth += 1
      else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) depth -= 1
    }
    this.#depth = depth
    this.#inString = inString
    this.#escaped = escaped
    return end
  }
}

function parseItems(text: string): unknown[] {
  const items: unknown = JSON.parse(`[${text.trimStart().slice(1)}]`)
  return Array.isArray(items) ? items : []
}
