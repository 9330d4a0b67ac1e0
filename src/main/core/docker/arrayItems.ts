// A JSON array that comes in pieces, cut into its items: of a list of many megabytes, only the present piece is ever held.

const [quote, backslash, comma] = [0x22, 0x5c, 0x2c]
const [openArray, openObject, closeArray, closeObject] = [0x5b, 0x7b, 0x5d, 0x7d]

export class ArrayItems {
  /** What was not given out yet: whole at the end of a text that is no array. */
  #rest: Buffer[] = []
  #depth = 0
  #inText = false
  #escaped = false

  /** The items that are complete with this piece. @throws SyntaxError where they are no JSON */
  add(piece: Buffer): unknown[] {
    const end = this.#lastEnd(piece)
    if (end < 0) {
      this.#rest.push(piece)
      return []
    }
    const items = parseItems(Buffer.concat([...this.#rest, piece.subarray(0, end)]).toString('utf8'))
    // The comma stays, in the place of the bracket that opens the array.
    this.#rest = [piece.subarray(end)]
    return items
  }

  /** What is left: items of an array that ended, or whatever else was sent. @throws SyntaxError */
  end(): unknown {
    const text = Buffer.concat(this.#rest).toString('utf8')
    const value: unknown = JSON.parse(text.startsWith(',') ? `[${text.slice(1)}` : text)
    return value
  }

  /** Where the last comma between two items is; -1 where there is none. */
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
