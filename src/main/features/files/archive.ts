// Reads container files through Docker's archive API, which needs no shell and works on stopped containers.
import type { IncomingMessage } from 'node:http'
import { extract, type Header } from 'tar-stream'
import { AppError } from '#shared/errors.ts'
import { joinPath } from '#shared/model/containers/containerFile.ts'
import { readContainerArchive } from '#core/docker/api/containers.ts'
import type { TaskContainer } from '../tasks/index.ts'
import type { ListedFile, Listing } from './listFolder.ts'
import { statPath } from '#core/containers/statPath.ts'

export const readArchive = (
  { engine, id, name }: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<IncomingMessage> => readContainerArchive(engine, id, signal, { path, about: `${path} in ${name}` })

/**
 * To list a folder, Docker sends an archive of everything in it, including subfolders. Reading stops at these
 * size and time limits.
 */
const MAX_ARCHIVE_BYTES = 256 * 2 ** 20
const LIST_TIMEOUT_MS = 20_000

export async function listArchive(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<Omit<Listing, 'hasShell'>> {
  const { kind, path: resolvedPath } = await statPath(container, path, signal)
  if (kind !== 'folder') throw new AppError('engine.invalid', `${path} in ${container.name} is not a folder.`)
  const archive = await readArchive(container, resolvedPath, signal)
  const tar = extract()
  const deadline = Date.now() + LIST_TIMEOUT_MS
  let bytesRead = 0
  archive.on('data', (chunk: Buffer) => (bytesRead += chunk.length))
  archive.on('error', (error) => tar.destroy(error))
  archive.pipe(tar)
  const files = new Map<string, ListedFile>()
  let self: ListedFile | null = null
  let isTruncated = false
  for await (const entry of tar) {
    const segments = entry.header.name.split('/').filter((part) => part !== '' && part !== '.')
    // Docker prefixes each entry with the name of the listed folder, unless that folder is `/`.
    const relative = resolvedPath === '/' ? segments : segments.slice(1)
    const [name, ...nestedSegments] = relative
    if (name === undefined) self = toListedFile('.', entry.header)
    else if (nestedSegments.length === 0) files.set(name, toListedFile(name, entry.header))
    entry.resume()
    if (bytesRead > MAX_ARCHIVE_BYTES || Date.now() > deadline) {
      isTruncated = true
      break
    }
  }
  archive.destroy()
  return {
    files: await resolveLinks(container, path, [...files.values()], signal),
    self,
    missing: isTruncated
      ? 'This folder is too large to list completely. Enter the path of a subfolder instead. The container has no shell, so Swarmdeck can list files only by downloading them.'
      : null,
  }
}

/**
 * The maximum number of symlinks to resolve. Further symlinks are assumed to point to files, which is usually
 * true in folders such as /bin.
 */
const MAX_RESOLVED_LINKS = 200
const LINK_CONCURRENCY = 5

/** Checks which symlinks point to a folder, because the archive does not give the type of a symlink's target. */
async function resolveLinks(
  container: TaskContainer,
  folder: string,
  files: readonly ListedFile[],
  signal: AbortSignal,
): Promise<ListedFile[]> {
  const links = files.filter(({ kind }) => kind === 'link').slice(0, MAX_RESOLVED_LINKS)
  const pointsToFolder = new Map<string, boolean>()
  const resolveRemainingLinks = async (): Promise<void> => {
    for (let link = links.pop(); link !== undefined; link = links.pop()) {
      const stat = await statPath(container, joinPath(folder, link.name), signal).catch(() => null)
      pointsToFolder.set(link.name, stat?.kind === 'folder')
    }
  }
  await Promise.all(Array.from({ length: LINK_CONCURRENCY }, resolveRemainingLinks))
  return files.map((file) => ({ ...file, opens: pointsToFolder.get(file.name) ?? file.opens }))
}

const kinds: Partial<Record<Header['type'], ListedFile['kind']>> = {
  file: 'file',
  link: 'file',
  'contiguous-file': 'file',
  directory: 'folder',
  symlink: 'link',
}

function toListedFile(name: string, header: Header): ListedFile {
  const { type, size, mtime, mode, uid, gid, uname, gname, linkname } = header
  const kind = kinds[type] ?? 'other'
  return {
    name,
    kind,
    bytes: size,
    modifiedAt: mtime.toISOString(),
    mode: mode & 0o7777,
    uid,
    gid,
    owner: `${uname || uid}:${gname || gid}`,
    target: kind === 'link' ? linkname : null,
    opens: kind === 'folder',
  }
}
