// Reads container files through Docker's archive API, which needs no shell and works on stopped containers.
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { extract, type Header } from 'tar-stream'
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { inFolder } from '../../../../shared/model/containerFile.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { askStream } from '../../../core/docker/ask.ts'
import type { TaskContainer } from '../taskContainer.ts'
import type { ListedFile, Listing } from './listFolder.ts'

/** Bits of Go's os.FileMode. */
const goFolder = 2 ** 31
const goLink = 2 ** 27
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

/** HEAD /containers/{id}/archive, following links. Errors: `engine.notFound`, also for tmpfs and /proc. */
export async function statPath(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<PathStat> {
  let at = path
  for (let links = 0; links < 40; links += 1) {
    const { name, size, mode, linkTarget } = await askStat(container, at, signal)
    const isLink = mode % (goLink * 2) >= goLink
    if (!isLink) return { path: at, kind: mode >= goFolder ? 'folder' : 'file', bytes: size }
    if (!linkTarget || linkTarget === at)
      throw new AppError('engine.notFound', `The link ${name} in ${container.name} is broken.`)
    at = linkTarget
  }
  throw new AppError('engine.invalid', `${path} in ${container.name} is a symbolic link loop.`)
}

async function askStat({ engine, id, name }: TaskContainer, path: string, signal: AbortSignal) {
  let answer: unknown
  try {
    answer = await engine.docker.getContainer(id).infoArchive({ path, abortSignal: signal })
  } catch (error) {
    throw missingPath(error, name, path)
  }
  // Drain the response so that its connection can be reused.
  if (answer instanceof Readable) answer.resume()
  const headers = typeof answer === 'object' && answer !== null && 'headers' in answer ? answer.headers : null
  const stat = statHeader.safeParse(headers).data?.['x-docker-container-path-stat'] ?? ''
  const text = Buffer.from(stat, 'base64').toString('utf8')
  return pathStat.parse(JSON.parse(text || 'null'))
}

/** A HEAD response has no body, so Docker's error does not name the missing path. */
function missingPath(error: unknown, name: string, path: string): AppError {
  const said = toAppError(error, `${path} in ${name}`)
  return said.code === 'engine.notFound'
    ? new AppError('engine.notFound', `${path} does not exist in ${name}.`, { cause: error })
    : said
}

export const readArchive = (
  { engine, id, name }: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<IncomingMessage> =>
  askStream(
    engine,
    { path: `/containers/${encodeURIComponent(id)}/archive`, query: { path }, about: `${path} in ${name}` },
    signal,
  )

/** The archive contains the whole subtree, so reading is limited by size and time. */
const mostRead = 256 * 2 ** 20
const mostMs = 20_000

export async function listArchive(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<Omit<Listing, 'hasShell'>> {
  const { kind, path: real } = await statPath(container, path, signal)
  if (kind !== 'folder') throw new AppError('engine.invalid', `${path} in ${container.name} is not a folder.`)
  const archive = await readArchive(container, real, signal)
  const tar = extract()
  const until = Date.now() + mostMs
  let read = 0
  archive.on('data', (chunk: Buffer) => (read += chunk.length))
  archive.on('error', (error) => tar.destroy(error))
  archive.pipe(tar)
  const files = new Map<string, ListedFile>()
  let self: ListedFile | null = null
  let isCut = false
  for await (const entry of tar) {
    const parts = entry.header.name.split('/').filter((part) => part !== '' && part !== '.')
    // Entries are prefixed with the folder's name, except in the root folder.
    const below = real === '/' ? parts : parts.slice(1)
    const [name, ...deeper] = below
    if (name === undefined) self = fileOf('.', entry.header)
    else if (deeper.length === 0) files.set(name, fileOf(name, entry.header))
    entry.resume()
    if (read > mostRead || Date.now() > until) {
      isCut = true
      break
    }
  }
  archive.destroy()
  return {
    files: await withLinks(container, path, [...files.values()], signal),
    self,
    missing: isCut
      ? 'This listing is incomplete. Without a shell, Docker has to send the folder’s entire contents. Enter the path of a subfolder.'
      : null,
  }
}

/** Any further links are treated as files, because long lists of links usually point to executables. */
const mostLinks = 200
const together = 5

/** Checks which links point to a folder, because the archive does not include that. */
async function withLinks(
  container: TaskContainer,
  folder: string,
  files: readonly ListedFile[],
  signal: AbortSignal,
): Promise<ListedFile[]> {
  const links = files.filter(({ kind }) => kind === 'link').slice(0, mostLinks)
  const leading = new Map<string, boolean>()
  const follow = async (): Promise<void> => {
    for (let link = links.pop(); link !== undefined; link = links.pop()) {
      const stat = await statPath(container, inFolder(folder, link.name), signal).catch(() => null)
      leading.set(link.name, stat?.kind === 'folder')
    }
  }
  await Promise.all(Array.from({ length: together }, follow))
  return files.map((file) => ({ ...file, opens: leading.get(file.name) ?? file.opens }))
}

const kinds: Partial<Record<Header['type'], ListedFile['kind']>> = {
  file: 'file',
  link: 'file',
  'contiguous-file': 'file',
  directory: 'folder',
  symlink: 'link',
}

function fileOf(name: string, header: Header): ListedFile {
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
