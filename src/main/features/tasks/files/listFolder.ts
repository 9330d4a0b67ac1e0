// Lists a container's folder by running `stat` in it, which is fast for any folder. If the container is stopped
// or has no shell, falls back to Docker's archive API, which transfers the whole subtree.
import { AppError } from '../../../../shared/errors.ts'
import type { ContainerFile } from '../../../../shared/model/containers/containerFile.ts'
import { execInContainer, type ExecResult } from '../../../core/docker/containerExec.ts'
import type { TaskContainer } from '../taskContainer.ts'
import { listArchive } from './archive.ts'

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

/**
 * A script that lists the folder `$1`. Each name in the output ends with `//`, which cannot occur in a file
 * name. The script then prints a `////` line, followed by the symlinks that point to folders.
 */
export const listScript = [
  'cd "$1" || exit 41',
  'f="%f|%s|%Y|%u|%g|%U|%G|%n//%N//"',
  'if command -v find >/dev/null 2>&1; then find . -maxdepth 1 -exec stat -c "$f" {} +; else stat -c "$f" . ./* ./.[!.]* ./..?*; fi 2>/dev/null',
  'echo ////',
  'for l in ./* ./.[!.]* ./..?*; do if [ -L "$l" ] && [ -d "$l" ]; then printf "%s//" "$l"; fi; done',
  'exit 0',
].join('\n')

/** Throws AppError `engine.notFound` if the path does not exist, and `engine.invalid` if it is not a readable folder. */
export async function listFolder(
  container: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<Listing> {
  const output = container.isRunning ? await runListScript(container, path, signal) : null
  if (output?.code === 41) throw toOpenError(container, path, output.stderr)
  const all = parseStatOutput(output?.stdout.toString('utf8') ?? '')
  // Even an empty folder lists itself (`.`). No output therefore means that the script could not run or that
  // the image has no `stat`.
  if (all.length === 0) return { ...(await listArchive(container, path, signal)), hasShell: false }
  return {
    files: all.filter(({ name }) => name !== '.'),
    self: all.find(({ name }) => name === '.') ?? null,
    missing: null,
    hasShell: true,
  }
}

/** Returns null if there is no shell, the container has just stopped, or a socket proxy blocks exec. */
async function runListScript(
  { engine, id }: TaskContainer,
  path: string,
  signal: AbortSignal,
): Promise<ExecResult | null> {
  try {
    return await execInContainer(engine, id, ['sh', '-c', listScript, 'sh', path], { signal, user: '0' })
  } catch (error) {
    const isExecUnavailable =
      error instanceof AppError && /^(?:terminal\.noShell|engine\.(?:conflict|invalid))$/.test(error.code)
    if (isExecUnavailable) return null
    throw error
  }
}

function toOpenError({ name }: TaskContainer, path: string, output: string): AppError {
  if (/no such file|can't cd|nonexistent/i.test(output) && !/not a directory|permission/i.test(output))
    return new AppError('engine.notFound', `There is no folder ${path} in ${name}.`)
  return new AppError('engine.invalid', `${path} in ${name} cannot be opened: ${output.trim()}`)
}

const kinds: Readonly<Record<number, ContainerFile['kind']>> = { 4: 'folder', 8: 'file', 10: 'link' }

/** Parses the output of `listScript`. */
export function parseStatOutput(text: string): ListedFile[] {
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

/** `listScript` prefixes names with `./`, so that a name starting with a dash is not parsed as an option. */
const stripDotSlash = (path: string): string => (path.startsWith('./') ? path.slice(2) : path)
const nameOrId = (name: string, id: string): string => (name === '' || name === 'UNKNOWN' ? id : name)
/** `stat` prints a link as `'./lib' -> 'usr/lib'`. */
const parseLinkTarget = (quotedName: string): string | null => /' -> '([^]*)'$/.exec(quotedName)?.[1] ?? null
