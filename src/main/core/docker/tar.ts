// Streams a tar archive while its files are being read.
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { pack, type Pack } from 'tar-stream'

export interface TarEntry {
  /** A relative path with forward slashes and no `..`. */
  readonly path: string
  /** Permission bits, for example 0o644. */
  readonly mode: number
  /** `owner` defaults to root and `mtime` to the time at which the archive is created. */
  readonly owner?: { readonly uid: number; readonly gid: number }
  readonly mtime?: Date
  readonly content:
    | { readonly kind: 'file'; readonly size: number; read(): AsyncIterable<Uint8Array> }
    | { readonly kind: 'folder' }
    | { readonly kind: 'link'; readonly target: string }
}

/** Throws if a file's actual size differs from the size in its entry. */
export async function* createTarStream(
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
): AsyncGenerator<Uint8Array> {
  const archive = pack()
  addEntries(archive, entries).then(
    () => archive.finalize(),
    (error: unknown) => archive.destroy(error instanceof Error ? error : new Error(String(error))),
  )
  for await (const chunk of archive) if (chunk instanceof Uint8Array) yield chunk
}

async function addEntries(
  archive: Pack,
  entries: AsyncIterable<TarEntry> | Iterable<TarEntry>,
): Promise<void> {
  const now = new Date()
  for await (const { path, mode, owner, mtime = now, content } of entries) {
    const common = { name: path, mode, mtime, ...owner }
    if (content.kind === 'folder') archive.entry({ ...common, type: 'directory' })
    else if (content.kind === 'link') archive.entry({ ...common, type: 'symlink', linkname: content.target })
    else {
      const file = archive.entry({ ...common, size: content.size })
      await pipeline(Readable.from(readExactSize(path, content)), file)
    }
  }
}

async function* readExactSize(
  path: string,
  file: { readonly size: number; read(): AsyncIterable<Uint8Array> },
): AsyncGenerator<Uint8Array> {
  let length = 0
  for await (const chunk of file.read()) {
    length += chunk.length
    if (length <= file.size) yield chunk
  }
  if (length !== file.size)
    throw new Error(`${path} changed while it was being read: ${length} of ${file.size} bytes`)
}

export function createFileEntry(path: string, content: Uint8Array, mode = 0o644): TarEntry {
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
