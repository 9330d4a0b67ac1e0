// Collects a build context from uploaded files, a local folder or a Git clone, and applies its ignore file.
import {
  accessSync,
  closeSync,
  constants,
  createReadStream,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  type Dirent,
} from 'node:fs'
import { join, posix } from 'node:path'
import type { HeldContext } from '#shared/contract/builds.ts'
import { AppError } from '#shared/errors.ts'
import { toPosixPath } from '#shared/text/localPath.ts'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { readDockerignore } from '#core/compose/dockerignore.ts'
import { isAtOrBelow } from '#core/compose/mountedFiles.ts'
import { runInSlices, yieldIfBusy, type SliceableWork } from '#core/jobs/runInSlices.ts'
import { archiveMode, modeForContent } from '#core/platform/fileModes.ts'
import { decodeTextFile } from '#core/platform/textFiles.ts'
import { NO_GIT_INDEX, readLinkedText, type GitIndex } from '#core/git/gitIndex.ts'
import { createFileEntry, type TarEntry } from '#core/docker/tar.ts'

export interface ContextEntry extends TarEntry {
  /** Differs after any write to a local file, also if its size and time stay the same. */
  readonly changedAtMs?: number
  /** True for a Dockerfile that `COPY` must not see. */
  readonly isIgnored?: boolean
}

/** File contents are read lazily, when they are sent. */
export interface BuildContext extends Omit<HeldContext, 'id'> {
  readonly entries: readonly ContextEntry[]
  /**
   * The path of the app's folder within the context, ending with `/`. Set if the context is a whole monorepo
   * workspace.
   */
  readonly appPath?: string
}

const MAX_FILES = 50_000
const MAX_BYTES = 4 * 1024 ** 3
const MAX_SYNC_READ_BYTES = 1024 ** 2

export const contextFromFiles = (files: readonly StackFile[]): BuildContext =>
  createContext(
    files.map((file) => {
      const content = bytesOf(file)
      return createFileEntry(normalizePath(file.path), content, modeForContent(content))
    }),
    0,
  )

export interface FolderOptions {
  /** The Dockerfile to build. If omitted, Dockerfile-specific ignore files are not applied. */
  readonly dockerfile?: string
  /** Replaces the context's ignore files. */
  readonly ignoreText?: string | undefined
  /** Paths to include recursively, regardless of the ignore file. */
  readonly alwaysInclude?: readonly string[]
  /** Exceptions to `alwaysInclude`. The ignore file still applies to these subfolders. */
  readonly except?: readonly string[]
  /** File modes and symbolic links as recorded by Git. Set only if the folder is in a Git checkout. */
  readonly index?: GitIndex
}

/**
 * Scans a local folder without reading file contents. Symbolic links are sent as links.
 * Throws AppError `input.invalid` if the folder is unreadable, is empty, or exceeds 50,000
 * files or 4 GiB.
 */
