// Remembers a checksum of each file in a build context, so that a build gets the same content that its plan has read.
import { crc32 } from 'node:zlib'
import { AppError } from '#shared/errors.ts'
import type { TarEntry } from '#core/docker/tar.ts'

/** Keyed by an entry's `content`, because copies of the entry share that object. */
const checksums = new WeakMap<object, number>()

/** Git and editors keep writing here, so these files do not count as a build's input. */
export const isInGitFolder = (path: string): boolean => /(^|\/)\.git(\/|$)/.test(path)

export const filesChangedError = (): AppError =>
  new AppError('build.failed', 'Its files changed after the plan was made.', {
    hint: 'Try again. If a program keeps writing to the build context, add those files to .dockerignore.',
  })

/** Throws AppError `build.failed` after the last chunk if the file has changed since it was listed or first read. */
export async function* readChecked({ path, content }: TarEntry): AsyncGenerator<Uint8Array> {
  if (content.kind !== 'file') return
  let [checksum, size] = [0, 0]
  try {
    for await (const chunk of content.read()) {
      checksum = crc32(chunk, checksum)
      size += chunk.length
      yield chunk
    }
  } catch (error) {
    const isGone =
      error instanceof Error && 'code' in error && ['ENOENT', 'ELOOP'].includes(String(error.code))
    if (!isGone) throw error
    size = -1
  }
  const isChanged = size !== content.size || (checksums.get(content) ?? checksum) !== checksum
  if (isChanged && !isInGitFolder(path)) throw filesChangedError()
  checksums.set(content, checksum)
}

/** Reads the file only if it has not been read. */
export async function getChecksum(entry: TarEntry): Promise<number> {
  if (entry.content.kind !== 'file' || (entry.mtime && isInGitFolder(entry.path))) return 0
  if (!checksums.has(entry.content)) for await (const _ of readChecked(entry));
  return checksums.get(entry.content) ?? 0
}
