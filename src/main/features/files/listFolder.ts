// Lists a container's folder by running `stat` in it, which is fast for any folder. If the container is stopped
// or has no shell, falls back to Docker's archive API, which transfers the whole subtree.
import type { ContainerFile } from '#shared/model/containers/containerFile.ts'
import { listArchive } from './archive.ts'
import { MAX_LISTED_FILES } from './fileScripts.ts'
import { isNoShell, runFileScript, type FileContainer } from './runFileScript.ts'

export interface ListedFile extends ContainerFile {
  readonly uid: number
  readonly gid: number
}

export interface Listing {
  readonly files: readonly ListedFile[]
  /** The entry for the listed folder itself (`.`), or null if it is not available. */
  readonly self: ListedFile | null
  readonly missing: string | null
  /** False if the container is stopped or has no usable shell. */
  readonly hasShell: boolean
}

/** Throws AppError `engine.notFound` if the path does not exist, and `engine.invalid` if it is not a readable folder. */
export async function listFolder(
  container: FileContainer,
  path: string,
  signal: AbortSignal,
): Promise<Listing> {
  const text = await runFileScript(container, { script: 'list', path }, signal).then(
    ({ output }) => output.toString(),
    (error: unknown) => {
      if (isNoShell(error) && container.root === undefined) return ''
      throw error
    },
  )
  const all = parseStatOutput(text)
  // Even an empty folder lists itself (`.`), so no entries mean that the script could not run.
  if (all.length === 0 && container.root === undefined)
    return { ...(await listArchive(container, path, signal)), hasShell: false }
  const isCutOff = text.slice(0, text.lastIndexOf('\n////\n')).split('\n').length > MAX_LISTED_FILES + 1
  return {
    files: all.filter(({ name }) => name !== '.').slice(0, MAX_LISTED_FILES),
    self: all.find(({ name }) => name === '.') ?? null,
    missing: isCutOff
      ? `Only ${MAX_LISTED_FILES.toLocaleString('en-US')} of this folder’s entries are listed.`
      : null,
    hasShell: true,
  }
}

const kinds: Readonly<Record<number, ContainerFile['kind']>> = { 4: 'folder', 8: 'file', 10: 'link' }

function parseStatOutput(text: string): ListedFile[] {
  const end = text.lastIndexOf('\n////\n')
  const folderLinks = new Set(
    end === -1
      ? []
      : text
          .slice(end + 6)
          .split('//')
          .map(stripDotSlash),
  )
  const record =
    /([\da-f]+)\|(\d+)\|(-?\d+)\|(\d+)\|(\d+)\|([^|]*)\|([^|]*)\|([^/]*(?:\/[^/]+)?)\/\/([^]*?)\/\/\n/g
  const found: ListedFile[] = []
  const listed = end === -1 ? text : text.slice(0, end + 1)
  for (let match = record.exec(listed); match !== null; match = record.exec(listed)) {
    const [
      ,
      rawMode = '',
      size = '',
      time = '',
      uid = '',
      gid = '',
      user = '',
      group = '',
      path = '',
      quotedName = '',
    ] = match
    const mode = Number.parseInt(rawMode, 16)
    const kind = kinds[mode >> 12] ?? 'other'
    const name = stripDotSlash(path)
    found.push({
      name,
      kind,
      bytes: Number(size),
      modifiedAt: new Date(Number(time) * 1000).toISOString(),
      mode: mode & 0o7777,
      uid: Number(uid),
      gid: Number(gid),
      owner: `${nameOrId(user, uid)}:${nameOrId(group, gid)}`,
      target: kind === 'link' ? parseLinkTarget(quotedName) : null,
      opens: kind === 'folder' || (kind === 'link' && folderLinks.has(name)),
    })
  }
  return found
}

/** The script prefixes names with `./`, so that a name starting with a dash is not parsed as an option. */
const stripDotSlash = (path: string): string => (path.startsWith('./') ? path.slice(2) : path)
const nameOrId = (name: string, id: string): string => (name === '' || name === 'UNKNOWN' ? id : name)
/** `stat` prints a link as `'./lib' -> 'usr/lib'`. */
const parseLinkTarget = (quotedName: string): string | null => /' -> '([^]*)'$/.exec(quotedName)?.[1] ?? null
