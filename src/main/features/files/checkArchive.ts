// Docker's archive API reads as root. On a share with root_squash, it sends a folder that it cannot open as empty,
// and ends the archive at a file that it cannot open. It reports neither.
import { once } from 'node:events'
import { posix } from 'node:path'
import { extract, type Header } from 'tar-stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { statPath } from '#core/containers/statPath.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { isNodeUnreachable } from '#core/jobs/retryPolicy.ts'
import type { FileContainer } from './runFileScript.ts'

const containerRecord = z.object({ Mounts: list(z.object({ Type: text, Destination: text })) })

interface Options {
  readonly container: FileContainer
  readonly folder: string
  /** True if a script has shown that root can read the folder's NFS mounts. */
  readonly isReadable: boolean
}

/** Yields Docker's archive of a folder unchanged, and throws at its end if it is incomplete. */
export async function* checkArchive(
  archive: AsyncIterable<Uint8Array>,
  { container, folder, isReadable }: Options,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const incompleteError = (path: string) =>
    new AppError(
      'engine.invalid',
      `The download is incomplete, because Docker could not read all files in ${container.name}.`,
      {
        hint: `${path} has changed, or root cannot read it. If it is on a share, download it from its volume or host folder, or export the share with no_root_squash.`,
      },
    )
  const emptyPrivateFolders = new Map<string, Header>()
  let lastPath = ''
  const tar = extract()
  tar.on('entry', (header, entry, next) => {
    lastPath = posix.resolve(posix.dirname(folder), header.name)
    emptyPrivateFolders.delete(posix.dirname(lastPath))
    if (header.type === 'directory' && (header.mode & 0o5) !== 0o5) emptyPrivateFolders.set(lastPath, header)
    entry
      .on('end', next)
      .on('error', () => {})
      .resume()
  })
  const isWhole = once(tar, 'finish').then(
    () => true,
    () => false,
  )
  try {
    for await (const chunk of archive) {
      if (!tar.destroyed && !tar.write(chunk)) await once(tar, 'drain', { signal }).catch(() => {})
      yield chunk
    }
    tar.end(undefined)
    // If root cannot open the folder itself, the archive has no entries.
    if (!(await isWhole) || lastPath === '') throw incompleteError(lastPath || folder)
  } finally {
    tar.destroy()
  }
  if (emptyPrivateFolders.size === 0) return
  const { engine, id, name: about } = container
  const { Mounts } = parseRecord(
    containerRecord,
    await inspectContainer(engine, id, signal, { about }),
    about,
  )
  // Within a mount, root has the same access to all folders with the same owner and mode.
  const checked = new Set<string>()
  for (const [path, { uid, gid, mode }] of emptyPrivateFolders) {
    const mounts = Mounts.filter(({ Type, Destination }) => Type !== 'tmpfs' && isInFolder(path, Destination))
    const key = JSON.stringify([mounts, uid, gid, mode])
    if (mounts.length === 0 || checked.has(key)) continue
    checked.add(key)
    // The probe proves nothing about a folder that others may enter but not list.
    if ((mode & 0o1) === 0 ? await wasSkipped(container, path, signal) : !isReadable)
      throw incompleteError(path)
  }
}

async function wasSkipped(container: FileContainer, path: string, signal: AbortSignal): Promise<boolean> {
  try {
    await statPath(container, `${path}/.swarmdeck-probe`, signal)
    return false
  } catch (error) {
    if (signal.aborted || isNodeUnreachable(error)) throw error
    return !isNotFound(error)
  }
}
