// Streams the entries of a tar archive and reads the text of selected small files.
import { Readable } from 'node:stream'
import { text as textOf } from 'node:stream/consumers'
import { extract } from 'tar-stream'

export interface TarEntry {
  readonly path: string
  readonly size: number
  /** Seconds since the epoch. */
  readonly modifiedAt: number
  /** The file's contents. Null if the caller did not request the file or it exceeds `MAX_TEXT_BYTES`. */
  readonly text: string | null
}

const MAX_TEXT_BYTES = 256 * 1024

/** Throws if the archive is invalid or truncated. */
export async function* tarEntries(
  source: AsyncIterable<Uint8Array>,
  pathsToRead: ReadonlySet<string>,
): AsyncGenerator<TarEntry> {
  const archive = extract()
  const bytes = Readable.from(source, { objectMode: false })
  bytes.once('error', (error) => archive.destroy(error))
  bytes.pipe(archive)
  for await (const entry of archive) {
    const { name: path, mtime, size } = entry.header
    const text = pathsToRead.has(path) && size <= MAX_TEXT_BYTES ? await textOf(entry) : null
    entry.resume()
    yield { path, size, modifiedAt: Math.floor((mtime?.getTime() ?? 0) / 1000), text }
  }
}
