// Reads a tar archive as it comes: what is in it, and the text of a few small files.
import { Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { extract } from 'tar-stream'

export interface TarFound {
  readonly path: string
  /** When it was changed last, seconds since 1970. */
  readonly changed: number
  /** Of the files that were asked for; null for all others. */
  readonly text: string | null
}

/** More is none of the files that are read here. */
const mostText = 256 * 1024

/** To the end of the source. Throws where it is no archive, or ends early. */
export async function* tarEntries(
  source: AsyncIterable<Uint8Array>,
  wanted: ReadonlySet<string>,
): AsyncGenerator<TarFound> {
  const archive = extract()
  const bytes = Readable.from(source, { objectMode: false })
  bytes.once('error', (error) => archive.destroy(error))
  bytes.pipe(archive)
  for await (const entry of archive) {
    const { name: path, mtime, size } = entry.header
    const text = wanted.has(path) && size <= mostText ? await textOf(entry) : null
    entry.resume()
    yield { path, changed: Math.floor((mtime?.getTime() ?? 0) / 1000), text }
  }
}