export async function contextFromFolder(
  folder: string,
  signal: AbortSignal,
  { dockerfile, except = [], index = NO_GIT_INDEX, ...options }: FolderOptions = {},
): Promise<BuildContext> {
  const dockerfilePaths =
    dockerfile === undefined ? [] : [normalizePath(dockerfile), ignoreFileOf(normalizePath(dockerfile))]
  const included = [...dockerfilePaths, ...(options.alwaysInclude ?? [])]
  const ignoreText =
    options.ignoreText ??
    (await ignoreTextFor(dockerfile, (path) => readLinkedText(join(folder, path), index))) ??
    ''
  const ignores = createIgnoreFilter(ignoreText)
  const isIncluded = (path: string): boolean =>
    included.some(
      (each) =>
        isAtOrBelow(each, path) ||
        (isAtOrBelow(path, each) &&
          !except.some((other) => isAtOrBelow(path, other) && isAtOrBelow(other, each))),
    )
  const isExcluded = (path: string): boolean => !isIncluded(path) && ignores(path)
  const hasExceptions = /^\s*!/m.test(ignoreText)
  const entries: ContextEntry[] = []
  let ignored = 0
  let files = 0
  let bytes = 0
  // For many small files, the synchronous functions need a fraction of the time.
  function* walk(directory: string): SliceableWork<void> {
    signal.throwIfAborted()
    const found = readdirSync(join(folder, directory), { withFileTypes: true })
    for (const each of found.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = directory === '' ? each.name : `${directory}/${each.name}`
      const fullPath = join(folder, path)
      const isSkipped = isExcluded(path)
      // Enter an ignored folder if a `!` rule could match something inside it.
      const shouldVisit = !isSkipped || (each.isDirectory() && hasExceptions)
      // An unreadable path is not an error if the ignore file excludes it. Such paths are often owned by a
      // user account from inside a container.
      const isUnreadable = shouldVisit && ignores(path) && !each.isSymbolicLink() && !canRead(fullPath, each)
      if (isSkipped || isUnreadable) ignored++
      if (!shouldVisit || isUnreadable) continue
      yield
      // Node.js replaces the invalid bytes of a name, and then cannot find the file.
      if (each.name.includes('\uFFFD') && !lstatSync(fullPath, { throwIfNoEntry: false })) {
        if (isSkipped) continue
        throw new AppError('input.invalid', `The name of ${fullPath} is not valid UTF-8.`, {
          hint: 'Rename it, or exclude it in .dockerignore with ? for each invalid character.',
        })
      }
      const stat = lstatSync(fullPath)
      const isExecutable = each.isDirectory() || index.executables?.has(fullPath) === true
      // Use fixed file modes for a Git checkout, so that the image does not depend on the OS or umask.
      const mode = index.executables === null ? archiveMode(stat.mode) : isExecutable ? 0o755 : 0o644
      const target = each.isSymbolicLink()
        ? toPosixPath(readlinkSync(fullPath), process.platform)
        : index.textLinks.get(fullPath)
      // Browsers and build tools compare times. A clone's files get the time of the build, which, unlike that of a
      // commit, is always later than the previous build. Tar has no times before 1970.
      const common = {
        path,
        mode,
        ...(index === NO_GIT_INDEX && { mtime: new Date(Math.max(0, stat.mtimeMs)) }),
      }
      if (each.isDirectory()) {
        if (!isSkipped) entries.push({ ...common, content: { kind: 'folder' } })
        yield* walk(path)
      } else if (target !== undefined)
        entries.push({ ...common, mode: 0o777, content: { kind: 'link', target } })
      else if (each.isFile()) {
        bytes += stat.size
        const content = {
          kind: 'file',
          size: stat.size,
          read: () => readLocalFile(fullPath, stat.size),
        } as const
        entries.push({ ...common, changedAtMs: stat.ctimeMs, content })
      }
      if (!each.isDirectory() && ++files > MAX_FILES) throw tooLargeError(`more than ${MAX_FILES} files`)
      if (bytes > MAX_BYTES) throw tooLargeError(`more than ${formatPreciseBytes(MAX_BYTES)}`)
    }
  }
  try {
    await runInSlices(walk(''))
  } catch (error) {
    if (error instanceof AppError || signal.aborted) throw error
    const reason = errorMessage(error)
    throw new AppError('input.invalid', `The folder ${folder} cannot be read: ${reason}.`, {
      hint: 'Choose a readable folder on the computer that runs Swarmdeck.',
      field: 'origin.path',
      cause: error,
    })
  }
  return createContext(entries, ignored)
}

/** A link that has replaced the file is not followed, because it could lead out of the context. */
export async function* readLocalFile(path: string, size: number): AsyncGenerator<Uint8Array> {
  const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW)
  if (size > MAX_SYNC_READ_BYTES) yield* createReadStream('', { fd, highWaterMark: MAX_SYNC_READ_BYTES })
  else
    try {
      yield readFileSync(fd)
    } finally {
      closeSync(fd)
    }
  await yieldIfBusy()
}

/** Replaces any existing entry with the same path. */
export function withFile(context: BuildContext, file: StackFile, isIgnored = false): BuildContext {
  const added = { ...createFileEntry(normalizePath(file.path), bytesOf(file)), isIgnored }
  const others = context.entries.filter(({ path }) => path !== added.path)
  return createContext([...others, added], context.ignored)
}

/**
 * The builder does not apply ignore files to a tar archive, so the context is filtered here. As with
 * `docker build`, `<Dockerfile>.dockerignore` is used instead of `.dockerignore` if it exists.
 */
export async function applyIgnoreFile(
  context: BuildContext,
  dockerfile: string,
  ignoreText?: string,
): Promise<BuildContext> {
  const dockerfilePath = normalizePath(dockerfile)
  const text = ignoreText ?? (await ignoreTextFor(dockerfilePath, (path) => readContextFile(context, path)))
  if (text === null) return context
  const ignores = readRules(text)
  const needed = followLinks(context, dockerfilePath)
  const entries = context.entries.flatMap((entry) =>
    ignores(entry.path) ? (needed.includes(entry) ? { ...entry, isIgnored: true } : []) : entry,
  )
  return createContext(entries, context.ignored + context.entries.length - entries.length)
}

let lastRules: { readonly text: string; readonly ignores: (path: string) => boolean } | undefined
/** A folder is filtered twice. The rules remember their results, which saves half a second for 50,000 files. */
function readRules(text: string): (path: string) => boolean {
  if (lastRules?.text !== text) lastRules = { text, ignores: readDockerignore(text) }
  return lastRules.ignores
}

