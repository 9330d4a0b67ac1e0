// Reads container files through Docker's archive API, which needs no shell and works on stopped containers.
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { extract, type Header } from 'tar-stream'
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { joinPath } from '../../../../shared/model/containers/containerFile.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { readContainerArchive } from '../../../core/docker/api/containers.ts'
import { isNotFound } from '../../../core/docker/notFound.ts'
import type { TaskContainer } from '../taskContainer.ts'
import type { ListedFile, Listing } from './listFolder.ts'

/** Docker reports file modes in the format of Go's `os.FileMode`. These bits give the file type. */
const GO_MODE_DIR = 2 ** 31
const GO_MODE_SYMLINK = 2 ** 27
const pathStat = z.object({
  name: z.string(),
  size: z.number(),
  mode: z.number(),
  linkTarget: z.string().nullish(),
})

const statHeader = z.object({ 'x-docker-container-path-stat': z.string() })

export interface PathStat {
  readonly path: string
  readonly kind: 'file' | 'folder'
  readonly bytes: number
}

/**
 * Returns the type and size of a path in the container, following symlinks. Throws AppError `engine.notFound` if the
 * path does not exist. The archive API also reports paths in a tmpfs mount or /proc as missing.
 */
export async function statPath(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<PathStat> {
  let current = path
  for (let links = 0; links < 40; links += 1) {
    const { name, size, mode, linkTarget } = await requestStat(container, current, signal)
    const isLink = mode % (GO_MODE_SYMLINK * 2) >= GO_MODE_SYMLINK
    if (!isLink) return { path: current, kind: mode >= GO_MODE_DIR ? 'folder' : 'file', bytes: size }
    if (!linkTarget || linkTarget === current)
      throw new AppError('engine.notFound', `The link ${name} in ${container.name} is broken.`)
    current = linkTarget
  }
  throw new AppError('engine.invalid', `${path} in ${container.name} is a symbolic link loop.`)
}

async function requestStat({ engine, id, name }: TaskContainer, path: string, signal: AbortSignal) {
  let response: unknown
  try {
    response = await engine.docker.getContainer(id).infoArchive({ path, abortSignal: signal })
  } catch (error) {
    throw toPathError(error, name, path)
  }
  // Drain the response so that its connection can be reused.
  if (response instanceof Readable) response.resume()
  const headers =
    typeof response === 'object' && response !== null && 'headers' in response ? response.headers : null
  const stat = statHeader.safeParse(headers).data?.['x-docker-container-path-stat'] ?? ''
  const text = Buffer.from(stat, 'base64').toString('utf8')
  return pathStat.parse(JSON.parse(text || 'null'))
}

/**
 * Builds a "not found" error that names the path. Docker provides no error message, because a response to a
 * HEAD request has no body.
 */
function toPathError(error: unknown, name: string, path: string): AppError {
  const appError = toAppError(error, `${path} in ${name}`)
  return isNotFound(appError)
    ? new AppError('engine.notFound', `${path} does not exist in ${name}.`, { cause: error })
    : appError
}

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
