// The engine's archive of a path in a container: works without a shell, and in containers that have ended.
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

/** As Go writes the mode of a file. */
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

/** Follows links. HEAD /containers/{id}/archive. Errors: `engine.notFound`, also for what is in memory only (tmpfs, /proc). */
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
      throw new AppError('engine.notFound', `The link ${name} in ${container.name} leads nowhere.`)
    at = linkTarget
  }
  throw new AppError('engine.invalid', `${path} in ${container.name} is a circle of links.`)
}

async function askStat({ engine, id, name }: TaskContainer, path: string, signal: AbortSignal) {
  let answer: unknown
  try {
    answer = await engine.docker.getContainer(id).infoArchive({ path, abortSignal: signal })
  } catch (error) {
    throw missingPath(error, name, path)
  }
  // Its connection is free for others only once it was read to its end.
  if (answer instanceof Readable) answer.resume()
  const headers = typeof answer === 'object' && answer !== null && 'headers' in answer ? answer.headers : null
  const stat = statHeader.safeParse(headers).data?.['x-docker-container-path-stat'] ?? ''
  const text = Buffer.from(stat, 'base64').toString('utf8')
  return pathStat.parse(JSON.parse(text || 'null'))
}

/** A HEAD has no text that would say what is missing. */
function missingPath(error: unknown, name: string, path: string): AppError {
  const said = toAppError(error, `${path} in ${name}`)
  return said.code === 'engine.notFound'
    ? new AppError('engine.notFound', `There is no ${path} in ${name}.`, { cause: error })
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

/** All that lies below comes along, so it is not read for ever. */
const mostRead = 256 * 2 ** 20
const mostMs = 20_000

export async function listArchive(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<Omit<Listing, 'hasShell'>> {
  const { kind, path: real } = await statPath(container, path, signal)
  if (kind !== 'folder') throw new AppError('engine.invalid', `${path} in ${container.name} is no folder.`)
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
    // The folder's own name stands before each, but for the root, which has none.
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
      ? 'Only a part of this folder is listed: without a shell, Docker sends all that is in it. Enter the path of a folder below.'
      : null,
  }
}

/** So many links are followed, a few at a time; all others are taken for files, as most long lists of links are programs. */
const mostLinks = 200
const together = 5

/** Says of links whether they lead to a folder, which an archive does not. */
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
