import type { DownloadItem } from '#shared/model/containers/download.ts'

/** A piece is 256 KiB after base64 encoding. */
const PIECE_BYTES = 192 * 1024

/**
 * Regroups a stream into fixed-size pieces to avoid sending many small messages. The last piece is held back until
 * `source` has ended, so a client never receives a whole file whose source then fails.
 */
export async function* toPieces(source: AsyncIterable<Uint8Array>): AsyncGenerator<DownloadItem> {
  let buffered: Uint8Array[] = []
  let length = 0
  for await (const chunk of source) {
    buffered.push(chunk)
    length += chunk.length
    if (length <= PIECE_BYTES) continue
    let rest = Buffer.concat(buffered)
    for (; rest.length > PIECE_BYTES; rest = rest.subarray(PIECE_BYTES))
      yield { kind: 'piece', base64: rest.toString('base64', 0, PIECE_BYTES) }
    buffered = [rest]
    length = rest.length
  }
  if (length > 0) yield { kind: 'piece', base64: Buffer.concat(buffered).toString('base64') }
}
