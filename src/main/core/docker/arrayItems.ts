// Parses a JSON array chunk by chunk, so that a list of many megabytes is never held in memory at once.

const [quote, backslash, comma] = [0x22, 0x5c, 0x2c]
const [openArray, openObject, closeArray, closeObject] = [0x5b, 0x7b, 0x5d, 0x7d]

export class ArrayItems {
  /** Bytes not yet returned. If the input is not an array, this ends up holding all of it. */
  #rest: Buffer[] = []
  #depth = 0
  #inText = false
  #escaped = false

  /** Returns the items that this chunk completes. @throws SyntaxError if they are not valid JSON */
  add(piece: Buffer): unknown[] {
    const end = this.#lastEnd(piece)
    if (end < 0) {
      this.#rest.push(piece)
      return []
    }
    const items = parseItems(Buffer.concat([...this.#rest, piece.subarray(0, end)]).toString('utf8'))
    // Keep the comma: it takes the place of the opening bracket in the next parse.
    this.#rest = [piece.subarray(end)]
    return items
  }

  /** Returns the remaining items, or the whole value if it is not an array. @throws SyntaxError */
  end(): unknown {
    const text = Buffer.concat(this.#rest).toString('utf8')
    const value: unknown = JSON.parse(text.startsWith(',') ? `[${text.slice(1)}` : text)
    return value
  }

  /** Returns the index of the last comma between two top-level items, or -1. */
  #lastEnd(piece: Buffer): number {
    let end = -1
    let [depth, inText, escaped] = [this.#depth, this.#inText, this.#escaped]
    for (let at = 0; at < piece.length; at += 1) {
      const byte = piece[at]
      if (inText) {
        if (escaped) escaped = false
        else if (byte === backslash) escaped = true
        else if (byte === quote) inText = false
      } else if (byte === quote) inText = true
      else if (byte === comma) {
        if (depth === 1) end = at
      } else if (byte === openArray || byte === openObject) depth += 1
      else if (byte === closeArray || byte === closeObject) depth -= 1
    }
    this.#depth = depth
    this.#inText = inText
    this.#escaped = escaped
    return end
  }
}

function parseItems(text: string): unknown[] {
  const items: unknown = JSON.parse(`[${text.trimStart().slice(1)}]`)
  return Array.isArray(items) ? items : []
}