const ignoreTextFor = async (
  dockerfile: string | undefined,
  textOf: (path: string) => Promise<string | null>,
): Promise<string | null> =>
  (dockerfile === undefined ? null : await textOf(ignoreFileOf(normalizePath(dockerfile)))) ??
  (await textOf('.dockerignore'))

/** @param prefix a folder path that ends with `/` */
export const getSubcontext = ({ entries, ignored }: BuildContext, prefix: string): BuildContext =>
  createContext(
    entries.flatMap((entry) =>
      entry.path.startsWith(prefix) ? [{ ...entry, path: entry.path.slice(prefix.length) }] : [],
    ),
    ignored,
  )

const ignoreFileOf = (dockerfile: string): string => `${dockerfile}.dockerignore`

/** Returns the entry at `path`, followed by the entries that it links to within the context. */
function followLinks(context: BuildContext, path: string, found: ContextEntry[] = []): ContextEntry[] {
  const entry = context.entries.find((each) => each.path === path)
  if (entry === undefined || found.includes(entry)) return found
  return entry.content.kind === 'link' && !posix.isAbsolute(entry.content.target)
    ? followLinks(context, posix.join(posix.dirname(path), entry.content.target), [...found, entry])
    : [...found, entry]
}

export const findContextFile = (context: BuildContext, path: string): ContextEntry | undefined =>
  followLinks(context, posix.normalize(path)).find(({ content }) => content.kind === 'file')

/** Returns null unless the path leads to a regular file in the context. */
export async function readContextFile(context: BuildContext, path: string): Promise<string | null> {
  const found = findContextFile(context, path)
  if (found?.content.kind !== 'file') return null
  const chunks: Uint8Array[] = []
  for await (const chunk of found.content.read()) chunks.push(chunk)
  return decodeTextFile(Buffer.concat(chunks))
}

/**
 * Reads all files into memory, so that their folder can be deleted. Throws AppError
 * `input.invalid` above 512 MiB.
 */
export async function loadIntoMemory(context: BuildContext): Promise<BuildContext> {
  if (context.bytes > 512 * 1024 ** 2) throw tooLargeError('more than 512 MiB')
  const entries: TarEntry[] = []
  for (const entry of context.entries) {
    if (entry.content.kind !== 'file') entries.push(entry)
    else {
      const chunks: Uint8Array[] = []
      for await (const chunk of entry.content.read()) chunks.push(chunk)
      entries.push(createFileEntry(entry.path, Buffer.concat(chunks), entry.mode))
    }
  }
  return createContext(entries, context.ignored)
}

function createContext(entries: readonly ContextEntry[], ignored: number): BuildContext {
  const files = entries.filter(({ content }) => content.kind === 'file')
  if (files.length === 0)
    throw new AppError('input.invalid', 'There is nothing to build: the folder contains no files.', {
      hint: 'Choose the folder that contains the Dockerfile, or check what .dockerignore excludes.',
      field: 'origin',
    })
  const dockerfiles = files
    .map(({ path }) => path)
    .filter((path) => /(^|\/)(Dockerfile|Containerfile)([.-][^/]*)?$|\.Dockerfile$/i.test(path))
    .filter((path) => !path.endsWith('.dockerignore'))
    .sort((a, b) => depth(a) - depth(b) || a.length - b.length || (a < b ? -1 : 1))
    .slice(0, 50)
  const bytes = files.reduce((sum, { content }) => sum + (content.kind === 'file' ? content.size : 0), 0)
  return { entries, files: files.length, bytes, ignored, dockerfiles }
}

function canRead(path: string, entry: Dirent): boolean {
  try {
    accessSync(path, entry.isDirectory() ? constants.R_OK | constants.X_OK : constants.R_OK)
    return true
  } catch {
    return false
  }
}

/**
 * The filter never excludes Dockerfiles, because the user has not yet chosen which Dockerfile to build.
 * `applyIgnoreFile` filters them later.
 */
const createIgnoreFilter = (text: string): ((path: string) => boolean) => {
  const isExcluded = readRules(text)
  return (path) => path !== '.dockerignore' && !/(^|\/)[^/]*Dockerfile[^/]*$/i.test(path) && isExcluded(path)
}

const depth = (path: string): number => path.split('/').length
const normalizePath = (path: string): string => {
  const segments = path.split('/').filter((part) => part !== '' && part !== '.')
  if (segments.length === 0 || segments.includes('..'))
    throw new AppError('input.invalid', `The file ${path} is outside the build context.`, {
      field: 'origin',
    })
  return segments.join('/')
}
const bytesOf = ({ text, encoding }: StackFile): Buffer => Buffer.from(text, encoding)
const tooLargeError = (what: string): AppError =>
  new AppError('input.invalid', `The build context contains ${what}.`, {
    hint: 'Choose a smaller folder, or exclude unneeded files with .dockerignore.',
    field: 'origin',
  })
