// A tar archive, written while its files are read.
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { pack, type Pack } from 'tar-stream'

export interface TarEntry {
  /** With / between its parts, relative, without `..`. */
  readonly path: string
  /** Permission bits, as in 0o644. */
  readonly mode: number
  /** Left out: root, and the beginning of 1970. */
  readonly owner?: { readonly uid: number; readonly gid: number }
  readonly mtime?: Date
  readonly content:
    | { readonly kind: 'file'; readonly size: number; read(): AsyncIterable<Uint8Array> }
    | { readonly kind: 'folder' }
    | { readonly kind: 'link'; readonly target: string }
}

/** The archive's bytes. Throws where a file turns out to be of another size than its entry says. */
export async function* tarOf(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
): AsyncGenerator<Uint8Array> {
  const archive = pack()
  fill(archive, entries).then(
    () => archive.finalize(),
    (error: unknown) => archive.destroy(error instanceof Error ? error : new Error(String(error))),
  )
  for await (const piece of archive) if (piece instanceof Uint8Array) yield piece
}

async function fill(archive: Pack, entries: AsyncIterable<TarEntry> | Iterable<TarEntry>): Promise<void> {
  // The same files make the same archive.
  for await (const { path, mode, owner, mtime = new Date(0), content } of entries) {
    const common = { name: path, mode, mtime, ...owner }
    if (content.kind === 'folder') archive.entry({ ...common, type: 'directory' })
    else if (content.kind === 'link') archive.entry({ ...common, type: 'symlink', linkname: content.target })
    else {
      const file = archive.entry({ ...common, size: content.size })
      await pipeline(Readable.from(asLong(path, content)), file)
    }
  }
}

async function* asLong(
  path: string,
  file: { readonly size: number; read(): AsyncIterable<Uint8Array> },
): AsyncGenerator<Uint8Array> {
  let length = 0
  for await (const piece of file.read()) {
    length += piece.length
    if (length <= file.size) yield piece
  }
  if (length !== file.size)
    throw new Error(`${path} changed while it was read: ${length} of ${file.size} bytes`)
}

/** A file whose content is in memory. */
export function memoryFile(path: string, content: Uint8Array, mode = 0o644): TarEntry {
  return {
    path,
    mode,
    content: {
      kind: 'file',
      size: content.length,
      read: async function* () {
        if (content.length > 0) yield content
      },
    },
  }
}
